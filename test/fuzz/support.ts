import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { expect } from 'vitest'

const asked = Number(process.env.FUZZ_RUNS)

/** Returns the number of runs of a property. FUZZ_RUNS sets another number. */
export function runs (count: number): { numRuns: number } {
  return { numRuns: Number.isSafeInteger(asked) && asked > 0 ? asked : count }
}

/** Returns the number of repetitions for tests that are not properties. FUZZ_RUNS can increase it. */
export function times (count: number): number {
  return Number.isSafeInteger(asked) && asked > 0 ? Math.max(count, asked) : count
}

/** Replaces `expect` in checks that run hundreds of thousands of times, because `expect` takes longer than the decoders. */
export function check (holds: boolean, what: () => string): void {
  if (!holds) throw new Error(what())
}

export type ErrorClass = abstract new (...args: never[]) => Error

// These errors are bugs, not refusals. Otherwise, a decoder that wraps every error would pass with a bug behind each refusal.
const accidents: readonly ErrorClass[] = [TypeError, ReferenceError, EvalError]

/** Maximum length of an error message. If a message repeated its whole input, an attacker could fill the log. */
const MAX_MESSAGE = 2_000

/** Checks that an error has an expected class, is no accident, and says what was wrong. */
export function expectRefusal (error: unknown, kinds: readonly ErrorClass[]): void {
  if (!(error instanceof Error) || !kinds.some(kind => error instanceof kind)) throw new Error(`refused with what callers do not expect: ${String(error)}`, { cause: error })
  for (let cause: unknown = error; cause instanceof Error; cause = cause.cause) {
    if (accidents.some(kind => cause instanceof kind) || /call stack|Invalid (array|string|typed array) length/.test(cause.message)) {
      throw new Error(`refused by accident: ${cause.message}`, { cause: error })
    }
  }
  const { message } = error
  check(/\w+ .*\w+/s.test(message), () => `refused without words: ${message}`)
  // The texts "got undefined" and "is undefined: check" describe an argument. Anywhere else, "undefined" is a bug in the message.
  check(!/\[object |(?<!got )(undefined(?!: check that its variable)|NaN)/.test(message), () => `refused with a value that was forgotten: ${message}`)
  check(message.length <= MAX_MESSAGE, () => `refused with a message of ${message.length} characters`)
}

export const refused = Symbol('refused')

/** Returns the decoded value, or {@link refused}. */
export function attempt<T> (decode: () => T, kinds: readonly ErrorClass[]): T | typeof refused {
  try {
    return decode()
  } catch (error) {
    expectRefusal(error, kinds)
    return refused
  }
}

export async function attemptAsync<T> (decode: () => Promise<T>, kinds: readonly ErrorClass[]): Promise<T | typeof refused> {
  try {
    return await decode()
  } catch (error) {
    expectRefusal(error, kinds)
    return refused
  }
}

/** Returns the approximate size of a value: its bytes and characters, and one for each object, element and field. */
export function weightOf (value: unknown): number {
  if (value instanceof Uint8Array) return 1 + value.byteLength
  if (typeof value === 'string') return 1 + value.length
  if (typeof value !== 'object' || value === null) return 1
  let weight = 1
  for (const part of Array.isArray(value) ? value : Object.values(value)) weight += weightOf(part)
  return weight
}

/**
 * Returns whether all strings are well-formed. The protobuf decoder creates lone surrogates from invalid UTF-8, which cannot be encoded
 * again.
 */
export function isText (value: unknown): boolean {
  if (typeof value === 'string') return value.isWellFormed()
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return true
  return Object.values(value).every(isText)
}

/** Returns whether all numbers are safe integers of at least 0. */
export function hasSafeNumbers (value: unknown): boolean {
  if (typeof value === 'number') return Number.isSafeInteger(value) && value >= 0
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return true
  // Only the numbers of increments and of comparisons with counters have a sign.
  const isSigned = ('type' in value && value.type === 'increment') || ('target' in value && value.target === 'counter')
  return Object.values(value).every(field => hasSafeNumbers(isSigned && typeof field === 'number' ? Math.abs(field) : field))
}

/** Checks for deep equality. This is much faster than `toEqual`, which takes a second for a message of a megabyte. */
export function expectSame (got: unknown, expected: unknown): void {
  if (!isDeepStrictEqual(got, expected)) expect(got).toEqual(expected)
}

export const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
export const unhex = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'hex'))

export const bytesUpTo = (maxLength: number): fc.Arbitrary<Uint8Array> => fc.uint8Array({ maxLength, size: 'max' })

/**
 * Recognizes built-in values of any realm. Each context of `node:vm` has its own `Map`, `Promise` and so on, so `instanceof` misses the
 * values of another one. Jest runs this package in such a context, and Node's own modules outside it. `isError` is in errors.ts.
 */
import { types } from 'node:util'
import { isError } from '../errors.js'

export const isBytes: (value: unknown) => value is Uint8Array = types.isUint8Array
export const isDate: (value: unknown) => value is Date = types.isDate
export const isMap = types.isMap as (value: unknown) => value is Map<unknown, unknown>

/** Also accepts the promises of libraries, as `await` does. Those may have no other method than `then`. */
export function isPromise (value: unknown): value is Promise<unknown> {
  return typeof (value as Partial<Promise<unknown>> | null | undefined)?.then === 'function'
}

/** Also accepts the signals of polyfills. */
export function isSignal (value: unknown): value is AbortSignal {
  return typeof (value as Partial<AbortSignal> | null | undefined)?.throwIfAborted === 'function'
}

/** Returns the bytes as an array of this realm, without a copy. Dependencies refuse any other. */
export function localBytes (bytes: Uint8Array): Uint8Array {
  // oxlint-disable-next-line eslint-js/no-restricted-syntax -- The realm is the question here.
  return (bytes as unknown) instanceof Uint8Array ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/**
 * Returns a deep copy of data without cycles, made of this realm's objects. Each array of bytes gets memory of its own, and errors
 * stay as they are. Under Jest, `structuredClone` returns objects that `toStrictEqual` tells from those of the test.
 */
export function copyData<T> (value: T): T {
  if (typeof value !== 'object' || value === null || isError(value)) return value
  if (Array.isArray(value)) return Array.from(value, copyData) as T
  if (isBytes(value)) return new Uint8Array(value) as T
  if (isMap(value)) return new Map(Array.from(value, copyData)) as T
  if (types.isSet(value)) return new Set(Array.from(value, copyData)) as T
  if (isDate(value)) return new Date(value.getTime()) as T
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, copyData(item)])) as T
}

/**
 * Puts the caller's line into the stack of an error. Most errors are created in a socket's callback, a timer or another process, where
 * the stack has no frame of the program. V8 finds the caller by following the promises that wait for a call, so a call that succeeds
 * records nothing.
 *
 * A public object calls {@link traceCalls} once, so a method that is added later is covered too. Frequent calls cannot afford its extra
 * promise. They get the line from the few functions below them, such as `ask`, which catch their errors with {@link forCaller}.
 */
import { types } from 'node:util'
import {
  blamesArgument, BusyError, captureDeepStack, createdErrors, factsOf, GroupFailedError, LeaseLostError, NoLeaderError, RaftMeshError,
  SessionExpiredError, StorePoisonedError, UnavailableError, UnknownOutcomeError, withFacts
} from '../errors.js'
import { systemClock } from './async/clock.js'
import type { AbortOptions } from './async/signals.js'

/** A program also gets these errors as the reason of a session's or lease's signal, or as the failure of a node, and may compare them. */
const PUBLISHED = [SessionExpiredError, LeaseLostError, GroupFailedError, StorePoisonedError]
/** An overload or an outage fails all waiting calls with these errors. */
const IN_BULK = [BusyError, UnavailableError, NoLeaderError, UnknownOutcomeError]
/** Maximum number of stacks for those errors in one second. A stack takes about 10 µs, which is more than the rest of a failing call. */
const BULK_STACKS = 1_000

/** Matches the beginning of a frame in a stack. */
const FRAME = /(?=\n {4}at )/

const bulk = { endsAt: -Infinity, left: 0 }

function takeBulkStack (): boolean {
  const now = systemClock.now()
  if (now >= bulk.endsAt) Object.assign(bulk, { endsAt: now + 1_000, left: BULK_STACKS })
  return bulk.left-- > 0
}

/**
 * Returns a copy of an error with the stack of the call that is failing. Use it where a rejection is caught on the caller's own chain of
 * promises. The error itself never changes, because many calls may share it. Its frames are left out, because they may be another caller's.
 * Only the error of a wrong argument keeps them: see {@link keepFrames}.
 *
 * The reason of a signal among the arguments of the call, and errors that are not raftmesh's own, are returned as they are.
 */
export function forCaller (error: unknown, ...args: readonly unknown[]): unknown {
  if (!(error instanceof RaftMeshError) || PUBLISHED.some(type => error instanceof type)) return error
  if (args.some(arg => error === (arg as AbortOptions | undefined)?.signal?.reason)) return error
  const limit = Error.stackTraceLimit
  if (!(limit > 0) || (IN_BULK.some(type => error instanceof type) && !takeBulkStack())) return error
  // Unlike an assignment, this does not throw if the program has frozen `Error`.
  Reflect.set(Error, 'stackTraceLimit', 0)
  const copy = Object.setPrototypeOf(new Error(), Object.getPrototypeOf(error) as object) as RaftMeshError
  Reflect.set(Error, 'stackTraceLimit', limit)
  for (const key of Reflect.ownKeys(error)) {
    if (key !== 'stack') Object.defineProperty(copy, key, Object.getOwnPropertyDescriptor(error, key) as PropertyDescriptor)
  }
  captureDeepStack(copy, forCaller)
  if (blamesArgument(error)) keepFrames(error, copy)
  const facts = factsOf(error)
  return Object.keys(facts).length === 0 ? copy : withFacts(copy, facts)
}

/**
 * Puts the frames of an error before those of its copy. It is for errors that were created with the caller still on the stack. A caller
 * that uses `then` or `catch` is only in those frames, because V8 follows nothing but `await`.
 */
function keepFrames ({ stack: earlier }: Error, copy: Error): void {
  // With `Error.prepareStackTrace`, a stack may be anything.
  if (typeof earlier !== 'string' || typeof copy.stack !== 'string') return
  const known = new Set(earlier.split(FRAME).map(lineOf))
  copy.stack = earlier + copy.stack.split(FRAME).slice(1).filter(frame => !known.has(lineOf(frame))).join('')
}

/** Returns the function, file and line of a frame. A call and its `await` differ only in the rest. */
const lineOf = (frame: string): string => frame.replace('at async ', 'at ').replace(/:\d+\)?$/, '')

/** Returns a handler of rejections that throws {@link forCaller}. Calls without a signal share one, so that they need no memory for it. */
export function rethrowFor (options: AbortOptions | undefined): (error: unknown) => never {
  return options?.signal === undefined ? rethrow : rethrow.bind(options)
}

function rethrow (this: AbortOptions | undefined, error: unknown): never { throw forCaller(error, this) }

/**
 * Makes each `async` method of an object or a prototype reject with {@link forCaller}, and returns that target. `except` names the
 * frequent calls, and those that pass on errors of the program.
 */
export function traceCalls<T extends object> (target: T, { except = [] }: { except?: ReadonlyArray<keyof T> } = {}): T {
  for (const name of Object.getOwnPropertyNames(target)) {
    const method = Object.getOwnPropertyDescriptor(target, name)?.value as (...args: unknown[]) => Promise<unknown>
    if (!types.isAsyncFunction(method) || types.isGeneratorFunction(method) || except.includes(name as keyof T)) continue
    const traced = async function (this: T, ...args: unknown[]): Promise<unknown> {
      const before = createdErrors
      const result = method.apply(this, args)
      const failsAtOnce = createdErrors !== before
      try {
        return await result
      } catch (error) {
        const copy = forCaller(error, ...args)
        if (failsAtOnce && copy !== error) keepFrames(error as Error, copy as Error)
        throw copy
      }
    }
    Object.defineProperties(traced, { name: { value: name }, length: { value: method.length } })
    Object.defineProperty(target, name, { value: traced, writable: true, configurable: true })
  }
  return target
}

/** Makes an iteration fail with {@link forCaller}. */
export async function * traceStream<T> (stream: AsyncIterable<T>, options: AbortOptions | undefined): AsyncGenerator<T> {
  try {
    yield * stream
  } catch (error) {
    throw forCaller(error, options)
  }
}

import { asError } from '../../errors.js'
import type { Clock, Timer } from './clock.js'

/** Options of a call that can be cancelled. */
export interface AbortOptions {
  /** Ends the call with the signal's reason. */
  signal?: AbortSignal | undefined
}

/** Returns the reason of an aborted signal as an Error, whatever type it has. */
export function abortReason (signal: AbortSignal): Error { return asError(signal.reason) }

/** Returns a signal that aborts after `ms`. Like `AbortSignal.timeout`, but by the node's own clock. */
export function timeLimit (clock: Clock, ms: number): AbortSignal {
  const limit = new AbortController()
  clock.setTimer(ms, () => { limit.abort(new Error(`not done within ${Math.round(ms)} ms`)) })
  return limit.signal
}

/**
 * A signal that aborts with the first of several others, or after a time limit. Dispose it as soon as the work is done: `AbortSignal.any`
 * would stay tied to a long-lived signal for as long as that lives.
 */
export class LinkedSignal implements Disposable {
  readonly #own = new AbortController()
  readonly #links: Array<() => void> = []
  readonly #timers: Timer[] = []

  constructor (signals: ReadonlyArray<AbortSignal | undefined>) {
    const abort = (): void => { this.#abort(signals.findLast(signal => signal?.aborted === true)?.reason) }
    for (const signal of signals) if (signal !== undefined && !this.signal.aborted) this.#links.push(whenAborted(signal, abort))
  }

  get signal (): AbortSignal { return this.#own.signal }

  /** Aborts with the error that `late` returns, unless this is disposed within `ms`. */
  limit (clock: Clock, ms: number, late: () => Error): void {
    this.#timers.push(clock.setTimer(ms, () => { this.#abort(late()) }))
  }

  [Symbol.dispose] (): void {
    for (const timer of this.#timers) timer.cancel()
    for (const unlink of this.#links) unlink()
  }

  #abort (reason: unknown): void {
    this.#own.abort(reason)
    this[Symbol.dispose]()
  }
}

/** Runs `task` with a signal that aborts after `ms`, or with `signal`. */
export async function limited<T> (clock: Clock, ms: number, signal: AbortSignal, task: (limit: AbortSignal) => Promise<T>): Promise<T> {
  using limit = new LinkedSignal([signal])
  limit.limit(clock, ms, () => new Error(`no answer within ${ms} ms`))
  return await task(limit.signal)
}

/** Resolves when `work` has ended in any way, or after `ms`. */
export async function untilSettled (clock: Clock, ms: number, work: Promise<unknown>): Promise<void> {
  await new Promise<void>(resolve => {
    const timer = clock.setTimer(ms, resolve)
    const end = (): void => {
      timer.cancel()
      resolve()
    }
    work.then(end, end)
  })
}

/** Resolves after `ms`. Rejects with the signal's reason if it aborts first. */
export async function pause (clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  signal?.throwIfAborted()
  await new Promise<void>((resolve, reject) => {
    const onAbort = (): void => {
      timer.cancel()
      reject(signal?.reason)
    }
    const timer = clock.setTimer(ms, () => {
      signal?.removeEventListener('abort', onAbort)
      resolve()
    })
    signal?.addEventListener('abort', onAbort, { once: true })
  })
}

/** The listeners of each signal that {@link whenAborted} has added. */
const listenersOf = new WeakMap<AbortSignal, Listeners>()

/** Not a closure of {@link whenAborted}, which would keep its first listener in memory for as long as the signal. */
class Listeners extends Set<() => void> { handleEvent (): void { for (const listener of this) listener() } }

/**
 * Calls `listener` when the signal aborts, or at once if it has. Returns a function that removes the listener. Use it for a signal that
 * thousands may listen to: `addEventListener` and `removeEventListener` go through all listeners.
 */
export function whenAborted (signal: AbortSignal, listener: () => void): () => void {
  if (signal.aborted) {
    listener()
    return () => {}
  }
  const all = listenersOf.get(signal) ?? new Listeners()
  if (all.size === 0) {
    listenersOf.set(signal, all)
    signal.addEventListener('abort', all, { once: true })
  }
  all.add(listener)
  return () => { if (all.delete(listener) && all.size === 0) signal.removeEventListener('abort', all) }
}

/**
 * Signals, and the ways to limit a wait. Each limit uses a `Clock`, and none keeps the process alive.
 *
 * | use                  | when                                                                                      |
 * |----------------------|-------------------------------------------------------------------------------------------|
 * | `bounded`            | a request waits for a promise. It needs no timer or signal, but may end 50 ms late        |
 * | `Deadlines`          | a request needs a callback or a signal at its deadline, at the same low cost              |
 * | `untilSettled`       | the outcome of a promise does not matter, as in a clean-up. It never rejects              |
 * | `limited`            | one step takes a signal. The timer ends with the step                                     |
 * | `LinkedSignal.limit` | the same, with an error of its own, several signals or several steps                      |
 * | `timeLimit`          | the work outlives the function that starts it, or is rare. Nothing cancels the timer      |
 */
import { asError } from '../../errors.js'
import { LazyAbortController } from './lazy-abort-controller.js'
import type { Clock, Timer } from './clock.js'

/** Options of a call that can be cancelled. */
export interface AbortOptions {
  /** Ends the call with the signal's reason. */
  signal?: AbortSignal | undefined
}

/** Returns the reason of an aborted signal as an Error, whatever type it has. */
export function abortReason (signal: AbortSignal): Error { return asError(signal.reason) }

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

/** Resolves after `ms`. Rejects with the signal's reason if it aborts first. */
export async function pause (clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  signal?.throwIfAborted()
  await new Promise<void>((resolve, reject) => {
    const timer = clock.setTimer(ms, () => {
      unlisten()
      resolve()
    })
    const unlisten = whenAborted(signal, () => {
      timer.cancel()
      reject(signal?.reason)
    })
  })
}

/** The listeners of each signal that {@link whenAborted} has added. */
const listenersOf = new WeakMap<AbortSignal, Listeners>()

const nothing = (): void => {}

/** Not a closure of {@link whenAborted}, which would keep its first listener in memory for as long as the signal. */
class Listeners extends Set<() => void> { handleEvent (): void { for (const listener of this) listener() } }

/**
 * Calls `listener` when the signal aborts, or at once if it has. Returns a function that removes the listener. Use it for a signal that
 * thousands may listen to: `addEventListener` and `removeEventListener` go through all listeners.
 */
export function whenAborted (signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal === undefined) return nothing
  if (signal.aborted) {
    listener()
    return nothing
  }
  const all = listenersOf.get(signal) ?? new Listeners()
  if (all.size === 0) {
    listenersOf.set(signal, all)
    signal.addEventListener('abort', all, { once: true })
  }
  all.add(listener)
  return () => { if (all.delete(listener) && all.size === 0) signal.removeEventListener('abort', all) }
}

/** Like `raceSignal`, for signals that thousands of calls may share: see {@link whenAborted}. */
export function unlessAborted<T> (promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  return new Promise((resolve, reject) => {
    promise.then(resolve, reject).finally(whenAborted(signal, () => { reject(signal?.reason) }))
  })
}

const SLOT_MS = 50

type Slots = Map<number, Set<PendingDeadline>>

/** A deadline in its slot. It forgets its callback when it is cancelled, because V8 keeps old tables of a Set for a while. */
class PendingDeadline implements Timer {
  constructor (private readonly slots: Slots, private readonly slot: number, public fire: (() => void) | undefined) {}

  cancel (): void {
    this.fire = undefined
    const entries = this.slots.get(this.slot)
    // An empty slot would still wake the timer.
    if (entries?.delete(this) === true && entries.size === 0) this.slots.delete(this.slot)
  }
}

/**
 * Serves many deadlines with one timer, because a timer for each of a thousand requests in flight costs more than the requests. Deadlines
 * are grouped in slots of 50 ms. Each fires up to that much late, but never early.
 */
export class Deadlines {
  readonly #slots: Slots = new Map()
  readonly #signals = new Map<number, AbortSignal>()
  #timer: Timer | undefined
  #timerSlot = Infinity

  constructor (readonly clock: Clock) {}

  /** Calls `fire` after `ms`, unless the returned deadline is cancelled. */
  add (ms: number, fire: () => void): Timer {
    const slot = this.#slotOf(ms)
    let entries = this.#slots.get(slot)
    if (entries === undefined) {
      entries = new Set()
      this.#slots.set(slot, entries)
      if (slot < this.#timerSlot) this.#arm(slot)
    }
    const deadline = new PendingDeadline(this.#slots, slot, fire)
    entries.add(deadline)
    return deadline
  }

  /**
   * Returns a signal that aborts after `ms`. All callers whose time ends in the same slot share one signal, because a signal for each of a
   * thousand requests in flight costs more than the requests.
   */
  signal (ms: number): AbortSignal {
    const slot = this.#slotOf(ms)
    const known = this.#signals.get(slot)
    if (known !== undefined) return known
    const controller = new LazyAbortController()
    this.#signals.set(slot, controller.signal)
    this.add(ms, () => {
      this.#signals.delete(slot)
      controller.abort(new Error('time is up'))
    })
    return controller.signal
  }

  /** Drops all deadlines without firing them. */
  close (): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#slots.clear()
    this.#signals.clear()
  }

  #slotOf (ms: number): number { return Math.ceil((this.clock.now() + ms) / SLOT_MS) }

  #arm (slot: number): void {
    this.#timer?.cancel()
    this.#timerSlot = slot
    this.#timer = this.clock.setTimer(Math.max(0, slot * SLOT_MS - this.clock.now()), () => { this.#sweep() })
  }

  #sweep (): void {
    const now = Math.floor(this.clock.now() / SLOT_MS)
    this.#timer = undefined
    this.#timerSlot = Infinity
    let next = Infinity
    for (const [slot, entries] of this.#slots) {
      if (slot > now) {
        next = Math.min(next, slot)
        continue
      }
      this.#slots.delete(slot)
      for (const { fire } of entries) fire?.()
    }
    // A callback may have added a deadline and armed the timer already.
    if (next < this.#timerSlot) this.#arm(next)
  }
}

export interface Bounds {
  readonly deadlines: Deadlines
  readonly ms: number
  readonly signal?: AbortSignal
  /** Returns the error for the deadline. Without it, the wait resolves with undefined. */
  readonly late?: () => Error
  /** Returns the error for an aborted signal. Default: its reason. */
  readonly aborted?: (reason: unknown) => unknown
}

/** Settles like `promise`, unless `ms` pass or `signal` aborts first. The work behind the promise is not stopped. */
export function bounded<T> (promise: Promise<T>, limits: Bounds & Required<Pick<Bounds, 'late'>>): Promise<T>
export function bounded<T> (promise: Promise<T>, limits: Bounds): Promise<T | undefined>
export function bounded<T> (promise: Promise<T>, limits: Bounds): Promise<T | undefined> {
  const { signal } = limits
  return new Promise((resolve, reject) => {
    const end = (): void => {
      deadline.cancel()
      unlisten()
    }
    const deadline = limits.deadlines.add(limits.ms, () => {
      end()
      if (limits.late === undefined) resolve(undefined)
      else reject(limits.late())
    })
    promise.then(value => { end(); resolve(value) }, (error: Error) => { end(); reject(error) })
    const unlisten = whenAborted(signal, () => {
      deadline.cancel()
      reject(limits.aborted === undefined ? signal?.reason : limits.aborted(signal?.reason))
    })
  })
}

/** Runs `task` with a signal that aborts after `ms`, or with `signal`. */
export async function limited<T> (clock: Clock, ms: number, signal: AbortSignal, task: (limit: AbortSignal) => Promise<T>): Promise<T> {
  using limit = new LinkedSignal([signal])
  limit.limit(clock, ms, () => new Error(`no answer within ${ms} ms`))
  return await task(limit.signal)
}

/** Resolves when `work` has ended in any way, or after `ms`. */
export async function untilSettled (clock: Pick<Clock, 'setTimer'>, ms: number, work: Promise<unknown>): Promise<void> {
  await new Promise<void>(resolve => {
    const timer = clock.setTimer(ms, resolve)
    const end = (): void => {
      timer.cancel()
      resolve()
    }
    work.then(end, end)
  })
}

/** Returns a signal that aborts after `ms`, or with `signal`. It listens to `signal` until then. */
export function timeLimit (clock: Clock, ms: number, signal?: AbortSignal): AbortSignal {
  const limit = new LinkedSignal([signal])
  limit.limit(clock, ms, () => new Error(`not done within ${Math.round(ms)} ms`))
  return limit.signal
}

import { setMaxListeners } from 'node:events'
import type { Clock, Timer } from './clock.js'

const SLOT_MS = 50

/** A deadline that can be cancelled. */
export interface Deadline { cancel: () => void }

type Slots = Map<number, Set<PendingDeadline>>

/** A deadline in its slot. It forgets its callback when it is cancelled, because V8 keeps old tables of a Set for a while. */
class PendingDeadline implements Deadline {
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
  add (ms: number, fire: () => void): Deadline {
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
    const controller = new AbortController()
    // Many streams may listen at the same time. Turn off Node's warning about a leak.
    setMaxListeners(0, controller.signal)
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
      signal?.removeEventListener('abort', onAbort)
    }
    const onAbort = (): void => {
      end()
      reject(limits.aborted === undefined ? signal?.reason : limits.aborted(signal?.reason))
    }
    const deadline = limits.deadlines.add(limits.ms, () => {
      end()
      if (limits.late === undefined) resolve(undefined)
      else reject(limits.late())
    })
    promise.then(value => { end(); resolve(value) }, (error: Error) => { end(); reject(error) })
    if (signal === undefined) return
    if (signal.aborted) onAbort()
    else signal.addEventListener('abort', onAbort)
  })
}

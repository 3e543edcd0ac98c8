import { Fifo } from '../../base/async/fifo.js'
import type { Clock } from '../../base/async/clock.js'

/** Time in ms for which handlers may block the event loop before the next one waits. */
const SLICE_MS = 50
/** The wait is this part of the blocked time. One turn is too short, because a renewal takes several. */
const REST = { part: 1 / 20, maxMs: 250 }

/** Starts handlers one after the other. After those that have blocked the event loop, it lets renewals and acknowledgements out. */
class HandlerStarts {
  readonly #waiting = new Fifo<() => void>()
  /** Handlers that start before all others. */
  readonly #urgent = new Fifo<() => void>()
  #isStarting = false
  /** The time at which the first handler of this turn of the event loop has started. */
  #turnBeganAt: number | undefined

  constructor (private readonly clock: Clock) {}

  wait (isUrgent: boolean): Promise<void> {
    const waiting = isUrgent ? this.#urgent : this.#waiting
    return new Promise(resolve => {
      waiting.push(resolve)
      if (!this.#isStarting) this.#startNext()
    })
  }

  readonly #startNext = (): void => {
    const { clock } = this
    this.#isStarting = this.#waiting.length + this.#urgent.length > 0
    if (!this.#isStarting) return
    if (this.#turnBeganAt === undefined) {
      this.#turnBeganAt = clock.now()
      clock.setImmediate(this.#endTurn)
    }
    const blockedMs = clock.now() - this.#turnBeganAt
    if (blockedMs >= SLICE_MS) {
      clock.setTimer(Math.min(blockedMs * REST.part, REST.maxMs), () => {
        this.#endTurn()
        this.#startNext()
      })
      return
    }
    const start = this.#urgent.shift() ?? this.#waiting.shift()
    start?.()
    clock.afterReactions?.(this.#startNext)
  }

  readonly #endTurn = (): void => { this.#turnBeganAt = undefined }
}

/** All consumers and cron workers of a process share its event loop, and so its clock. */
const startsByClock = new WeakMap<Clock, HandlerStarts>()

/**
 * Resolves when the caller may start its handler. Returns undefined for a clock that no code can block. `isUrgent`: it is due at a time,
 * and does not wait behind a backlog.
 */
export function turnToStart (clock: Clock, { isUrgent = false } = {}): Promise<void> | undefined {
  if (clock.afterReactions === undefined) return undefined
  let starts = startsByClock.get(clock)
  if (starts === undefined) startsByClock.set(clock, starts = new HandlerStarts(clock))
  return starts.wait(isUrgent)
}

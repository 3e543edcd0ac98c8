import type { Clock } from '../base/async/clock.js'
import type { Share } from './scheduler.js'

/**
 * A share that measures how long its work has waited for turns. Work that judges peers by their silence leaves that time out, because it
 * could neither ask them nor read their responses.
 */
export class TimedShare implements Pick<Share, 'isOver' | 'turn'> {
  #waiting = 0
  #since = 0
  #waitedMs = 0

  constructor (private readonly share: Share, private readonly clock: Pick<Clock, 'now'>) {}

  get isOver (): boolean { return this.share.isOver }
  get isWaiting (): boolean { return this.#waiting > 0 }

  /** Total time in which at least one step has waited, in ms. */
  get waitedMs (): number { return this.#waitedMs + (this.isWaiting ? this.clock.now() - this.#since : 0) }

  /** Returns the time of a clock that stands still while a step waits. */
  now (): number { return (this.isWaiting ? this.#since : this.clock.now()) - this.#waitedMs }

  turn (): Promise<void> { return this.timed(this.share.turn()) }

  /** Counts another wait within this node like one for a turn. */
  timed (wait: Promise<void>): Promise<void> {
    if (this.#waiting++ === 0) this.#since = this.clock.now()
    // No promise of its own, which would begin the step only after the scheduler has looked at the clock.
    void wait.then(() => { if (--this.#waiting === 0) this.#waitedMs += this.clock.now() - this.#since })
    return wait
  }
}

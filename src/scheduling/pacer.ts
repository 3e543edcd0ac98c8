import type { Clock } from '../base/async/clock.js'

/** Spreads work that many parts begin at the same time. */
export class Pacer {
  #next = -Infinity

  /** `ms`: time between two turns. */
  constructor (private readonly clock: Pick<Clock, 'now'>, private readonly ms: number) {}

  /** Reserves the next free turn, and returns how long to wait for it, in ms. */
  reserve (): number {
    const now = this.clock.now()
    const at = Math.max(now, this.#next)
    this.#next = at + this.ms
    return at - now
  }
}

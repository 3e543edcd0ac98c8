import { Fifo } from './async/fifo.js'

/**
 * Adds up the work that was completed in a recent period, in any unit.
 *
 * With a round trip as the period, the sum is the amount that the path holds without a queue. So a window of a fixed size plus this sum
 * grows by the fixed size with each round trip until the path is full, and no more than the fixed size waits in queues.
 */
export class RecentAmount {
  readonly #parts = new Fifo<{ readonly at: number, readonly amount: number }>()
  #sum = 0

  /** Records completed work. Returns the sum of the last `periodMs`. */
  add (amount: number, now: number, periodMs: number): number {
    this.#parts.push({ at: now, amount })
    this.#sum += amount
    return this.sum(now, periodMs)
  }

  /** Returns the sum of the last `periodMs`, and forgets older work. */
  sum (now: number, periodMs: number): number {
    for (let part = this.#parts.first; part !== undefined && part.at <= now - periodMs; part = this.#parts.first) {
      this.#sum -= part.amount
      this.#parts.shift()
    }
    return this.#sum
  }
}

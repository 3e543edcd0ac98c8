import { Fifo } from '../../base/async/fifo.js'

/** Measures how long committed entries wait until they are applied. */
export class ApplyLag {
  /** Lag of the last entry that was applied, in ms. */
  lastMs = 0
  readonly #commits = new Fifo<{ readonly index: number, readonly at: number }>()

  /** The entries up to `index` are ready to be applied. */
  committed (index: number, now: number): void { this.#commits.push({ index, at: now }) }

  applied (index: number, now: number): void {
    while (this.#commits.first !== undefined && this.#commits.first.index < index) this.#commits.shift()
    this.lastMs = this.oldestMs(now)
    if (this.#commits.first?.index === index) this.#commits.shift()
  }

  /** Returns how long the first unapplied entry has waited, or 0 if there is none. */
  oldestMs (now: number): number { return now - (this.#commits.first?.at ?? now) }
}

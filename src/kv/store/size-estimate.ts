import type { StateCheck } from '../rows/state-check.js'

/** Estimates the size of a snapshot while it is read. The machine knows only the number of its cells and the size of its history. */
export class SizeEstimate {
  #cellBytes = 0
  #cells = 0

  /** @param check - counts the cells that the snapshot has read */
  constructor (private readonly check: StateCheck, private readonly historyBytes: number) {}

  get bytes (): number {
    return this.#cellBytes * (this.check.expected.tally?.count ?? this.#cells) / Math.max(this.#cells, 1) + this.historyBytes
  }

  /** Passes the pieces of the snapshot on, and measures those that have cells. */
  async * measure (pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const piece of pieces) {
      const { count } = this.check.found
      if (this.#cells < (this.check.expected.tally?.count ?? count)) this.#cellBytes += piece.length
      this.#cells = count
      yield piece
    }
  }
}

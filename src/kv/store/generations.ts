import type { SlotRows } from '../../storage/index.js'

/** Numbers the generations of a machine's tables, and deletes the obsolete ones. Each restore writes a new generation. */
export class Generations {
  /** A generation that was never used, not even by an aborted restore, whose rows may not all be deleted yet. */
  #next = 2
  /** Generations that were found without a record that names the valid one. They may be the last copy, until a write replaces them. */
  #unclaimed: readonly number[] | undefined
  /** Resolves when the generations that are being deleted are. */
  #deleting: Promise<void> = Promise.resolve()

  constructor (
    private readonly rows: () => SlotRows, private readonly closing: { readonly signal: AbortSignal },
    private readonly onFailure: (error: unknown) => void
  ) {}

  get hasUnclaimed (): boolean { return this.#unclaimed !== undefined }

  get deleting (): Promise<void> { return this.#deleting }

  /** Starts with the generation that the stored record names, and deletes the others. */
  resume (valid: number, found: readonly number[]): void {
    this.delete(found.filter(other => other !== valid))
    this.#next = Math.max(valid, ...found) + 1
  }

  /** Starts without a stored record, and keeps what was found. Returns the generation to write to. */
  begin (found: readonly number[]): number {
    if (found.length > 0) this.#unclaimed = found
    this.#next = Math.max(0, ...found) + 1
    return this.takeNext()
  }

  takeNext (): number { return this.#next++ }

  deleteUnclaimed (): void {
    if (this.#unclaimed !== undefined) this.delete(this.#unclaimed)
    this.#unclaimed = undefined
  }

  /** Deletes generations in the background, one after the other. After a crash, the next start deletes what is left. */
  delete (generations: readonly number[]): void {
    if (generations.length === 0) return
    this.#deleting = this.#deleting.then(async () => {
      for (const generation of generations) await this.rows().delete(generation, this.closing.signal)
    }).catch(this.onFailure)
  }
}

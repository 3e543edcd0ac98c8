import { hashValue, withNumber } from './hashes.js'
import type { Cell } from './overlay.js'
import type { Fingerprint } from '../../base/fingerprint.js'

/** Number of past values that are kept at least. It must exceed the entries of one `apply`, so that members meet at one index. */
const KEPT = 1024

/**
 * A hash of everything that the entries since its beginning have written. Once it differs between two members, it does for ever.
 *
 * Like the digest, it leaves out the time of a write, and how rows are batched or stored. Members of different versions compare it, so a
 * change of it needs a new command set.
 */
export class RunningFingerprint {
  #last: Fingerprint
  /** The value and the revision after each recent entry, in pairs. The last pair belongs to `#last`. */
  #recent: number[]
  /** Sum of the cells that the open entry has written. Their order does not matter. */
  #written = 0

  constructor (start: Fingerprint, revision: number) {
    this.#last = start
    this.#recent = [start.value, revision]
  }

  /** The fingerprint after the last complete entry. */
  get last (): Fingerprint { return this.#last }

  /** Counts a cell that a command has written or deleted. `keyHash`: its `hashKey`. */
  add (keyHash: number, { row, value }: Cell): void {
    let hash = keyHash
    if (row !== undefined) {
      // One number for three, because this runs for every write. They cannot differ without a difference in their sum, but by chance.
      hash = withNumber(withNumber(hash ^ hashValue(row.value), row.modRevision), row.createRevision + 31 * row.version + 1009 * row.lease)
    } else if (value !== undefined) hash = withNumber(hash, hashValue(value))
    this.#written = (this.#written + hash) | 0
  }

  endEntry (revision: number, compacted: number): void {
    const value = withNumber(withNumber(this.#last.value + this.#written, revision), compacted) >>> 0
    this.#written = 0
    this.#last = { index: this.#last.index + 1, value }
    if (this.#recent.push(value, revision) >= 4 * KEPT) this.#recent = this.#recent.slice(-2 * KEPT)
  }

  /** Returns the value and the revision after an entry. Undefined if that is not applied yet, or was too long ago. */
  at (index: number): { readonly value: number, readonly revision: number } | undefined {
    const position = this.#recent.length - 2 * (this.#last.index - index + 1)
    if (index > this.#last.index || position < 0) return undefined
    return { value: this.#recent[position], revision: this.#recent[position + 1] }
  }

  /** Keeps only the last value. */
  forget (): void { this.#recent = this.#recent.slice(-2) }
}

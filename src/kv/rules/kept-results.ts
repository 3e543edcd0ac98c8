import { binarySearch } from '../../base/binary-search.js'
import { CodecError, readU32, readU64, writeU32, writeU64 } from '../../base/codec.js'

/** Bytes of an item: sequence (8) and size (4) of a result. */
const ITEM = 12
const NONE = new Uint8Array(0)

/**
 * The list of the results that a session keeps, in the order of their sequences. It stays encoded: it can have a thousand items, and every
 * write of the session changes it.
 */
export class KeptResults {
  /** @throws CodecError */
  constructor (readonly list: Uint8Array = NONE) {
    if (list.length % ITEM !== 0) throw new CodecError(`the results of a session do not fit into ${list.length} bytes`)
  }

  get count (): number { return this.list.length / ITEM }

  /** Size of all results together. */
  get bytes (): number {
    let bytes = 0
    for (let at = 8; at < this.list.length; at += ITEM) bytes += readU32(this.list, at)
    return bytes
  }

  * sequences (): Generator<number> { for (let at = 0; at < this.list.length; at += ITEM) yield readU64(this.list, at) }

  has (sequence: number): boolean {
    const at = this.#offsetOf(sequence)
    return at < this.list.length && readU64(this.list, at) === sequence
  }

  /** Returns the results below `sequence`. */
  before (sequence: number): KeptResults { return new KeptResults(this.list.subarray(0, this.#offsetOf(sequence))) }

  /** Returns the results from `sequence` on. */
  from (sequence: number): KeptResults { return new KeptResults(this.list.subarray(this.#offsetOf(sequence))) }

  /** Returns the list with one more result. */
  with (sequence: number, bytes: number): KeptResults {
    const at = this.#offsetOf(sequence)
    const list = new Uint8Array(this.list.length + ITEM)
    list.set(this.list.subarray(0, at))
    writeU64(list, at, sequence)
    writeU32(list, at + 8, bytes)
    list.set(this.list.subarray(at), at + ITEM)
    return new KeptResults(list)
  }

  /** Returns the offset of the first item that is not below `sequence`. */
  #offsetOf (sequence: number): number {
    return binarySearch(0, this.count, at => readU64(this.list, at * ITEM) < sequence) * ITEM
  }
}

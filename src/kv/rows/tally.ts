import { checkSegment } from '../../storage/index.js'
import { hashKey, hashValue, withNumber } from './hashes.js'
import { checkedModRevision } from './kv-rows.js'
import type { Steps } from '../../scheduling/steps.js'
import type { BuiltSegment, WholeSegment } from '../../storage/index.js'
import type { Cell } from './overlay.js'
import type { TallyValue } from '../../storage/types.js'

export type { TallyValue }

/** The part of a cell that a tally counts. It is empty if the cell does not exist. A row may lack its key and value. */
export type Tallied = Pick<Cell, 'row' | 'value'>

/**
 * Counts the cells of a state, and adds up their hashes. Every change updates it, and it is stored with the applied index. So a scan can
 * tell whether a cell is missing, is there although it was deleted, or has an older version. The tag of a page shows none of these.
 *
 * A row counts by its key and mod revision, because a write does not read the old value. The hash is part of the data format.
 */
export class Tally implements TallyValue {
  count: number
  sum: number

  constructor ({ count, sum }: TallyValue = { count: 0, sum: 0 }) {
    this.count = count
    this.sum = sum
  }

  add (cell: Cell): void { this.replace(undefined, cell) }

  /** Like {@link add}, for a row that is not decoded. */
  addRow (key: Uint8Array, modRevision: number): void { this.#stamp(hashKey('row', key), modRevision, 1) }

  /**
   * Counts the rows of a segment, and checks all of it.
   *
   * @throws CodecError
   */
  addSegment (segment: WholeSegment): Steps<BuiltSegment> {
    return checkSegment(segment, (key, value) => { this.addRow(key.subarray(1), checkedModRevision(value)) })
  }

  /** Counts `cell` in place of what its key had before. */
  replace (before: Tallied | undefined, cell: Cell, keyHash = hashKey(cell.table, cell.key)): void {
    if (before !== undefined) this.#count(keyHash, before, -1)
    this.#count(keyHash, cell, 1)
  }

  get value (): TallyValue { return { count: this.count, sum: this.sum } }

  #count (keyHash: number, { row, value }: Tallied, sign: 1 | -1): void {
    const stamp = row?.modRevision ?? (value === undefined ? undefined : hashValue(value))
    if (stamp !== undefined) this.#stamp(keyHash, stamp, sign)
  }

  #stamp (keyHash: number, stamp: number, sign: 1 | -1): void {
    this.count += sign
    this.sum = (this.sum + sign * withNumber(keyHash, stamp)) >>> 0
  }
}

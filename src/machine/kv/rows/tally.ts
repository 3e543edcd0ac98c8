import { crc32 } from 'node:zlib'
import type { Cell } from './overlay.js'

/** Number of cells, and the sum of their hashes. */
export interface TallyValue { readonly count: number, readonly sum: number }

/** The part of a cell that a tally counts. It is empty if the cell does not exist. A row may lack its key and value. */
export type Tallied = Pick<Cell, 'row' | 'value'>

const TABLE_SEEDS: Readonly<Record<Cell['table'], number>> = { row: 1, lease: 2, attached: 3, answer: 4 }

/**
 * Counts the cells of a state, and adds up their hashes. Every change updates it, and it is stored with the applied index. So a scan can
 * tell whether a cell is missing, is there although it was deleted, or has an older version. The checksum of a cell shows none of these.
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

  /** Counts `cell` in place of what its key had before. */
  replace (before: Tallied | undefined, cell: Cell): void {
    const keyHash = hashKey(cell.table, cell.key)
    if (before !== undefined) this.#count(keyHash, before, -1)
    this.#count(keyHash, cell, 1)
  }

  /** Adds cells that a scan has `found` beyond those that were `counted` when it began. */
  adjust (counted: TallyValue, found: TallyValue): void {
    this.count += found.count - counted.count
    this.sum = (this.sum + found.sum - counted.sum) >>> 0
  }

  get value (): TallyValue { return { count: this.count, sum: this.sum } }

  #count (keyHash: number, { row, value }: Tallied, sign: 1 | -1): void {
    const stamp = row?.modRevision ?? (value === undefined ? undefined : hashValue(value))
    if (stamp !== undefined) this.#stamp(keyHash, stamp, sign)
  }

  #stamp (keyHash: number, stamp: number, sign: 1 | -1): void {
    this.count += sign
    this.sum = (this.sum + sign * mix(mix(keyHash ^ stamp) ^ (stamp / 0x1_0000_0000))) >>> 0
  }
}

/** The records of attached keys are empty, and need no call to zlib. */
const hashValue = (value: Uint8Array): number => value.length === 0 ? 0 : crc32(value)

/** FNV-1a. For short keys it takes a fraction of the time of a call to zlib. */
function hashKey (table: Cell['table'], key: Uint8Array): number {
  let hash = 0x811c9dc5 ^ TABLE_SEEDS[table]
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key[i], 0x01000193)
  return mix(hash)
}

/** The last step of MurmurHash3. Each bit of the input changes half of the output, so that two faults do not cancel out in the sum. */
function mix (input: number): number {
  const first = Math.imul(input ^ (input >>> 16), 0x85ebca6b)
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35)
  return second ^ (second >>> 16)
}

import { createHash } from 'node:crypto'
import { crc32 } from 'node:zlib'
import { u64, writeU32, writeU64 } from '../../base/codec.js'
import { CELL_TABLES } from './kv-rows.js'
import type { NamedCell } from './overlay.js'
import type { ExpectedState } from './state-check.js'

/** Bytes that a cell adds to the hash besides its key: table, key length, value length, checksum of the value, and a row's four numbers. */
const CELL_BYTES = 45

/**
 * The digest of the key-value state that members compare. It covers the revisions, rows, leases and sessions. It leaves out everything that
 * may differ between healthy members: encryption, the layout of the history, and the time of a write, which older versions did not keep.
 *
 * Members of different versions compare it, so a change of it needs a new command set.
 */
export class StateDigest {
  readonly #hash = createHash('sha256')

  constructor ({ revision, compacted }: ExpectedState) { this.#hash.update(u64(revision)).update(u64(compacted)) }

  /** Adds cells in the order of a scan. How they are divided into lists makes no difference. */
  add (cells: readonly NamedCell[]): void {
    const out = new Uint8Array(cells.reduce((sum, { cell }) => sum + CELL_BYTES + cell.key.length, 0))
    let at = 0
    for (const { cell: { table, key, row, value = row?.value as Uint8Array } } of cells) {
      out[at] = CELL_TABLES.indexOf(table)
      writeU32(out, at + 1, key.length)
      writeU32(out, at + 5, value.length)
      writeU32(out, at + 9, crc32(value))
      if (row !== undefined) {
        writeU64(out, at + 13, row.modRevision)
        writeU64(out, at + 21, row.createRevision)
        writeU64(out, at + 29, row.version)
        writeU64(out, at + 37, row.lease)
      }
      out.set(key, at + CELL_BYTES)
      at += CELL_BYTES + key.length
    }
    this.#hash.update(out)
  }

  /** Returns 64 hex digits. */
  finish (): string { return this.#hash.digest('hex') }
}

import { equalBytes } from '../../base/bytes.js'
import { sequenceOf } from './queue-rows.js'
import type { KvRow } from '../commands/kv-types.js'
import type { ItemTable } from '../commands/queue-codec.js'
import type { QueueAccess } from './queue-rows.js'

/** The sequences from `from` (inclusive) to `to` (exclusive), and the maximum number of rows to read. */
interface ItemRange { readonly from: number, readonly to: number, readonly limit: number }

interface ScannedRow {
  /** The row, without its value. */
  readonly row: KvRow
  /** Undefined if the key has none. */
  readonly sequence: number | undefined
  /** False if a program has written this key directly, and it is no item's key. */
  readonly isItem: boolean
}

/** Returns the first rows in a range of a table. It includes rows that are no items, because a scan must advance past them. */
export function scanItems ({ view, keys }: QueueAccess, table: ItemTable, { from, to, limit }: ItemRange): ScannedRow[] {
  const span = { from: keys.item(table, from), to: keys.item(table, to) }
  return view.rows({ ...span, limit, withoutValues: true }).map(row => {
    // A program may have written a longer key directly. Only the first bytes are in the range.
    const sequence = sequenceOf(row.key.subarray(0, span.from.length))
    return { row, sequence, isItem: sequence !== undefined && equalBytes(row.key, keys.item(table, sequence)) }
  })
}

import { changeBytes } from '../../kv/history/kv-change.js'
import type { Answer, QueryType } from './queries.js'
import type { KvRow } from '../../kv/commands/kv-types.js'

/** Size from which on an answer is copied or encoded in a turn of its namespace, in bytes. */
const LARGE_BYTES = 32 * 1024
/** Bytes that cost about as much to copy as a row does besides its bytes. */
const ROW_OVERHEAD = 256

const rowBytes = (row: KvRow | undefined): number => row === undefined ? 0 : ROW_OVERHEAD + row.key.length + row.value.length
const rowsBytes = ({ rows }: Pick<Answer<'rowsOf'>, 'rows'>): number =>
  rows.slice(0, LARGE_BYTES / ROW_OVERHEAD).reduce((sum, row) => sum + rowBytes(row), 0)

/** A size may stop counting at {@link LARGE_BYTES}. The other answers are small, or encoded already. */
const SIZES: { readonly [K in QueryType]?: (answer: Answer<K>) => number } = {
  row: ({ row }) => rowBytes(row),
  rowsOf: rowsBytes,
  rows: rowsBytes,
  changes: page => page.compacted === undefined ? page.changes.reduce((sum, change) => sum + changeBytes(change), 0) : 0,
  leaseStatus: ({ keys }) => keys.length * ROW_OVERHEAD,
  leases: ({ leases }) => leases.length * ROW_OVERHEAD,
  listen: ({ messages }) => messages.reduce((sum, { data }) => sum + ROW_OVERHEAD + data.length, 0),
  machine: ({ result }) => result.length
}

/** Returns whether many answers like this one would make a round of the event loop long. */
export function isLargeAnswer<K extends QueryType> (type: K, answer: Answer<K>): boolean {
  return (SIZES[type]?.(answer) ?? 0) >= LARGE_BYTES
}

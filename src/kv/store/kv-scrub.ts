import { CELL_TABLES } from '../rows/kv-rows.js'
import type { EncodedHistoryChunk } from '../history/history-chunk-builder.js'
import type { KvTables, TableSnapshot } from './kv-tables.js'
import type { NamedCell } from '../rows/overlay.js'
import type { StateCheck } from '../rows/state-check.js'
import type { StateDigest } from '../rows/state-digest.js'

/** Called after each part that a scrub has read. It may wait, to limit the rate. The scrub is given up if it returns false. */
export type ScrubPace = (bytes: number, rows: number) => boolean | Promise<boolean>

export interface ScrubOptions {
  readonly pace: ScrubPace
  /** Gets all rows and records. */
  readonly digest?: StateDigest
}

/** The whole state at one moment, which later commands do not change. */
export interface StateView extends TableSnapshot {
  readonly tables: KvTables
  /** Chunks of the history that may not be in the store yet. */
  readonly recent: readonly EncodedHistoryChunk[]
  readonly check: StateCheck
}

/** Size of a stored row besides its key and value. */
export const ROW_OVERHEAD_BYTES = 48
/** Number of rows that are checked between two looks at the clock. */
const STEP_ROWS = 64

/**
 * Reads and checks all rows, records and history of a state. Returns false if `pace` has ended the scrub.
 *
 * @throws StoreCorruptError
 */
export async function scrubState (view: StateView, { pace, digest }: ScrubOptions): Promise<boolean> {
  const { tables, check, recent, share } = view
  for (const table of CELL_TABLES) {
    for await (const cells of tables.pages(view, table)) {
      for (let from = 0; from < cells.length; from += STEP_ROWS) {
        if (share.isOver) await share.turn()
        const part = cells.slice(from, from + STEP_ROWS)
        check.cells(part)
        digest?.add(part)
      }
      if (cells.length > 0 && !await pace(sizeOf(cells), cells.length)) return false
    }
  }
  let covered = check.expected.compacted
  for await (const { chunks, bytes } of tables.checkedChunks(covered + 1, view)) {
    for (const chunk of chunks) check.chunk(chunk)
    covered = chunks.at(-1)?.last ?? covered
    if (!await pace(bytes, chunks.length)) return false
  }
  for (const { chunk } of recent) if (chunk.last > covered) check.chunk(chunk)
  check.end()
  return true
}

function sizeOf (cells: readonly NamedCell[]): number {
  return cells.reduce((sum, { cell: { key, row, value } }) => sum + ROW_OVERHEAD_BYTES + key.length + (row?.value ?? value ?? []).length, 0)
}

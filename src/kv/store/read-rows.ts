import { rowWithoutValue } from './kv-tables.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { KvTables } from './kv-tables.js'
import type { KvRow } from '../commands/kv-types.js'
import type { Pages } from '../rows/empty-ranges.js'
import type { Region } from '../rows/name-index.js'
import type { NamedCell, Overlay } from '../rows/overlay.js'
import type { RowsPage } from '../../machine/types.js'

const DEFAULT_PAGE_BYTES = 1024 * 1024
/** Maximum bytes of values that one page reads without returning them. The store has no other way to read a row's other fields. */
const MAX_READ_BYTES = 8 * 1024 * 1024

/** Collects the rows of a page, up to its limits. The first row may exceed those in bytes. */
export class PageBuilder {
  readonly #rows: KvRow[] = []
  #more = false
  #bytes = 0
  #read = 0

  constructor (private readonly limit: number, private readonly maxBytes = DEFAULT_PAGE_BYTES, private readonly keysOnly = false) {}

  /** Returns false if the page is full. */
  add ({ cell }: NamedCell): boolean {
    const row = cell.row as KvRow
    const { length } = this.#rows
    this.#bytes += row.key.length + (this.keysOnly ? 0 : row.value.length)
    this.#read += row.value.length
    this.#more = length >= this.limit || (length > 0 && (this.#bytes > this.maxBytes || this.#read > MAX_READ_BYTES))
    if (!this.#more) this.#rows.push(this.keysOnly ? rowWithoutValue(row) : row)
    return !this.#more
  }

  finish (revision: number): RowsPage { return { rows: this.#rows, more: this.#more, revision } }
}

/** Reads the first `count` cells of a scan, or all if it has fewer. */
export async function firstCells (pages: Pages, count: number): Promise<NamedCell[]> {
  const cells: NamedCell[] = []
  for await (const page of pages) {
    for (const cell of page) if (cells.push(cell) >= count) return cells
  }
  return cells
}

/** Reads the names of a region's cells. Returns undefined if it has more than `room`, or if its values are too large to read. */
export async function readNames (
  tables: KvTables, layers: readonly Overlay[], region: Region, room: number, share: Share
): Promise<string[] | undefined> {
  const names: string[] = []
  let bytes = 0
  for await (const page of tables.scan(layers, { ...region, limit: room + 1, share })) {
    for (const { name, cell } of page) {
      bytes += cell.row?.value.length ?? 0
      if (names.push(name) > room || bytes > MAX_READ_BYTES) return undefined
    }
  }
  return names
}

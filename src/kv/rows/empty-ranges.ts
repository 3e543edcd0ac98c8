import { fromByteString } from '../../base/bytes.js'
import { isDeleted, namesOf } from './overlay.js'
import type { Cell, Layer, NamedCell, TableSpan } from './overlay.js'

/** Number of unwritten deletions at the start of a scan from which its empty part is remembered. */
export const MANY_DELETIONS = 64
const MAX_RANGES = 4

/** No row has a name from `first` (inclusive) to `end` (exclusive). While `isKnown` is false, a scan still looks for the first row. */
interface EmptyRange { readonly first: string, end: string, isKnown: boolean }

export type Pages = AsyncIterable<NamedCell[]> | readonly never[]

/**
 * Remembers a few ranges whose rows were deleted, so that a scan can begin behind them. Otherwise, a program that reads and deletes the
 * first keys of a prefix again and again would step over all earlier deletions each time, in the write buffer and then in the segments.
 */
export class EmptyRanges {
  #ranges: readonly EmptyRange[] = []

  /** Estimated size in memory. */
  get bytes (): number { return this.#ranges.reduce((sum, { first, end }) => sum + first.length + end.length, 0) }

  /** Notes that a cell was written. */
  written (name: string): void {
    for (const range of this.#ranges) if (name >= range.first && name < range.end) range.end = name
  }

  clear (): void { this.#ranges = [] }

  /** Scans a span of the present state in ascending order. `read` scans it from a key on. Ask for the first page at once. */
  scan (span: TableSpan, layers: readonly Layer[], read: (from: Uint8Array) => Pages): Pages {
    if (span.table !== 'row') return read(span.from)
    const { first, end } = namesOf(span)
    const known = this.#ranges.find(range => range.isKnown && range.first <= first && first < range.end)
    if (known === undefined) {
      if (!layers.some(layer => beginsWithDeletions(layer, first, end))) return read(span.from)
      return this.#search({ first, end, isKnown: false }, read(span.from))
    }
    return known.end >= end ? [] : this.#search({ first: known.first, end, isKnown: false }, read(fromByteString(known.end)))
  }

  /** Passes the pages on, and ends `range` at the first row. Rows that are written meanwhile end it too. */
  async * #search (range: EmptyRange, pages: Pages): AsyncGenerator<NamedCell[]> {
    this.#ranges = [...this.#ranges, range]
    try {
      for await (const cells of pages) {
        if (cells.length === 0) continue
        if (cells[0].name < range.end) range.end = cells[0].name
        yield cells
      }
    } catch (error) {
      // The store may report only at the end of a scan that damage has hidden rows.
      this.clear()
      throw error
    } finally {
      const older = this.#ranges.filter(({ isKnown, first }) => isKnown && first !== range.first).slice(1 - MAX_RANGES)
      // The list lacks `range` if it was cleared during the scan.
      this.#ranges = [...older, ...this.#ranges.filter(({ isKnown }) => !isKnown)]
      range.isKnown = true
    }
  }
}

function beginsWithDeletions (layer: Layer, first: string, end: string): boolean {
  if (layer.size < MANY_DELETIONS) return false
  const names = layer.namesBetween(first, end, false)
  for (let count = 0; count < MANY_DELETIONS; count++) {
    const name = names.next().value
    if (name === undefined || !isDeleted(layer.get(name) as Cell)) return false
  }
  return true
}

import { mayPauseAt } from '../../scheduling/steps.js'
import { byteString, copyOf, fromByteString } from '../../base/bytes.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import { Arena } from '../../base/memory/arena.js'
import { HistoryChunkBuilder } from '../history/history-chunk-builder.js'
import { MAX_PACKED_VALUE, packRow, unpackMetadata, unpackRow } from './packed-row.js'
import { SortedNames, sortInSteps } from './sorted-names.js'
import type { Steps } from '../../scheduling/steps.js'
import type { ChangeList } from '../history/change-list.js'
import type { KvRow, RecordTable } from '../commands/kv-types.js'
import type { KnownRow } from './row-cache.js'

/** The value of one key in a table: a row, a record, or neither if the key was deleted. */
export interface Cell {
  readonly table: 'row' | RecordTable
  readonly key: Uint8Array
  readonly row?: KvRow
  readonly value?: Uint8Array
  /** Size of the value of a row that was read without it, if that is known. */
  readonly valueBytes?: number
}

/**
 * Estimated bytes of a cell in memory, besides its key and value. Without it, a million deletions of short keys would count as almost
 * nothing.
 */
const CELL_OVERHEAD = 128

/**
 * Prefixes of the names in each table. Rows have none: V8 takes much longer to look up a string that was just concatenated, and each write
 * looks up its row several times. The other prefixes begin with a character above 0xff, so no row can have the same name.
 */
const PREFIXES = { row: '', lease: '\u0100l', attached: '\u0100m', answer: '\u0100n' } as const

/** Returns a cell's name. Names identify cells, and order those of a table by their keys. */
export const cellName = (table: Cell['table'], key: Uint8Array): string => PREFIXES[table] + byteString(key)

export const isDeleted = (cell: Pick<Cell, 'row' | 'value'>): boolean => cell.row === undefined && cell.value === undefined

/** Changes that are applied and not in the store yet: the newest cell of each key, and the history of changes. */
export class Overlay {
  readonly history = new HistoryChunkBuilder()
  /** Most cells are small rows. These are packed, and the map has their offset in `#rows`. */
  readonly #cells = new LazyMap<string, Cell | number>()
  readonly #rows = new Arena()
  /** Offsets of packed rows that were forgotten. New rows reuse them, so the items that pass through a queue need no more room. */
  #vacated: number[] | undefined
  /** The names of the cells in order. It exists only after a range was read. */
  #names: SortedNames | undefined
  #unpackedBytes = 0
  /** Size of the history and of its log entries. */
  #changeBytes = 0

  get size (): number { return this.#cells.size }
  get bytes (): number { return this.#unpackedBytes + this.#changeBytes + this.#rows.used }
  /** Size of the cells that are not packed. Most of these are rows with large values. */
  get unpackedBytes (): number { return this.#unpackedBytes }

  has (name: string): boolean { return this.#cells.has(name) }

  /** See {@link SortedNames.between}. */
  namesBetween (first: string, end: string, reverse: boolean): Iterator<string, undefined> {
    this.#names ??= new SortedNames(this.#cells.keys())
    return this.#names.between(first, end, reverse)
  }

  /** Returns the names of all cells, in order. Don't change the overlay before the steps end. */
  sortedNames (): Steps<string[]> { return sortInSteps([...this.#cells.keys()]) }

  /** Returns an overlay with the same cells, and without history. */
  copyCells (): Overlay {
    const copy = new Overlay()
    copy.#rows.addAll(this.#rows)
    for (const [name, cell] of this.#cells) copy.#cells.set(name, cell)
    copy.#unpackedBytes = this.#unpackedBytes
    return copy
  }

  /** Returns a cell, which later changes do not affect. `key`: the cell's key, if the caller has it. */
  get (name: string, key?: Uint8Array): Cell | undefined {
    const cell = this.#cells.get(name)
    return typeof cell === 'number' ? this.#unpack(cell, key ?? fromByteString(name)) : cell
  }

  /** Returns a row whose key and value may be missing, or undefined if the row has not changed. */
  metadata (name: string): KnownRow | undefined {
    const cell = this.#cells.get(name)
    return typeof cell === 'number' ? { row: unpackMetadata(this.#rows, cell) } : cell
  }

  * [Symbol.iterator] (): Generator<[string, Cell]> {
    for (const [name, cell] of this.#cells) yield [name, typeof cell === 'number' ? this.#unpack(cell, fromByteString(name)) : cell]
  }

  /** Calls `visit` for each cell. A row may lack its key and value. Don't change the overlay before the steps end. */
  * visitMetadata (visit: (name: string, cell: Pick<Cell, 'table' | 'row' | 'value'>) => void): Steps<void> {
    let count = 0
    for (const [name, cell] of this.#cells) {
      if (mayPauseAt(count++)) yield
      visit(name, typeof cell === 'number' ? { table: 'row', row: unpackMetadata(this.#rows, cell) } : cell)
    }
  }

  set (name: string, cell: Cell): void {
    const before = this.#cells.get(name)
    if (before === undefined) this.#names?.add(name)
    if (typeof before === 'object') this.#unpackedBytes -= sizeOf(before)
    const { row } = cell
    if (row !== undefined && row.value.length <= MAX_PACKED_VALUE) {
      const at = packRow(this.#rows, row, row.value, typeof before === 'number' ? before : this.#vacated?.pop())
      if (at !== before) this.#cells.set(name, at)
    } else {
      this.#cells.set(name, keptCell(cell))
      this.#unpackedBytes += sizeOf(cell)
    }
  }

  /** Removes a cell as if it had never been set. */
  forget (name: string): void {
    const before = this.#cells.get(name)
    if (typeof before === 'object') this.#unpackedBytes -= sizeOf(before)
    else if (before !== undefined) (this.#vacated ??= []).push(before)
    if (this.#cells.delete(name)) this.#names?.delete(name)
  }

  /**
   * Adds the changes of a log entry, or of a part of it. `bytes`: size of that part. It counts, because a restart must replay it, and
   * because cells that are not packed are views of it. `after`: revision of the change before these.
   */
  change (changes: ChangeList | undefined, bytes: number, after?: number): void {
    if (changes !== undefined) {
      this.history.add(changes, after)
      this.#changeBytes += changes.encoded.length
    }
    this.#changeBytes += bytes
  }

  #unpack (at: number, key: Uint8Array): Cell { return { table: 'row', key, row: unpackRow(this.#rows, at, key) } }
}

/** Returns a cell with a copy of its key. A key that was read from a range is a view, and would keep its whole buffer in memory. */
function keptCell ({ table, key: view, row, value }: Cell): Cell {
  const key = copyOf(view)
  // The record of a lease may share its buffer, too.
  const kept = table === 'lease' && value !== undefined ? copyOf(value) : value
  return { table, key, row: row === undefined ? undefined : { ...row, key }, value: kept }
}

export const sizeOf = ({ key, row, value }: Cell): number => key.length + (row?.value.length ?? value?.length ?? 0) + CELL_OVERHEAD

export interface NamedCell { readonly name: string, readonly cell: Cell }

/** The keys of a table from `from` (inclusive) to `to` (exclusive). Without `to`: to the end of the table. */
export interface TableSpan { readonly table: Cell['table'], readonly from: Uint8Array, readonly to?: Uint8Array }

/** A span, and how it is read. `limit`: maximum number of cells that the caller reads, not counting deleted ones. */
export interface SpanRead extends TableSpan { readonly reverse?: boolean, readonly limit?: number }

/** Cells that replace those of the store, and of older layers. */
export type Layer = Pick<Overlay, 'size' | 'get' | 'namesBetween'>

/** Returns the names of a span's cells: from `first` (inclusive) to `end` (exclusive). */
export function namesOf ({ table, from, to }: TableSpan): { first: string, end: string } {
  // After all names of the table, because no byte is over 0xff.
  return { first: cellName(table, from), end: to === undefined ? `${PREFIXES[table]}\u0100` : cellName(table, to) }
}

/** Returns the cells of a span from all layers, in the order of the read. Layers come oldest first, and newer ones win. */
export function pendingCells (layers: readonly Layer[], { table, from, to, reverse = false, limit = Infinity }: SpanRead): NamedCell[] {
  const { first, end } = namesOf({ table, from, to })
  const cursors = layers.filter(({ size }) => size > 0).map((layer): Cursor => {
    const rest = layer.namesBetween(first, end, reverse)
    return { layer, rest, name: rest.next().value }
  })
  const cells: NamedCell[] = []
  for (let left = limit; left > 0;) {
    const next = takeNext(cursors, reverse)
    if (next === undefined) break
    cells.push(next)
    if (!isDeleted(next.cell)) left--
  }
  return cells
}

/** A position in the names of a layer. `name` is undefined at the end. */
interface Cursor { readonly layer: Layer, readonly rest: Iterator<string, undefined>, name: string | undefined }

/** Returns the next cell of a read, from the newest layer that has it. Moves all cursors past its name. */
function takeNext (cursors: readonly Cursor[], reverse: boolean): NamedCell | undefined {
  let next: { name: string, layer: Layer } | undefined
  for (const { name, layer } of cursors) {
    if (name !== undefined && (next === undefined || (reverse ? name >= next.name : name <= next.name))) next = { name, layer }
  }
  if (next === undefined) return undefined
  for (const cursor of cursors) if (cursor.name === next.name) cursor.name = cursor.rest.next().value
  return { name: next.name, cell: next.layer.get(next.name) as Cell }
}

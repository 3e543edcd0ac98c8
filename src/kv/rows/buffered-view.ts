import { andThen, mayPauseAt } from '../../scheduling/steps.js'
import { AppliedChange, DeleteEvent, PutEvent } from '../commands/applied-change.js'
import { decodeFloors, FLOORS_KEY } from '../rules/key-floors.js'
import { isDeleted, cellName } from './overlay.js'
import type { Steps, Work } from '../../scheduling/steps.js'
import type { Cell, NamedCell, TableSpan } from './overlay.js'
import type { KeyFloors, KvChange, KvEvent, KvResult, KvRow, RecordTable, View } from '../commands/kv-types.js'

export const FLOORS_NAME = cellName('answer', FLOORS_KEY)

/** A request for the cells of a span, in order: at least `atLeast` of them, or all there are. */
export interface RangeRequest extends TableSpan { readonly atLeast: number, readonly withoutValues?: boolean }

/** Thrown by a view if a command needs a range that is not in memory. */
export class RangeNotLoaded {
  constructor (readonly request: RangeRequest) {}
}

/** The ranges that were loaded for a command that is being run again. */
export class LoadedRanges {
  readonly #byBounds = new Map<string, { readonly cells: readonly NamedCell[], readonly atLeast: number }>()

  add (request: RangeRequest, cells: readonly NamedCell[]): void {
    this.#byBounds.set(rangeName(request), { cells, atLeast: request.atLeast })
  }

  /** Returns at least the requested cells, or undefined if the range is not loaded. */
  get (request: RangeRequest): readonly NamedCell[] | undefined {
    if (this.#byBounds.size === 0) return undefined
    const loaded = this.#byBounds.get(rangeName(request))
    if (loaded === undefined) return undefined
    // If there were fewer cells than requested, the range has no more, whatever is requested now.
    return loaded.atLeast >= request.atLeast || loaded.cells.length < loaded.atLeast ? loaded.cells : undefined
  }

  clear (): void {
    if (this.#byBounds.size > 0) this.#byBounds.clear()
  }
}

function rangeName ({ table, from, to, withoutValues }: RangeRequest): string {
  // Without the length, different ranges could have the same name.
  const end = to === undefined ? '' : ` ${cellName(table, to)}`
  return `${withoutValues === true ? 'no-values' : ''} ${from.length} ${cellName(table, from)}${end}`
}

/** The state before a command. */
export interface BaseState {
  readonly hasQuota: boolean
  readonly floors: KeyFloors
  readonly leaseCount: number
  leasesOf: (owner: string) => number
  leaseOfClaim: (claim: string) => number | undefined
  readonly compacted: number
  readonly revision: number
  cell: (name: string, table: Cell['table'], key: Uint8Array) => Cell | undefined
  /** Returns a row whose key and value may be missing. */
  rowMetadata: (name: string, key: Uint8Array) => KvRow | undefined
  /** Returns the requested cells, or undefined if they must be loaded first. */
  rangeNow: (request: RangeRequest) => readonly NamedCell[] | undefined
}

/** The changes of one command. */
export interface CommandEffects {
  readonly cells: ReadonlyMap<string, Cell>
  readonly change: KvChange | undefined
  readonly compacted: number
  /** The revision after the command. */
  readonly revision: number
}

/**
 * Up to this number of cells, one that is written again is moved to the end of the map at once. V8 keeps each deleted entry in its bucket
 * until the table is full, so moving the counters of a queue for each of 10,000 pushes would take quadratic time.
 */
const FEW_CELLS = 256

/** The last write of a cell that has kept its old position in the map: the size of the map then, and the number of the write. */
interface Rewrite { readonly size: number, readonly number: number }

/** The state as one command sees it: the state before it, and its own changes so far. */
export class BufferedView implements View {
  compacted: number
  revision: number
  writes = 0
  readonly #base: BaseState
  readonly #ranges: LoadedRanges
  #cells = new Map<string, Cell>()
  #rewrites: Map<string, Rewrite> | undefined
  #rewriteCount = 0
  /** Cells of the state before the command that were read. A row may lack its key and value. */
  readonly #read = new Map<string, Cell | undefined>()
  #leases: number
  /** The last key of a row and of a lease that the command has used, and their names. To make and hash a name costs more than a lookup. */
  #rowKey: Uint8Array | undefined
  #rowName = ''
  #leaseKey: Uint8Array | undefined
  #leaseName = ''

  constructor (base: BaseState, ranges: LoadedRanges) {
    this.#base = base
    this.#ranges = ranges
    this.compacted = base.compacted
    this.revision = base.revision
    this.#leases = base.leaseCount
  }

  get hasQuota (): boolean { return this.#base.hasQuota }

  get floors (): KeyFloors {
    const own = this.#cells.get(FLOORS_NAME)
    return own === undefined ? this.#base.floors : decodeFloors(own.value)
  }

  get leases (): number { return this.#leases }

  leasesOf (owner: string): number { return this.#base.leasesOf(owner) }

  leaseOfClaim (claim: string): number | undefined { return this.#base.leaseOfClaim(claim) }

  row (key: Uint8Array): KvRow | undefined { return this.#cell('row', key)?.row }

  rowMetadata (key: Uint8Array): KvRow | undefined {
    const name = this.#nameOf('row', key)
    const known = this.#cells.get(name) ?? this.#read.get(name)
    if (known !== undefined) return known.row
    const row = this.#base.rowMetadata(name, key)
    this.#read.set(name, { table: 'row', key, row })
    return row
  }

  valueBytes (key: Uint8Array): number | undefined {
    const name = this.#nameOf('row', key)
    const own = this.#cells.get(name)
    if (own !== undefined) return own.row?.value.length
    return this.#read.get(name)?.valueBytes ?? this.#base.cell(name, 'row', key)?.row?.value.length
  }

  rows ({ from, to, limit, withoutValues }: Parameters<View['rows']>[0]): KvRow[] {
    return this.#range({ table: 'row', from, to }, limit, withoutValues).map(({ cell }) => cell.row as KvRow)
  }

  putRow (row: KvRow): void { this.#set({ table: 'row', key: row.key, row }) }

  deleteRow (key: Uint8Array): void { this.#set({ table: 'row', key }) }

  record (table: RecordTable, key: Uint8Array): Uint8Array | undefined { return this.#cell(table, key)?.value }

  records (
    table: RecordTable, { from, to, limit }: { from: Uint8Array, to?: Uint8Array, limit: number }
  ): Array<{ key: Uint8Array, value: Uint8Array }> {
    return this.#range({ table, from, to }, limit).map(({ cell }) => ({ key: cell.key, value: cell.value as Uint8Array }))
  }

  putRecord (table: RecordTable, key: Uint8Array, value: Uint8Array): void {
    if (table === 'lease' && this.record(table, key) === undefined) this.#leases++
    this.#set({ table, key, value })
  }

  deleteRecord (table: RecordTable, key: Uint8Array): void {
    if (table === 'lease' && this.record(table, key) !== undefined) this.#leases--
    this.#set({ table, key })
  }

  attempt (run: () => Work<KvResult>): Work<KvResult> {
    const before = { cells: new Map(this.#cells), leases: this.#leases, compacted: this.compacted, writes: this.writes }
    const rewrites = this.#rewrites === undefined ? undefined : new Map(this.#rewrites)
    return andThen(run(), result => {
      if (!result.ok) {
        this.#rewrites = rewrites
        this.#cells = before.cells
        this.#leases = before.leases
        this.compacted = before.compacted
        this.writes = before.writes
      }
      return result
    })
  }

  /** Returns the command's changes, in the order in which it last wrote each key. */
  changed (revision: number): Work<CommandEffects> {
    const events = Array.of<KvEvent>()
    if (this.#cells.size > FEW_CELLS) return this.#manyChanged(events, revision)
    for (const [name, cell] of this.#cells) this.#addEvent(events, name, cell)
    return this.#effects(events, revision)
  }

  * #manyChanged (events: KvEvent[], revision: number): Steps<CommandEffects> {
    if (this.#rewrites !== undefined) yield * this.#moveRewritten(this.#rewrites)
    let count = 0
    for (const [name, cell] of this.#cells) {
      if (mayPauseAt(count++)) yield
      this.#addEvent(events, name, cell)
    }
    return this.#effects(events, revision)
  }

  #addEvent (events: KvEvent[], name: string, cell: Cell): void {
    const { table, key, row } = cell
    // For every cell, so that `before` reads nothing from the store while the changes take effect.
    const before = this.before(name, cell)
    if (table !== 'row') return
    if (row !== undefined) events.push(new PutEvent(row))
    // A row that the same command has created and deleted never existed for anybody else.
    else if (before?.row !== undefined) events.push(new DeleteEvent(key))
  }

  #effects (events: KvEvent[], revision: number): CommandEffects {
    return {
      cells: this.#cells,
      change: events.length === 0 ? undefined : new AppliedChange(revision, events),
      compacted: this.compacted,
      revision: this.writes > 0 ? revision : this.revision
    }
  }

  /** Returns a cell as it was before the command. A row may lack its key and value. */
  before (name: string, { table, key }: Pick<Cell, 'table' | 'key'>): Cell | undefined {
    return this.#read.get(name) ?? (this.#read.has(name) ? undefined : this.#readBase(name, table, key))
  }

  #nameOf (table: Cell['table'], key: Uint8Array): string {
    if (table === 'row') {
      if (key !== this.#rowKey) this.#rowName = cellName(table, key)
      this.#rowKey = key
      return this.#rowName
    }
    if (table !== 'lease') return cellName(table, key)
    if (key !== this.#leaseKey) this.#leaseName = cellName(table, key)
    this.#leaseKey = key
    return this.#leaseName
  }

  #readBase (name: string, table: Cell['table'], key: Uint8Array): Cell | undefined {
    const cell = this.#base.cell(name, table, key)
    this.#read.set(name, cell)
    return cell
  }

  #cell (table: Cell['table'], key: Uint8Array): Cell | undefined {
    const name = this.#nameOf(table, key)
    // A row that was read before may lack its value. A record is always whole.
    return this.#cells.get(name) ?? (table === 'row' ? undefined : this.#read.get(name)) ?? this.#readBase(name, table, key)
  }

  #set (cell: Cell): void {
    const name = this.#nameOf(cell.table, cell.key)
    const { size } = this.#cells
    if (size <= FEW_CELLS) this.#cells.delete(name)
    else if (this.#cells.has(name)) (this.#rewrites ??= new Map()).set(name, { size, number: this.#rewriteCount++ })
    this.#cells.set(name, cell)
    // Results of sessions are no changes: a write that is repeated, and not run again, has no revision.
    if (cell.table !== 'answer') this.writes++
  }

  /** Puts the cells into the order of their last writes. */
  * #moveRewritten (rewrites: ReadonlyMap<string, Rewrite>): Steps<void> {
    const moved = [...rewrites].sort(([, a], [, b]) => a.number - b.number)
    const cells = new Map<string, Cell>()
    let [seen, next] = [0, 0]
    for (const [name, cell] of this.#cells) {
      if (mayPauseAt(seen)) yield
      if (!rewrites.has(name)) cells.set(name, cell)
      for (seen++; moved[next]?.[1].size === seen; next++) cells.set(moved[next][0], this.#cells.get(moved[next][0]) as Cell)
    }
    this.#cells = cells
    this.#rewrites = undefined
  }

  #range (span: TableSpan, limit: number, withoutValues?: boolean): NamedCell[] {
    // Plus as many as this command has deleted in the span.
    const request = { table: span.table, from: span.from, to: span.to, atLeast: limit + deletedWithin(this.#cells, span), withoutValues }
    const found = this.#ranges.get(request) ?? this.#base.rangeNow(request)
    if (found === undefined) throw new RangeNotLoaded(request)
    for (const { name, cell } of found) this.#read.set(name, cell)
    return overlay(found, this.#cells, span).slice(0, limit)
  }
}

function deletedWithin (cells: ReadonlyMap<string, Cell>, { table, from, to }: TableSpan): number {
  if (cells.size === 0) return 0
  const first = cellName(table, from)
  const end = to === undefined ? undefined : cellName(table, to)
  let deleted = 0
  for (const [name, cell] of cells) {
    if (isDeleted(cell) && cell.table === table && name >= first && (end === undefined || name < end)) deleted++
  }
  return deleted
}

/** Returns the found cells with the command's own changes in the span, in order. */
function overlay (found: readonly NamedCell[], cells: ReadonlyMap<string, Cell>, { table, from, to }: TableSpan): NamedCell[] {
  if (cells.size === 0) return [...found]
  const first = cellName(table, from)
  const end = to === undefined ? undefined : cellName(table, to)
  const merged = new Map(found.map(({ name, cell }) => [name, cell]))
  for (const [name, cell] of cells) if (cell.table === table && name >= first && (end === undefined || name < end)) merged.set(name, cell)
  return [...merged].filter(([, cell]) => !isDeleted(cell)).map(([name, cell]) => ({ name, cell })).sort((a, b) => a.name < b.name ? -1 : 1)
}

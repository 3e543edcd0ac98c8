import { DeleteEvent, PutEvent, RowCell } from '../commands/applied-change.js'
import { cellName } from './overlay.js'
import type { BaseState } from './buffered-view.js'
import type { Cell } from './overlay.js'
import type { Tallied } from './tally.js'
import type { KvEvent, KvRow, RecordTable, View } from '../commands/kv-types.js'

/** A state that also returns a row's metadata. The row's key and value may be missing. */
export interface MetadataState extends BaseState { rowMetadata: (name: string, key: Uint8Array) => KvRow | undefined }

/** Replaces a cell. `before`: what its key had until now. */
export type SetCell = (name: string, cell: Cell, before: Tallied | undefined) => void

/**
 * The state as a put or delete of one key sees it. Changes take effect at once. That is possible because these commands check before they
 * change anything, and read no ranges, so nothing must ever be undone. Most commands are of this kind.
 */
export class SingleKeyView implements View {
  /** The change of the last command that has written a row. */
  event: KvEvent | undefined
  writes = 0
  readonly #base: MetadataState
  readonly #set: SetCell
  /** The last key that was read, with its name and its row. A write needs them again, and the row may have come from the disk. */
  #key: Uint8Array | undefined
  #name = ''
  readonly #found: { row: KvRow | undefined } = { row: undefined }

  constructor (base: MetadataState, set: SetCell) {
    this.#base = base
    this.#set = set
  }

  get leases (): number { return this.#base.leaseCount }
  get compacted (): number { return this.#base.compacted }
  get revision (): number { return this.#base.revision }

  leasesOf (owner: string): number { return this.#base.leasesOf(owner) }

  /** Call it before each command. Other views may have changed the row that the last one has read. */
  forget (): void { this.#key = undefined }

  /** The value may be missing. A put or delete of one key does not need it. */
  row (key: Uint8Array): KvRow | undefined {
    if (this.#key === key) return this.#found.row
    this.#name = cellName('row', key)
    this.#found.row = this.#base.rowMetadata(this.#name, key)
    this.#key = key
    return this.#found.row
  }

  putRow (row: KvRow): void {
    this.#setRow(new RowCell(row.key, row))
    this.event = new PutEvent(row)
  }

  deleteRow (key: Uint8Array): void {
    this.#setRow({ table: 'row', key })
    this.event = new DeleteEvent(key)
  }

  record (table: RecordTable, key: Uint8Array): Uint8Array | undefined { return this.#base.cell(cellName(table, key), table, key)?.value }

  putRecord (table: RecordTable, key: Uint8Array, value: Uint8Array): void { this.#setRecord({ table, key, value }) }

  deleteRecord (table: RecordTable, key: Uint8Array): void { this.#setRecord({ table, key }) }

  rows (): never { throw new Error('A command of one key must not read a range') }
  records (): never { throw new Error('A command of one key must not read a range') }
  attempt (): never { throw new Error('A command of one key must not undo changes') }

  #setRow (cell: Cell): void {
    this.row(cell.key)
    this.#set(this.#name, cell, this.#found)
    this.#key = undefined
    this.writes++
  }

  #setRecord (cell: Cell): void {
    const name = cellName(cell.table, cell.key)
    this.#set(name, cell, this.#base.cell(name, cell.table, cell.key))
  }
}

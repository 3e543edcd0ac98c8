import { DeleteEvent, PutEvent, RowCell } from './applied-change.js'
import { cellName } from './overlay.js'
import type { BaseState } from './command-view.js'
import type { Cell } from './overlay.js'
import type { KvEvent, KvRow, RecordTable, View } from './kv-types.js'

/** A state that also returns a row's metadata. The row's key and value may be missing. */
export interface MetadataState extends BaseState { rowMetadata: (name: string, key: Uint8Array) => KvRow | undefined }

/**
 * The state as a put or delete of one key sees it. Changes take effect at once. That is possible because these commands check before they
 * change anything, and read no ranges, so nothing must ever be undone. Most commands are of this kind.
 */
export class DirectView implements View {
  /** The change of the last command that has written a row. */
  event: KvEvent | undefined
  writes = 0
  readonly #base: MetadataState
  readonly #set: (name: string, cell: Cell) => void
  /** The last key and its name, because a put needs the name twice. */
  #key: Uint8Array | undefined
  #name = ''

  constructor (base: MetadataState, set: (name: string, cell: Cell) => void) {
    this.#base = base
    this.#set = set
  }

  get leases (): number { return this.#base.leases }
  get compacted (): number { return this.#base.compacted }
  get revision (): number { return this.#base.revision }

  leasesOf (owner: string): number { return this.#base.leasesOf(owner) }

  /** The value may be missing. A put or delete of one key does not need it. */
  row (key: Uint8Array): KvRow | undefined { return this.#base.rowMetadata(this.#nameOf(key), key) }

  putRow (row: KvRow): void {
    this.#set(this.#nameOf(row.key), new RowCell(row.key, row))
    this.writes++
    this.event = new PutEvent(row)
  }

  deleteRow (key: Uint8Array): void {
    this.#set(this.#nameOf(key), { table: 'row', key })
    this.writes++
    this.event = new DeleteEvent(key)
  }

  record (table: RecordTable, key: Uint8Array): Uint8Array | undefined { return this.#base.cell(cellName(table, key), table, key)?.value }

  putRecord (table: RecordTable, key: Uint8Array, value: Uint8Array): void { this.#set(cellName(table, key), { table, key, value }) }

  deleteRecord (table: RecordTable, key: Uint8Array): void { this.#set(cellName(table, key), { table, key }) }

  rows (): never { throw new Error('A command of one key must not read a range') }
  records (): never { throw new Error('A command of one key must not read a range') }
  attempt (): never { throw new Error('A command of one key must not undo changes') }

  #nameOf (key: Uint8Array): string {
    if (this.#key === key) return this.#name
    this.#key = key
    return this.#name = cellName('row', key)
  }
}

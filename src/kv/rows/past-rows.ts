import { byteString, copyOf } from '../../base/bytes.js'
import { cellName, namesOf, sizeOf } from './overlay.js'
import { SortedNames } from './sorted-names.js'
import type { Cell, Layer } from './overlay.js'
import type { KvRow } from '../commands/kv-types.js'
import type { KeySpan, RowsOptions, RowsPage, RowsView, RowsViewOptions } from '../../machine/types.js'

/** An open view counts as this many bytes besides its cells. This bounds the number of views, each of which every write must check. */
const VIEW_BYTES = 256 * 1024

/** The parts of the machine that a view uses. */
export interface ViewedRows {
  readonly revision: number
  readonly row: (name: string, key: Uint8Array, withoutValue: boolean) => KvRow | undefined
  readonly page: (options: RowsOptions, top: Layer) => Promise<RowsPage>
  /** Gets the size of the view whenever it changes, and 0 when the view closes. */
  readonly onResize: (view: PastRows, bytes: number) => void
}

/**
 * A span of rows as it was at one revision. The view saves each row before its first change, and a read puts the saved rows on top of the
 * present ones. Its span shrinks as the reader goes on, so writes behind the reader cost nothing.
 *
 * It is no snapshot of the store, which would keep the old files of all namespaces on the disk for as long as a reader likes.
 */
export class PastRows implements RowsView, Layer {
  readonly revision: number
  readonly #saved = new Map<string, Cell>()
  #names = new SortedNames([])
  readonly #prefixes: readonly string[]
  #span: { readonly first: string, readonly end: string }
  #bytes = VIEW_BYTES

  constructor (private readonly rows: ViewedRows, private readonly options: RowsViewOptions) {
    this.revision = rows.revision
    this.#prefixes = options.companions === undefined ? [''] : ['', byteString(options.companions)]
    this.#span = namesOf({ table: 'row', ...options.span })
    rows.onResize(this, this.#bytes)
  }

  get isOpen (): boolean { return this.#bytes > 0 }
  get size (): number { return this.#saved.size }

  get (name: string): Cell | undefined { return this.#saved.get(name) }

  namesBetween (first: string, end: string, reverse: boolean): Iterator<string, undefined> {
    return this.#names.between(first, end, reverse)
  }

  async page (options: RowsOptions): Promise<RowsPage> { return { ...await this.rows.page(options, this), revision: this.revision } }

  row (key: Uint8Array): KvRow | undefined {
    const name = cellName('row', key)
    return this.#saved.has(name) ? this.#saved.get(name)?.row : this.rows.row(name, key, false)
  }

  /** Call it before a row changes. */
  save (name: string, changed: Uint8Array): void {
    if (!this.#covers(name) || this.#saved.has(name)) return
    // Copied, because a view of a log entry or of a page of the store would keep all of that in memory.
    const key = copyOf(changed)
    const row = this.rows.row(name, key, this.options.keysOnly === true && !this.#isCompanion(name))
    const cell: Cell = { table: 'row', key, row: row && { ...row, key, value: copyOf(row.value) } }
    this.#saved.set(name, cell)
    this.#names.add(name)
    this.rows.onResize(this, this.#bytes += sizeOf(cell))
  }

  narrow (span: KeySpan): boolean {
    const [old, { first, end }] = [this.#span, namesOf({ table: 'row', ...span })]
    if (!this.isOpen || first < old.first || end > old.end || first > end) return false
    this.#span = { first, end }
    for (const prefix of this.#prefixes) {
      for (const [from, to] of [[old.first, first], [end, old.end]]) {
        for (const name of this.#names.deleteBetween(prefix + from, prefix + to, name => !this.#covers(name))) {
          this.#bytes -= sizeOf(this.#saved.get(name) as Cell)
          this.#saved.delete(name)
        }
      }
    }
    this.rows.onResize(this, this.#bytes)
    return true
  }

  close (): void {
    if (!this.isOpen) return
    this.#saved.clear()
    this.#names = new SortedNames([])
    this.rows.onResize(this, this.#bytes = 0)
    this.options.onClose?.()
  }

  #isCompanion (name: string): boolean { return this.#prefixes.length > 1 && name.startsWith(this.#prefixes[1]) }

  #covers (name: string): boolean {
    const { first, end } = this.#span
    for (const prefix of this.#prefixes) {
      const rest = name.slice(prefix.length)
      if (rest >= first && rest < end && name.startsWith(prefix)) return true
    }
    return false
  }
}

import { byteString, copyOf } from '../../base/bytes.js'
import { cellName, namesOf, sizeOf } from './overlay.js'
import { SortedNames } from './sorted-names.js'
import type { Cell, Layer } from './overlay.js'
import type { KvRow } from '../commands/kv-types.js'
import type { SharedBudget } from '../../base/memory/shared-budget.js'
import type { KeySpan, RowsOptions, RowsPage, RowsView, RowsViewOptions } from '../../machine/types.js'

/** An open view counts as this many bytes besides its cells. This bounds the number of views, each of which a write may check. */
const VIEW_BYTES = 256 * 1024

/** The parts of the machine that views use. */
export interface ViewedRows {
  readonly row: (name: string, key: Uint8Array, withoutValue: boolean) => KvRow | undefined
  /** Calls `top` at the moment at which it reads the present rows, and puts those layers on them. */
  readonly page: (options: RowsOptions, top: () => Layer[]) => Promise<RowsPage>
}

/**
 * The open views of one machine. They count as one user of the node's budget.
 *
 * An old row is kept once: by the newest view whose span has it. A view reads a row from itself, or else from the next newer view that
 * keeps it. If none does, the row has not changed. A view that no longer needs a row passes it to the next older view that does.
 */
export class OpenViews {
  /** The oldest comes first. */
  readonly all: PastRows[] = []
  /** The same views. The one that was read least recently comes first. */
  readonly byUse = new Set<PastRows>()
  bytes = 0

  constructor (readonly rows: ViewedRows, private readonly budget: SharedBudget<Pick<OpenViews, 'shrink'>> | undefined) {}

  /** Call it before a row changes. */
  save (name: string, changed: Uint8Array): void {
    const keeper = this.all.findLast(view => view.covers(name))
    if (keeper === undefined || keeper.get(name) !== undefined) return
    // Copied, because a view of a log entry or of a page of the store would keep all of that in memory.
    const key = copyOf(changed)
    const row = this.rows.row(name, key, !this.all.some(view => view.needsValue(name)))
    keeper.keep(name, { table: 'row', key, row: row && { ...row, key, value: copyOf(row.value) } })
    this.report()
  }

  /** Closes views until at most `keep` bytes are left, the least recently read ones first. */
  shrink (keep: number): void {
    // In the worst order, each view passes all rows to the next one that is closed. The oldest view passes nothing, which bounds the work.
    let allowance = 2 * this.bytes
    while (this.bytes > keep) {
      const [view] = allowance > 0 ? this.byUse : this.all
      allowance -= view.bytes
      view.close()
    }
  }

  close (): void { for (const view of [...this.all]) view.close() }

  /** Reports the size to the budget, which may close views at once. */
  report (): void { this.budget?.set(this, this.bytes) }
}

/** The names from `first` (inclusive) to `end` (exclusive). */
interface NameRange { readonly first: string, readonly end: string }

const isIn = (name: string, range: NameRange | undefined): boolean => range !== undefined && name >= range.first && name < range.end

/**
 * A span of rows as it was at one revision. Each row is saved before its first change, and a read puts the saved rows on top of the present
 * ones. The span shrinks as the reader goes on, so writes behind the reader are not saved.
 *
 * It is no snapshot of the store, which would keep the old files of all namespaces on the disk for as long as a reader likes.
 */
export class PastRows implements RowsView, Layer {
  readonly #saved = new Map<string, Cell>()
  #names = new SortedNames([])
  /** The range of the span, and that of its companions if the view has them. */
  #ranges: readonly NameRange[]
  #bytes = 0

  constructor (private readonly views: OpenViews, readonly revision: number, private readonly options: RowsViewOptions) {
    this.#ranges = this.#rangesOf(options.span)
    views.all.push(this)
    views.byUse.add(this)
    this.#grow(VIEW_BYTES)
    views.report()
  }

  get isOpen (): boolean { return this.#bytes > 0 }
  get bytes (): number { return this.#bytes }
  get size (): number { return this.#saved.size }

  get (name: string): Cell | undefined { return this.#saved.get(name) }

  namesBetween (first: string, end: string, reverse: boolean): Iterator<string, undefined> {
    return this.#names.between(first, end, reverse)
  }

  async page (options: RowsOptions): Promise<RowsPage> {
    const { rows, byUse } = this.views
    if (byUse.delete(this)) byUse.add(this)
    return { ...await rows.page(options, () => this.#keepers().reverse()), revision: this.revision }
  }

  row (key: Uint8Array): KvRow | undefined {
    const name = cellName('row', key)
    const keeper = this.#keepers().find(view => view.#saved.has(name))
    return keeper === undefined ? this.views.rows.row(name, key, false) : keeper.get(name)?.row
  }

  covers (name: string): boolean { return isIn(name, this.#ranges[0]) || isIn(name, this.#ranges.at(1)) }

  needsValue (name: string): boolean { return this.options.keysOnly === true ? isIn(name, this.#ranges.at(1)) : this.covers(name) }

  /** Keeps an old row, unless the view has an older one of that name. */
  keep (name: string, cell: Cell): void {
    if (this.#saved.has(name)) return
    this.#saved.set(name, cell)
    this.#names.add(name)
    this.#grow(sizeOf(cell))
  }

  narrow (span: KeySpan): boolean {
    const [old, ranges] = [this.#ranges, this.#rangesOf(span)]
    const [{ first, end }] = ranges
    if (!this.isOpen || first < old[0].first || end > old[0].end || first > end) return false
    this.#ranges = ranges
    const passed = ranges.flatMap(({ first, end }, i) => [[old[i].first, first], [end, old[i].end]])
      .flatMap(([from, to]) => this.#names.deleteBetween(from, to))
    // The span and its companions may overlap.
    const gone = passed.filter(name => !this.covers(name))
    for (const name of passed) if (this.covers(name)) this.#names.add(name)
    this.#passOn(new SortedNames(gone))
    for (const name of gone) {
      this.#grow(-sizeOf(this.#saved.get(name) as Cell))
      this.#saved.delete(name)
    }
    this.views.report()
    return true
  }

  close (): void {
    if (!this.isOpen) return
    const { all, byUse } = this.views
    this.#passOn(this.#names)
    all.splice(all.indexOf(this), 1)
    byUse.delete(this)
    this.#saved.clear()
    this.#names = new SortedNames([])
    this.#grow(-this.#bytes)
    this.views.report()
    this.options.onClose?.()
  }

  /** Returns the views that may keep rows for this one, the oldest first. */
  #keepers (): PastRows[] {
    const { all } = this.views
    return this.isOpen ? all.slice(all.indexOf(this)).filter(({ size }) => size > 0) : []
  }

  /** Gives each of these rows to the next older view whose span has it. */
  #passOn (names: SortedNames): void {
    const { all } = this.views
    for (let i = all.indexOf(this) - 1; i >= 0 && names.size > 0; i--) {
      for (const { first, end } of all[i].#ranges) {
        for (const name of names.deleteBetween(first, end)) all[i].keep(name, this.#saved.get(name) as Cell)
      }
    }
  }

  #grow (bytes: number): void {
    this.#bytes += bytes
    this.views.bytes += bytes
  }

  #rangesOf (span: KeySpan): NameRange[] {
    const [{ first, end }, { companions }] = [namesOf({ table: 'row', ...span }), this.options]
    const prefixes = companions === undefined ? [''] : ['', byteString(companions)]
    return prefixes.map(prefix => ({ first: prefix + first, end: prefix + end }))
  }
}

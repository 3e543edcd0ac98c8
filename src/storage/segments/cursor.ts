import { binarySearch } from '../../base/binary-search.js'
import { isBefore } from '../../base/bytes.js'
import { free } from '../../base/memory/free.js'
import { compareParts, compareRow, endOf, keyEndOf, ROW_HEAD } from './page.js'
import { NO_BYTES } from './segment.js'
import type { ByteRange } from '../../base/bytes.js'
import type { Run } from './run.js'
import type { Segment } from './segment.js'

/** No key of a segment begins with 0xff. */
export const ALL_KEYS: ByteRange = { gte: NO_BYTES, lt: Uint8Array.of(0xff) }
/** Bytes of a file that a long read requests at a time. */
const WARMED_BYTES = 1 << 20

/** The row at offset `row` of `page`. */
export interface RowPlace { readonly page: Uint8Array, readonly row: number, readonly keyEnd: number }

export interface CursorOptions extends ByteRange {
  readonly reverse?: boolean | undefined
  /** Whether the caller keeps no view of a row beyond its next call of `freePages`. */
  readonly isBorrowed?: boolean | undefined
}

/** A position in one run. */
class RunCursor implements RowPlace {
  page: Uint8Array = NO_BYTES
  row = 0
  keyEnd = 0
  hasEnded = false
  readonly #step: 1 | -1
  readonly #gte: Uint8Array
  readonly #lt: Uint8Array
  /** Position of the segment in the run, number of the page, and position of the row in `#rows`. */
  #position: number
  #number = 0
  #at = 0
  readonly #rows: number[] = []
  /** Whether the segment has keys beyond the end of the range. */
  #mayPassEnd = true
  #warmedTo = 0

  /** @param spent - gets the pages that it has left */
  constructor (private readonly run: Run, readonly age: number, options: CursorOptions, private readonly spent: Uint8Array[] | undefined) {
    const { gte, lt, reverse } = options
    this.#gte = isBefore(gte, run.from) ? run.from : gte
    this.#lt = lt
    this.#step = reverse === true ? -1 : 1
    const start = reverse === true ? lt : this.#gte
    this.#position = reverse === true
      ? binarySearch(0, run.segments.length, at => isBefore(run.segments[at].facts.first, lt)) - 1
      : run.positionOf(start)
    if (!this.#enterSegment()) return
    this.#load(this.segment.footer.pageOf(start))
    const next = binarySearch(0, this.#rows.length, at => compareRow(this.page, this.#rows[at], start) < 0)
    this.#at = reverse === true ? next : next - 1
    this.next()
  }

  get segment (): Segment { return this.run.segments[this.#position] }

  /** Whether it is at the first row of a segment that is in the range as a whole. Only for an ascending cursor. */
  get isAtWholeSegment (): boolean { return this.#at === 0 && this.#number === 0 && !this.#mayPassEnd }

  next (): void {
    this.#at += this.#step
    if ((this.#at < 0 || this.#at >= this.#rows.length) && !this.#turnPage()) return
    this.row = this.#rows[this.#at]
    this.keyEnd = keyEndOf(this.page, this.row)
    if (!this.#mayPassEnd) return
    this.hasEnded = this.#step > 0 ? compareRow(this.page, this.row, this.#lt) >= 0 : compareRow(this.page, this.row, this.#gte) < 0
  }

  /** Moves to the last row of the segment, without reading it. Call `next` then. */
  skipSegment (): void {
    this.#number = this.segment.facts.pages - 1
    this.#at = this.#rows.length
  }

  /** Has the next part of a file read on another thread, so that this one does not wait for the disk. */
  warm (): Promise<void> | undefined {
    const { segment } = this
    if (!segment.facts.isFile || this.#step < 0 || this.#warmedTo >= segment.facts.footerAt) return undefined
    const read = segment.footer.endOf(this.#number)
    if (this.#warmedTo - read >= WARMED_BYTES / 2) return undefined
    const from = Math.max(read, this.#warmedTo)
    return segment.warm(from, this.#warmedTo = from + WARMED_BYTES)
  }

  /** Returns false at the end. */
  #turnPage (): boolean {
    let number = this.#number + this.#step
    if (number < 0 || number >= this.segment.facts.pages) {
      this.#position += this.#step
      if (!this.#enterSegment()) return false
      number = this.#step > 0 ? 0 : this.segment.facts.pages - 1
    }
    this.#load(number)
    this.#at = this.#step > 0 ? 0 : this.#rows.length - 1
    return true
  }

  /** Returns false if there is no segment at the position, or if it is outside the range. */
  #enterSegment (): boolean {
    const facts = (this.segment as Segment | undefined)?.facts
    this.hasEnded = facts === undefined || !isBefore(facts.first, this.#lt) || isBefore(facts.last, this.#gte)
    if (facts === undefined || this.hasEnded) return false
    this.#mayPassEnd = this.#step > 0 ? !isBefore(facts.last, this.#lt) : isBefore(facts.first, this.#gte)
    this.#warmedTo = 0
    return true
  }

  #load (number: number): void {
    this.spent?.push(this.page)
    const page = this.page = this.segment.page(this.#number = number)
    this.#rows.length = 0
    for (let row = 0; row < page.length; row = endOf(page, row)) this.#rows.push(row)
  }
}

const orderOf = (a: RowPlace, b: RowPlace): number => compareParts(a.page, a.row + ROW_HEAD, a.keyEnd, b.page, b.row + ROW_HEAD, b.keyEnd)

/**
 * Steps through the newest row of each key in some runs, deletions included.
 *
 * @throws StoreCorruptError from the constructor and from each step
 */
export class Cursor {
  /** In the order of their rows. For equal keys, the newer run comes first. */
  readonly #cursors: RunCursor[]
  readonly #step: number
  readonly #spent: Uint8Array[] | undefined

  /** @param runs - oldest first */
  constructor (runs: readonly Run[], options: CursorOptions) {
    this.#step = options.reverse === true ? -1 : 1
    this.#spent = options.isBorrowed === true ? [] : undefined
    this.#cursors = runs.map((run, position) => new RunCursor(run, -position, options, this.#spent))
      .filter(({ hasEnded }) => !hasEnded).sort((a, b) => this.#compare(a, b))
  }

  /** The present row, until the next step. Undefined at the end. */
  get top (): RowPlace | undefined { return this.#cursors[0] }

  /** The segment that begins with the present row, if no other run has a key in its range. Only for an ascending cursor. */
  get wholeSegment (): Segment | undefined {
    const top = this.#cursors[0]
    if (!top.isAtWholeSegment) return undefined
    const second = this.#cursors.at(1)
    return second === undefined || compareRow(second.page, second.row, top.segment.facts.last) > 0 ? top.segment : undefined
  }

  next (): void {
    const cursors = this.#cursors
    while (cursors.length > 1 && orderOf(cursors[0], cursors[1]) === 0) this.#advance(1)
    this.#advance(0)
  }

  /** Steps over the {@link wholeSegment}. */
  skipSegment (): void {
    this.#cursors[0].skipSegment()
    this.#advance(0)
  }

  /** Frees the pages that a borrowing caller has left. */
  freePages (): void { for (const page of this.#spent?.splice(0) ?? []) free(page) }

  /** Call it between the parts of a long read. */
  async warm (): Promise<void> { for (const cursor of this.#cursors) await cursor.warm() }

  #compare (a: RunCursor, b: RunCursor): number { return this.#step * orderOf(a, b) || a.age - b.age }

  #advance (at: number): void {
    const cursors = this.#cursors
    const moved = cursors[at]
    moved.next()
    if (moved.hasEnded) {
      cursors.splice(at, 1)
      return
    }
    for (; at + 1 < cursors.length && this.#compare(moved, cursors[at + 1]) > 0; at++) cursors[at] = cursors[at + 1]
    cursors[at] = moved
  }
}

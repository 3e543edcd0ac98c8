import { UNLIMITED_SHARE } from '../../scheduling/scheduler.js'
import { runInTurns } from '../../scheduling/steps.js'
import { Cursor } from './cursor.js'
import { endOf, isDeletion, ROW_HEAD } from './page.js'
import { copySegment, MAX_WHOLE_BYTES } from './whole-segment.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { ByteRange } from '../../base/bytes.js'
import type { Run } from './run.js'
import type { Segment, SegmentFacts } from './segment.js'
import type { WholeSegment } from './whole-segment.js'

export type StoredRow = [key: Uint8Array, value: Uint8Array]

export interface ReadOptions extends ByteRange {
  readonly reverse?: boolean | undefined
  readonly limit?: number | undefined
  /** The share in whose turns the rows are read. Default: it never pauses. */
  readonly share?: Share | undefined
  /** Whether the caller keeps no row when it asks for the next list. Their memory is then freed. */
  readonly isBorrowed?: boolean | undefined
}

export type TakesWhole = (facts: SegmentFacts) => boolean

/** Rows at one moment, which later writes do not change. Dispose of it, or their segments stay on the disk. */
export interface RowView extends Disposable {
  /**
   * Returns the rows of a range, in lists of a limited size.
   *
   * @throws StoreCorruptError
   */
  read: (options: ReadOptions) => AsyncIterable<StoredRow[]>
  /**
   * Like `read`, in ascending order and without a limit. It may return a segment in the place of its rows, if `takesWhole` agrees. Such a
   * segment has nothing else: no deletion, and no row that another run hides. Its tags are not checked yet.
   */
  readParts: (options: ReadOptions, takesWhole: TakesWhole) => AsyncIterable<StoredRow[] | WholeSegment>
}

/** The rows of one generation. */
export interface RowSource {
  /** @throws StoreCorruptError */
  get: (key: Uint8Array) => Uint8Array | undefined
  view: () => RowView
}

/** Maximum number of rows and deletions, and of bytes, that are read without a pause. */
const LIST_STEPS = 256
const LIST_BYTES = 128 << 10
/** The first list is shorter, because many callers need only a few rows. Each list then has twice as many. */
const FIRST_STEPS = 32

/** See {@link RowView}. The caller must keep the segments. */
export function readPages (runs: readonly Run[], options: ReadOptions): AsyncGenerator<StoredRow[]>
export function readPages (runs: readonly Run[], options: ReadOptions, takesWhole: TakesWhole): AsyncGenerator<StoredRow[] | WholeSegment>
export async function * readPages (
  runs: readonly Run[], options: ReadOptions, takesWhole?: TakesWhole
): AsyncGenerator<StoredRow[] | WholeSegment> {
  const { share = UNLIMITED_SHARE } = options
  const cursor = new Cursor(runs, options)
  const whole = takesWhole && ((): Segment | undefined => {
    const segment = cursor.wholeSegment
    return segment?.facts.deletions === 0 && segment.facts.rowBytes <= MAX_WHOLE_BYTES && takesWhole(segment.facts) ? segment : undefined
  })
  for (let left = options.limit ?? Infinity, steps = FIRST_STEPS; left > 0; steps = Math.min(2 * steps, LIST_STEPS)) {
    const rows = readList(cursor, steps, left, whole)
    if (rows.length > 0) yield rows
    left -= rows.length
    if (left <= 0 || cursor.top === undefined) return
    const segment = whole?.()
    if (segment !== undefined) {
      if (segment.facts.isFile) await segment.warm(0, Infinity)
      yield await runInTurns(copySegment(segment), share)
      cursor.skipSegment()
    }
    cursor.freePages()
    if (steps === LIST_STEPS && segment === undefined) await cursor.warm()
    if (share.isOver) await share.turn()
  }
}

/** It ends before a segment that `whole` returns. */
function readList (cursor: Cursor, steps: number, limit: number, whole: (() => unknown) | undefined): StoredRow[] {
  const rows: StoredRow[] = []
  for (let top, bytes = 0; steps-- > 0 && bytes < LIST_BYTES && (top = cursor.top) !== undefined && !whole?.(); cursor.next()) {
    const { page, row, keyEnd } = top
    if (isDeletion(page, row)) continue
    const end = endOf(page, row)
    bytes += end - row
    // The next step may read another page, which nobody needs then.
    if (rows.push([page.subarray(row + ROW_HEAD, keyEnd), page.subarray(keyEnd, end)]) === limit) break
  }
  return rows
}

import { ALL_KEYS, Cursor } from './cursor.js'
import { compareRow, endOf, isDeletion, ROW_HEAD } from './page.js'
import type { RunWriter } from './run-writer.js'
import type { Run } from './run.js'
import type { Segment } from './segment.js'

/** A row to store. Its value comes in parts, and is undefined for a deletion. */
export interface NewRow { readonly key: Uint8Array, readonly value: readonly Uint8Array[] | undefined }

export interface Merge {
  /** Neighbours in the list, oldest first. */
  readonly runs: readonly Run[]
  /** Whether no older run may have their keys. Only then may a deletion be left out. */
  readonly isOldest: boolean
  readonly writer: RunWriter
}

/** Writes new rows, which are in the order of their keys, together with the rows of some small runs. */
export async function mergeNewRows (rows: Iterable<NewRow>, { runs, isOldest, writer }: Merge): Promise<void> {
  const cursor = new Cursor(runs, ALL_KEYS)
  const copyUpTo = (key: Uint8Array): void => {
    for (let top, order; (top = cursor.top) !== undefined && (order = compareRow(top.page, top.row, key)) <= 0; cursor.next()) {
      if (order < 0 && !(isOldest && isDeletion(top.page, top.row))) writer.copy(top)
    }
  }
  for (const { key, value } of rows) {
    copyUpTo(key)
    if (isOldest && value === undefined) writer.skip()
    else writer.add(key, value)
    if (writer.mustPause) await writer.pause()
  }
  copyUpTo(ALL_KEYS.lt)
}

export interface FoldLimits {
  /** The step ends when it has filled this many segments, or has read this many bytes. */
  readonly segments: number
  readonly readBytes: number
  /** Returns whether a segment that overlaps nothing may stay as it is. */
  readonly keeps: (segment: Segment) => boolean
}

/** Bytes that a fold reads between two requests for more. */
const PART_BYTES = 128 << 10

/** Writes the first rows of some runs. Returns the first key that it has left, or undefined at the end. */
export async function foldStep ({ runs, isOldest, writer }: Merge, limits: FoldLimits): Promise<Uint8Array | undefined> {
  const cursor = new Cursor(runs, { ...ALL_KEYS, isBorrowed: true })
  for (let top, read = 0, warmed = 0; (top = cursor.top) !== undefined;) {
    const { page, row, keyEnd } = top
    const size = endOf(page, row) - row
    const whole = cursor.wholeSegment
    if (whole !== undefined && limits.keeps(whole) && !(isOldest && whole.facts.deletions > 0)) {
      writer.keep(whole)
      cursor.skipSegment()
    } else {
      const isFull = writer.filled + 1 >= limits.segments && !writer.fits(size)
      if (isFull || read >= limits.readBytes) return page.slice(row + ROW_HEAD, keyEnd)
      if (isOldest && isDeletion(page, row)) writer.skip()
      else writer.copy(top)
      read += size
      cursor.next()
    }
    cursor.freePages()
    if (writer.mustPause) await writer.pause()
    if (read < warmed) continue
    warmed = read + PART_BYTES
    await cursor.warm()
  }
  return undefined
}

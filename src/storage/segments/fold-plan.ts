import { isBefore } from '../../base/bytes.js'
import { binarySearch } from '../../base/binary-search.js'
import { filterHash } from './footer.js'
import { endOf, isDeletion, keyEndOf, ROW_HEAD } from './page.js'
import type { Steps } from '../../scheduling/steps.js'
import type { Run } from './run.js'

/** Number of runs above the oldest running fold at which writes wait for the folds. Each run costs every read a little. */
export const MAX_RUNS = 16
/** Least number of runs that are folded because of their sizes. So a row is copied once whenever the data grows fourfold. */
const FAN_IN = 4

type Sizes = Pick<Run, 'deletions' | 'rowBytes' | 'rows'>

/**
 * Returns how many of the newest runs should be folded into one now, or 0. About four runs of one size become one. The oldest run takes all
 * others when they may have replaced half of it, or deleted a quarter.
 *
 * @param runs - oldest first
 */
export function dueRuns (runs: readonly Sizes[]): number {
  let [count, rowBytes, rows, deletions] = [0, 0, 0, 0]
  let due = runs.length >= MAX_RUNS ? FAN_IN : 0
  for (const run of runs.toReversed()) {
    const isEnough = ++count >= FAN_IN
    const isDue = count < runs.length
      ? isEnough && rowBytes >= (FAN_IN - 1.5) * run.rowBytes
      : (isEnough && (2 * rowBytes >= run.rowBytes || 2 * rows >= run.rows)) || 4 * deletions >= run.rows
    if (isDue) due = count
    rowBytes += run.rowBytes
    rows += run.rows
    deletions += run.deletions
  }
  return due
}

/**
 * Estimates the part of the runs' bytes that a fold of all would free. It looks at rows at even distances, and checks whether each is still
 * the newest of its key. The counts in the record would miss a few large values among many small ones.
 *
 * @param offset - shifts the samples: a number in [0, 1)
 * @throws StoreCorruptError
 */
export function * garbagePart (runs: readonly Run[], samples: number, offset: number): Steps<number> {
  const step = runs.reduce((sum, { bytes }) => sum + bytes, 0) / samples
  let [at, found] = [offset * step, 0]
  for (const [position, run] of runs.entries()) {
    for (const segment of run.segments) {
      for (; at < segment.facts.bytes; at += step) {
        yield
        const { footer } = segment
        const number = binarySearch(0, footer.pages - 1, page => footer.endOf(page) <= at)
        const page = segment.page(number)
        const within = Math.min(1, (at - footer.startOf(number)) / (footer.endOf(number) - footer.startOf(number))) * (page.length - 1)
        let row = 0
        while (endOf(page, row) <= within) row = endOf(page, row)
        const key = page.subarray(row + ROW_HEAD, keyEndOf(page, row))
        const isReplaced = (newer: Run): boolean => newer.segmentOf(key)?.get(key, filterHash(key)) !== undefined
        if (isDeletion(page, row) || isBefore(key, run.from) || runs.slice(position + 1).some(isReplaced)) found++
      }
      at -= segment.facts.bytes
    }
  }
  return found / samples
}

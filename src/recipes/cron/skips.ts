/** Records the ticks that get no run. */
import { countTicks, lastTicks } from './schedule.js'
import { MAX_SKIPS } from './types.js'
import type { StoredSchedule, Ticks } from './schedule.js'
import type { JobProgress, SkipReason, StoredSkip } from './types.js'

/** Returns the entry for some ticks, or undefined if there are none. */
export function skipOf (reason: SkipReason, ticks: readonly number[]): StoredSkip | undefined {
  return ticks.length === 0 ? undefined : { reason, from: Math.min(...ticks), to: Math.max(...ticks), count: ticks.length }
}

/** Returns the entry for all ticks in (after, until], which may be very many, or undefined if there are none. */
export function missedBetween (schedule: StoredSchedule, ticks: Ticks, after: number, until: number): StoredSkip | undefined {
  const [from, [to]] = [ticks.next(after), lastTicks(ticks, after, until, 1)]
  if (from === undefined || to === undefined) return undefined
  return { reason: 'missed', from, to, count: countTicks(schedule, ticks, after, to) }
}

/**
 * Adds an entry to a job's skips. It extends the last one if `follows` allows that, so that a job that is busy for an hour has one entry,
 * and not one per second.
 */
export function withSkip (
  progress: JobProgress, skip: StoredSkip | undefined, follows: (last: StoredSkip) => boolean = () => false
): JobProgress {
  if (skip === undefined) return progress
  const skips = [...progress.skips ?? []]
  const last = skips.at(-1)
  if (last?.reason === skip.reason && last.paused === skip.paused && last.to < skip.from && follows(last)) {
    const count = last.count === undefined || skip.count === undefined ? undefined : last.count + skip.count
    skips.splice(-1, 1, { ...skip, from: last.from, count })
  } else skips.push(skip)
  return { ...progress, skipped: progress.skipped + (skip.count ?? 1), skips: skips.slice(-MAX_SKIPS) }
}

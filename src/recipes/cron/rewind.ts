/**
 * Lets a job go on after a clock that was ahead has moved its cursor into the future, without running any tick twice.
 *
 * The history cannot tell which ticks have had a run, because it is trimmed. So the scheduler records the opposite: the gaps, in which its
 * cursor has passed ticks without a run. A rewind reopens only those. The rest of the way back is spent, and the job passes over it.
 */
import { ticksOf } from './schedule.js'
import { missedBetween } from './skips.js'
import type { Definition, JobProgress, Span, StoredSkip } from './types.js'
import type { StoredSchedule, Ticks } from './schedule.js'

/** A cursor counts as ahead from this many ms on. The clocks of two leaders may well differ by less. */
const AHEAD_MS = 10_000
const MAX_GAPS = 5

/** Returns by how many ms the decided ticks of a job are ahead of `now`, or undefined if they are not. */
export function aheadBy ({ cursor }: JobProgress, now: number): number | undefined {
  return cursor - now > AHEAD_MS ? cursor - now : undefined
}

/** Returns the ticks that lie in none of the spans. */
export function ticksOutside (ticks: Ticks, spans: readonly Span[] = []): Ticks {
  if (spans.length === 0) return ticks
  const next = (after: number): number | undefined => {
    const tick = ticks.next(after)
    const span = tick === undefined ? undefined : spans.find(([start, end]) => tick > start && tick <= end)
    return span === undefined ? tick : next(span[1])
  }
  return { next }
}

/** Moves the cursor forward. No tick between the old cursor and `gapEnd` has got a run. Pass undefined if there is no such tick. */
export function advanced (progress: JobProgress, cursor: number, gapEnd: number | undefined): JobProgress {
  const { spent } = progress
  const gaps = [...progress.gaps ?? []]
  for (const [start, end] of gapEnd === undefined ? [] : without([progress.cursor, gapEnd], spent ?? [])) {
    const last = gaps.at(-1)
    if (last?.[1] === start) gaps.splice(-1, 1, [last[0], end])
    else gaps.push([start, end])
  }
  // A jump of the clock leaves a gap that is long for its age. Neither short gaps after it nor long ones before it must push it out.
  const weight = ([start, end]: Span): number => (end - start) / (cursor - start)
  const kept = new Set(gaps.toSorted((a, b) => weight(b) - weight(a)).slice(0, MAX_GAPS))
  return {
    ...progress,
    cursor,
    ...(gaps.length === 0 ? {} : { gaps: gaps.filter(gap => kept.has(gap)) }),
    ...(spent === undefined ? {} : { spent: spent.filter(([, end]) => end > cursor) })
  }
}

/** Returns the progress after a pending rewind. The cursor goes back to `now`, or to the first gap after it. Without one, it stays. */
export function rewound (definition: Definition, pending: JobProgress, now: number): JobProgress {
  const { rewind, ...progress } = pending
  if (rewind === undefined) return pending
  const open = gapsAfter(definition, progress, now)
  if (open.length === 0) return progress
  const { schedule } = definition
  const cursor = Math.max(now, Math.min(...open.map(([start]) => start)))
  const { from, gaps = [], spent = [] } = progress
  return {
    ...progress,
    cursor,
    // An interval that began in the future has no earlier ticks. It is moved by whole periods, so that its later ticks stay the same.
    ...('every' in schedule && from !== undefined && from > cursor
      ? { from: from - Math.ceil((from - cursor) / schedule.every) * schedule.every }
      : {}),
    ...skipsUpTo(cursor, schedule, progress),
    gaps: gaps.flatMap(gap => without(gap, [[cursor, Infinity]])),
    spent: [...without([cursor, progress.cursor], open), ...spent]
  }
}

function gapsAfter ({ history }: Definition, { cursor, gaps = [], skips = [], spent }: JobProgress, now: number): Span[] {
  const isOpen = ([, end]: Span): boolean => end > now && end <= cursor
  // Earlier versions record no gaps, but they do record missed ticks. Such an entry can include a tick that was run only if the job keeps
  // no history, or after a rewind.
  if (gaps.some(isOpen) || history === 0 || spent !== undefined) return gaps.filter(isOpen)
  return skips.filter(({ reason }) => reason === 'missed').map(({ from, to }): Span => [from - 1, to]).filter(isOpen)
}

/** Leaves out the skipped ticks after the cursor, because they come due again. */
function skipsUpTo (cursor: number, schedule: StoredSchedule, progress: JobProgress): Pick<JobProgress, 'skipped' | 'skips'> {
  const { skipped, skips = [], from } = progress
  const kept = skips.flatMap(skip => {
    const part = skip.to <= cursor ? skip : missedBetween(schedule, ticksOf(schedule, from), skip.from - 1, cursor)
    return part === undefined ? [] : { ...skip, to: part.to, count: part.count }
  })
  const total = (all: readonly StoredSkip[]): number => all.reduce((sum, { count = 1 }) => sum + count, 0)
  return { skipped: Math.max(0, skipped - total(skips) + total(kept)), skips: kept }
}

/** Returns the parts of a span that lie in none of the holes. */
function without (span: Span, holes: readonly Span[]): Span[] {
  let parts = [span]
  for (const [from, to] of holes) {
    parts = parts.flatMap(([start, end]): Span[] => [[start, Math.min(end, from)], [Math.max(start, to), end]]).filter(hasTime)
  }
  return parts.filter(hasTime)
}

function hasTime ([start, end]: Span): boolean { return start < end }

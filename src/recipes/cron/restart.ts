/**
 * Carries out a new schedule, and the beginning or the end of a pause. The caller only notes such a change in the job's progress. It takes
 * effect at the time of that write by the leader's clock, because the caller's clock may differ.
 */
import { ticksOfJob } from './next-tick.js'
import { advanced, rewound } from './rewind.js'
import { lastTicks, sameSchedule } from './schedule.js'
import { missedBetween, skipOf, withSkip } from './skips.js'
import { MAX_CATCH_UP } from './types.js'
import type { Definition, FormerJob, JobProgress } from './types.js'

/** Returns the number of overdue ticks that may still get a run. */
export const catchUpOf = ({ missed }: Pick<Definition, 'missed'>): number => missed === 'all' ? MAX_CATCH_UP : 1

/** Returns the progress with the note of a change, if that concerns the job's ticks. */
export function withRestart (was: Definition, is: Definition, progress: JobProgress): JobProgress {
  const isRescheduled = !sameSchedule(was.schedule, is.schedule)
  if (!isRescheduled && was.paused === is.paused) return progress
  const { cursor, restart } = progress
  // An earlier change that has not taken effect has had no ticks.
  if (restart !== undefined) return { ...progress, restart: isRescheduled ? 'schedule' : restart }
  return { ...progress, restart: isRescheduled ? 'schedule' : 'pause', former: { cursor, schedule: was.schedule, paused: was.paused } }
}

/** Returns the progress after a pending rewind and a pending restart. `writtenAt`: when the leader took the row, if that is known. */
export function settled (definition: Definition, progress: JobProgress, now: number, writtenAt = now): JobProgress {
  return restarted(definition, rewound(definition, progress, now), Math.min(now, writtenAt))
}

/** Returns the progress after a pending restart, with which ticks count from `time` on. */
export function restarted (definition: Definition, progress: JobProgress, time: number): JobProgress {
  const { restart, former: noted, ...rest } = progress
  if (restart === undefined) return progress
  const { schedule } = definition
  // Up to 0.8.0, clients note only the end of a pause, and schedulers move the cursor but leave `former` in the row.
  const former = noted?.cursor === rest.cursor ? noted : restart === 'pause' ? { schedule, paused: true } : undefined
  const hasBegun = rest.cursor !== 0
  // A pause leaves a single time undecided.
  if (restart === 'pause' && 'at' in schedule && hasBegun) return rest
  const { from, next, ...passed } = passedUpTo(time, rest, hasBegun ? former : undefined, catchUpOf(definition))
  if (restart === 'pause') return { ...passed, from, next }
  if (!('at' in schedule)) return { ...passed, ...'every' in schedule && { from: time } }
  // A single time that has just passed must still be run.
  return { ...passed, cursor: Math.min(time, schedule.at - 1), gaps: undefined, spent: undefined }
}

/** Moves the cursor to `time`. The last `most` ticks that were overdue stay undecided, and the others on its way are skipped. */
function passedUpTo (time: number, progress: JobProgress, former: Omit<FormerJob, 'cursor'> | undefined, most: number): JobProgress {
  if (time <= progress.cursor) return progress
  if (former === undefined) return advanced(progress, time, time)
  const { schedule } = former
  const ticks = ticksOfJob(schedule, progress)
  const isPause = former.paused && !('at' in schedule)
  const kept = isPause ? [] : lastTicks(ticks, progress.cursor, time, most)
  const lastWithoutRun = (kept.at(0) ?? time + 1) - 1
  const skip = missedBetween(schedule, ticks, progress.cursor, lastWithoutRun)
  const overdue = [...progress.overdue ?? [], ...kept]
  const trimmed = withSkip(progress, skipOf('missed', overdue.slice(0, -MAX_CATCH_UP)))
  return {
    ...advanced(withSkip(trimmed, skip && isPause ? { ...skip, paused: true } : skip), time, lastWithoutRun),
    overdue: overdue.length === 0 ? undefined : overdue.slice(-MAX_CATCH_UP)
  }
}

/**
 * Runs a job once for each time of day, although its leaders have different rules for its time zone, as during an update of Node.
 *
 * The scheduler that moves the cursor also fixes the next tick, and notes the zone's offset by its own rules. A later scheduler takes that
 * tick in the place of its *twin*, which is the same time of day by the rules of that scheduler.
 */
import { ticksOutside } from './rewind.js'
import { ticksOf, zoneOfFixedTimes } from './schedule.js'
import { offsetAt } from './time-zones.js'
import type { StoredSchedule, Ticks } from './schedule.js'
import type { JobProgress } from './types.js'

/** Returns the ticks that a job has with this progress. `own`: those of its schedule, if the caller has them already. */
export function ticksOfJob (schedule: StoredSchedule, progress: JobProgress, own = ticksOf(schedule, progress.from)): Ticks {
  return ticksOutside(withFixedTick(schedule, progress, own), progress.spent)
}

/** Returns the progress with the tick that follows its cursor. `ticks`: those of the job before the cursor moved. */
export function fixNextTick (schedule: StoredSchedule, progress: JobProgress, ticks: Ticks): JobProgress {
  const zone = zoneOfFixedTimes(schedule)
  const tick = zone === undefined ? undefined : ticks.next(progress.cursor)
  if (zone === undefined || tick === undefined) return { ...progress, next: undefined }
  // The end of a pause moves the cursor, and keeps the tick of another scheduler.
  const offset = progress.next?.tick === tick ? progress.next.offset : offsetAt(zone, tick)
  return { ...progress, next: { after: progress.cursor, tick, offset } }
}

function withFixedTick (schedule: StoredSchedule, { cursor, next, restart, rewind }: JobProgress, own: Ticks): Ticks {
  const zone = zoneOfFixedTimes(schedule)
  // A tick that was fixed for another cursor may be far ahead, and would hide the ticks before it.
  if (zone === undefined || next?.after !== cursor || restart === 'schedule' || rewind !== undefined) return own
  const { tick, offset } = next
  const twin = tick + offset - offsetAt(zone, tick)
  if (own.next(cursor) === tick && twin === tick) return own
  if (own.next(twin - 1) !== twin) return own
  return { next: after => after >= cursor && after < tick ? tick : own.next(after < cursor ? after : Math.max(after, twin)) }
}

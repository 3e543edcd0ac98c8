import { ticksOfJob } from './next-tick.js'
import { settled } from './restart.js'
import type { Definition, JobProgress } from './types.js'
import type { RunRecord } from './rows.js'

/** A job counts as overdue after this many ms, so that the restart of a worker goes unnoticed. */
const OVERDUE_MS = 10_000

/** Returns for how many ms a job that has no worker has been due, or undefined if it is not overdue. */
export function overdueBy (
  definition: Definition, progress: JobProgress, runs: Iterable<readonly [tick: number, run: RunRecord]>, now: number
): number | undefined {
  if (definition.paused) return undefined
  const present = settled(definition, progress, now)
  let due = Math.min(ticksOfJob(definition.schedule, present).next(present.cursor) ?? Infinity, ...present.overdue ?? [])
  for (const [tick, { state }] of runs) if (state === 'waiting') due = Math.min(due, tick)
  return now - due > OVERDUE_MS ? Math.round(now - due) : undefined
}

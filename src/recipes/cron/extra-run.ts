import { ConflictError } from '../../errors.js'
import { ticksOfJob } from './next-tick.js'
import { isHeldBack, isOver } from './rows.js'
import { ticksOf } from './schedule.js'
import { MAX_WAITING } from './types.js'
import type { Definition, JobProgress } from './types.js'
import type { RunRecord } from './rows.js'

/** The rows of a job that an extra run depends on. */
export interface JobRows {
  readonly definition: Definition
  readonly progress: JobProgress
  readonly runs: ReadonlyMap<number, RunRecord>
}

/** Throws ConflictError if the job would not run a tick of its schedule now. With `whilePaused`, a pause is no obstacle. */
export function checkExtraRun (name: string, { definition, progress, runs }: JobRows, whilePaused: boolean): void {
  const { paused, overlap } = definition
  if (paused && !whilePaused) {
    throw new ConflictError(`The job "${name}" is paused: resume it first, or run it once with whilePaused ` +
      '(--while-paused, or whilePaused=true)')
  }
  const open = [...runs].filter(([tick, run]) => !isOver(run) && !isHeldBack(definition, progress, tick, run)).map(([, run]) => run)
  if (overlap === 'skip' && open.length > 0) {
    throw new ConflictError(`The job "${name}" has an unfinished run, and its overlap is "skip": try again when that run has ended`)
  }
  if (open.filter(({ state }) => state === 'waiting').length >= MAX_WAITING) {
    throw new ConflictError(`The job "${name}" has ${MAX_WAITING} waiting runs already: start a worker, or try again later`)
  }
}

/** Returns the progress with which the run at `tick` may start, if the job is paused. */
export function withExtraRun ({ definition, progress, runs }: JobRows, tick: number): JobProgress {
  const isOpen = (run: RunRecord | undefined): boolean => run !== undefined && !isOver(run)
  return definition.paused ? { ...progress, unpaused: [...progress.unpaused?.filter(at => isOpen(runs.get(at))) ?? [], tick] } : progress
}

/** Returns the tick of an extra run: the first time from `now` on that follows all earlier runs and is not a tick of the schedule. */
export function extraTick ({ definition, progress, runs }: JobRows, now: number): number {
  // Runs from before a rewind may lie in the future.
  const limit = Math.min(...(progress.spent ?? []).map(([start]) => start))
  let tick = Math.max(now, progress.cursor + 1, ...[...runs.keys()].filter(earlier => earlier <= limit).map(earlier => earlier + 1))
  const own = ticksOf(definition.schedule, progress.from)
  const schedules = [own, ticksOfJob(definition.schedule, progress, own)]
  const isScheduled = (time: number): boolean => schedules.some(ticks => ticks.next(time - 1) === time)
  // The scheduler leaves out a tick that has a run already.
  while (runs.has(tick) || isScheduled(tick)) tick++
  return tick
}

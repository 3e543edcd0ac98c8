import { cpus } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'
import type { Job } from './job.js'

/** Time over which the load of the machine is measured, in ms. */
const LOOK_MS = 3_000
/** A further job starts if this share of one core was idle. */
const SPARE_CORES = 0.4

export interface Limits {
  /** Maximum number of jobs at a time. */
  readonly jobs: number
  /** Watches the machine for a moment, and resolves with whether it has room for one more job. */
  readonly hasRoom: () => Promise<boolean>
}

export async function hasSpareCpu (): Promise<boolean> {
  const idleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0)
  const before = idleMs()
  await pause(LOOK_MS)
  return (idleMs() - before) / LOOK_MS >= SPARE_CORES
}

/**
 * Starts the jobs in their order. Many tests mostly wait for timeouts, so the next one starts whenever the machine has room. After `signal`,
 * it starts none, and waits for those that run.
 */
export async function schedule (jobs: readonly Job[], run: (job: Job) => Promise<void>, limits: Limits, signal: AbortSignal): Promise<void> {
  const running = new Set<Promise<void>>()
  for (const job of jobs) {
    if (job.isAlone === true) await Promise.all(running)
    while (running.size > 0 && !signal.aborted) {
      if (running.size >= limits.jobs) await Promise.race(running)
      else if (await limits.hasRoom()) break
    }
    if (signal.aborted) break
    const ending: Promise<void> = run(job).then(() => { running.delete(ending) })
    running.add(ending)
    if (job.isAlone === true) await ending
  }
  await Promise.all(running)
}

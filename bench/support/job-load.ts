import { EventEmitter, once, setMaxListeners } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { median } from './measure.js'
import { randomText } from './random-value.js'
import type { JobLoad } from './recipe-api.js'

/** A queue of a system under test, with a running worker. */
export interface JobQueue extends AsyncDisposable {
  push: (value: string) => Promise<unknown>
  /** Returns the number of jobs that the system has not recorded as done. */
  unfinished: () => Promise<number>
}

/** The worker calls `onJob` as its handler, and `onError` if it fails. */
export interface WorkerOptions { readonly concurrency: number, readonly onJob: () => void, readonly onError: (error: unknown) => void }

/** Maximum number of waiting jobs for each handler. It keeps the worker busy, and the time until the queue is empty short. */
const BACKLOG = 8
/** Time after a job in which the worker acknowledges it and begins to wait, in ms. */
const IDLE_MS = 30

/**
 * Pushes `concurrency` jobs at a time for `measureMs`, while a worker handles as many at a time. Returns the jobs per second, from the first
 * push until the last job is done. With `idle`, it returns the inverse of the median time from a push to the start of its handler.
 */
export async function measureJobs (
  open: (worker: WorkerOptions) => Promise<JobQueue>, { concurrency, measureMs, valueBytes, idle = false }: JobLoad
): Promise<number> {
  const worker = new EventEmitter().setMaxListeners(0)
  const failed = new AbortController()
  setMaxListeners(0, failed.signal)
  let [pushed, handled] = [0, 0]
  const onJob = (): void => {
    handled++
    worker.emit('job')
  }
  const backlog = (): number => pushed - handled
  const nextJob = async (): Promise<void> => { await once(worker, 'job', { signal: failed.signal }) }
  await using queue = await open({ concurrency, onJob, onError: error => { failed.abort(error) } })
  const push = async (): Promise<void> => {
    pushed++
    // BullMQ stores JSON, so both systems get text.
    await queue.push(randomText(valueBytes))
  }

  const start = performance.now()
  if (idle) {
    const delays: number[] = []
    while (performance.now() < start + measureMs) {
      await pause(IDLE_MS)
      const pushedAt = performance.now()
      await Promise.all([nextJob().then(() => delays.push(performance.now() - pushedAt)), push()])
    }
    while (await queue.unfinished() > 0) await pause(1, undefined, { signal: failed.signal })
    return 1_000 / median(delays, ms => ms)
  }
  await Promise.all(Array.from({ length: concurrency }, async () => {
    while (performance.now() < start + measureMs) {
      if (backlog() >= BACKLOG * concurrency) await nextJob()
      else await push()
    }
  }))
  while (backlog() > 0) await nextJob()
  while (await queue.unfinished() > 0) await pause(1, undefined, { signal: failed.signal })
  const seconds = (performance.now() - start) / 1_000
  if (handled !== pushed) throw new Error(`${pushed} jobs were pushed, but the handler was called ${handled} times`)
  return pushed / seconds
}

import { overdueBy } from './overdue.js'
import { isHeldBack, isOver, parseKey, seen } from './rows.js'
import { ticksOfJob } from './next-tick.js'
import { ticksOf } from './schedule.js'
import type { Definition, JobProgress } from './types.js'
import type { JobView, SeenRun } from './plan.js'
import type { RunRecord, Seen, WorkerRecord } from './rows.js'
import type { Ticks } from './schedule.js'
import type { Row } from '../key-value.js'

/** The figures of a job for its metrics. Runs count if they have ended while this scheduler was running. */
export interface JobReading {
  readonly name: string
  readonly workers: number
  readonly overdueMs: number
  /** Time since the first attempt of the oldest run that has not ended. */
  readonly oldestRunMs: number
  /** Number of workers that unfinished runs have lost, and the runs since the last one that was done or has failed. */
  readonly expiries: number
  readonly outcomes: Readonly<Record<'done' | 'failed' | 'lost', number>>
  readonly lastRunMs: number | undefined
}

/** The state of one job, as the scheduler knows it. */
export class JobState {
  job: Seen<Definition> | undefined
  progress: Seen<JobProgress> | undefined
  readonly runs = new Map<number, SeenRun>()
  readonly workers = new Map<number, Seen<WorkerRecord>>()
  /** The marks of active attempts. */
  readonly attempts = new Set<string>()
  /** Revision of the latest change that was reported. `changeCount` is the number of changes. */
  latestRevision = 0
  changeCount = 0
  /**
   * Workers whose node is probably gone, although their lease still lives. Maps lease ids to the time of the loss (monotonic ms). The
   * planner treats them like workers that are closing: they get no more runs, and lose those that they have not started. If such a worker
   * was only disconnected, it cannot start them either, because a worker starts a run only while it holds the claim.
   */
  readonly #absent = new Map<number, number>()
  /**
   * Leases of the workers that registered before this scheduler started, and have not renewed their lease since. A connection says nothing
   * about them, because a node that has crashed comes back with the same peer id.
   */
  readonly #unconfirmed = new Set<number>()
  readonly #outcomes = { done: 0, failed: 0, lost: 0 }
  /** The first known start of each unfinished run, by its tick. Its row loses that time with each retry. */
  readonly #startedAt = new Map<number, number>()
  #lastRunMs: number | undefined
  #ticks: { readonly revision: number, readonly from: number | undefined, readonly ticks: Ticks } | undefined

  constructor (readonly name: string) {}

  /** Undefined if the job does not exist. A worker may subscribe before its job is added. */
  get view (): JobView | undefined {
    const { job, progress, runs } = this
    if (job === undefined || progress === undefined) return undefined
    const [{ revision, record: { schedule } }, { from }] = [job, progress.record]
    if (this.#ticks?.revision !== revision || this.#ticks.from !== from) this.#ticks = { revision, from, ticks: ticksOf(schedule, from) }
    const ticks = ticksOfJob(schedule, progress.record, this.#ticks.ticks)
    const workers = this.#absent.size === 0 ? this.workers : this.#present()
    return { job, progress, runs, workers, ticks, doubts: this.#doubts(), hasAttempt: this.attempts.size > 0 }
  }

  /** Returns undefined if the job does not exist. */
  read (wall: number): JobReading | undefined {
    const { name, job, progress, workers: { size: workers } } = this
    if (job === undefined || progress === undefined) return undefined
    const overdue = workers > 0
      ? undefined
      : overdueBy(job.record, progress.record, [...this.runs].map(([tick, { record }]) => [tick, record] as const), wall)
    let oldestRunMs = 0
    for (const [tick, startedAt] of this.#startedAt) {
      const run = this.runs.get(tick)
      if (run !== undefined && isHeldBack(job.record, progress.record, tick, run.record)) continue
      oldestRunMs = Math.max(oldestRunMs, wall - startedAt)
    }
    const lastRunMs = this.#lastRunMs
    return { name, workers, overdueMs: overdue ?? 0, oldestRunMs, expiries: this.#expiries, outcomes: this.#outcomes, lastRunMs }
  }

  /** Counted from the rows, because the loss of a worker may also be that of the leader with its counters. */
  get #expiries (): number {
    let [count, isRecent] = [0, true]
    for (const [, { record }] of [...this.runs].sort(([a], [b]) => b - a)) {
      isRecent &&= record.state !== 'done' && record.state !== 'failed'
      if (isRecent || !isOver(record)) count += record.losses
    }
    return count
  }

  putRun (tick: number, run: SeenRun | undefined): void {
    const before = this.runs.get(tick)?.record.state
    set(this.runs, tick, run)
    const isUnfinished = run !== undefined && run.record.endedAt === undefined
    set(this.#startedAt, tick, isUnfinished ? this.#startedAt.get(tick) ?? run.record.startedAt : undefined)
    if (run === undefined || before === undefined) return
    const { state, startedAt, endedAt } = run.record
    if (state === before || (state !== 'done' && state !== 'failed' && state !== 'lost')) return
    this.#outcomes[state]++
    if (startedAt !== undefined && endedAt !== undefined) this.#lastRunMs = Math.max(0, endedAt - startedAt)
  }

  /** Whether any worker is absent or unconfirmed. */
  get awaitsRenewal (): boolean { return this.#absent.size > 0 || this.#unconfirmed.size > 0 }

  markAllUnconfirmed (): void { for (const lease of this.workers.keys()) this.#unconfirmed.add(lease) }

  /** Marks the workers of a node as absent. Returns whether there are any. */
  markAbsent (peer: string, now: number): boolean {
    const there = [...this.workers].filter(([, { record }]) => record.peer === peer)
    for (const [lease] of there) this.#absent.set(lease, now)
    return there.length > 0
  }

  /**
   * Marks a worker as present again, because its lease was renewed by a request that arrived at the time `at`. A request that arrived
   * before the loss proves nothing. Returns whether the worker was absent or unconfirmed.
   */
  markPresent (lease: number, at: number): boolean {
    const wasUnconfirmed = this.#unconfirmed.delete(lease)
    return ((this.#absent.get(lease) ?? Infinity) < at && this.#absent.delete(lease)) || wasUnconfirmed
  }

  putWorker (lease: number, worker: Seen<WorkerRecord> | undefined): void {
    if (worker === undefined) {
      this.#absent.delete(lease)
      this.#unconfirmed.delete(lease)
    }
    set(this.workers, lease, worker)
  }

  /** An unconfirmed worker is more doubtful if its node has registered another one since, as it does after a restart. */
  #doubts (): Map<number, number> {
    const doubts = new Map<number, number>()
    if (this.#unconfirmed.size === 0) return doubts
    const oldestFirst = [...this.workers].sort(([, a], [, b]) => a.revision - b.revision)
    const newest = new Map(oldestFirst.map(([lease, { record }]) => [record.peer, lease]))
    for (const lease of this.#unconfirmed) doubts.set(lease, newest.get(this.workers.get(lease)?.record.peer) === lease ? 1 : 2)
    return doubts
  }

  #present (): Map<number, Seen<WorkerRecord>> {
    return new Map([...this.workers].map(([lease, worker]) => {
      return [lease, this.#absent.has(lease) ? { ...worker, record: { ...worker.record, concurrency: 0 } } : worker]
    }))
  }

  get isEmpty (): boolean {
    return this.job === undefined && this.progress === undefined && this.runs.size + this.workers.size + this.attempts.size === 0
  }
}

/** The states of all jobs, as the scheduler knows them. */
export class JobStates {
  readonly entries = new Map<string, JobState>()
  readonly #changed = new Set<JobState>()

  clear (): void {
    this.entries.clear()
    this.#changed.clear()
  }

  /** Applies a change of a row. Returns false if its value is not valid. */
  put (bytes: Uint8Array, row: Row | undefined, revision: number, now: number): boolean {
    const key = parseKey(bytes)
    if (key === undefined) return true
    const state = this.entries.get(key.job) ?? new JobState(key.job)
    this.entries.set(key.job, state)
    this.#changed.add(state)
    state.latestRevision = Math.max(state.latestRevision, revision)
    state.changeCount++
    const isOld = (known: Seen<unknown> | undefined): boolean => known !== undefined && known.revision >= revision
    let found: Seen<unknown> | undefined
    if (key.type === 'attempt') {
      if (row === undefined) state.attempts.delete(key.id)
      else state.attempts.add(key.id)
      return true
    }
    if (key.type === 'job') {
      if (isOld(state.job)) return true
      state.job = found = seen('job', row)
    } else if (key.type === 'progress') {
      if (isOld(state.progress)) return true
      state.progress = found = seen('progress', row)
    } else if (key.type === 'worker') {
      if (isOld(state.workers.get(key.lease))) return true
      const worker = found = seen('worker', row)
      state.putWorker(key.lease, worker ?? unreadable<WorkerRecord>(row, { concurrency: 0 }))
    } else {
      if (isOld(state.runs.get(key.tick))) return true
      const read = found = seen('run', row)
      const run = read ?? unreadable<RunRecord>(row, { state: 'failed', failures: 0, losses: 0 })
      state.putRun(key.tick, run === undefined ? undefined : { ...run, seenAt: now })
    }
    return row === undefined || found !== undefined
  }

  /** Returns the jobs that have changed since the last call. */
  takeChanged (): JobState[] {
    const all = [...this.#changed]
    this.#changed.clear()
    for (const state of all) if (state.isEmpty) this.entries.delete(state.name)
    return all
  }
}

/**
 * Stands for a row that exists but is not valid. The scheduler leaves it alone, but must compare its revision for its transactions to
 * succeed.
 */
function unreadable<T> (row: Row | undefined, record: T): Seen<T> | undefined {
  return row === undefined ? undefined : { record, revision: row.modRevision, version: row.version }
}

function set<T> (map: Map<number, T>, key: number, value: T | undefined): void {
  if (value === undefined) map.delete(key)
  else map.set(key, value)
}

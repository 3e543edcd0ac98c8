import { backoffMs } from '../../base/async/backoff.js'
import { withLimit } from './job.js'
import { fixNextTick, ticksOfJob } from './next-tick.js'
import { catchUpOf, settled } from './restart.js'
import { advanced } from './rewind.js'
import { attemptsOf, isHeldBack, isOver, isRepeated } from './rows.js'
import { lastTicks } from './schedule.js'
import { missedBetween, skipOf, withSkip } from './skips.js'
import { MAX_WAITING } from './types.js'
import type { RunRecord, Seen, WorkerRecord } from './rows.js'
import type { Ticks } from './schedule.js'
import type { Definition, JobProgress, StoredSkip } from './types.js'

export interface SeenRun extends Seen<RunRecord> {
  /**
   * When this scheduler saw the row, by its monotonic clock. The pause before a retry counts from here, because clocks of other nodes may
   * differ. After a change of leader it starts anew.
   */
  readonly seenAt: number
}

/** Everything that is known about a job. */
export interface JobView {
  readonly job: Seen<Definition>
  readonly ticks: Ticks
  readonly progress: Seen<JobProgress>
  readonly runs: ReadonlyMap<number, SeenRun>
  readonly workers: ReadonlyMap<number, Seen<WorkerRecord>>
  /** Whether a worker has marked an attempt as active. Its run is gone if the job was removed and added again. */
  readonly hasAttempt?: boolean
  /** How doubtful it is that a worker is alive, by its lease. Default: 0. A run that has not started goes to the least doubtful worker. */
  readonly doubts?: ReadonlyMap<number, number>
}

/** The time at which a plan is made, and a source of randomness. */
export interface Moment {
  readonly wall: number
  /** Monotonic ms. */
  readonly now: number
  /** [0, 1). */
  readonly random: () => number
}

/** The changes that a scheduler makes in one transaction. It fails if any of the rows that the plan is based on has changed. */
export interface Plan {
  readonly progress: JobProgress
  /** The runs to write, by tick. Undefined deletes the run. */
  readonly runs: ReadonlyMap<number, RunRecord | undefined>
  /** Leases of the workers that get a run. `gone` has those of the workers that were lost with a run. */
  readonly chosen: ReadonlySet<number>
  readonly gone: ReadonlySet<number>
  /** Time in ms until there is something to do, if no row changes before. */
  readonly delay: number | undefined
}

/** Plans the next step of a job: takes runs from lost workers, decides due ticks, assigns runs to workers, and trims the history. */
export function plan (view: JobView, moment: Moment): Plan {
  const draft = new Draft(view, moment)
  draft.releaseLostRuns()
  const { restart, rewind } = view.progress.record
  // These change which ticks are due, so the rest waits for the next step.
  if (restart !== undefined || rewind !== undefined) draft.settle()
  else {
    draft.skipLate()
    if (!view.job.record.paused) draft.decideTicks()
    draft.assignRuns()
  }
  draft.trim()
  return draft.plan()
}

class Draft {
  readonly #changed = new Map<number, RunRecord | undefined>()
  readonly #chosen = new Set<number>()
  readonly #gone = new Set<number>()
  #progress: JobProgress
  #delay: number | undefined

  constructor (private readonly view: JobView, private readonly moment: Moment) {
    this.#progress = view.progress.record
  }

  get #definition (): Definition { return this.view.job.record }
  get #workers (): ReadonlyMap<number, Seen<WorkerRecord>> { return this.view.workers }

  /** Runs including the planned changes, sorted by tick. */
  get #runs (): Array<readonly [number, RunRecord]> {
    const all = new Map<number, RunRecord | undefined>([...this.view.runs].map(([tick, { record }]) => [tick, record]))
    for (const [tick, record] of this.#changed) all.set(tick, record)
    return [...all].flatMap(([tick, record]) => record === undefined ? [] : [[tick, record] as const]).sort(([a], [b]) => a - b)
  }

  /**
   * Takes runs away from workers that are gone. A worker that is closing finishes its current runs, but loses those that it has not
   * started. So does every worker if the job has changed since the claim, and a doubtful worker if a less doubtful one is free.
   */
  releaseLostRuns (): void {
    for (const [tick, run] of this.#runs) {
      if ((run.state !== 'claimed' && run.state !== 'running') || run.worker === undefined) continue
      const worker = this.#workers.get(run.worker)
      if (worker === undefined) this.#gone.add(run.worker)
      else if (run.state === 'running') continue
      else if (worker.record.concurrency > 0 && run.job === this.view.job.revision && !this.#hasSurerWorker(run.worker)) continue
      this.#changed.set(tick, this.#released(run))
    }
  }

  #released (run: RunRecord): RunRecord {
    const { worker, startedAt, claimedAt, ...rest } = { ...run, job: undefined }
    // `running` is committed before the handler is called. So the handler of a claimed run was never called, and another worker may run it.
    if (run.state === 'claimed') return { ...rest, state: 'waiting' }
    const losses = run.losses + 1
    const error = 'its worker was lost during the run'
    if (isRepeated(withLimit(this.#definition, this.#progress), losses)) return { ...rest, state: 'waiting', losses, error }
    return { ...rest, worker, startedAt, claimedAt, state: 'lost', losses, error, endedAt: this.moment.wall }
  }

  settle (): void {
    const { schedule } = this.#definition
    const present = settled(this.#definition, this.#progress, this.moment.wall, this.view.progress.writtenAt)
    // A rewind changes which ticks are spent.
    const ticks = this.#progress.rewind === undefined ? this.view.ticks : ticksOfJob(schedule, { ...present, next: undefined })
    this.#progress = fixNextTick(schedule, present, ticks)
  }

  /**
   * Skips ticks that no worker has started within `grace`, for example because their worker has left. With other options, such ticks are
   * meant to wait.
   */
  skipLate (): void {
    const { missed, grace, overlap } = this.#definition
    if (missed !== 'skip' || overlap !== 'skip') return
    for (const [tick, run] of this.#runs) {
      if (!this.#mayStart(tick, run) || attemptsOf(run) > 0 || run.queued === true || tick >= this.moment.wall - grace) continue
      this.#changed.set(tick, undefined)
      this.#skip(skipOf('late', [tick]))
    }
  }

  decideTicks (): void {
    const { missed, grace, overlap, schedule } = this.#definition
    const { ticks } = this.view
    const { wall } = this.moment
    // Without a worker, ticks stay undecided. When one subscribes, `missed` determines what happens to them.
    if (![...this.#workers.values()].some(({ record }) => record.concurrency > 0)) return
    const { cursor, overdue = [] } = this.#progress
    const most = catchUpOf(this.#definition)
    const latest = lastTicks(ticks, cursor, wall, most)
    const due = [...new Set([...overdue, ...latest])]
    if (due.length > 0) {
      const hasRun = (tick: number): boolean => this.view.runs.has(tick)
      const wanted = due.slice(-most).filter(tick => !hasRun(tick) && (missed !== 'skip' || tick >= wall - grace))
      const open = this.#runs.filter(([, run]) => !isOver(run))
      const waiting = open.filter(([, run]) => run.state === 'waiting').length
      const isBusy = overlap === 'skip' && open.length > 0
      // A single time waits, because no later tick would make up for it.
      const room = isBusy && !('at' in schedule) ? 0 : Math.max(0, MAX_WAITING - waiting)
      const unwanted = due.filter(tick => !hasRun(tick) && !wanted.includes(tick))
      this.#skip(skipOf('missed', unwanted.filter(tick => overdue.includes(tick))))
      if (latest.length > 0) this.#skip(missedBetween(schedule, ticks, cursor, latest[0] - 1))
      this.#skip(skipOf('missed', unwanted.filter(tick => !overdue.includes(tick))))
      this.#skip(skipOf(overlap === 'skip' ? 'busy' : 'full', wanted.slice(room)))
      const taken = wanted.slice(0, room)
      for (const tick of taken) this.#changed.set(tick, { state: 'waiting', failures: 0, losses: 0, ...isBusy && { queued: true } })
      this.#progress = { ...this.#progress, overdue: undefined }
      // Up to the newest tick, not to the current time. A clock that is ahead for a moment then decides no future ticks.
      if (latest.length > 0) this.#advance(Math.max(...latest), latest.find(tick => taken.includes(tick) || hasRun(tick)) ?? Infinity)
    }
    const next = ticks.next(this.#progress.cursor)
    if (next !== undefined) this.#wakeIn(next - wall)
  }

  /** Moves the cursor. `firstRun`: the first tick on its way that has a run, or Infinity. */
  #advance (cursor: number, firstRun: number): void {
    const hasGap = this.view.ticks.next(this.#progress.cursor) !== firstRun
    const moved = advanced(this.#progress, cursor, hasGap ? Math.min(cursor, firstRun - 1) : undefined)
    this.#progress = fixNextTick(this.#definition.schedule, moved, this.view.ticks)
  }

  #skip (skip: StoredSkip | undefined): void {
    if (skip === undefined) return
    this.#progress = withSkip(this.#progress, skip, last => this.#runs.every(([tick]) => tick < last.to || tick > skip.to))
  }

  assignRuns (): void {
    const serial = this.#definition.overlap !== 'allow'
    const all = this.#runs
    if (serial && all.some(([, { state }]) => state === 'claimed' || state === 'running')) return
    if (serial && this.view.hasAttempt === true) return
    for (const [tick, run] of all) {
      if (!this.#mayStart(tick, run)) continue
      const pause = this.#pauseLeft(tick, run)
      if (pause > 0) this.#wakeIn(pause)
      else {
        const worker = this.#leastBusyWorker()
        if (worker === undefined) return
        this.#chosen.add(worker)
        this.#changed.set(tick, { ...run, state: 'claimed', worker, job: this.view.job.revision, claimedAt: this.moment.wall })
      }
      // The next run waits for this one, even if this one waits for a retry.
      if (serial) return
    }
  }

  /**
   * Returns the remaining pause before a retry, in ms. There is none after the first loss of a worker, which is hardly the job's fault. A
   * second loss may be.
   */
  #pauseLeft (tick: number, { failures, losses }: RunRecord): number {
    const { backoff, maxBackoff } = this.#definition.retries
    const before = failures + Math.max(0, losses - 1)
    if (before === 0) return 0
    const seenAt = this.#changed.has(tick) ? this.moment.now : this.view.runs.get(tick)?.seenAt ?? this.moment.now
    return seenAt + backoffMs(before - 1, { minMs: backoff, maxMs: maxBackoff }) - this.moment.now
  }

  #mayStart (tick: number, run: RunRecord): boolean {
    return run.state === 'waiting' && !isHeldBack(this.#definition, this.#progress, tick, run)
  }

  #doubtOf (lease: number): number { return this.view.doubts?.get(lease) ?? 0 }

  #hasSurerWorker (lease: number): boolean {
    const doubt = this.#doubtOf(lease)
    return doubt > 0 && this.#freeWorkers().some(other => this.#doubtOf(other.lease) < doubt)
  }

  #freeWorkers (): Array<{ lease: number, slots: number }> {
    const busy = new Map<number, number>()
    for (const [, { state, worker }] of this.#runs) {
      if (worker !== undefined && (state === 'claimed' || state === 'running')) busy.set(worker, (busy.get(worker) ?? 0) + 1)
    }
    return [...this.#workers].map(([lease, { record }]) => ({ lease, slots: record.concurrency - (busy.get(lease) ?? 0) }))
      .filter(({ slots }) => slots > 0)
  }

  #leastBusyWorker (): number | undefined {
    const all = this.#freeWorkers()
    const leastDoubt = Math.min(...all.map(({ lease }) => this.#doubtOf(lease)))
    const free = all.filter(({ lease }) => this.#doubtOf(lease) === leastDoubt)
    const most = Math.max(0, ...free.map(({ slots }) => slots))
    const best = free.filter(({ slots }) => slots === most).sort((a, b) => a.lease - b.lease)
    return best[Math.floor(this.moment.random() * best.length)]?.lease
  }

  /** Deletes finished runs, but only together with other changes. A transaction for each deletion would double the cost of a job. */
  trim (): void {
    if (this.#changed.size === 0) return
    const { cursor, spent = [] } = this.#progress
    // Runs from before a rewind have the highest ticks, but they are the oldest.
    const isFromBefore = (tick: number): boolean => spent.length > 0 && tick > Math.max(cursor, this.moment.wall)
    const over = this.#runs.filter(([, run]) => isOver(run)).sort(([a], [b]) => Number(isFromBefore(b)) - Number(isFromBefore(a)))
    for (const [tick] of over.slice(0, Math.max(0, over.length - this.#definition.history))) this.#changed.set(tick, undefined)
  }

  plan (): Plan {
    return { progress: this.#progress, runs: this.#changed, chosen: this.#chosen, gone: this.#gone, delay: this.#delay }
  }

  #wakeIn (ms: number): void { this.#delay = Math.min(this.#delay ?? Infinity, ms) }
}

/** Returns whether the plan changes nothing. */
export function isIdle ({ progress, runs }: Plan, view: JobView): boolean {
  return runs.size === 0 && progress === view.progress.record
}

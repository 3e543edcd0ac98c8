import { setMaxListeners } from 'node:events'
import { ClosedError } from '../../errors.js'
import { JobStates } from './job-states.js'
import { followRows } from '../shared/follow-rows.js'
import { isIdle, plan } from './plan.js'
import { aheadBy } from './rewind.js'
import { encodeRecord, jobKey, parseKey, progressKey, ROOT, runKey, workerKey } from './rows.js'
import { logFailure } from '../../base/log.js'
import { UNLIMITED_SHARE } from '../../scheduling/scheduler.js'
import { mayPauseAt } from '../../scheduling/steps.js'
import { LinkedSignal, pause } from '../../base/async/signals.js'
import type { JobReading, JobState } from './job-states.js'
import type { JobView, Plan } from './plan.js'
import type { RunRecord } from './rows.js'
import type { Timer } from '../../base/async/clock.js'
import type { Comparison, Txn, TxnOperation } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'

/** Longest time until a job is checked again. Someone may set the wall clock in between. */
const MAX_DELAY_MS = 10_000
const RETRY_MS = 200
const RESTART_MS = 1_000

/** Tells a scheduler which nodes that run workers are connected. */
export interface NodePresence {
  /** Returns false only if the node is probably gone. A node that was never connected to this one may be connected to others. */
  readonly isPresent: (peer: string) => boolean
}

const NOTHING = { revision: 0, changes: 0 }

/** State of the steps of one job. */
interface StepState {
  /** Whether a transaction is pending. */
  busy: boolean
  /**
   * The next step is planned only after the watch has reported a change of this revision, and this number of changes. Until then, the
   * known state is outdated.
   */
  waitsFor: { readonly revision: number, readonly changes: number }
  timer?: Timer
  /** Whether the job was ahead of the clock at the last step. */
  isAhead?: boolean
}

/**
 * Decides which ticks of all jobs are run, and by which workers. The leader's node runs a scheduler, but several at a time do no harm. Each
 * step is a transaction that writes the job's progress, and fails if anything that it is based on has changed. So if an old and a new
 * leader make the same step, one of them fails and reads the new state.
 */
export class CronScheduler {
  readonly #jobs = new JobStates()
  readonly #steps = new WeakMap<JobState, StepState>()
  /** Saves the search for absent and unconfirmed workers at each keep-alive. There are nearly never any. */
  #awaitsRenewal = false
  #running: AbortController | undefined
  #ended: Promise<void> = Promise.resolve()

  constructor (
    private readonly context: RecipeContext, private readonly presence: NodePresence = { isPresent: () => true },
    private readonly share = UNLIMITED_SHARE
  ) {}

  /** Number of jobs whose ticks are decided up to a time in the future. 0 while the scheduler does not run. */
  get jobsAhead (): number {
    const now = this.context.clock.wall()
    let count = 0
    for (const { job, progress } of this.#jobs.entries.values()) {
      if (job !== undefined && progress !== undefined && aheadBy(progress.record, now) !== undefined) count++
    }
    return count
  }

  /** Returns no jobs while the scheduler does not run. */
  readJobs (): JobReading[] {
    const now = this.context.clock.wall()
    return [...this.#jobs.entries.values()].flatMap(state => state.read(now) ?? [])
  }

  start (): void {
    if (this.#running !== undefined) return
    const stop = this.#running = new AbortController()
    // Wait for the previous run to end. It uses the same `jobs` and clears them at its end.
    this.#ended = this.#ended.then(async () => { await this.#run(stop.signal) })
  }

  /** Resolves when the scheduler has stopped. A pending transaction may still be committed. */
  async stop (): Promise<void> {
    const running = this.#running
    this.#running = undefined
    running?.abort(new ClosedError('The scheduler was stopped'))
    await this.#ended
  }

  /** Call this when the node of a peer is probably gone. Runs that its workers have not started go to other workers. */
  onNodeLost (peer: string): void {
    const { clock } = this.context
    const running = this.#running
    if (running === undefined) return
    void this.#stepAll(this.#markAbsent(peer, clock.now()), running.signal)
  }

  /** Call this when leases were renewed by a request that arrived at the time `at` (monotonic ms). Their workers are alive. */
  onLeasesRenewed (leases: readonly number[], at: number): void {
    if (!this.#awaitsRenewal || this.#running === undefined) return
    const entries = [...this.#jobs.entries.values()]
    void this.#stepAll(entries.filter(state => leases.filter(lease => state.markPresent(lease, at)).length > 0), this.#running.signal)
    this.#awaitsRenewal = entries.some(({ awaitsRenewal }) => awaitsRenewal)
  }

  #markAbsent (peer: string, now: number): JobState[] {
    const left = [...this.#jobs.entries.values()].filter(state => state.markAbsent(peer, now))
    this.#awaitsRenewal ||= left.length > 0
    return left
  }

  async #run (stopped: AbortSignal): Promise<void> {
    const { context } = this
    const jobs = this.#jobs
    let isLoading = true
    using linked = new LinkedSignal([stopped, context.signal])
    const { signal } = linked
    // Each job may have a pending transaction, which listens to the signal.
    setMaxListeners(0, signal)
    while (!signal.aborted) {
      try {
        await followRows(context, ROOT, signal, {
          onReset: () => {
            this.#forget()
            isLoading = true
          },
          onChange: (key, row, revision) => {
            if (!jobs.put(key, row, revision, context.clock.now())) this.#onInvalidRow(key)
          },
          onCaughtUp: () => {
            // Workers that register from now on are connected. Earlier ones may have died before this scheduler started, for example with
            // the previous leader.
            if (isLoading) this.#noteAbsent()
            isLoading = false
            void this.#stepAll(jobs.takeChanged(), signal)
          }
        })
      } catch (error) {
        if (signal.aborted || error instanceof ClosedError) break
        context.log('cron: the scheduler restarts after: %s', (error as Error).message)
        await pause(context.clock, RESTART_MS, signal).catch(() => {})
      }
    }
    this.#forget()
  }

  #onInvalidRow (bytes: Uint8Array): void {
    const { log } = this.context
    const key = parseKey(bytes)
    if (key?.type !== 'job' && key?.type !== 'progress') {
      return log('cron: the row %s is not valid and is ignored', Buffer.from(bytes).toString())
    }
    logFailure(log, {
      kind: 'ended',
      source: `job ${key.job}`,
      message: `the cron job ${key.job} cannot be scheduled`,
      error: 'this node cannot read its rows, or does not know its time zone. Upgrade the node, or remove the job and add it again'
    })
  }

  #forget (): void {
    for (const state of this.#jobs.entries.values()) this.#steps.get(state)?.timer?.cancel()
    this.#jobs.clear()
  }

  #noteAbsent (): void {
    const workers = [...this.#jobs.entries.values()].flatMap(state => [...state.workers.values()])
    for (const state of this.#jobs.entries.values()) state.markAllUnconfirmed()
    this.#awaitsRenewal ||= workers.length > 0
    const peers = new Set(workers.flatMap(({ record: { peer } }) => peer ?? []))
    for (const peer of peers) if (!this.presence.isPresent(peer)) this.#markAbsent(peer, this.context.clock.now())
  }

  /** Makes a step for each of the jobs. At the start, these are all jobs, so other work of the process gets its turn in between. */
  async #stepAll (entries: readonly JobState[], signal: AbortSignal): Promise<void> {
    for (const [i, state] of entries.entries()) {
      if (mayPauseAt(i) && this.share.isOver) await this.share.turn()
      this.#step(state, signal)
    }
  }

  /** Makes a step for one job, unless one is pending or the known state is outdated. */
  #step (state: JobState, signal: AbortSignal): void {
    const { clock, random, log } = this.context
    const stepState = this.#steps.get(state) ?? { busy: false, waitsFor: NOTHING }
    this.#steps.set(state, stepState)
    stepState.timer?.cancel()
    if (signal.aborted || this.#jobs.entries.get(state.name) !== state || stepState.busy) return
    if (state.latestRevision < stepState.waitsFor.revision || state.changeCount < stepState.waitsFor.changes) return
    try {
      const { view } = state
      if (view === undefined) return
      const wall = clock.wall()
      const next = plan(view, { wall, now: clock.now(), random })
      this.#warnIfAhead(state.name, next, wall, stepState)
      if (!isIdle(next, view)) void this.#write(state, view, next, stepState, signal)
      else if (next.delay !== undefined) this.#stepLater(Math.max(1, Math.min(next.delay, MAX_DELAY_MS)), state, stepState, signal)
    } catch (error) {
      // One broken job must not stop the others.
      logFailure(log, { kind: 'ended', source: `job ${state.name}`, message: `the cron job ${state.name} cannot be scheduled`, error })
    }
  }

  #warnIfAhead (name: string, { progress }: Plan, wall: number, stepState: StepState): void {
    const ahead = aheadBy(progress, wall)
    if (ahead !== undefined && stepState.isAhead !== true) {
      const until = new Date(progress.cursor).toISOString()
      logFailure(this.context.log, {
        kind: 'clock',
        source: `job ${name}`,
        message: `the cron job ${name} rests until ${until}, because its ticks are decided for the next ${Math.round(ahead / 1_000)} s`,
        error: 'the clock of a leader was ahead, or that of this node is behind. Correct it, and then run "raftmesh cron rewind"'
      })
    }
    stepState.isAhead = ahead !== undefined
  }

  async #write (state: JobState, view: JobView, next: Plan, stepState: StepState, signal: AbortSignal): Promise<void> {
    const { changeCount } = state
    // Read before the write, because the watch changes the view.
    const lost = [...next.runs].flatMap(([tick, run]) =>
      run !== undefined && run.losses > (view.runs.get(tick)?.record.losses ?? 0) ? [{ tick, run }] : [])
    stepState.busy = true
    let wait = 0
    try {
      const { succeeded, revision } = await this.context.kv.txn(stepOf(state.name, view, next), { signal, forward: false })
      if (succeeded) {
        this.#warnOfLosses(state.name, lost)
        this.#warnIfOnlyTickSkipped(state.name, view, next)
      }
      // A failed transaction means that there was a change. It is reported soon, or already was during the transaction. Its revision is
      // unknown, so count changes instead.
      stepState.waitsFor = succeeded ? { revision, changes: 0 } : { revision: 0, changes: changeCount + 1 }
    } catch (error) {
      if (signal.aborted) return
      // The outcome may be unknown. That does no harm: the next step only succeeds if it is based on the actual state.
      this.context.log('cron: a step of the job "%s" is retried after: %s', state.name, (error as Error).message)
      wait = RETRY_MS
    } finally {
      stepState.busy = false
    }
    if (wait === 0) this.#step(state, signal)
    else this.#stepLater(wait, state, stepState, signal)
  }

  #warnOfLosses (name: string, lost: ReadonlyArray<{ tick: number, run: RunRecord }>): void {
    for (const { tick, run: { state, losses } } of lost) {
      logFailure(this.context.log, {
        kind: 'repetition',
        source: `job ${name}`,
        message: `the run of cron job ${name} at ${new Date(tick).toISOString()} has lost ${losses} worker${losses === 1 ? '' : 's'}, ` +
          `and ${state === 'lost' ? 'ends as lost' : 'is repeated until it ends or reaches the maxExpiries of its job'}`,
        error: 'the process has died, was cut off, or has blocked its event loop for longer than the ttl of its worker'
      })
    }
  }

  #warnIfOnlyTickSkipped (name: string, { job: { record: { schedule } }, progress }: JobView, { progress: { skips } }: Plan): void {
    const skip = skips === progress.record.skips ? undefined : skips?.at(-1)
    if (!('at' in schedule) || skip?.to !== schedule.at) return
    logFailure(this.context.log, {
      kind: 'ended',
      source: `job ${name}`,
      message: `the cron job ${name} has skipped its only time, ${new Date(schedule.at).toISOString()}, and does not run again`,
      error: skip.reason === 'busy' || skip.reason === 'full'
        ? 'too many runs were waiting. Give it a new time'
        : 'it was paused, or no worker started it within its grace. Give it a new time, and set missed to "once" if it may run late'
    })
  }

  #stepLater (ms: number, state: JobState, stepState: StepState, signal: AbortSignal): void {
    if (signal.aborted) return
    stepState.timer = this.context.clock.setTimer(ms, () => { this.#step(state, signal) })
  }
}

/** Converts a plan to a transaction. */
function stepOf (name: string, { job, progress, runs, workers }: JobView, next: Plan): Txn {
  const compare: Comparison[] = [
    { key: jobKey(name), modRevision: job.revision },
    { key: progressKey(name), modRevision: progress.revision }
  ]
  const then: TxnOperation[] = [{ type: 'set', key: progressKey(name), value: encodeRecord(next.progress) }]
  for (const lease of next.chosen) compare.push({ key: workerKey(name, lease), modRevision: workers.get(lease)?.revision ?? 0 })
  for (const lease of next.gone) compare.push({ key: workerKey(name, lease), exists: false })
  for (const [tick, record] of next.runs) {
    const key = runKey(name, tick)
    compare.push({ key, modRevision: runs.get(tick)?.revision ?? 0 })
    then.push(record === undefined ? { type: 'delete', key } : { type: 'set', key, value: encodeRecord(record) })
  }
  return { compare, then }
}

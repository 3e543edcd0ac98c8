import type { StoredSchedule } from './schedule.js'
import type { Changes, Complete, LeaseOptions, Value } from '../key-value.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { Duration, InNumbers } from '../../base/values.js'

/**
 * When a job is due:
 *
 * - A cron expression: five fields (minute, hour, day of month, month, day of week), six with seconds in front, or a name such as `@daily`.
 * - `every`: an interval, in ms or as a text such as `'5m'`, counted from when the job was added. At least one second.
 * - `at`: a single time, as a Date, in ms since 1970, or as a text with a zone such as `'2030-01-01T09:30:00+02:00'`.
 */
export type Schedule = string | { readonly every: Duration } | { readonly at: Date | number | string }

/**
 * Decides if an interrupted run is repeated. A tick is one time at which the job is due.
 *
 * - `at-most-once`: the handler is called at most once for a tick. If its process dies during the run, the run is `lost`: nobody knows how
 *   far it got.
 * - `at-least-once`: if the process dies or the handler throws, the tick is run again. The handler must tolerate repetitions.
 */
export type Delivery = 'at-most-once' | 'at-least-once'

/**
 * Decides which ticks are run later, if they came due while the group had no leader or the job had no worker. It also decides for a
 * single time `{ at }` that has passed during a pause.
 *
 * - `skip`: run only the last one, if it is no older than `grace`. If `overlap` is `skip`, too, a tick that no worker has started within
 *   `grace` is also skipped.
 * - `once`: run only the last one, however old.
 * - `all`: run each of them, but at most the last 100.
 */
export type Missed = 'skip' | 'once' | 'all'

/**
 * Decides if a tick that comes due while an earlier one is unfinished is skipped, queued, or run at the same time. At
 * most 100 ticks of a job wait. Further ones are skipped. With `skip`, a single time `{ at }` is queued.
 */
export type Overlap = 'skip' | 'queue' | 'allow'

/**
 * Number of retries after a handler throws, and the pause before them: `backoff` ms, doubled each time up to `maxBackoff`. The default of
 * `maxBackoff` is a minute, or `backoff` if that is longer.
 */
export interface Retries {
  readonly max?: number | undefined, readonly backoff?: Duration | undefined, readonly maxBackoff?: Duration | undefined
}

export interface JobOptions {
  readonly schedule: Schedule
  /** IANA name of the time zone of a cron expression. Default `UTC`. */
  readonly timeZone?: string | undefined
  readonly delivery: Delivery
  /** Default `once` for an `at-least-once` job, and otherwise `skip`. */
  readonly missed?: Missed | undefined
  /** Time in ms after which a tick counts as missed. Default 30,000. */
  readonly grace?: Duration | undefined
  /** Default `skip`. */
  readonly overlap?: Overlap | undefined
  /** For `at-least-once` jobs. Default `{ max: 5, backoff: 1_000, maxBackoff: 60_000 }`. */
  readonly retries?: Retries | undefined
  /**
   * For `at-least-once` jobs: a run ends as `lost` when it has lost its worker this many times. A handler that gives up at a shutdown
   * counts only if its run has no retry left. Default 0: the run is repeated without a limit.
   */
  readonly maxExpiries?: number | undefined
  /** Data for the handler, at most 65,536 bytes. Default: empty. */
  readonly data?: Value | undefined
  /** Number of finished runs to keep. Default 20, at most 1,000. */
  readonly history?: number | undefined
  /** While a job is paused, its ticks are skipped, and no waiting run starts. Default false. */
  readonly paused?: boolean | undefined
  /**
   * Maximum duration of a run in ms. Then the handler's signal aborts, and the run has failed. The next run still waits for the handler to
   * return.
   */
  readonly timeout?: Duration | undefined
}

export interface NewJob extends JobOptions { readonly name: string }

/** Options of a job in which `null` removes an optional one, so that its default applies again. This includes the fields of `retries`. */
export type RemovableOptions<T> = {
  [K in keyof T]: K extends 'retries'
    ? { [R in keyof Retries]: Retries[R] | null } | null | undefined
    : undefined extends T[K] ? T[K] | null : T[K]
}

export interface Job extends Complete<Omit<JobOptions, 'schedule' | 'grace' | 'retries' | 'data' | 'timeout' | 'maxExpiries'>> {
  readonly name: string
  readonly schedule: string | { readonly every: number } | { readonly at: Date }
  /** Time in ms after which a tick counts as missed. */
  readonly grace: number
  readonly retries: { readonly max: number, readonly backoff: number, readonly maxBackoff: number }
  readonly data: Uint8Array
  readonly timeout?: number | undefined
  readonly maxExpiries?: number | undefined
  /** Rises with each change, and never repeats for this name. Pass it to `update` or `remove` to change only this version. */
  readonly version: number
  /** All ticks up to this time are decided: they were run, will be run, or are skipped. */
  readonly decidedUpTo: Date
  /**
   * Time in ms by which `decidedUpTo` is ahead of this process's clock, if that is more than 10 s. A leader's clock was ahead then, and
   * the job rests: see {@link CronApi.rewind}.
   */
  readonly aheadBy?: number | undefined
  /** Time in ms since the job came due, if that is more than 10 s, it has no worker and is not paused. Only `get` and `list` set it. */
  readonly overdueBy?: number | undefined
  /** Next time at which the job is due, by this process's clock. Undefined while it is paused and after its last tick. */
  readonly next: Date | undefined
  /** Number of ticks that were skipped, for any reason. The ticks of a pause are added when it ends. */
  readonly skipped: number
  /** The latest skipped ticks with the reasons, newest last. At most 10 entries. */
  readonly skips: readonly Skip[]
}

/**
 * Why a tick was skipped:
 *
 * - `busy`: an earlier run was unfinished, and `overlap` is `skip`.
 * - `full`: 100 runs were already waiting.
 * - `late`: no worker started the run within `grace`.
 * - `missed`: there was no leader or no worker when the tick came due, and the option `missed` excludes it. Or the job was paused.
 */
export type SkipReason = 'busy' | 'full' | 'late' | 'missed'

/** Consecutive ticks that were skipped for the same reason. */
export interface Skip {
  readonly reason: SkipReason
  /** First skipped tick. */
  readonly from: Date
  /** Last skipped tick. */
  readonly to: Date
  /** Number of skipped ticks. It may be undefined if they spread over more than a year, and they then count as one in `skipped`. */
  readonly count: number | undefined
  /** Set if the ticks were missed because the job was paused. */
  readonly paused?: true | undefined
}

/**
 * - `waiting`: until a worker is free, or for a retry.
 * - `claimed`: assigned to a worker, which has not called the handler yet.
 * - `running`: committed before the handler is called.
 * - `done`, `failed` (no retries are left) and `lost` (see {@link Delivery} and {@link JobOptions.maxExpiries}) are final.
 */
export type RunState = 'waiting' | 'claimed' | 'running' | 'done' | 'failed' | 'lost'

/** One tick of a job, from the decision to run it. */
export interface Run {
  readonly job: string
  readonly tick: Date
  readonly state: RunState
  /** Number of calls of the handler; 0 before the first. */
  readonly attempt: number
  /** Lease id of the worker that runs it or ran it. */
  readonly worker: number | undefined
  /** Set by the scheduler's clock. `startedAt` and `endedAt` are set by the worker's clock. */
  readonly claimedAt: Date | undefined
  readonly startedAt: Date | undefined
  readonly endedAt: Date | undefined
  /** Error of the last attempt. */
  readonly error: string | undefined
}

/** Argument of a handler. */
export interface RunContext {
  readonly job: string
  /** Time at which the run was due. */
  readonly tick: Date
  /** Number of this attempt, from 1. */
  readonly attempt: number
  /**
   * Fencing token, greater than those of all attempts that were assigned earlier. With overlap `allow`, ticks that are assigned together
   * share one.
   */
  readonly token: number
  readonly data: Uint8Array
  /**
   * Aborts when the run is over: its worker's lease was lost, its `timeout` has passed, the job was removed, or the subscription was
   * aborted.
   */
  readonly signal: AbortSignal
}

/** Called for each run. The run has failed if it throws or rejects. */
export type RunHandler = (run: RunContext) => unknown

export interface RunOptions extends LeaseOptions {
  /** Maximum number of runs at a time. Default 1. */
  readonly concurrency?: number | undefined
}

/** A worker that runs a job. */
export interface Subscription extends AsyncDisposable {
  /** Accepts no more runs. Resolves when the current ones have finished, or at once if one of their handlers awaits it directly. */
  close: () => Promise<void>
  /** Resolves when the subscription has ended, by `close`, its `signal` or the end of the handle. Rejects if it cannot continue. */
  readonly closed: Promise<void>
}

export interface UpdateOptions extends AbortOptions {
  /** Changes the job only if it has this version. Otherwise ConflictError is thrown. */
  readonly version?: number | undefined
}
export interface AddOptions extends AbortOptions {
  /**
   * Changes the behaviour if there is a job of that name. `replace`: makes it exactly the given job, so options that are not given get
   * their defaults. Only its history and a pause stay. `update`: changes it as {@link CronApi.update} does, so options that are
   * not given stay, and a paused job stays paused. `keep`: leaves it as it is. All return the job as it then is, and write nothing if
   * nothing differs. Default: ConflictError.
   */
  readonly ifExists?: 'replace' | 'update' | 'keep' | undefined
}
export interface TriggerOptions extends AbortOptions {
  /** Also runs a paused job. It stays paused, so no tick comes due, and its other runs go on waiting. Default false. */
  readonly whilePaused?: boolean | undefined
}
export interface HistoryOptions extends AbortOptions {
  /** Maximum number of runs. Default: all that the job keeps. */
  readonly limit?: number | undefined
}

/** Scheduled jobs. The group decides which worker runs each tick. */
export interface CronApi {
  /**
   * Adds a job. With `ifExists`, every process can call it with the same job when it starts.
   *
   * @throws ConflictError if there is a job of that name and `ifExists` is not given
   */
  add: (job: RemovableOptions<NewJob>, options?: AddOptions) => Promise<Job>
  /**
   * Changes the given options of a job, and removes those that are `null`. The ticks of a new schedule count from now on, and `missed`
   * decides for the overdue ones of the old schedule.
   */
  update: (name: string, changes: Changes<RemovableOptions<JobOptions>>, options?: UpdateOptions) => Promise<Job>
  /** Removes a job and its history. The signals of its current runs abort. Throws NotFoundError if there is no such job. */
  remove: (name: string, options?: UpdateOptions) => Promise<void>
  get: (name: string, options?: AbortOptions) => Promise<Job | undefined>
  /** Returns all jobs, except those whose data is not readable. Such a job can still be removed. */
  list: (options?: AbortOptions) => Promise<Job[]>
  /** Returns the runs, newest first, including unfinished ones. */
  history: (name: string, options?: HistoryOptions) => Promise<Run[]>
  /** Starts no more runs. On a paused job, it also holds back those that were triggered with `whilePaused`. */
  pause: (name: string, options?: UpdateOptions) => Promise<Job>
  /** Ends a pause. Its ticks count as skipped. `missed` decides for a single time, and for ticks that were overdue before it. */
  resume: (name: string, options?: UpdateOptions) => Promise<Job>
  /**
   * Lets a job go on from now, after a clock that was ahead has decided its future ticks. Those that were skipped come due again. Those
   * that have had a run do not. It changes nothing for a job that is not ahead of the leader's clock.
   *
   * @throws NotFoundError if there is no such job
   */
  rewind: (name: string, options?: AbortOptions) => Promise<Job>
  /**
   * Runs a job now, in addition to its schedule. Resolves with the waiting run when it is committed, not when it has ended. The job's
   * options apply to it as to any other run.
   *
   * @throws NotFoundError if there is no such job
   * @throws ConflictError if the job is paused and `whilePaused` is not set, has 100 waiting runs, or has an unfinished run and its
   * `overlap` is `skip`
   */
  trigger: (name: string, options?: TriggerOptions) => Promise<Run>
  /** Starts a worker for a job. Resolves when the group knows the worker. The job may be added later. */
  run: (name: string, handler: RunHandler, options?: RunOptions) => Promise<Subscription>
}

/** Maximum number of entries in {@link Job.skips}. */
export const MAX_SKIPS = 10
/** Maximum number of missed ticks to run later, with `missed: 'all'`. */
export const MAX_CATCH_UP = 100
/** Maximum number of waiting runs of a job. */
export const MAX_WAITING = 100

/** A job as it is stored. */
export interface Definition {
  readonly schedule: StoredSchedule
  readonly delivery: Delivery
  readonly missed: Missed
  readonly grace: number
  readonly overlap: Overlap
  readonly retries: InNumbers<Retries>
  /** Encoded as base64. */
  readonly data: string
  readonly history: number
  readonly paused: boolean
  readonly timeout?: number
  /** Absent for no limit. See {@link JobProgress.maxExpiries}. */
  readonly maxExpiries?: number
  /** Set if the job has asked for `missed: 'skip'`, so that a change of its delivery keeps that. */
  readonly skipIsChosen?: true | undefined
}

/** How far the schedule of a job is processed. The scheduler writes it in every transaction, so that concurrent schedulers conflict. */
export interface JobProgress {
  /** All ticks up to this time are decided, except those in `overdue`. */
  readonly cursor: number
  /** Ticks that were overdue at a restart, oldest first. `missed` decides for them when the job has a worker. */
  readonly overdue?: readonly number[] | undefined
  readonly skipped: number
  /** Newest last. */
  readonly skips?: readonly StoredSkip[]
  /** Start of an interval, from which its ticks are counted. */
  readonly from?: number | undefined
  /** Set by a change of the schedule, or of `paused`, until it is carried out: see restart.ts. */
  readonly restart?: 'schedule' | 'pause'
  readonly former?: FormerJob
  /** Set by `rewind`. The scheduler carries it out, because the caller's clock may differ. */
  readonly rewind?: true
  /** Ticks of the runs that were triggered during the pause, and may start in it. The next `pause` or `resume` clears them. */
  readonly unpaused?: readonly number[]
  /** A copy of the job's limit. Clients up to 0.4.0 drop what they do not know from the job when they change it, but not from this row. */
  readonly maxExpiries?: number | undefined
  /** Some spans before the cursor in which no tick has had a run, oldest first. */
  readonly gaps?: readonly Span[] | undefined
  /** Spans after the cursor whose ticks may have had a run before a rewind. Undefined if there was no rewind. */
  readonly spent?: readonly Span[] | undefined
  /** The first tick after the cursor `after`, and the offset of the time zone there in ms, by the rules of the scheduler that wrote it. */
  readonly next?: { readonly after: number, readonly tick: number, readonly offset: number } | undefined
}

/** A job before its pending restart. It counts only while the progress has this cursor. */
export interface FormerJob extends Pick<Definition, 'schedule' | 'paused'> { readonly cursor: number }

/** The time after `start`, up to and including `end`, in ms since 1970. */
export type Span = readonly [start: number, end: number]

/** A {@link Skip} as it is stored. Times are in ms since 1970. */
export interface StoredSkip extends Pick<Skip, 'reason' | 'paused'> {
  readonly from: number, readonly to: number, readonly count?: number | undefined
}

/**
 * The rows of the jobs, under `\0cron/`. Every value is JSON.
 *
 *     job/<name>                  the definition, written by whoever adds or changes the job
 *     progress/<name>             how far the schedule is processed, written by the scheduler in every transaction
 *     run/<name>\0<tick>          a run; the scheduler deletes finished ones beyond the job's `history`
 *     worker/<name>\0<lease>      a worker, deleted with its lease
 *     worker/<name>\0<lease>\0…    an empty mark of an attempt that is active, which stays when the job is removed
 *
 * Numbers have 16 digits, so that keys sort by number.
 */
import { CRON_ROOT } from '../../kv/commands/kv-types.js'
import { isProgress, isTime, readDefinition } from './job.js'
import type { Definition, JobProgress, Run, RunState } from './types.js'
import type { KvRow } from '../../kv/commands/kv-types.js'
import type { Row } from '../key-value.js'

export interface RunRecord {
  readonly state: RunState
  /** Number of calls of the handler that threw. `losses` counts those whose worker was lost or aborted them. */
  readonly failures: number
  readonly losses: number
  readonly worker?: number
  /** Revision of the job at the time of the claim. The claim is void if the job has changed since. */
  readonly job?: number
  readonly claimedAt?: number
  readonly startedAt?: number
  readonly endedAt?: number
  readonly error?: string
  /** Set for a single time that came due during another run. It is never skipped as late. */
  readonly queued?: true
}

export interface WorkerRecord {
  /** Maximum number of runs at a time. 0 accepts no more runs. */
  readonly concurrency: number
  /** Peer id of the worker's node. */
  readonly peer?: string
}

export const ROOT = CRON_ROOT
export const jobsPrefix = `${ROOT}job/`
export const progressPrefix = `${ROOT}progress/`
export const jobKey = (job: string): string => `${jobsPrefix}${job}`
export const progressKey = (job: string): string => `${progressPrefix}${job}`
export const runsPrefix = (job: string): string => `${ROOT}run/${job}\0`
export const runKey = (job: string, tick: number): string => `${runsPrefix(job)}${digits(tick)}`
export const workersPrefix = (job: string): string => `${ROOT}worker/${job}\0`
export const workerKey = (job: string, lease: number): string => `${workersPrefix(job)}${digits(lease)}`
export const attemptKey = (job: string, lease: number, tick: number, token: number): string =>
  `${workerKey(job, lease)}\0${tick}/${token}`

export type CronKey =
  | { readonly type: 'job', readonly job: string }
  | { readonly type: 'progress', readonly job: string }
  | { readonly type: 'run', readonly job: string, readonly tick: number }
  | { readonly type: 'worker', readonly job: string, readonly lease: number }

export interface AttemptKey { readonly type: 'attempt', readonly job: string, readonly id: string }

/** Parses a key. Returns undefined for unknown ones, such as those of a later version. */
export function parseKey (key: Uint8Array): CronKey | AttemptKey | undefined {
  const text = Buffer.from(key).toString()
  const [, type, rest = ''] = /^\0cron\/(job|progress|run|worker)\/([^]*)$/.exec(text) ?? []
  if (type === 'job' || type === 'progress') return { type, job: rest }
  const [job = '', number, ...more] = rest.split('\0')
  if (type === 'worker' && more.length === 1) return { type: 'attempt', job, id: rest }
  if (number === undefined || !/^\d{16}$/.test(number) || more.length > 0) return undefined
  return type === 'run' ? { type, job, tick: Number(number) } : type === 'worker' ? { type, job, lease: Number(number) } : undefined
}

export type CronRecord<T extends CronKey['type']> = { job: Definition, progress: JobProgress, run: RunRecord, worker: WorkerRecord }[T]

export function encodeRecord (record: CronRecord<CronKey['type']>): string { return JSON.stringify(record) }

const readers: { readonly [T in CronKey['type']]: (found: object) => CronRecord<T> | undefined } = {
  job: readDefinition,
  progress: found => isProgress(found) ? found : undefined,
  run: found => isRun(found) ? found : undefined,
  worker: found => isWorker(found) ? found : undefined
}

const STATES: readonly unknown[] = ['waiting', 'claimed', 'running', 'done', 'failed', 'lost'] satisfies RunState[]

function isRun (found: object): found is RunRecord {
  const { state, failures, losses, worker, claimedAt, startedAt, endedAt } = found as Partial<RunRecord>
  const times = [claimedAt, startedAt, endedAt]
  return STATES.includes(state) && [failures, losses, worker ?? 0].every(isCount) && times.every(time => time === undefined || isTime(time))
}

function isWorker (found: object): found is WorkerRecord {
  const { concurrency, peer = '' } = found as Partial<WorkerRecord>
  return isCount(concurrency) && typeof peer === 'string'
}

function isCount (value: unknown): boolean { return Number.isSafeInteger(value) && (value as number) >= 0 }

/** Decodes a row. Returns undefined if it is not valid: a row written by another program must not stop the scheduler. */
export function decodeRecord<T extends CronKey['type']> (type: T, value: Uint8Array): CronRecord<T> | undefined {
  try {
    const found: unknown = JSON.parse(Buffer.from(value).toString())
    return typeof found === 'object' && found !== null ? readers[type](found) : undefined
  } catch {
    return undefined
  }
}

/** Converts a stored run to what users see. */
export function viewRun (job: string, tick: number, run: RunRecord): Run {
  const date = (time: number | undefined): Date | undefined => time === undefined ? undefined : new Date(time)
  const attempt = attemptsOf(run)
  return {
    job,
    tick: new Date(tick),
    state: run.state,
    attempt,
    worker: run.worker,
    claimedAt: date(run.claimedAt),
    startedAt: date(run.startedAt),
    endedAt: date(run.endedAt),
    error: run.error
  }
}

/** Returns the number of times that the handler was called. */
export function attemptsOf ({ state, failures, losses }: RunRecord): number {
  return failures + losses + (state === 'running' || state === 'done' ? 1 : 0)
}

/** Returns whether a run that has lost its worker for this many times is repeated. */
export const isRepeated = ({ delivery, maxExpiries = Infinity }: Definition, losses: number): boolean =>
  delivery === 'at-least-once' && losses < maxExpiries

export const isOver = ({ state }: RunRecord): boolean => state === 'done' || state === 'failed' || state === 'lost'

/** Returns whether a pause of its job keeps a run from starting. */
export function isHeldBack ({ paused }: Definition, { unpaused }: JobProgress, tick: number, { state }: RunRecord): boolean {
  return paused && (state === 'waiting' || state === 'claimed') && unpaused?.includes(tick) !== true
}

/** A decoded row with its revision and version. */
export interface Seen<T> {
  readonly record: T
  readonly revision: number
  readonly version: number
  /** Time of the write by the leader's clock, if it is known. */
  readonly writtenAt?: number | undefined
}

export function seen<T extends CronKey['type']> (type: T, row: Row | undefined): Seen<CronRecord<T>> | undefined {
  const record = row === undefined ? undefined : decodeRecord(type, row.value)
  if (row === undefined || record === undefined) return undefined
  return { record, revision: row.modRevision, version: row.version, writtenAt: (row as KvRow).modTime || undefined }
}

function digits (number: number): string { return String(number).padStart(16, '0') }

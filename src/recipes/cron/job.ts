import { isDate } from '../../base/realms.js'
import { InvalidArgumentError, TooLargeError } from '../../errors.js'
import { checkBoolean, checkDuration, checkInteger, checkOneOf, checkOptions, quote, toBytes } from '../../base/arguments.js'
import { checkName } from '../shared/names.js'
import { checkCron, isTimeZone, MIN_EVERY_MS, ticksOf } from './schedule.js'
import { ticksOfJob } from './next-tick.js'
import { settled } from './restart.js'
import { aheadBy } from './rewind.js'
import { MAX_CATCH_UP } from './types.js'
import { FORMS, parseTime } from '../../base/values.js'
import type { StoredSchedule } from './schedule.js'
import type {
  Definition, Delivery, Job, JobOptions, JobProgress, Missed, NewJob, RemovableOptions, Retries, Schedule, SkipReason, StoredSkip
} from './types.js'
import type { Changes } from '../key-value.js'
import type { Duration } from '../../base/values.js'

/** Progress of a new job. */
export const BEGINNING: JobProgress = { cursor: 0, skipped: 0, restart: 'schedule' }

const OPTIONS = [
  'schedule', 'timeZone', 'delivery', 'missed', 'grace', 'overlap', 'retries', 'maxExpiries', 'data', 'history', 'paused', 'timeout'
]
const RETRIES = ['max', 'backoff', 'maxBackoff']
export const MAX_DATA = 65_536
const MAX_HISTORY = 1_000
const MAX_RETRIES = 1_000_000
/** Largest time that a Date can represent. */
const MAX_TIME = 8.64e15
const MAX_MS = 365 * 24 * 3_600_000
const DEFAULT_MAX_BACKOFF = 60_000

/** Checks a new job and fills in the defaults. */
export function newDefinition (job: RemovableOptions<NewJob>, now: number): Definition {
  checkOptions(job, ['name', ...OPTIONS], 'the options of a job')
  checkName(job.name, 'The name of a job')
  if (job.delivery === undefined) throw new InvalidArgumentError('A job needs a delivery: choose "at-most-once" or "at-least-once"')
  checkOptions(job.retries ?? undefined, RETRIES, 'retries')
  const options = withoutNulls({ ...job, ...missedOf(job.missed, job.delivery) })
  return complete(options, toSchedule(job.schedule, job.timeZone ?? undefined, now))
}

/** Returns the option `missed`, or its default. */
function missedOf (given: Missed | null | undefined, delivery: Delivery): Pick<Definition, 'missed' | 'skipIsChosen'> {
  return { missed: given ?? (delivery === 'at-least-once' ? 'once' : 'skip'), skipIsChosen: given === 'skip' || undefined }
}

/** Applies changes to a job. Options that are undefined stay as they are, and those that are null get their defaults. */
export function changedDefinition (old: Definition, changes: Changes<RemovableOptions<JobOptions>>, now: number): Definition {
  checkOptions(changes, OPTIONS, 'the changes of a job')
  const given = withoutUndefined(changes)
  checkOptions(given.retries ?? undefined, RETRIES, 'retries')
  if (given.schedule === null) throw new InvalidArgumentError('The schedule of a job cannot be removed: pause or remove the job')
  const { schedule: was } = old
  const schedule = given.schedule ?? plainSchedule(was)
  const keepsZone = 'cron' in was && typeof schedule === 'string' && given.timeZone !== null
  const timeZone = given.timeZone ?? (keepsZone ? was.timeZone : undefined)
  const isSame = given.schedule === undefined && given.timeZone === undefined
  const retries = given.retries === null ? undefined : { ...writtenRetries(old, given), ...withoutUndefined(given.retries ?? {}) }
  const delivery = given.delivery ?? old.delivery
  // A job that becomes `at-least-once` must not inherit the default of the other delivery.
  const staysMissed = given.missed === undefined && (delivery === old.delivery || old.missed !== 'skip' || old.skipIsChosen === true)
  const missed = staysMissed ? {} : missedOf(given.missed, delivery)
  const options = withoutNulls({ ...old, data: fromBase64(old.data), ...given, schedule, retries, ...missed })
  return complete(options, isSame ? was : toSchedule(schedule, timeZone, now))
}

/** Returns the retries that stay in a change. The default of `maxBackoff` must not limit a new `backoff`. */
function writtenRetries ({ retries }: Definition, changes: Changes<RemovableOptions<JobOptions>>): Retries {
  const isDefault = [DEFAULT_MAX_BACKOFF, Math.max(DEFAULT_MAX_BACKOFF, retries.backoff)].includes(retries.maxBackoff)
  return isDefault && changes.retries?.backoff !== undefined ? { max: retries.max } : retries
}

function withoutUndefined<T extends object> (options: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as never
}

function withoutNulls (options: RemovableOptions<JobOptions>): JobOptions {
  const kept = (all: object): object => Object.fromEntries(Object.entries(all).filter(([, value]) => value !== null))
  return kept({ ...options, retries: kept(options.retries ?? {}) }) as JobOptions
}

/** Returns a job with the limit that an older client may have dropped from its row. */
export function withLimit (definition: Definition, { maxExpiries }: JobProgress): Definition {
  return maxExpiries === undefined || definition.maxExpiries !== undefined ? definition : { ...definition, maxExpiries }
}

/** Converts a stored job to what users see. */
export function viewJob (name: string, definition: Definition, version: number, progress: JobProgress, now: number): Job {
  const { schedule, data, ...rest } = definition
  delete rest.skipIsChosen
  const present = settled(definition, progress, now)
  const { cursor, skipped, skips = [], overdue = [] } = present
  const ticks = ticksOfJob(schedule, present)
  const ahead = aheadBy(present, now)
  const next = definition.paused ? undefined : ticks.next(cursor) ?? overdue.at(-1)
  return {
    name,
    ...rest,
    schedule: plainSchedule(schedule),
    timeZone: 'cron' in schedule ? schedule.timeZone : 'UTC',
    data: fromBase64(data),
    version,
    decidedUpTo: new Date(Math.min(cursor, ...overdue.map(tick => tick - 1))),
    ...(ahead === undefined ? {} : { aheadBy: ahead }),
    // Due ticks stay undecided while there is no worker. `next` would then be in the past.
    next: next === undefined ? undefined : new Date(Math.max(next, ticks.next(now) ?? next)),
    skipped,
    skips: skips.map(({ reason, from, to, count, paused }) =>
      ({ reason, from: new Date(from), to: new Date(to), count, ...paused === true && { paused } }))
  }
}

/**
 * Checks a job that was read from the store and fills in the defaults. Returns undefined or throws if it is not valid: other programs may
 * write the row, and a later version may have other kinds of schedules.
 */
export function readDefinition (found: object): Definition | undefined {
  const { schedule, data, ...options } = found as Definition
  const definition = complete({ ...options, data: fromBase64(data) }, schedule)
  return isSchedule(schedule) ? definition : undefined
}

function isSchedule (schedule: StoredSchedule): boolean {
  ticksOf(schedule)
  // A time zone is required: each node would otherwise use its local one.
  return 'cron' in schedule
    ? typeof schedule.timeZone === 'string' && isTimeZone(schedule.timeZone)
    : isTime('at' in schedule ? schedule.at : schedule.every)
}

export function isProgress (found: object): found is JobProgress {
  const { cursor, skipped, skips = [], from = 0, restart, gaps = [], spent = [], unpaused = [] } = found as Partial<JobProgress>
  const { maxExpiries = 1, next, former, overdue = [] } = found as Partial<JobProgress>
  return isTime(cursor) && Number.isFinite(skipped) && isTime(from) && [undefined, 'schedule', 'pause'].includes(restart) &&
    Array.isArray(skips) && skips.every(isSkip) && [gaps, spent].every(spans => Array.isArray(spans) && spans.every(isSpan)) &&
    Array.isArray(unpaused) && Number.isInteger(maxExpiries) && maxExpiries > 0 && maxExpiries <= MAX_RETRIES &&
    (next === undefined || isNextTick(next)) && (former === undefined || isSchedule(former.schedule)) &&
    Array.isArray(overdue) && overdue.length <= MAX_CATCH_UP && overdue.every(isTime)
}

function isNextTick (found: unknown): boolean {
  const { after, tick, offset } = Object(found) as Partial<NonNullable<JobProgress['next']>>
  return [after, tick, offset].every(isTime) && (tick as number) > (after as number) && Math.abs(offset as number) <= 24 * 3_600_000
}

function isSpan (found: unknown): boolean { return Array.isArray(found) && found.length === 2 && found.every(isTime) }

/** Clients up to 0.8.0 take a job with any other reason for unreadable. */
const REASONS: readonly unknown[] = ['busy', 'full', 'late', 'missed'] satisfies SkipReason[]

function isSkip (found: unknown): boolean {
  const { reason, from, to, count = 1 } = Object(found) as Partial<StoredSkip>
  return REASONS.includes(reason) && isTime(from) && isTime(to) && Number.isSafeInteger(count)
}

function complete (
  options: Omit<JobOptions, 'schedule' | 'timeZone'> & Pick<Definition, 'skipIsChosen'>, schedule: StoredSchedule
): Definition {
  const { max = 5, backoff: first = 1_000, maxBackoff, ...unknown } = options.retries ?? {}
  checkOptions(unknown, [], 'retries')
  const backoff = checkSpan(first, 'retries.backoff')
  const bytes = toBytes(options.data ?? '', 'data')
  if (bytes.byteLength > MAX_DATA) {
    throw new TooLargeError(`The data of a job has ${bytes.byteLength} bytes, at most ${MAX_DATA} are allowed`)
  }
  const maxExpiries = checkInteger(options.maxExpiries ?? 0, 0, MAX_RETRIES, 'maxExpiries')
  return {
    schedule,
    delivery: checkOneOf(options.delivery, ['at-most-once', 'at-least-once'], undefined, 'delivery'),
    missed: checkOneOf(options.missed, ['skip', 'once', 'all'], 'skip', 'missed'),
    grace: checkSpan(options.grace ?? 30_000, 'grace'),
    overlap: checkOneOf(options.overlap, ['skip', 'queue', 'allow'], 'skip', 'overlap'),
    retries: {
      max: checkInteger(max, 0, MAX_RETRIES, 'retries.max'),
      backoff,
      maxBackoff: checkSpan(maxBackoff ?? Math.max(DEFAULT_MAX_BACKOFF, backoff), 'retries.maxBackoff')
    },
    data: Buffer.from(bytes).toString('base64'),
    history: checkInteger(options.history ?? 20, 0, MAX_HISTORY, 'history'),
    paused: checkBoolean(options.paused, false, 'paused'),
    ...(options.timeout === undefined ? {} : { timeout: checkSpan(options.timeout, 'timeout') }),
    ...(maxExpiries === 0 ? {} : { maxExpiries }),
    ...(options.skipIsChosen === true ? { skipIsChosen: true } : {})
  }
}

function toSchedule (schedule: Schedule, timeZone: string | undefined, now: number): StoredSchedule {
  if (typeof schedule === 'string') return toCron(schedule, timeZone ?? 'UTC', now)
  const fields = typeof schedule === 'object' && schedule !== null ? Object.keys(schedule) : []
  if (fields.length !== 1 || !('every' in schedule || 'at' in schedule)) {
    const advice = fields.includes('pattern') || fields.includes('cron')
      ? ". Pass the expression itself, as in schedule: '0 3 * * *', and its zone in timeZone"
      : ''
    throw new InvalidArgumentError(`schedule must be a cron expression, { every: ms } or { at: time }${advice}`)
  }
  if (timeZone !== undefined) throw new InvalidArgumentError('timeZone is only allowed with a cron expression')
  if ('every' in schedule) return { every: checkEvery(schedule.every) }
  const at = typeof schedule.at === 'string' ? parseTime(schedule.at) : schedule.at
  if (at === undefined) throw new InvalidArgumentError(`at must be ${FORMS.time}, got ${quote(schedule.at)}`)
  return { at: checkInteger(isDate(at) ? at.getTime() : at, 0, MAX_TIME, 'at') }
}

function toCron (cron: string, timeZone: string, now: number): StoredSchedule {
  if (typeof timeZone !== 'string') throw new InvalidArgumentError(`timeZone must be a string, got ${typeof timeZone}`)
  checkCron(cron, timeZone)
  const schedule = { cron, timeZone }
  if (ticksOf(schedule).next(now) === undefined) throw new InvalidArgumentError(`"${cron}" is never due: choose a date that exists`)
  return schedule
}

function checkSpan (value: Duration, what: string): number {
  return checkDuration(value, 0, what, { min: 1, max: MAX_MS, integer: true })
}

function checkEvery (given: Duration): number {
  const every = checkSpan(given, 'every (ms)')
  if (every < MIN_EVERY_MS) throw new InvalidArgumentError(`every must be at least ${MIN_EVERY_MS} ms, got ${every}`)
  return every
}

function plainSchedule (schedule: StoredSchedule): Job['schedule'] {
  if ('cron' in schedule) return schedule.cron
  return 'every' in schedule ? { every: schedule.every } : { at: new Date(schedule.at) }
}

export function isTime (value: unknown): boolean { return Number.isInteger(value) && Math.abs(value as number) <= MAX_TIME }

/** Returns a plain Uint8Array. A Buffer would behave differently, because its `slice` does not copy. */
export function fromBase64 (text: string): Uint8Array { return new Uint8Array(Buffer.from(text, 'base64')) }

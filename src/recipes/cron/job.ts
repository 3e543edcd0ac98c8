import { isDate } from '../../base/realms.js'
import { InvalidArgumentError, TooLargeError } from '../../errors.js'
import { checkBoolean, checkDuration, checkInteger, checkOneOf, checkOptions, quote, toBytes } from '../../base/arguments.js'
import { checkName } from '../shared/names.js'
import { checkCron, isTimeZone, MIN_EVERY_MS, ticksOf } from './schedule.js'
import { ticksOfJob } from './next-tick.js'
import { advanced, aheadBy, rewound } from './rewind.js'
import { FORMS, parseTime } from '../../base/values.js'
import type { StoredSchedule } from './schedule.js'
import type {
  Definition, Delivery, Job, JobOptions, JobProgress, Missed, NewJob, RemovableOptions, Schedule, SkipReason, StoredSkip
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

/** Checks a new job and fills in the defaults. `old`: the job that it replaces. */
export function newDefinition (job: RemovableOptions<NewJob>, now: number, old?: Definition): Definition {
  checkOptions(job, ['name', ...OPTIONS], 'the options of a job')
  checkName(job.name, 'The name of a job')
  if (job.delivery === undefined) throw new InvalidArgumentError('A job needs a delivery: choose "at-most-once" or "at-least-once"')
  checkOptions(job.retries ?? undefined, RETRIES, 'retries')
  const options = withoutNulls({ ...job, ...missedOf(job.missed, job.delivery, old) })
  return complete(options, toSchedule(job.schedule, job.timeZone ?? undefined, now))
}

/**
 * Returns the option `missed`, or its default. An `at-least-once` job that was stored with the default `skip` keeps it, because
 * declaring a job again must not change it.
 */
function missedOf (given: Missed | null | undefined, delivery: Delivery, old?: Definition): Pick<Definition, 'missed' | 'skipIsChosen'> {
  if (given !== undefined && given !== null) return { missed: given, skipIsChosen: given === 'skip' || undefined }
  const hasOldDefault = old?.delivery === delivery && old.missed === 'skip' && old.skipIsChosen !== true
  return { missed: delivery === 'at-least-once' && !hasOldDefault ? 'once' : 'skip', skipIsChosen: undefined }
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
  const retries = given.retries === null ? undefined : { ...old.retries, ...withoutUndefined(given.retries ?? {}) }
  const delivery = given.delivery ?? old.delivery
  // A job that becomes `at-least-once` must not inherit the default of the other delivery.
  const staysMissed = given.missed === undefined && (delivery === old.delivery || old.missed !== 'skip' || old.skipIsChosen === true)
  const missed = staysMissed ? {} : missedOf(given.missed, delivery, old)
  const options = withoutNulls({ ...old, data: fromBase64(old.data), ...given, schedule, retries, ...missed })
  return complete(options, isSame ? was : toSchedule(schedule, timeZone, now))
}

function withoutUndefined<T extends object> (options: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as never
}

function withoutNulls (options: RemovableOptions<JobOptions>): JobOptions {
  const kept = (all: object): object => Object.fromEntries(Object.entries(all).filter(([, value]) => value !== null))
  return kept({ ...options, retries: kept(options.retries ?? {}) }) as JobOptions
}

export function sameSchedule (a: StoredSchedule, b: StoredSchedule): boolean {
  if ('every' in a && 'every' in b) return a.every === b.every
  if ('cron' in a && 'cron' in b) return a.cron === b.cron && a.timeZone === b.timeZone
  return 'at' in a && 'at' in b && a.at === b.at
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
  const { cursor, skipped, skips = [] } = present
  const ticks = ticksOfJob(schedule, present)
  const ahead = aheadBy(present, now)
  const next = definition.paused ? undefined : ticks.next(cursor)
  return {
    name,
    ...rest,
    schedule: plainSchedule(schedule),
    timeZone: 'cron' in schedule ? schedule.timeZone : 'UTC',
    data: fromBase64(data),
    version,
    decidedUpTo: new Date(cursor),
    ...(ahead === undefined ? {} : { aheadBy: ahead }),
    // Due ticks stay undecided while there is no worker. `next` would then be in the past.
    next: next === undefined ? undefined : new Date(Math.max(next, ticks.next(now) ?? next)),
    skipped,
    skips: skips.map(({ reason, from, to, count }) => ({ reason, from: new Date(from), to: new Date(to), count }))
  }
}

/**
 * Checks a job that was read from the store and fills in the defaults. Returns undefined or throws if it is not valid: other programs may
 * write the row, and a later version may have other kinds of schedules.
 */
export function readDefinition (found: object): Definition | undefined {
  const { schedule, data, ...options } = found as Definition
  const definition = complete({ ...options, data: fromBase64(data) }, schedule)
  ticksOf(schedule)
  // A time zone is required: each node would otherwise use its local one.
  const isWhole = 'cron' in schedule
    ? typeof schedule.timeZone === 'string' && isTimeZone(schedule.timeZone)
    : isTime('at' in schedule ? schedule.at : schedule.every)
  return isWhole ? definition : undefined
}

export function isProgress (found: object): found is JobProgress {
  const { cursor, skipped, skips = [], from = 0, restart, gaps = [], spent = [], unpaused = [] } = found as Partial<JobProgress>
  const { maxExpiries = 1, next } = found as Partial<JobProgress>
  return isTime(cursor) && Number.isFinite(skipped) && isTime(from) && [undefined, 'schedule', 'pause'].includes(restart) &&
    Array.isArray(skips) && skips.every(isSkip) && [gaps, spent].every(spans => Array.isArray(spans) && spans.every(isSpan)) &&
    Array.isArray(unpaused) && Number.isInteger(maxExpiries) && maxExpiries > 0 && maxExpiries <= MAX_RETRIES &&
    (next === undefined || isNextTick(next))
}

function isNextTick (found: unknown): boolean {
  const { after, tick, offset } = Object(found) as Partial<NonNullable<JobProgress['next']>>
  return [after, tick, offset].every(isTime) && (tick as number) > (after as number) && Math.abs(offset as number) <= 24 * 3_600_000
}

function isSpan (found: unknown): boolean { return Array.isArray(found) && found.length === 2 && found.every(isTime) }

const REASONS: readonly unknown[] = ['busy', 'full', 'late', 'missed'] satisfies SkipReason[]

function isSkip (found: unknown): boolean {
  const { reason, from, to, count = 1 } = Object(found) as Partial<StoredSkip>
  return REASONS.includes(reason) && isTime(from) && isTime(to) && Number.isSafeInteger(count)
}

/** Returns the progress after a pending rewind and a pending restart, so that ticks count from now on. */
export function settled (definition: Definition, progress: JobProgress, now: number): JobProgress {
  return restarted(definition, rewound(definition, progress, now), now)
}

function restarted ({ schedule }: Definition, progress: JobProgress, now: number): JobProgress {
  const { from, restart, ...rest } = progress
  if (restart === undefined) return progress
  const { cursor, skipped, skips, unpaused, maxExpiries } = rest
  // A single time that has just passed must still be run.
  if (restart === 'schedule' && 'at' in schedule) {
    const kept = { ...skips && { skips }, ...unpaused && { unpaused }, ...maxExpiries === undefined ? {} : { maxExpiries } }
    return { cursor: Math.min(now, schedule.at - 1), skipped, ...kept }
  }
  const start = 'every' in schedule ? { from: restart === 'schedule' ? now : from } : {}
  return { ...(now > cursor ? advanced(rest, now, now) : rest), ...start, next: restart === 'pause' ? rest.next : undefined }
}

function complete (
  options: Omit<JobOptions, 'schedule' | 'timeZone'> & Pick<Definition, 'skipIsChosen'>, schedule: StoredSchedule
): Definition {
  const { max = 5, backoff = 1_000, maxBackoff = 60_000, ...unknown } = options.retries ?? {}
  checkOptions(unknown, [], 'retries')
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
      backoff: checkSpan(backoff, 'retries.backoff'),
      maxBackoff: checkSpan(maxBackoff, 'retries.maxBackoff')
    },
    data: Buffer.from(bytes).toString('base64'),
    history: checkInteger(options.history ?? 20, 0, MAX_HISTORY, 'history'),
    paused: checkBoolean(options.paused, false, 'paused'),
    ...(options.timeout === undefined ? {} : { timeout: checkSpan(options.timeout, 'timeout') }),
    ...(maxExpiries === 0 ? {} : { maxExpiries }),
    ...(options.skipIsChosen === true && options.delivery === 'at-least-once' ? { skipIsChosen: true } : {})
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

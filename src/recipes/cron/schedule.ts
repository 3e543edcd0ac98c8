import { Cron, CronPattern } from 'croner'
import { quote } from '../../base/arguments.js'
import { InvalidArgumentError, TooLargeError } from '../../errors.js'
import { adviceForAws, adviceForInterval, adviceForTime, adviceForZone } from './dialects.js'
import { firstReached, offsetAt } from './time-zones.js'

/** A schedule as it is stored. Times are in ms since 1970. */
export type StoredSchedule =
  | { readonly cron: string, readonly timeZone: string }
  | { readonly every: number }
  | { readonly at: number }

/** The ticks of a schedule, a fixed rising sequence. `next` returns the first tick after a time, or undefined if there is none. */
export interface Ticks { next: (after: number) => number | undefined }

export const MIN_EVERY_MS = 1_000

const FIRST_GAP_MS = 60_000
/** The parser finds no tick after this time. Other programs may write a cursor that is too late for a time zone. */
const LAST_TIME = Date.UTC(10_000, 0)

export function sameSchedule (a: StoredSchedule, b: StoredSchedule): boolean {
  if ('every' in a && 'every' in b) return a.every === b.every
  if ('cron' in a && 'cron' in b) return a.cron === b.cron && a.timeZone === b.timeZone
  return 'at' in a && 'at' in b && a.at === b.at
}

/** Returns the ticks of a schedule. `from` is the start of an interval: its ticks are `from + n * every`, with n from 1. */
export function ticksOf (schedule: StoredSchedule, from = 0): Ticks {
  if ('at' in schedule) return { next: after => schedule.at > after ? schedule.at : undefined }
  if ('every' in schedule) {
    // Other programs may write the row. With a tiny interval, counting its ticks would block the process.
    const every = Math.max(MIN_EVERY_MS, schedule.every)
    return {
      next: after => {
        const tick = from + Math.max(1, Math.floor((after - from) / every) + 1) * every
        // Adding a small interval to a very large time may not change it.
        return tick > after ? tick : undefined
      }
    }
  }
  const zone = zoneOfFixedTimes(schedule)
  const own = parse(schedule.cron, zone === undefined ? schedule.timeZone : 'UTC')
  const ticks = zone === undefined ? own : fixedTimesIn(zone, own)
  // Computing a tick takes 0.1 ms, and a waiting job asks for the same one again and again.
  let last: { readonly after: number, readonly tick: number | undefined } | undefined
  return {
    next: after => {
      if (last?.after === after) return last.tick
      const found = ticks.next(after)
      // Protects against a parser that returns the same tick again at a clock change. That tick would be run forever.
      const tick = found !== undefined && found > after ? found : undefined
      last = { after, tick }
      return tick
    }
  }
}

/**
 * Returns the time zone of a schedule with fixed times of day, if its clocks can change. As in Vixie cron, a schedule whose minute or hour
 * begins with `*` has none, and follows the elapsed time.
 */
export function zoneOfFixedTimes (schedule: StoredSchedule): string | undefined {
  if (!('cron' in schedule) || schedule.timeZone === 'UTC' || /^\s*@hourly/i.test(schedule.cron)) return undefined
  return schedule.cron.trim().split(/\s+/).slice(-5, -3).some(field => /^[*?]/.test(field)) ? undefined : schedule.timeZone
}

/**
 * Moves ticks in UTC to the same times of day in a zone. A time that the clocks jump over is due right after the gap, and one that they
 * show twice is due once. The parser's own rule loses a tick in a gap that ends at midnight, and one of a range with a step.
 */
function fixedTimesIn (zone: string, readings: Ticks): Ticks {
  return {
    next: after => {
      if (after > LAST_TIME) return undefined
      for (let reading = readings.next(after + offsetAt(zone, after)); reading !== undefined; reading = readings.next(reading)) {
        const tick = firstReached(zone, reading)
        if (tick > after) return tick
      }
      return undefined
    }
  }
}

/**
 * Returns the last `most` ticks in (after, until], in ascending order. Searches backwards, because a job that is due every second may have
 * missed very many ticks, and counting through them would block the process.
 */
export function lastTicks (ticks: Ticks, after: number, until: number, most: number): number[] {
  // In most calls the next tick is still in the future. The ticks remember the last result, so this is cheap.
  const first = ticks.next(after)
  if (first === undefined || !(first <= until)) return []
  const found: number[] = []
  for (let [end, gap] = [until, FIRST_GAP_MS]; found.length < most && end >= first;) {
    const tick = lastTick(ticks, first, end, gap)
    // Most schedules are regular, so the distance of the last two ticks is a good first guess.
    gap = Math.max(1, (found.at(-1) ?? end) - tick)
    found.push(tick)
    end = tick - 1
  }
  return found.reverse()
}

/** Returns the last tick in [first, end]. `first` must be a tick. */
function lastTick (ticks: Ticks, first: number, end: number, gap: number): number {
  const from = (time: number): number => ticks.next(time) ?? Infinity
  let tick = first
  for (let window = gap; tick === first && end - window > first; window *= 4) {
    const found = from(end - window)
    if (found <= end) tick = found
  }
  // The window may have grown over a gap and contain a whole day of ticks, one for each second. So halve it instead of counting.
  for (let later = end, next = from(tick); next <= end; next = from(tick)) {
    const middle = Math.max(tick, Math.floor((tick + later) / 2))
    const found = middle === tick ? next : from(middle)
    if (found <= end) tick = found
    else later = middle
  }
  return tick
}

/** A day, an hour and a minute, in ms. */
const UNITS = [86_400_000, 3_600_000, 60_000]
/** Bounds the time of a count. A day with ticks takes one step, and a day on which the clocks change up to 84. */
const MAX_COUNT_STEPS = 600

/** Returns the number of ticks in (after, until], or undefined if they spread over more days than it can count, which is over a year. */
export function countTicks (schedule: StoredSchedule, ticks: Ticks, after: number, until: number): number | undefined {
  const first = ticks.next(after)
  if (first === undefined || first > until) return 0
  if (first === until || 'at' in schedule) return 1
  if ('every' in schedule) return 1 + Math.floor((until - first) / Math.max(MIN_EVERY_MS, schedule.every))
  const { timeZone } = schedule
  const timesUpTo = timesOfDay(schedule.cron)
  let count = 0
  for (let [tick, steps]: [number | undefined, number] = [first, 0]; tick !== undefined && tick <= until; steps++) {
    if (steps === MAX_COUNT_STEPS) return undefined
    const [start, offset]: [number, number] = [tick, offsetAt(timeZone, tick)]
    const end: number = UNITS.map(unit => Math.min(until, start - (start + offset) % unit + unit - 1))
      .find(time => offsetAt(timeZone, time) === offset) ?? start
    count += 1 + timesUpTo(end + offset) - timesUpTo(start + offset)
    tick = ticks.next(end)
  }
  return count
}

/** Returns a function that counts the times of day of an expression, from midnight up to a reading of the clocks. */
function timesOfDay (expression: string): (reading: number) => number {
  const { hour, minute, second } = new CronPattern(expression.trim())
  const below = (field: readonly number[], end?: number): number => field.slice(0, end).filter(Boolean).length
  return reading => {
    const time = new Date(reading)
    const [h, m, s] = [time.getUTCHours(), time.getUTCMinutes(), time.getUTCSeconds()]
    const inHour = below(minute, m) * below(second) + (minute[m] === 0 ? 0 : below(second, s + 1))
    return below(hour, h) * below(minute) * below(second) + (hour[h] === 0 ? 0 : inHour)
  }
}

/** Maximum characters of a cron expression with its time zone. An expression that lists every value of every field has about 600. */
export const MAX_SCHEDULE_LENGTH = 65_536

/** Throws InvalidArgumentError if the expression or the time zone is invalid. */
export function checkCron (expression: string, timeZone: string): void {
  const length = expression.length + timeZone.length
  if (length > MAX_SCHEDULE_LENGTH) {
    throw new TooLargeError(`The schedule has ${length} characters, at most ${MAX_SCHEDULE_LENGTH} are allowed: shorten it`)
  }
  const notCron = (advice: string, options?: ErrorOptions): InvalidArgumentError => {
    const own = adviceForInterval(expression, MIN_EVERY_MS) ?? adviceForZone(expression, isTimeZone) ?? adviceForTime(expression)
    // The command line prints the cause too, and the parser calls a zone illegal characters.
    const kept = own === undefined ? options : undefined
    return new InvalidArgumentError(`${quote(expression)} is not a cron expression: ${own ?? advice}`, kept)
  }
  // The parser takes any text with a colon for the date of a single run. raftmesh has `at` for that.
  if (expression.includes(':') || (!/^@\w+$/.test(expression.trim()) && ![5, 6].includes(expression.trim().split(/\s+/, 7).length))) {
    throw notCron('use five fields (minute, hour, day of month, month, day of week), six with seconds in front, or a name such as @daily')
  }
  if (!isTimeZone(timeZone)) {
    throw new InvalidArgumentError(`There is no time zone ${quote(timeZone)}: use an IANA name such as Europe/Berlin`)
  }
  try {
    parse(expression, timeZone)
  } catch (cause) {
    const aws = adviceForAws(expression)
    // The parser's own advice would keep the wrapper, the year and the numbers of the days.
    if (aws !== undefined) throw notCron(`it cannot be read with seconds in front. ${aws}`)
    const isName = expression.trim().startsWith('@')
    const reason = isName ? 'the names are @yearly, @monthly, @weekly, @daily and @hourly' : (cause as Error).message
    throw notCron(reason.replace(/\.$/, ''), { cause })
  }
}

/** Known time zones. Looking one up takes longer than everything else that is done for a job. */
const zones = new Set<string>()
const MAX_ZONES = 1_000

export function isTimeZone (name: string): boolean {
  if (zones.has(name)) return true
  try {
    new Intl.DateTimeFormat('en', { timeZone: name })
  } catch {
    return false
  }
  if (zones.size < MAX_ZONES) zones.add(name)
  return true
}

function parse (expression: string, timeZone: string): Ticks {
  const cron = new Cron(expression.trim(), { timezone: timeZone, paused: true })
  return { next: after => cron.nextRun(new Date(after))?.getTime() }
}

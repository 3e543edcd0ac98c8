import { quote } from '../../base/arguments.js'
import { InvalidArgumentError } from '../../errors.js'

/** AWS and Quartz number these from 1. Cron numbers them from 0. */
const DAYS = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT']

/** The highest minute, hour, day of the month and month. */
const LAST_VALUES = [59, 23, 31, 12]

/** Abbreviations that name one time zone everywhere. */
const CLEAR_ZONES = /^(UTC|UCT|GMT|[CEMW]ET|PRC|ROC|ROK|JST)$/i

/** An IANA name, also with a misspelt city. */
const ZONE_NAME = /^(UTC|GMT|(Africa|America|Antarctica|Arctic|Asia|Atlantic|Australia|Canada|Etc|Europe|Indian|Pacific|US)\/\S+)$/i
/** An abbreviation or an offset. Either may stand for another zone than its writer means. */
const ZONE_SHORTHAND = /^((?!GMT)[A-Z]{2,4}T|MSK|(GMT|UTC)[+-]\d.*|[+-]\d\d:?\d\d)$/

/** Returns the error for a schedule that has another meaning in the tool that it seems to come from, or undefined for any other. */
export function dialectError (schedule: { cron: string, timeZone: string }): InvalidArgumentError | undefined {
  const reasons = [aboutFields(schedule.cron) ?? aboutDays(schedule.cron), aboutZone(schedule.timeZone)].filter(text => text !== undefined)
  return reasons.length === 0 ? undefined : new InvalidArgumentError(reasons.join('. '))
}

/** Returns what to write instead of an expression of AWS, or undefined if it is none. */
export function adviceForAws (expression: string): string | undefined {
  const fields = fieldsOf(expression)
  // AWS has a `?` in one of its two fields of days. With seconds in front, these would be the hour and the month.
  if (fields.length !== 6 || (fields[2] !== '?' && fields[4] !== '?')) return undefined
  // croner refuses a step after a single number.
  const ranges = LAST_VALUES.map((last, i) => fields[i].replaceAll(/(?<=^|,)(\d+)\//g, `$1-${last}/`))
  const five = [...ranges, withNames(fields[4])].join(' ').replaceAll('?', '*')
  const year = fields[5] === '*' ? '' : ', which runs in every year'
  return `If it is a schedule from AWS, whose last field is the year, write "${five}"${year}`
}

/** Returns what to write instead of an expression that contains its time zone, or undefined if it has none. */
export function adviceForZone (expression: string, isZone: (name: string) => boolean): string | undefined {
  const fields = fieldsOf(expression)
  const named = /^(?:CRON_)?TZ=["']?([^"']*)/i.exec(fields[0])?.[1]
  const last = (fields.at(-1) as string).replace(/^(?:[([]|(?:CRON_)?TZ=["']?)(.*?)[)\]"']?$/i, '$1')
  // The fifth field may be a day, such as SAT.
  const isLast = fields.length > (fields[0].startsWith('@') ? 1 : 5) && !DAYS.includes(last)
  if (named === undefined && !(isLast && (ZONE_NAME.test(last) || ZONE_SHORTHAND.test(last) || isZone(last)))) return undefined
  const [rest, zone] = named === undefined ? [fields.slice(0, -1), last] : [fields.slice(1), named]
  const value = ZONE_SHORTHAND.test(zone) ? 'the IANA name of the zone, such as Europe/Paris' : quote(zone)
  return `the time zone is no part of it. Write ${quote(rest.join(' '))}, and set timeZone (--time-zone) to ${value}`
}

function aboutFields (expression: string): string | undefined {
  const fields = fieldsOf(expression)
  const aws = adviceForAws(expression)
  if (aws !== undefined) {
    const [second, minute, hour] = fields.map(field => field.replace('?', '*'))
    return `The schedule "${expression}" would be read with seconds in front: second ${second}, minute ${minute}, hour ${hour}. ` +
      `${aws}. Otherwise write * in the place of ?`
  }
  const weekdays = fields.at(-1) ?? ''
  if (fields.at(-3) !== '?' || withNames(weekdays) === weekdays || weekdays.includes('0')) return undefined
  return `The schedule "${expression}" would be read with 1 for Monday. If it comes from Quartz or AWS, where 1 is Sunday, write ` +
    `"${[...fields.slice(0, -1), withNames(weekdays)].join(' ')}". Otherwise write * in the place of ?`
}

/** Vixie cron requires both fields of days to match if one begins with `*`. Other tools, and the parser, require either. */
function aboutDays (expression: string): string | undefined {
  const fields = fieldsOf(expression)
  const [days, months, weekdays] = fields.slice(-3)
  if (fields.length < 5 || weekdays.startsWith('+') || [days, weekdays].some(field => field === '*' || field === '?')) return undefined
  if (!days.startsWith('*') && !weekdays.startsWith('*')) return undefined
  const written = (...last: string[]): string => `"${[...fields.slice(0, -3), ...last].join(' ')}"`
  return `The schedule "${expression}" runs on different days in different tools. For the days that match both the day of month and ` +
    `the day of week, as in cron, write ${written(days, months, `+${weekdays}`)}. For the days that match either, write ` +
    written(days.replace('*', '1-31'), months, weekdays.replace('*', '0-6'))
}

function aboutZone (timeZone: string): string | undefined {
  if (!/^[a-z]{3}$/i.test(timeZone) || CLEAR_ZONES.test(timeZone)) return undefined
  const read = new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone
  const meaning = read.includes('/') ? read : 'a zone without summer time'
  return `The time zone "${timeZone}" would be read as ${meaning}. Write the IANA name of the zone that you mean, such as Europe/London`
}

const fieldsOf = (expression: string): string[] => expression.trim().split(/\s+/)

/** Replaces the days of the week, counted from Sunday as 1. A number after `#` or `/` is no day. */
const withNames = (weekdays: string): string => weekdays.replaceAll(/(?<![#/\d])[1-7](?!\d)/g, day => DAYS[Number(day) - 1])

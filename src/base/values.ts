// Parsers for values as people write them, shared by the library, the command line and the gateway. Each returns undefined for a text that
// it cannot read, so that the caller can name the option in its error.

/** A time span: a number of ms, or a text with units, such as `'500ms'`, `'10s'`, `'5m'`, `'1h30m'` or `'7d'`. */
export type Duration = number | string

/** An amount of data: a number of bytes, or a text with a unit, such as `'512KiB'`, `'64MiB'` or `'1GB'`. */
export type Size = number | string

/** The options `T` with every field required and converted to a number. */
export type InNumbers<T> = { readonly [K in keyof T]-?: number }

/** Descriptions of each parser's valid input, for error messages. */
export const FORMS = {
  number: 'a number',
  duration: 'a number of ms or a duration such as 500ms, 10s, 5m, 2h or 7d',
  size: 'a number of bytes or a size such as 512KiB, 64MiB or 1GB',
  switch: 'true or false',
  time: 'a time with a zone, on a day that exists, such as 2030-01-01T00:00:00Z or 2030-01-01T09:30:00+02:00'
} as const

const DECIMAL = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i

/** Parses a finite decimal number. `Number` alone would also read an empty text as 0, and `0x10` as 16. */
export function parseNumber (text: string): number | undefined {
  const number = DECIMAL.test(text.trim()) ? Number(text) : NaN
  return Number.isFinite(number) ? number : undefined
}

const byName = <T>(...groups: Array<[value: T, names: string]>): ReadonlyMap<string, T> => {
  return new Map(groups.flatMap(([value, names]) => names.split(' ').map(name => [name, value] as const)))
}

const TIME_UNITS = byName(
  [1, 'ms msec millisecond milliseconds'],
  [1_000, 's sec secs second seconds'],
  [60_000, 'm min mins minute minutes'],
  [3_600_000, 'h hr hrs hour hours'],
  [86_400_000, 'd day days'],
  [604_800_000, 'w week weeks']
)

/** Longer than any duration, because each unit may occur only once. The parts of a long text would need a hundred times its memory. */
const MAX_DURATION_LENGTH = 500

/** Parses a duration, and returns it in ms. A number without a unit is in ms. */
export function parseDuration (text: string): number | undefined {
  if (text.trim().length > MAX_DURATION_LENGTH) return undefined
  const parts = [...text.trim().matchAll(/(\d+(?:\.\d+)?|\.\d+) ?([a-z]+) ?/giy)]
  if (parts.length === 0 || parts.map(([part]) => part).join('') !== text.trim()) return parseNumber(text)
  let ms = 0
  let previous = Infinity
  for (const [, amount, name = ''] of parts) {
    // `M` stands for months in some programs, and for minutes in others.
    const unit = name === 'M' ? undefined : TIME_UNITS.get(name.toLowerCase())
    if (unit === undefined || unit >= previous) return undefined
    ms += Number(amount) * unit
    previous = unit
  }
  // 1.1 × 1000 is not exactly 1100.
  return Number.isFinite(ms) ? Number(ms.toFixed(3)) : undefined
}

export const YEAR_MS = 365 * 86_400_000

/**
 * Returns whether a number of ms is rather a date, from 2001 to 2065, than a duration of 31 to 95 years. Programs write whole years for a
 * very long time, so those are durations.
 */
export const looksLikeDate = (ms: number): boolean => ms >= 1e12 && ms < 3e12 && ms % YEAR_MS !== 0

/**
 * Returns the number of an age without a unit that was probably not meant in ms: less than a minute, or whole days in seconds, as BullMQ
 * counts. Otherwise it returns undefined.
 */
export function doubtfulAge (age: unknown): number | undefined {
  const ms = typeof age === 'string' ? parseNumber(age) : age
  return typeof ms === 'number' && (ms < 60_000 || (ms % 86_400 === 0 && ms % 60_000 !== 0)) ? ms : undefined
}

/** `K`, `M` and `G` alone are missing on purpose: they are powers of 1,024 for Docker, and of 1,000 for Kubernetes. */
const SIZE_UNITS = byName(
  [1, 'b byte bytes'],
  [1e3, 'kb'], [1e6, 'mb'], [1e9, 'gb'], [1e12, 'tb'],
  [2 ** 10, 'kib ki'], [2 ** 20, 'mib mi'], [2 ** 30, 'gib gi'], [2 ** 40, 'tib ti']
)

/** Parses a size, and returns it in bytes. A number without a unit is in bytes. */
export function parseSize (text: string): number | undefined {
  const [, amount, name] = /^(\d+(?:\.\d+)?|\.\d+) ?([a-z]+)$/i.exec(text.trim()) ?? []
  if (name === undefined) return parseNumber(text)
  const bytes = Math.round(Number(amount) * (SIZE_UNITS.get(name.toLowerCase()) ?? NaN))
  return Number.isFinite(bytes) ? bytes : undefined
}

const SWITCHES = byName([true, 'true yes y on 1 enabled'], [false, 'false no n off 0 disabled'])

/** Parses a switch such as `true`, `YES`, `on` or `0`. */
export function parseSwitch (text: string): boolean | undefined { return SWITCHES.get(text.trim().toLowerCase()) }

/** Parses a time of ISO 8601, also with spaces as SQL and git print it. It needs a zone, because the nodes may have another local time. */
export function parseTime (text: string): Date | undefined {
  const [, day, clock, hours = '+00', minutes = '00'] =
    /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?) ?(?:Z|UTC|([+-]\d\d)(?::?(\d\d))?)$/i.exec(text.trim()) ?? []
  const time = new Date(`${day}T${clock}${hours}:${minutes}`.replace(',', '.'))
  if (day === undefined || Number.isNaN(time.getTime())) return undefined
  // Date reads 31 February as 3 March.
  return new Date(day).toISOString().startsWith(day) ? time : undefined
}

/** Returns a size for people, in whole MiB. */
export const mebibytes = (bytes: number): string => `${Math.floor(bytes / 2 ** 20)} MiB`

import { InvalidArgumentError } from '../../errors.js'

/** A date in 1973, in ms. As a duration it is three years, and as seconds it is thousands of years ahead. */
const EARLIEST_DATE = 1e11

/** Returns whether a number is a date from 2017 to 2039 in seconds since 1970, as other tools count. */
export const isUnixSeconds = (value: unknown): value is number => typeof value === 'number' && value >= 1.5e9 && value < 2.2e9

/**
 * Returns whether an option `at` is rather a duration, or a date in seconds, than a date in ms. A number below 1,000 stands for "at once",
 * and the fake clock of a test may really be in 1970.
 */
export function isDoubtfulDate (at: unknown, now: number): at is number {
  return typeof at === 'number' && at >= 1_000 && at < EARLIEST_DATE && now >= EARLIEST_DATE
}

/** Returns the refusal of an option `at` that {@link isDoubtfulDate}. `owner`: whose option it is. */
export function doubtfulDateError (at: number, owner: string): InvalidArgumentError {
  const [kind, advice] = isUnixSeconds(at) ? ['seconds since 1970', 'multiply it by 1,000'] : ['a duration', 'add Date.now()']
  return new InvalidArgumentError(`at of ${owner} is ${at}, which looks like ${kind}. A number is a date in ms, so it would be due at ` +
    `once: ${advice}, or pass a Date`)
}

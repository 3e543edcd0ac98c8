import { InvalidArgumentError } from '../../errors.js'

/** Returns whether a number is a date from 2017 to 2039 in seconds since 1970, as other tools count. */
export const isUnixSeconds = (value: unknown): value is number => typeof value === 'number' && value >= 1.5e9 && value < 2.2e9

/** Returns the refusal of an option `at` that {@link isUnixSeconds}. `owner`: whose option it is. */
export function unixSecondsError (at: number, owner: string): InvalidArgumentError {
  return new InvalidArgumentError(`at of ${owner} is ${at}, which looks like seconds since 1970. A number is in ms, so it would be due ` +
    'at once: multiply it by 1,000, or pass a Date')
}

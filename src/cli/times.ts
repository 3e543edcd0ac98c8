import { FORMS, parseTime } from '../base/values.js'
import { InvalidArgumentError } from '../errors.js'
import { UsageError } from './usage-error.js'
import type { Parsed } from './command.js'

/** Returns the value of an option that is a time, or undefined if it is absent. */
export function timeOption (parsed: Pick<Parsed, 'command' | 'text'>, name: string): Date | undefined {
  const text = parsed.text(name)
  if (text === undefined) return undefined
  const time = parseTime(text)
  if (time === undefined) throw new UsageError(`--${name} must be ${FORMS.time}, got "${text}"`, parsed.command)
  return time
}

/** Converts the text in the field `at` of an object from a JSON file to a date. Returns everything else unchanged. */
export function withTime<T> (given: T): T {
  if (typeof given !== 'object' || given === null || !('at' in given) || typeof given.at !== 'string') return given
  const at = parseTime(given.at)
  if (at === undefined) throw new InvalidArgumentError(`"at" must be ${FORMS.time}, got "${given.at}"`)
  return { ...given, at }
}

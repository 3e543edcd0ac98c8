import { checkDuration, checkInteger, checkOptions, quote } from '../../base/arguments.js'
import { doubtfulAge, parseNumber } from '../../base/values.js'
import { InvalidArgumentError } from '../../errors.js'
import type { Duration } from '../../base/values.js'

/**
 * The backups of a group to keep: a number of them, an age such as `30d`, or both. With both, a backup stays if either rule keeps it. The
 * newest good backup always stays. `30d` keeps the backups of the last 30 days and the one before them, which has the state of 30 days ago.
 */
export type BackupKeep = number | string | { readonly count?: number | undefined, readonly age?: Duration | undefined }

/** {@link BackupKeep} in numbers. `age` is in ms. */
export interface Retention { readonly count?: number, readonly age?: number }

/**
 * Checks a {@link BackupKeep}. `what`: its name, for the error message.
 *
 * @throws InvalidArgumentError
 */
export function resolveKeep (keep: BackupKeep, what = 'keep'): Retention {
  const most = Number.MAX_SAFE_INTEGER
  const countOf = (value: unknown, name: string): Retention => ({ count: checkInteger(value, 1, most, name) })
  const ageOf = (value: unknown, name: string): Retention => ({ age: checkDuration(value, 0, name, { min: 1, max: most }) })
  // Digits alone are a count also in a text. `+30` may be a count, or days as `find` writes them.
  if (typeof keep === 'string' && /^\s*[\d.]+\s*$/.test(keep)) return countOf(Number(keep), what)
  if (typeof keep === 'string' && parseNumber(keep) !== undefined) {
    throw new InvalidArgumentError(`${what} is ${quote(keep)}: write digits alone for a count, such as 30, ` +
      'or an age with a unit, such as 30d')
  }
  if (typeof keep === 'string') return ageOf(keep, what)
  if (typeof keep === 'number') return countOf(keep, what)
  checkOptions(keep, ['count', 'age'], what)
  const { count, age } = keep ?? {}
  if (count === undefined && age === undefined) throw new InvalidArgumentError(`${what} needs a count, an age, or both`)
  const checked = { ...count === undefined ? {} : countOf(count, `${what}.count`), ...age === undefined ? {} : ageOf(age, `${what}.age`) }
  const ms = doubtfulAge(age)
  if (ms === undefined) return checked
  throw new InvalidArgumentError(`${what}.age is ${ms} without a unit. As ms, it would delete nearly all backups: ` +
    `write '${ms}d' for days, '${ms}s' for seconds, or '${ms}ms'`)
}

/** Returns whether the rules keep a backup. `position` is 0 for the newest one. */
export function isKept ({ count = 1, age }: Retention, position: number, ageMs: number): boolean {
  return position < count || (age !== undefined && ageMs <= age)
}

/** Returns the rule that keeps each backup that one of two rules keeps. */
export function unionOf (a: Retention, b: Retention): Retention {
  const age = Math.max(a.age ?? 0, b.age ?? 0)
  return { count: Math.max(a.count ?? 1, b.count ?? 1), ...age === 0 ? {} : { age } }
}

/** Returns whether `keep` keeps less than `before`. If a count replaces an age or the reverse, it assumes a backup each `everyMs`. */
export function isLower (keep: Retention, before: Retention, everyMs: number): boolean {
  const [{ count = 1, age = 0 }, { count: oldCount = 1, age: oldAge = 0 }] = [keep, before]
  const losesCount = count < oldCount && (oldAge > 0 || age < (oldCount - 1) * everyMs)
  const losesAge = Math.ceil(age) < oldAge && (oldCount > 1 || (count - 1) * everyMs < oldAge)
  return losesCount || losesAge
}

const UNITS = [['d', 86_400_000], ['h', 3_600_000], ['m', 60_000], ['s', 1_000]] as const

/** Returns a rule as a user would write it: `24`, `30d`, or `24 and 30d`. */
export function describeKeep ({ count = 1, age }: Retention): string {
  if (age === undefined) return String(count)
  const [unit, ms] = UNITS.find(([, size]) => age % size === 0) ?? ['ms', 1]
  return `${count === 1 ? '' : `${count} and `}${age / ms}${unit}`
}

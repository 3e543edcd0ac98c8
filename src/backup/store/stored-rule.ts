/**
 * The rule of retention among a group's markers, such as `keep-2-c1-a2592000000.rule`: a serial number, a count, and an age in ms. The
 * highest number counts. The rule is in the name, so two writers never collide, and damage to a marker's content cannot change it.
 */
import { unionOf } from './retention.js'
import type { Retention } from './retention.js'

const NUMBERED = /^keep-(\d{1,15})(?!\d)/
const RULE = /^keep-\d+-c([1-9]\d{0,15})(?:-a([1-9]\d{0,15}))?\.rule$/

/** The newest rule in the folder of a group. */
export interface StoredRule {
  readonly serial: number
  /** Name of its marker. If several have the number, it is a damaged one, or else any. */
  readonly marker: string
  /** Undefined if the name is damaged, or has the format of a later version. */
  readonly keep: Retention | undefined
}

/** Returns the name of the marker of a rule. */
export function ruleMarkerOf (serial: number, { count = 1, age }: Retention): string {
  return `keep-${serial}-c${count}${age === undefined ? '' : `-a${Math.ceil(age)}`}.rule`
}

/** Returns undefined if no rule is stored. If nodes have stored different rules at the same time, it keeps what any of them keeps. */
export function ruleIn (markers: ReadonlySet<string>): StoredRule | undefined {
  let newest: StoredRule | undefined
  for (const marker of markers) {
    const digits = NUMBERED.exec(marker)?.[1]
    if (digits === undefined) continue
    const [serial, keep] = [Number(digits), keepOf(marker)]
    if (newest === undefined || serial > newest.serial) newest = { serial, marker, keep }
    else if (serial === newest.serial && newest.keep !== undefined) newest = { serial, marker, keep: keep && unionOf(keep, newest.keep) }
  }
  return newest
}

function keepOf (marker: string): Retention | undefined {
  const [, count, age] = RULE.exec(marker) ?? []
  return count === undefined ? undefined : { count: Number(count), ...age === undefined ? {} : { age: Number(age) } }
}

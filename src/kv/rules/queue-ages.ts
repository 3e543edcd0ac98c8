import { MAX_TIME } from '../commands/kv-types.js'
import { DueKind, schedule, timeOf, unschedule } from './clock.js'
import { upTo } from './queue-extras.js'
import type { Input, Output } from '../commands/kv-bytes.js'
import type { CommandContext, View } from '../commands/kv-types.js'

/**
 * The ages of finished items and of dead letters.
 *
 * The command that ends an item mostly has no stamp, so the item does not know that time by the group's clock. A tick soon afterwards
 * marks all items so far with its time, and the age counts from that mark. So an item is never pruned early, and at most one step late.
 */

/** All items with a position or revision below `until` had ended at `time` of the group's clock. */
export interface AgeMark { readonly until: number, readonly time: number }

/** An age is measured in this many steps, so the list of marks stays short. */
const AGE_STEPS = 32
const MIN_AGE_STEP = 1_000
/** Maximum number of items that a tick prunes from one queue. */
export const MAX_PRUNED_ITEMS = 250
/** A pruned item counts as this many bytes for the limit of a tick. */
export const PRUNED_BYTES = 1_024

export const withMark = (marks: readonly AgeMark[], mark: AgeMark): AgeMark[] => [...marks.slice(0, 2 * AGE_STEPS), mark]

/** Returns the time from which a further mark may be added. */
export function nextMarkAt (marks: readonly AgeMark[], age: number): number {
  const last = marks.at(-1)
  return last === undefined ? 0 : last.time + Math.max(MIN_AGE_STEP, Math.ceil(age / AGE_STEPS))
}

/** Returns the time at which the first marked items are too old. An `age` of 0 is no limit. */
export const firstExpiry = (marks: readonly AgeMark[], age: number): number =>
  age === 0 || marks.length === 0 ? Infinity : marks[0].time + age + 1

/** Returns the `until` of the last mark that is too old, or 0. */
export const expiredUntil = (marks: readonly AgeMark[], age: number, now: number): number =>
  age === 0 ? 0 : marks.findLast(({ time }) => time + age < now)?.until ?? 0

/** Moves the entry for pruning from the due time `wake`, so that it is due by `next`. Returns its due time. 0 stands for no entry. */
export function moveWake (view: View, context: CommandContext, subject: Uint8Array, wake: number, next: number): number {
  const latest = Math.max(next, timeOf(view, context) + 1)
  const due = next === Infinity ? 0 : wake > 0 && wake <= latest ? wake : Math.min(MAX_TIME, latest)
  if (due === wake) return due
  if (wake > 0) unschedule(view, { kind: DueKind.queue, subject, due: wake })
  if (due > 0) schedule(view, { kind: DueKind.queue, subject, due }, context)
  return due
}

export function writeMarks (out: Output, marks: readonly AgeMark[]): Output {
  return out.list(marks, ({ until, time }) => { out.number(until).number(time) })
}

export const readMarks = (input: Input): AgeMark[] => input.list(2, () => ({ until: upTo(input), time: upTo(input) }))

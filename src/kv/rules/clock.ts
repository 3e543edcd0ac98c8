import { andThen } from '../../scheduling/steps.js'
import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { concat, hasPrefix, prefixEnd } from '../../base/bytes.js'
import { readU64, u64 } from '../../base/codec.js'
import { MAX_TIME } from '../commands/kv-types.js'
import { deleteKey, putKey } from './write-row.js'
import type { Work } from '../../scheduling/steps.js'
import type { CommandContext, Stamp, View } from '../commands/kv-types.js'

/**
 * The replicated clock, and the index of due times.
 *
 * The clock counts milliseconds from an arbitrary origin. Leaders advance it by their monotonic clocks, so it never runs faster than real
 * time. See kv/leader/clock-keeper.ts, and downtime.ts beside it for the time in which no member runs.
 *
 * To make a command depend on time:
 *
 * 1. Set `needsTime` in its definition. The leader then wraps it in a `stamped` command, if the group has the command set for
 *    that. The command finds the time in `context.stamp`, and {@link timeOf} returns it.
 * 2. Compute a due time with {@link dueIn}, and call {@link schedule}. Keep the due time in a row of your own if you may
 *    need {@link unschedule}.
 * 3. Add a {@link DueHandler} for the kind in tick.ts. The leader proposes a tick when an entry is due. The tick deletes the entry and
 *    calls the handler.
 *
 * A command that changes nothing does not store its time, and the next leader may continue from an earlier one. So a command must write
 * whatever it concludes from the time, if that must stay true.
 *
 * A second index has the entries that wait for a date, in ms since 1970. The leader proposes a `date-tick` when the clocks of a majority of
 * the voters have passed the first one. See kv/leader/date-keeper.ts.
 *
 * The rows, under `\0clock/`:
 *
 *   now                        the time and term of the last stamped command that changed something, or met an expired key
 *   head                       no entry of the index is due before this time
 *   due/<time><kind><subject>  an entry of the index. The time has 8 bytes and the kind has one
 *   date-head, date/…          the same for the index of dates
 *   key/<key>                  the expiry of a key: see expiry.ts
 *
 * Members refuse commands that write these rows directly, but older versions did not. A row that cannot be read counts as missing.
 */
export const clockRow = (name: string): Uint8Array => new TextEncoder().encode(`\0clock/${name}`)

export const CLOCK_ROWS = clockRow('')
export const NOW_KEY = clockRow('now')
/** The first key after the rows of the clock. */
export const AFTER_CLOCK_ROWS = prefixEnd(CLOCK_ROWS)

/** An index of due times: the prefix of its entries, and the key of its head. */
export interface DueIndex { readonly rows: Uint8Array, readonly head: Uint8Array }

export const HEAD_KEY = clockRow('head')
export const DUE_ROWS = clockRow('due/')
/** The entries that are due by the replicated clock. */
export const TIMES: DueIndex = { rows: DUE_ROWS, head: HEAD_KEY }
/** The entries that are due at a date. */
export const DATES: DueIndex = { rows: clockRow('date/'), head: clockRow('date-head') }

/** The kinds of entries in the index. Their numbers are stored, and never change. */
export const DueKind = { key: 1, queue: 2 } as const
export type DueKind = typeof DueKind[keyof typeof DueKind]

/**
 * An entry of an index, by default of {@link TIMES}. `subject` names what is due, in an encoding that the kind chooses. Equal entries are
 * one entry.
 */
export interface DueEntry { readonly due: number, readonly kind: DueKind, readonly subject: Uint8Array, readonly index?: DueIndex }

/**
 * Handles an entry that is due. Returns the bytes of values that it has written, which count for the limit of the tick.
 *
 * It must accept any subject without throwing, and check that the entry is still wanted. It should read only single rows, because each
 * range makes the whole tick start again.
 */
export type DueHandler = (view: View, entry: DueEntry, context: CommandContext) => number

const NOTHING = new Uint8Array(0)

/** Returns the time at `offset` of a stored value, or 0 if there is no valid one. */
export function readTime (value: Uint8Array | undefined, offset = 0): number {
  // The first byte is checked before, because `readU64` throws for more than 53 bits.
  if (value === undefined || value.length < offset + 8 || value[offset] !== 0 || value[offset + 1] > 0x1f) return 0
  return readU64(value, offset)
}

/** Decodes the row `now`. */
export function decodeClock (value: Uint8Array | undefined): Pick<Stamp, 'now' | 'term'> {
  const now = readTime(value)
  return { now: now < MAX_TIME ? now : 0, term: readTime(value, 8) }
}

/** Returns the time of a command. Without a stamp, that is the stored time, which may be long ago: a due time from it can be early. */
export function timeOf (view: View, { stamp }: CommandContext): number { return stamp?.now ?? decodeClock(view.row(NOW_KEY)?.value).now }

/** Returns the time at which `ms` have passed. It adds a millisecond, because stamps are rounded down. */
export function dueIn (view: View, context: CommandContext, ms: number): number {
  return Math.min(MAX_TIME, timeOf(view, context) + (ms > 0 ? ms + 1 : 0))
}

export function dueKey ({ due, kind, subject, index = TIMES }: DueEntry): Uint8Array {
  return concat(index.rows, u64(due), Uint8Array.of(kind), subject)
}

export const isEntryOf = ({ rows }: DueIndex, key: Uint8Array): boolean => hasPrefix(key, rows)

/** Returns the due time in a key of an index. 0 if the key is not valid. */
export const dueOf = (key: Uint8Array, { rows }: DueIndex): number => readTime(key, rows.length)

/** Returns the keys of the entries that are due from `head` up to and including `until`. */
export function dueSpan ({ rows }: DueIndex, head: number, until: number): { from: Uint8Array, to: Uint8Array } {
  return { from: concat(rows, u64(Math.min(head, until))), to: concat(rows, u64(until + 1)) }
}

/** Returns whether a range may have rows of the clock. */
export function spansClock ({ from, to }: { readonly from: Uint8Array, readonly to?: Uint8Array }): boolean {
  return Buffer.compare(from, AFTER_CLOCK_ROWS) < 0 && (to === undefined || Buffer.compare(to, CLOCK_ROWS) > 0)
}

/** Adds an entry to its index. */
export function schedule (view: View, entry: DueEntry, context: CommandContext): void {
  const { head } = entry.index ?? TIMES
  if (entry.due < readTime(view.row(head)?.value)) putKey(view, { key: head, value: u64(entry.due) }, context)
  putKey(view, { key: dueKey(entry), value: NOTHING }, context)
}

/** Removes an entry from its index, if it is there. */
export function unschedule (view: View, entry: DueEntry): void { deleteKey(view, dueKey(entry)) }

/**
 * Runs a command with the time of its stamp, which never goes back behind the stored time. Stores that time if the command changes
 * something. It also does if the command meets an expired key, even in a refusal, so that no later call finds that key.
 */
export function runStamped<T> (view: View, stamp: Stamp, context: CommandContext, run: (context: CommandContext) => Work<T>): Work<T> {
  const stored = decodeClock(view.row(NOW_KEY)?.value)
  const now = Math.max(stored.now, stamp.now)
  const before = view.writes
  const expired = { count: 0 }
  return andThen(run({ ...context, stamp: { ...stamp, now }, ...hasSet(context, NEEDED_SETS.exactExpiry) && { expired } }), result => {
    // Also for a new term alone: the other members must learn that this leader's clock may be behind their own estimates.
    if ((view.writes > before || expired.count > 0) && (now !== stored.now || stamp.term !== stored.term)) {
      putKey(view, { key: NOW_KEY, value: concat(u64(now), u64(stamp.term)) }, context)
    }
    return result
  })
}

import { CodecError, readExactly } from '../../base/codec.js'
import { Input, Output } from '../commands/kv-bytes.js'
import { MAX_FAILURE_MESSAGE, MAX_QUEUE_PRIORITY, MAX_WORKER_NAME } from '../commands/queue-codec.js'
import { QUEUE_LIMITS } from '../commands/queue-options.js'
import type { OptionTable, OptionValues, StoredLimits } from '../commands/queue-options.js'

/**
 * The rows of a queue that only commands of set 4 create: limits, extras and notes (see queue-rows.ts). Without these rows, a queue behaves
 * as it does on members that know no such commands.
 */

/** The ready items in the index of one priority. None of them has a sequence below `head`. */
export interface PriorityLevel { readonly priority: number, head: number, count: number }

/** `count` items were taken at `time` of the group's clock, or shortly before. */
export interface RecentTakes { readonly time: number, readonly count: number }

/** The counters that do not fit into the row of counters, whose encoding is fixed. */
export interface QueueExtras {
  delayed: number
  /** Number of rows with the notes, the link or the timeline of an item. If it is 0, no command has to look for them. */
  notes: number
  /** The highest priority first. */
  levels: PriorityLevel[]
  /** The oldest first. */
  takes: RecentTakes[]
  /** The queue has the setting `keep`, finished items or a progress. Otherwise no command has to look for their rows. */
  isFollowed: boolean
}

export interface StoredFailure {
  readonly attempt: number
  /** Time of day by the leader's clock, or 0. */
  readonly time: number
  /** The lease of the item ended, and nobody reported an error. */
  readonly expired: boolean
  readonly worker: string
  readonly message: string
}

/** Facts about an item that do not fit into its row, whose encoding is fixed. */
export interface ItemNotes {
  readonly priority: number
  /** Time of the group's clock at which a delayed item becomes ready. 0 for other items, and for those that wait for a date. */
  readonly due: number
  /** The same as a time of day, for people. Without `due`, it is the date that the item waits for: see {@link dateOf}. */
  readonly dueWall: number
  /** The last failures, the oldest first. */
  readonly failures: readonly StoredFailure[]
}

export const NO_NOTES: ItemNotes = { priority: 0, due: 0, dueWall: 0, failures: [] }
/** Number of failures that an item keeps. */
export const MAX_KEPT_FAILURES = 5
/** A period is counted in this many parts, so the list of recent takes stays short. */
const PERIOD_PARTS = 32
/** No real number reaches this. One that a program wrote directly could overflow into a number that cannot be encoded. */
const MAX_NUMBER = 2 ** 52
/** `isFollowed` is stored by adding this to the number of notes, because clients read this row, and would refuse a further field. */
const FOLLOWED = 2 ** 40

/** Returns the date that a delayed item waits for, or undefined if it waits for the replicated clock. */
export const dateOf = ({ due, dueWall }: ItemNotes): number | undefined => due === 0 && dueWall > 0 ? dueWall : undefined

export function encodeLimits (limits: StoredLimits): Uint8Array {
  return QUEUE_LIMITS.names.reduce((out, name) => out.number(limits[name]), new Output()).finish()
}

export function decodeLimits (value: Uint8Array | undefined): StoredLimits {
  return decodeRow(value, input => QUEUE_LIMITS.map(({ min, max }) => Math.max(min, upTo(input, max)))) ?? QUEUE_LIMITS.defaults
}

/** Returns how many more items a pause and the concurrency allow while `taken` are held. It may be negative. */
export function freeSlots ({ paused, concurrency }: StoredLimits, taken: number): number {
  return paused === 1 ? 0 : concurrency === 0 ? Infinity : concurrency - taken
}

/** Returns undefined if there is nothing to store. */
export function encodeExtras ({ delayed, notes, levels, takes, isFollowed }: QueueExtras): Uint8Array | undefined {
  if (delayed + notes + levels.length + takes.length === 0 && !isFollowed) return undefined
  const out = new Output().number(delayed).number(isFollowed ? notes + FOLLOWED : notes)
  out.list(levels, ({ priority, head, count }) => { out.number(priority).number(head).number(count) })
  return out.list(takes, ({ time, count }) => { out.number(time).number(count) }).finish()
}

/** `canBeFollowed` is false before set 7. Older members know no such flag, so a row that a program wrote must not set it. */
export function decodeExtras (value: Uint8Array | undefined, canBeFollowed = true): QueueExtras {
  const extras = decodeRow(value, input => ({
    delayed: upTo(input),
    notes: upTo(input),
    levels: input.list(3, () => ({ priority: upTo(input, MAX_QUEUE_PRIORITY), head: upTo(input), count: upTo(input) })),
    takes: input.list(2, () => ({ time: upTo(input), count: upTo(input) })),
    isFollowed: false
  })) ?? { delayed: 0, notes: 0, levels: [], takes: [], isFollowed: false }
  return canBeFollowed && extras.notes >= FOLLOWED ? { ...extras, notes: extras.notes - FOLLOWED, isFollowed: true } : extras
}

/** Returns undefined if there is nothing to store. */
export function encodeNotes ({ priority, due, dueWall, failures }: ItemNotes): Uint8Array | undefined {
  if (priority + due + dueWall + failures.length === 0) return undefined
  return writeFailures(new Output().number(priority).number(due).number(dueWall), failures).finish()
}

export function writeFailures (out: Output, failures: readonly StoredFailure[]): Output {
  return out.list(failures, ({ attempt, time, expired, worker, message }) => {
    out.number(attempt).number(time).byte(expired ? 1 : 0).text(worker).text(message)
  })
}

export function readFailures (input: Input): StoredFailure[] {
  return input.list(5, () => ({
    attempt: input.number(), time: input.number(), expired: input.flag(), worker: input.text(MAX_WORKER_NAME),
    message: input.text(MAX_FAILURE_MESSAGE)
  }), MAX_KEPT_FAILURES)
}

export function decodeNotes (value: Uint8Array | undefined): ItemNotes {
  return decodeRow(value, input => ({
    priority: upTo(input, MAX_QUEUE_PRIORITY),
    due: upTo(input),
    dueWall: input.number(),
    failures: readFailures(input)
  })) ?? NO_NOTES
}

/**
 * Returns the takes with one more. Takes in the same part of a period are counted together at the later time. So they count a little
 * longer than they must, and never too briefly.
 */
export function withTake (takes: readonly RecentTakes[], take: RecentTakes, period: number): RecentTakes[] {
  const last = takes.at(-1)
  if (last === undefined || (partOf(last, period) < partOf(take, period) && takes.length <= PERIOD_PARTS)) return [...takes, take]
  return [...takes.slice(0, -1), { time: Math.max(last.time, take.time), count: last.count + take.count }]
}

/**
 * Returns the takes without some items of the entry that had the time `take.time`. If that entry is gone, nothing changes: a later one
 * counts other items.
 */
export function withoutTake (takes: readonly RecentTakes[], take: RecentTakes, period: number): RecentTakes[] {
  const entry = takes.find(other => other.time >= take.time && partOf(other, period) === partOf(take, period))
  return takes.map(other => other === entry ? { ...other, count: other.count - take.count } : other).filter(({ count }) => count > 0)
}

function partOf ({ time }: RecentTakes, period: number): number { return Math.floor(time / Math.ceil(period / PERIOD_PARTS)) }

export function upTo (input: Input, most = MAX_NUMBER): number {
  const value = input.number()
  if (value > most) throw input.fail(`a number is ${value}`)
  return value
}

/** Returns undefined if the row is missing or cannot be read. */
export function decodeRow<T> (value: Uint8Array | undefined, read: (input: Input) => T): T | undefined {
  if (value === undefined) return undefined
  return readExactly(new Input(value, what => new CodecError(`a row of a queue is not valid: ${what}`)), read)
}

export const encodeCount = (count: number): Uint8Array => new Output().number(count).finish()

/** Decodes a row that has one number. A missing row is 0. */
export const decodeCount = (value: Uint8Array | undefined): number => decodeRow(value, input => upTo(input)) ?? 0

/** Decodes a row of options, with defaults for those that it lacks. Returns undefined if the row is missing or is not valid. */
export function decodeOptions<Name extends string> (
  table: OptionTable<Name>, value: Uint8Array | undefined
): OptionValues<Name> | undefined {
  const given = decodeRow(value, input => table.read(input))
  return given !== undefined && table.allows(given) ? { ...table.defaults, ...given } : undefined
}

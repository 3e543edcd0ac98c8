import { concat } from '../../base/bytes.js'
import { CodecError, u64 } from '../../base/codec.js'
import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { Input, Output } from '../commands/kv-bytes.js'
import { readLimits, writeLimits } from '../commands/quota-codec.js'
import { isTimelineKey } from './queue-rows.js'
import type { CommandContext, QuotaRecord, View } from '../commands/kv-types.js'

/**
 * The key of the record in the table `answer`, under the lease 0, which never exists. A row would not do: programs can write rows, and each
 * change of the usage would enter the history.
 */
export const QUOTA_KEY = concat(u64(0), Uint8Array.of(0x71))

/** Sessions may keep this many bytes of results together, or as many as the quota has if that is more. */
export const MIN_RESULT_ALLOWANCE = 64 * 1024 * 1024

/** The value of `timelinesFrom` while all timelines count as keys. */
export const ALL_TIMELINES = new Uint8Array(0)

/** The byte after the numbers of the record. It says what the key after it is. Only a group with set 11 writes the last three. */
const Phase = { countedWithTimelines: 0, countingWithTimelines: 1, counted: 2, counting: 3, subtractingTimelines: 4 } as const

const damaged = (what: string): CodecError => new CodecError(`the quota is not valid: ${what}`)

/** @throws CodecError */
export function decodeQuota (value: Uint8Array): QuotaRecord {
  const input = new Input(value, damaged)
  const limits = readLimits(input)
  const [bytes, keys, results, since] = [input.number(), input.number(), input.number(), input.number()]
  return { limits, bytes, keys, results, since, ...readCursors(input) }
}

type Cursors = Pick<QuotaRecord, 'cursor' | 'timelinesFrom'>

function readCursors (input: Input): Cursors {
  const phase = input.byte()
  switch (phase) {
    case Phase.countedWithTimelines: return { cursor: undefined, timelinesFrom: ALL_TIMELINES }
    case Phase.countingWithTimelines: return { cursor: input.rest(), timelinesFrom: ALL_TIMELINES }
    case Phase.counted: return { cursor: undefined, timelinesFrom: undefined }
    case Phase.counting: return { cursor: input.rest(), timelinesFrom: undefined }
    case Phase.subtractingTimelines: return { cursor: undefined, timelinesFrom: input.rest() }
    default: throw damaged(`its count is in the unknown phase ${phase}`)
  }
}

function writeCursors (out: Output, { cursor, timelinesFrom }: Cursors): Output {
  if (timelinesFrom === undefined) return cursor === undefined ? out.byte(Phase.counted) : out.byte(Phase.counting).raw(cursor)
  if (timelinesFrom.length > 0) return out.byte(Phase.subtractingTimelines).raw(timelinesFrom)
  return cursor === undefined ? out.byte(Phase.countedWithTimelines) : out.byte(Phase.countingWithTimelines).raw(cursor)
}

/** Returns the quota with the changes of this command, or undefined if there is none. */
export function quotaAt (view: View): QuotaRecord | undefined {
  const value = view.record('answer', QUOTA_KEY)
  return value === undefined ? undefined : decodeQuota(value)
}

export function saveQuota (view: View, quota: QuotaRecord): void {
  const { limits, bytes, keys, results, since } = quota
  const out = writeLimits(new Output(), limits).number(bytes).number(keys).number(results).number(since)
  view.putRecord('answer', QUOTA_KEY, writeCursors(out, quota).finish())
}

/** Returns how many keys of the quota a row takes: 1, or 0 for a timeline that does not count. */
export function keysOfRow ({ timelinesFrom }: QuotaRecord, key: Uint8Array): number {
  return isTimelineKey(key) && (timelinesFrom === undefined || Buffer.compare(key, timelinesFrom) < 0) ? 0 : 1
}

/** Like {@link keysOfRow}, for the quota of a view. Returns 0 if there is none. */
export function keysOfRowAt (view: View, key: Uint8Array): number {
  const quota = view.hasQuota ? quotaAt(view) : undefined
  return quota === undefined ? 0 : keysOfRow(quota, key)
}

/** Returns whether the command `quota-count` has something to do in a group with this command set. */
export function needsCount ({ cursor, timelinesFrom }: QuotaRecord, context: Pick<CommandContext, 'commandSet'>): boolean {
  return cursor !== undefined || (timelinesFrom !== undefined && hasSet(context, NEEDED_SETS.uncountedTimes))
}

/** Notes that the results of a session have grown or shrunk by `change` bytes. */
export function countResults (view: View, session: number, change: number): void {
  const quota = change === 0 ? undefined : quotaAt(view)
  if (quota !== undefined && session > quota.since) saveQuota(view, { ...quota, results: quota.results + change })
}

/** Returns whether sessions keep too many results, even without the `freed` bytes that one of them is about to forget. */
export function hasTooManyResults (view: View, freed: number): boolean {
  const quota = quotaAt(view)
  return quota !== undefined && quota.results - freed > Math.max(quota.limits.bytes ?? 0, MIN_RESULT_ALLOWANCE)
}

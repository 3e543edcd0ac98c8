import { concat } from '../../../base/bytes.js'
import { CodecError, u64 } from '../../../base/codec.js'
import { Input, Output } from '../commands/kv-bytes.js'
import { readLimits, writeLimits } from '../commands/quota-codec.js'
import type { QuotaRecord, View } from '../commands/kv-types.js'

/**
 * The key of the record in the table `answer`, under the lease 0, which never exists. A row would not do: programs can write rows, and each
 * change of the usage would enter the history.
 */
export const QUOTA_KEY = concat(u64(0), Uint8Array.of(0x71))

/** Sessions may keep this many bytes of results together, or as many as the quota has if that is more. */
export const MIN_RESULT_ALLOWANCE = 64 * 1024 * 1024

const damaged = (what: string): CodecError => new CodecError(`the quota is not valid: ${what}`)

/** @throws CodecError */
export function decodeQuota (value: Uint8Array): QuotaRecord {
  const input = new Input(value, damaged)
  const limits = readLimits(input)
  const [bytes, keys, results, since] = [input.number(), input.number(), input.number(), input.number()]
  return { limits, bytes, keys, results, since, cursor: input.flag() ? input.rest() : undefined }
}

/** Returns the quota with the changes of this command, or undefined if there is none. */
export function quotaAt (view: View): QuotaRecord | undefined {
  const value = view.record('answer', QUOTA_KEY)
  return value === undefined ? undefined : decodeQuota(value)
}

export function saveQuota (view: View, { limits, bytes, keys, results, since, cursor }: QuotaRecord): void {
  const out = writeLimits(new Output(), limits).number(bytes).number(keys).number(results).number(since)
  view.putRecord('answer', QUOTA_KEY, (cursor === undefined ? out.byte(0) : out.byte(1).raw(cursor)).finish())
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

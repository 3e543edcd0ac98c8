import { quotaExceeded } from '../../errors.js'
import { decodeBundle, decodeKvResult, encodeBundle, isBundle } from '../../machine/index.js'
import { encodeKvRefused } from '../../machine/kv/definitions/kv-result.js'
import { bothRefused, partition } from './refused-items.js'
import type { Proposed } from './proposed.js'
import type { QuotaStatus } from '../../api/api.js'
import type { QuotaRecord } from '../../machine/index.js'

/** The first bytes of the result of a command that the quota has refused. */
const REFUSED = Buffer.from(encodeKvRefused('quota-exceeded'))

export function quotaStatus (quota: QuotaRecord | undefined): QuotaStatus {
  if (quota === undefined) return { limits: {}, counting: false }
  return { limits: quota.limits, usage: { bytes: quota.bytes, keys: quota.keys }, counting: quota.cursor !== undefined }
}

/**
 * Turns the results of the commands that the quota has refused into errors. The leader does this, because an old client would take a result
 * that it does not know for an unknown outcome.
 *
 * @throws QuotaExceededError for a command that came alone
 */
export function withQuotaErrors (proposed: Proposed, namespace: string): Proposed {
  const { index, result } = proposed
  const check = (one: Uint8Array): void => { checkResult(one, namespace) }
  if (!isBundle(result)) {
    check(result)
    return proposed
  }
  // A search costs far less than to split each bundle.
  if (!Buffer.from(result.buffer, result.byteOffset, result.byteLength).includes(REFUSED)) return proposed
  const { accepted, refused } = partition(decodeBundle(result), check)
  return refused.length === 0 ? proposed : { index, result: encodeBundle(accepted), refused: bothRefused(proposed.refused ?? [], refused) }
}

function checkResult (bytes: Uint8Array, namespace: string): void {
  if (bytes[0] !== REFUSED[0] || bytes[1] !== REFUSED[1]) return
  const result = decodeKvResult(bytes)
  if (result.ok || result.excess === undefined) return
  const { unit, limit, used, needed } = result.excess
  throw quotaExceeded(`${namespace} uses ${used} of its ${limit} ${unit}, and this write needs ` +
    `${needed} more. Nothing was written. Delete data, or have an admin raise the quota`)
}

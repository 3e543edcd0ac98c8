import { quotaExceeded } from '../../errors.js'
import { decodeKvResult, isBundle } from '../../kv/index.js'
import { encodeKvRefused } from '../../kv/definitions/kv-result.js'
import { checkResults } from './pending-write.js'
import type { Proposed } from './proposed.js'
import type { QuotaStatus } from '../../api/api.js'
import type { QuotaRecord } from '../../kv/index.js'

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
  const { result } = proposed
  if (!isBundle(result)) {
    checkResult(result, namespace)
    return proposed
  }
  // A search costs far less than to split each bundle.
  if (!Buffer.from(result.buffer, result.byteOffset, result.byteLength).includes(REFUSED)) return proposed
  return checkResults(proposed, one => { checkResult(one, namespace) })
}

function checkResult (bytes: Uint8Array, namespace: string): void {
  if (bytes[0] !== REFUSED[0] || bytes[1] !== REFUSED[1]) return
  const result = decodeKvResult(bytes)
  if (result.ok || result.excess === undefined) return
  const { unit, limit, used, needed } = result.excess
  throw quotaExceeded(`${namespace} uses ${used} of its ${limit} ${unit}, and this write needs ` +
    `${needed} more. Nothing was written. Delete data, or have an admin raise the quota`)
}

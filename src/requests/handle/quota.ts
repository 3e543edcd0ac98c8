import { checkSignal } from '../../base/arguments.js'
import { checkConditions } from '../../base/conditions.js'
import { checkQuota } from '../../api/validate.js'
import { encode } from './kv-operations.js'
import type { KvHandle } from './handle.js'
import type { QuotaOptions, QuotaStatus } from '../../api/api.js'
import type { AbortOptions } from '../../base/async/signals.js'

/** Checks the arguments of `setQuota`, and returns its command. */
export function toSetQuota (quota: QuotaOptions, options: AbortOptions | undefined): Uint8Array {
  checkSignal(options, 'setQuota')
  const limits = checkQuota(quota)
  checkConditions(quota, ['bytes', 'keys'], 'setQuota')
  return encode({ type: 'quota-set', limits })
}

export async function readQuota (handle: KvHandle, options: AbortOptions | undefined): Promise<QuotaStatus> {
  checkSignal(options, 'quota')
  return (await handle.ask({ type: 'quota', consistency: 'linearizable', maxAge: 0 }, options)).status
}

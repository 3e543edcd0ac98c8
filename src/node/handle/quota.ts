import { checkInteger, checkOptions, checkSignal, checkSize, describe } from '../../base/arguments.js'
import { InvalidArgumentError } from '../../errors.js'
import { encode } from './kv-operations.js'
import type { KvHandle } from './handle.js'
import type { QuotaOptions, QuotaStatus } from '../../api/api.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { QuotaLimits } from '../../machine/index.js'

/** @throws InvalidArgumentError */
export function checkQuota (quota: QuotaOptions): QuotaLimits {
  // An undefined variable must not remove the quota.
  if (typeof quota !== 'object' || quota === null) {
    throw new InvalidArgumentError(`The quota must be an object such as { bytes: '100MiB' }, or {} for none, got ${describe(quota)}`)
  }
  checkOptions(quota, ['bytes', 'keys'], 'the quota')
  const [{ bytes, keys }, max] = [quota, Number.MAX_SAFE_INTEGER]
  return {
    ...bytes === undefined ? {} : { bytes: checkSize(bytes, 0, 'quota.bytes', { min: 0, max, integer: true }) },
    ...keys === undefined ? {} : { keys: checkInteger(keys, 0, max, 'quota.keys') }
  }
}

/** Checks the arguments of `setQuota`, and returns its command. */
export function toSetQuota (quota: QuotaOptions, options: AbortOptions | undefined): Uint8Array {
  checkSignal(options, 'setQuota')
  return encode({ type: 'quota-set', limits: checkQuota(quota) })
}

export async function readQuota (handle: KvHandle, options: AbortOptions | undefined): Promise<QuotaStatus> {
  checkSignal(options, 'quota')
  return (await handle.ask({ type: 'quota', consistency: 'linearizable', maxAge: 0 }, options)).status
}

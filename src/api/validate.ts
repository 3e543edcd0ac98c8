import { InvalidArgumentError } from '../errors.js'
import { checkBoolean, checkInteger, checkOptions, checkSize, describe } from '../base/arguments.js'
import { checkConditions } from '../base/conditions.js'
import { hideSecrets } from '../secrets.js'
import type { QuotaOptions } from './quota.js'
import type { QuotaLimits } from '../kv/index.js'

export { checkNamespace, isNamespace, MAX_NAMESPACE_BYTES } from '../base/namespace.js'

/** Checks the options of a change of the policy, and returns `expectedIndex`. */
export function checkExpectedIndex (options: { expectedIndex?: number } | undefined): number | undefined {
  checkOptions(options, ['signal', 'expectedIndex'], 'the options of a change')
  return expectedIndexOf(options)
}

function expectedIndexOf (options: { expectedIndex?: number } | undefined): number | undefined {
  checkConditions(options, ['expectedIndex'], 'a change')
  const expectedIndex = options?.expectedIndex
  if (expectedIndex !== undefined && (!Number.isSafeInteger(expectedIndex) || expectedIndex < 0)) {
    throw new InvalidArgumentError(`expectedIndex must be a log index, got ${describe(expectedIndex)}`)
  }
  return expectedIndex
}

interface MemberChange { expectedIndex?: number, force?: boolean }

/** Checks the options of a change of the members, and fills in the defaults. */
export function checkMemberChange (options: MemberChange | undefined): MemberChange & { force: boolean } {
  checkOptions(options, ['signal', 'expectedIndex', 'force'], 'the options of a change')
  return { expectedIndex: expectedIndexOf(options), force: checkBoolean(options?.force, false, 'force') }
}

/**
 * Returns the limits without those that are undefined.
 *
 * @throws InvalidArgumentError
 */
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

/** Maximum bytes of a key in an error message. */
const MAX_KEY_SHOWN = 64

/** Returns the beginning of a key as a quoted string, for error messages. */
export function showKey (key: Uint8Array): string {
  const head = hideSecrets(new TextDecoder().decode(key.subarray(0, 2 * MAX_KEY_SHOWN)))
  const shown = Buffer.from(head).toString('utf8', 0, MAX_KEY_SHOWN)
  return `${JSON.stringify(shown)}${key.byteLength > MAX_KEY_SHOWN ? '…' : ''}`
}

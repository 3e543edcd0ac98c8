import { InvalidArgumentError, InvalidNamespaceError } from '../errors.js'
import { checkBoolean, checkInteger, checkOptions, checkSize, describe } from '../base/arguments.js'
import type { QuotaOptions } from './quota.js'
import type { QuotaLimits } from '../machine/index.js'

const NAMESPACE = /^\/raft(\/[A-Za-z0-9._-]+)+$/
export const MAX_NAMESPACE_BYTES = 255

export const isNamespace = (text: string): boolean => text.length <= MAX_NAMESPACE_BYTES && NAMESPACE.test(text)

/** @throws InvalidNamespaceError unless `namespace` is `/raft/<segment>[/<segment>…]` with at most 255 bytes */
export function checkNamespace (namespace: unknown): asserts namespace is string {
  const form = 'a namespace is /raft/<segment>[/<segment>…], with letters, digits, ".", "_" and "-" in each segment'
  if (typeof namespace !== 'string') throw new InvalidNamespaceError(`Namespace must be a string, got ${describe(namespace)}: ${form}`)
  // Checked first, so that the pattern never runs over megabytes that somebody passed by mistake.
  if (namespace.length > MAX_NAMESPACE_BYTES) {
    throw new InvalidNamespaceError(`Namespace "${namespace.slice(0, 40)}…" has ${namespace.length} bytes, ` +
      `at most ${MAX_NAMESPACE_BYTES} are allowed: use a shorter one`)
  }
  if (!NAMESPACE.test(namespace)) throw new InvalidNamespaceError(`Namespace "${namespace}" is not valid: ${form}`)
}

/** Checks the options of a change of the policy, and returns `expectedIndex`. */
export function checkExpectedIndex (options: { expectedIndex?: number } | undefined): number | undefined {
  checkOptions(options, ['signal', 'expectedIndex'], 'the options of a change')
  const expectedIndex = options?.expectedIndex
  if (expectedIndex !== undefined && (!Number.isSafeInteger(expectedIndex) || expectedIndex < 0)) {
    throw new InvalidArgumentError(`expectedIndex must be a log index, got ${String(expectedIndex)}`)
  }
  return expectedIndex
}

interface MemberChange { expectedIndex?: number, force?: boolean }

/** Checks the options of a change of the members, and fills in the defaults. */
export function checkMemberChange (options: MemberChange | undefined): MemberChange & { force: boolean } {
  checkOptions(options, ['signal', 'expectedIndex', 'force'], 'the options of a change')
  const { force, expectedIndex } = options ?? {}
  return { expectedIndex: checkExpectedIndex({ expectedIndex }), force: checkBoolean(force, false, 'force') }
}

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

/** Maximum bytes of a key in an error message. */
const MAX_KEY_SHOWN = 64

/** Returns the beginning of a key as a quoted string, for error messages. */
export function showKey (key: Uint8Array): string {
  const shown = new TextDecoder().decode(key.subarray(0, MAX_KEY_SHOWN))
  return `${JSON.stringify(shown)}${key.byteLength > MAX_KEY_SHOWN ? '…' : ''}`
}

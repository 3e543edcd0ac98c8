/**
 * Closes the log of a group for an adoption, and opens it again. The policy says that the group has retired, as in a merge, but into a
 * cluster id that no group has. So no group imports its state.
 */
import { noMerge } from '../lineage/facts.js'
import { policyOf } from '../../access/policy-edits.js'
import { encodePolicy } from '../../access/policy.js'
import type { Policy } from '../../access/policy.js'
import type { GroupHandle } from '../../engine/index.js'

/** Beginning of such a cluster id. The rest is the beginning of the id of the adoption. */
const MARK = '0'.repeat(32)

const markOf = (adoption: string): string => MARK + adoption.slice(0, MARK.length)

/** Returns the mark of the adoption that has closed the log, if any has. */
function closingMark (group: GroupHandle): string | undefined {
  const retired = group.closed ? policyOf(group.status().configuration).merge?.retired : undefined
  return retired?.startsWith(MARK) === true ? retired : undefined
}

/** Returns the cluster id of the group that this one has given way to for good, if there is one. */
export function successorIn (policy: Policy | undefined): string | undefined {
  const retired = policy?.merge?.retired
  return retired?.startsWith(MARK) === true ? undefined : retired
}

export const isClosedForAdoption = (group: GroupHandle): boolean => closingMark(group) !== undefined

/**
 * Closes the log for an adoption, or opens it if `adoption` is undefined. Resolves once that is committed and applied. Leader only.
 *
 * @throws MembershipError if the configuration is not that of `expectedIndex` any more
 */
export async function setClosing (
  group: GroupHandle, adoption: string | undefined, options: { expectedIndex: number, signal: AbortSignal }
): Promise<void> {
  const { merge = noMerge, ...policy } = policyOf(group.status().configuration)
  const retired = adoption === undefined ? undefined : markOf(adoption)
  if (closingMark(group) !== retired) {
    await group.changeMembers([], { ...options, policy: encodePolicy({ ...policy, merge: { ...merge, retired } }) })
  }
  await group.readIndex({ signal: options.signal })
}

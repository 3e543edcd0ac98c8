import { fromString } from 'uint8arrays/from-string'
import { InvalidArgumentError, MembershipError } from '../errors.js'
import { checkOneOf, checkOptions } from '../base/arguments.js'
import { PolicyOp } from '../wire/index.js'
import { checkClusterId, checkPeer } from '../api/options.js'
import { allMembers, peerPart } from '../requests/protocol/group-view.js'
import { afterCancel } from '../recovery/lineage/facts.js'
import { emptyRecord, isRemoved, recordRemoval, recordReturn } from '../formation/index.js'
import {
  authorize, checkPolicy, deauthorize, decodePolicy, emptyPolicy, encodePolicy, EVERYBODY, isRole, isTokenName, setRole
} from './policy.js'
import { MAX_PREFIX, prefixOfScope, SCOPES } from './scopes.js'
import { MAX_POLICY_LENGTH } from '../raft/configuration.js'
import { givenWayError } from '../requests/protocol/given-way.js'
import { hideSecrets } from '../secrets.js'
import type { GroupPolicy, Role, RoleOptions } from '../api/api.js'
import type { Policy } from './policy.js'
import type { Configuration, MemberChange, MemberId } from '../raft/types.js'
import type { ChangePolicy } from '../wire/index.js'

/** One change of the policy, as it is sent to the leader. */
export type PolicyEdit = Omit<ChangePolicy, 'expectedIndex'>

const NO_PREFIX = new Uint8Array(0)

export function authorizeEdit (peer: unknown): PolicyEdit {
  return { op: PolicyOp.AUTHORIZE, peer: checkPeer(peer, 'peer').toString(), prefix: NO_PREFIX, role: '' }
}

export function deauthorizeEdit (peer: unknown): PolicyEdit {
  return { op: PolicyOp.DEAUTHORIZE, peer: checkPrincipal(peer, 'peer'), prefix: NO_PREFIX, role: '' }
}

export function roleEdit (peer: unknown, role: unknown, options: RoleOptions | undefined): PolicyEdit {
  checkOptions(options, ['signal', 'expectedIndex', ...SCOPES], 'the options of setRole')
  const wanted = checkOneOf<Role | 'default'>(role, ['none', 'read', 'write', 'admin', 'default'], 'default', 'role')
  if (role === undefined) throw new InvalidArgumentError('role is missing: "default" deletes a rule')
  const edit = {
    op: PolicyOp.SET_ROLE,
    peer: peer === EVERYBODY ? EVERYBODY : checkPrincipal(peer, 'peer'),
    prefix: prefixOfScope(options ?? {}, wanted),
    role: wanted === 'default' ? '' : wanted
  }
  checkEdit(edit)
  return edit
}

export function cancelMergeEdit (clusterId: unknown): PolicyEdit {
  return { op: PolicyOp.CANCEL_MERGE, peer: '', prefix: NO_PREFIX, role: '', clusterId: checkClusterId(clusterId) }
}

/**
 * Checks a change from any source, because a wrong one would stay in the log, and every member must be able to read it.
 *
 * @throws InvalidArgumentError
 */
export function checkEdit ({ op, peer, prefix, role, clusterId }: PolicyEdit): void {
  if (op === PolicyOp.CANCEL_MERGE) {
    checkClusterId(clusterId)
    return
  }
  if (op === PolicyOp.SET_ROLE) {
    if (peer !== EVERYBODY) checkPrincipal(peer, 'the peer of a role')
    if (prefix.byteLength > MAX_PREFIX) {
      throw new InvalidArgumentError(`The prefix of a role has ${prefix.byteLength} bytes, at most ${MAX_PREFIX} are allowed`)
    }
    if (role !== '' && !isRole(role)) {
      throw new InvalidArgumentError(`This version does not know the role "${hideSecrets(role).slice(0, 40)}": upgrade this node`)
    }
    return
  }
  if (op !== PolicyOp.AUTHORIZE && op !== PolicyOp.DEAUTHORIZE) {
    throw new InvalidArgumentError('This version does not know this change of the policy: upgrade this node')
  }
  if (op === PolicyOp.AUTHORIZE) checkPeer(peer, 'the peer to authorize')
  else checkPrincipal(peer, 'the peer to deauthorize')
}

/** Returns a peer id as text, or the name of a token unchanged. Throws InvalidArgumentError for anything else. */
function checkPrincipal (principal: unknown, what: string): string {
  return isTokenName(principal) ? principal : checkPeer(principal, what).toString()
}

/** Returns the policy after an edit, and the changes of the members that it causes. Undefined if the edit changes nothing. */
export function applyEdit (configuration: Configuration, edit: PolicyEdit): { policy: string, changes: MemberChange[] } | undefined {
  const before = policyOf(configuration)
  if (edit.op === PolicyOp.CANCEL_MERGE) return { policy: encodePolicy(withoutMerge(before, edit.clusterId)), changes: [] }
  const gone = edit.op === PolicyOp.DEAUTHORIZE ? allMembers(configuration).filter(member => peerPart(member) === edit.peer) : []
  const after = barred(edited(before, edit), edit, gone)
  checkPolicy(after)
  const policy = encodePolicy(after)
  if (policy === encodePolicy(before) && gone.length === 0) return undefined
  return { policy, changes: gone.map(member => ({ op: 'remove', member })) }
}

function withoutMerge (policy: Policy, clusterId = ''): Policy {
  const merge = policy.merge === undefined ? undefined : afterCancel(policy.merge, clusterId)
  if (merge === undefined) {
    throw new MembershipError(`This group is not waiting to merge with cluster ${clusterId}: ` +
      '"raftmesh status" and stats().pendingMerges list the groups that it waits for')
  }
  return { ...policy, merge }
}

/** Returns the policy that gives a group an allow-list. The present members are on it, because the group has already accepted them. */
export function allowListOf (configuration: Configuration): string {
  return encodePolicy({ ...authorize(policyOf(configuration), ...allMembers(configuration).map(peerPart)), admission: 'allow-list' })
}

/** Returns the policy that makes a provisional group established. Undefined if it is established already. */
export function establishedPolicy (configuration: Configuration): string | undefined {
  const { provisional, ...policy } = policyOf(configuration)
  return provisional === undefined ? undefined : encodePolicy(policy)
}

/** Returns the policy with a founding time. Undefined if it has one, or has no room for it. */
export function foundedPolicy (configuration: Configuration, founded: number): string | undefined {
  const policy = policyOf(configuration)
  const text = policy.founded === undefined ? encodePolicy({ ...policy, founded }) : undefined
  return text !== undefined && text.length <= MAX_POLICY_LENGTH ? text : undefined
}

/**
 * Returns the policy that deletes the namespace. It drops the record of members, so that the text cannot become too long.
 *
 * @throws UnavailableError or MembershipError during a merge, which would bring the data back or take the winner from the other group
 */
export function deletedPolicy (configuration: Configuration, namespace: string): string {
  const policy = policyOf(configuration)
  const { retired, accepts = [] } = policy.merge ?? {}
  if (retired !== undefined) throw givenWayError(namespace, undefined)
  if (accepts.length > 0) {
    throw new MembershipError(`${namespace} was not deleted, because it is merging with cluster ${accepts.join(', ')}: ` +
      'wait for the merge, or cancel it')
  }
  return encodePolicy({ ...policy, record: undefined, deleted: true })
}

export function policyOf ({ policy }: Configuration): Policy {
  return policy === undefined ? emptyPolicy : decodePolicy(policy)
}

export function viewPolicy ({ admission, authorized, roles, record }: Policy): GroupPolicy {
  return {
    ...(admission === undefined ? {} : { admission }),
    authorized: [...authorized],
    roles: roles.map(({ peer, prefix, role }) => ({ peer, prefix: fromString(prefix, 'base16'), role })),
    ...(record === undefined || record.removed.length === 0 ? {} : { removed: record.removed.map(peerPart) })
  }
}

/** Bars a deauthorized member from joining again by itself, and allows it again once it is authorized. */
function barred (policy: Policy, { op, peer }: PolicyEdit, gone: readonly MemberId[]): Policy {
  const record = policy.record ?? emptyRecord
  if (gone.length > 0) return { ...policy, record: recordRemoval(record, gone) }
  return op === PolicyOp.AUTHORIZE && isRemoved(record, peer) ? { ...policy, record: recordReturn(record, peer) } : policy
}

/** Returns the policy with the allow-list and the roles that an edit leaves. */
export function edited (policy: Policy, { op, peer, prefix, role }: PolicyEdit): Policy {
  if (op === PolicyOp.AUTHORIZE) return authorize(policy, peer)
  if (op === PolicyOp.DEAUTHORIZE) return deauthorize(policy, peer)
  return setRole(policy, peer, prefix, isRole(role) ? role : undefined)
}

import { warnOnce } from '../base/warn.js'
import { shell } from '../base/shell.js'
import { EVERYBODY, isToken } from './policy.js'
import { edited } from './policy-edits.js'
import type { Policy, RoleRule } from './policy.js'
import type { PolicyEdit } from './policy-edits.js'

/** How a peer could get around a limited role. */
export interface Bypass {
  /** Every client is known to be able to join the group. */
  readonly admitsAll: boolean
  /** The peer of the edit is on the allow-list, and has a limited role. */
  readonly bypassesRole: boolean
}

/** Whether a rule is meant to limit a peer. The role `write` for all keys is not, because peers have it without any rule. */
export function isLimited ({ role, prefix }: { role: string, prefix: string | Uint8Array }): boolean {
  return role === 'none' || role === 'read' || (role !== '' && prefix.length > 0)
}

/** Says how the peer of an edit can get around its role, and what to do. Undefined if it cannot. Nobody can join with an access token. */
export function describeBypass (namespace: string, edit: PolicyEdit, { admitsAll, bypassesRole }: Bypass): string | undefined {
  if (bypassesRole) {
    return `Roles limit only clients, and a peer on the allow-list of ${namespace} can be a member, and read and write everything. ` +
      `Either keep peer ${edit.peer} off the list (deauthorize it, and then set its roles), or give it no limited role`
  }
  if (!admitsAll || !isLimited(edit) || isToken(edit.peer)) return undefined
  return `Roles limit only clients, and ${namespace} has no allow-list. So a peer with a limited role can ` +
    'join it as a member, and then read and write everything. Start the members with admission or --admission "allow-list", ' +
    'which needs a key or a list of founders, and do not authorize that peer'
}

/** Returns the rules that give a peer some keys, while no rule says what it may do with the others. */
function uncoveredScopes ({ roles }: Policy): RoleRule[] {
  const covered = new Set(roles.filter(({ prefix }) => prefix === '').map(({ peer }) => peer))
  return covered.has(EVERYBODY) ? [] : roles.filter(({ peer, role }) => role !== 'none' && !isToken(peer) && !covered.has(peer))
}

/** For a namespace in which clients without a rule may write: says which scope an edit would leave without effect, and what to do. */
export function describeOpenKeys (namespace: string, policy: Policy, edit: PolicyEdit): string | undefined {
  const before = new Set(uncoveredScopes(policy))
  const rule = uncoveredScopes(edited(policy, edit)).find(each => !before.has(each))
  if (rule === undefined) return undefined
  const advice = edit.role === ''
    ? 'Delete that role first'
    : "First say what clients may do with those: call cluster.setRole('*', 'none'), " + shell`or run "raftmesh role ${namespace} '*' none"`
  return `Without a rule, a client with the key may write all keys of ${namespace}. ` +
    `So the role of ${rule.peer} for some keys would leave the others open. ${advice}`
}

/** Warns of a stored role that its peer can get around. */
export function warnOfBypass (namespace: string, edit: PolicyEdit, bypass: Bypass): void {
  const message = describeBypass(namespace, edit, bypass)
  if (message !== undefined) warnOnce('RAFTMESH_ROLE_BYPASS', message)
}

import { warnOnce } from '../base/warn.js'
import { isToken } from './policy.js'
import type { PolicyEdit } from './policy-edits.js'

/** Whether a rule is meant to limit a peer. The role `write` for all keys is not, because peers have it without any rule. */
export function isLimited ({ role, prefix }: { role: string, prefix: string | Uint8Array }): boolean {
  return role === 'none' || role === 'read' || (role !== '' && prefix.length > 0)
}

/**
 * Warns of a limited role in a namespace that every peer may join, once for each namespace. It skips access tokens, because nobody can
 * join with one.
 */
export function warnOfBypass (namespace: string, edit: PolicyEdit): void {
  if (!isLimited(edit) || isToken(edit.peer)) return
  warnOnce('RAFTMESH_ROLE_BYPASS', `Roles limit only clients, and ${namespace} has no allow-list. So a peer with a limited role can ` +
    'join it as a member, and then read and write everything. Start the members with admission or --admission "allow-list", ' +
    'which needs a key or a list of founders, and do not authorize that peer')
}

/** Warns of a peer that has a limited role and is on the allow-list. */
export function warnOfListedPeer (namespace: string, peer: string): void {
  warnOnce('RAFTMESH_ROLE_BYPASS', `Roles limit only clients, and peer ${peer} is on the allow-list of ${namespace} too. So it can ` +
    'be a member, and read and write everything. Deauthorize it, and then set its roles again')
}

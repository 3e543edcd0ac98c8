import { warnOnce } from '../base/warn.js'
import { isToken } from './policy.js'
import type { PolicyEdit } from './policy-edits.js'

/**
 * Warns of a limited role in a namespace that every peer may join, once for each namespace. It skips access tokens, because nobody can
 * join with one. It also skips the role `write` for all keys, because peers have that role without any rule.
 */
export function warnOfBypass (namespace: string, { peer, role, prefix }: PolicyEdit): void {
  const isLimited = role === 'none' || role === 'read' || (role !== '' && prefix.byteLength > 0)
  if (!isLimited || isToken(peer)) return
  warnOnce('RAFTMESH_ROLE_BYPASS', `Roles limit only clients, and ${namespace} has no allow-list. So a peer with a limited role can ` +
    'join it as a member, and then read and write everything. Start the members with admission or --admission "allow-list", ' +
    'and do not authorize that peer')
}

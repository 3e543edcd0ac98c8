import type { GroupPolicy, Role } from '../../api/api.js'

/** Key of the row with the {@link Rules}. Clients of the directory read it, because they may not read its policy. */
export const RULES = 'pool/rules'

/** The roles of peers in the namespaces of a pool. They follow from the directory's policy, its members and the pool's nodes. */
export interface Rules {
  /** By peer id, sorted. */
  readonly roles: Readonly<Record<string, Role>>
  /** Role of all other peers. */
  readonly others: Role
}

/** The rules of a directory that has not published any. */
export const OPEN_RULES: Rules = { roles: {}, others: 'write' }

/**
 * Returns the rules for a directory with this policy and these members. `nodes`: the peers that it has a record of. Rules for a prefix
 * concern the directory's own keys, and its tokens are valid only there, so both are left out.
 */
export function rulesOf (
  policy: Pick<GroupPolicy, 'admission' | 'authorized' | 'roles'>, members: readonly string[], nodes: readonly string[]
): Rules {
  const whole = policy.roles.filter(({ peer, prefix }) => prefix.byteLength === 0 && !peer.startsWith('token:'))
  const everybody = whole.find(({ peer }) => peer === '*')?.role
  const others = everybody ?? (policy.admission === 'allow-list' ? 'none' : 'write')
  const roles = new Map<string, Role>()
  if (everybody === undefined && others === 'none') for (const peer of policy.authorized) roles.set(peer, 'write')
  for (const { peer, role } of whole) if (peer !== '*') roles.set(peer, role)
  for (const peer of nodes) {
    const role = roles.get(peer) ?? others
    roles.set(peer, role === 'write' ? 'admin' : role)
  }
  for (const peer of members) roles.set(peer, 'admin')
  return { roles: Object.fromEntries([...roles].sort(([a], [b]) => a < b ? -1 : 1)), others }
}

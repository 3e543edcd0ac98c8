import { atLeast, emptyPolicy, EVERYBODY, isToken } from './policy.js'
import type { Policy, Role } from './policy.js'
import type { PoolRights } from '../api/pool-hooks.js'

/** The rules by which a peer is judged, and its role for keys without a rule. */
export interface PeerRules { readonly policy: Policy, readonly fallback: Role }

export const NO_RIGHTS: PeerRules = { policy: emptyPolicy, fallback: 'none' }
const ALL_RIGHTS: PeerRules = { policy: emptyPolicy, fallback: 'admin' }

/** Combines the policy of a namespace with the rights that its pool gives. */
export class PooledPolicy {
  /** The policy, with its rules for everybody lowered to a role. */
  readonly #lowered = new WeakMap<Policy, Partial<Record<Role, Policy>>>()

  constructor (private readonly rights: PoolRights) {}

  /**
   * Returns the rules for a peer. The pool limits what the namespace gives to everybody, but not what it gives to a peer or a token by
   * name. The namespace cannot shut out the pool's admins, or let in a peer that the pool has banned.
   */
  rulesFor (peer: string, own: PeerRules): PeerRules {
    if (isToken(peer)) return own
    const most = this.rights.roleOf(peer)
    if (most === 'admin') return ALL_RIGHTS
    if (this.rights.isBanned(peer)) return NO_RIGHTS
    if (most === 'write' || own.policy.authorized.includes(peer)) return own
    return { policy: this.#lower(own.policy, most), fallback: lesser(own.fallback, most) }
  }

  #lower (policy: Policy, most: Role): Policy {
    const known = this.#lowered.get(policy) ?? {}
    this.#lowered.set(policy, known)
    return known[most] ??= {
      ...policy, roles: policy.roles.map(rule => rule.peer === EVERYBODY ? { ...rule, role: lesser(rule.role, most) } : rule)
    }
  }
}

const lesser = (a: Role, b: Role): Role => atLeast(a, b) ? b : a

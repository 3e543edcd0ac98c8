import type { ChangeOptions } from './membership.js'
import type { Key } from '../recipes/key-value.js'
import type { PeerId } from '@libp2p/interface'

/**
 * The rights of a peer outside the group. Each role includes those before it. Members may do everything.
 *
 * - `none`: nothing.
 * - `read`: read keys, `barrier`, `members`, `stats`.
 * - `write`: change keys, `apply`.
 * - `admin`: change members and rights, transfer the leadership.
 */
export type Role = 'none' | 'read' | 'write' | 'admin'

/** Who may become a member of the group, and what peers outside it may do. */
export interface GroupPolicy {
  /** `allow-list`: only the peers in `authorized` may become members. Absent: the option `admission` of the leader decides. */
  readonly admission?: 'allow-list' | undefined
  /** Peer ids. */
  readonly authorized: readonly string[]
  /**
   * Roles by peer id and prefix of the keys. The rule with the longest prefix applies. Rules for the peer `*` apply to a key only if the
   * peer has no rule of its own for it.
   */
  readonly roles: ReadonlyArray<{ readonly peer: string, readonly prefix: Uint8Array, readonly role: Role }>
  /** Peer ids of nodes that an operator removed. They cannot join again by themselves. Absent if there are none. */
  readonly removed?: readonly string[] | undefined
}

/** A role has at most one scope: `prefix`, `queue`, `lock`, `log`, `config` or `cron`. Access tokens have the same scopes. */
export interface RoleOptions extends ChangeOptions {
  /** Sets the role only for keys with this prefix. Default: all keys. */
  prefix?: Key | undefined
  /** Sets the role only for the queue with this name. */
  queue?: string | undefined
  /** Sets the role only for the lock with this name. */
  lock?: string | undefined
  /** Sets the role only for the event log with this name. */
  log?: string | undefined
  /** Sets the role only for this project of the configuration. */
  config?: string | undefined
  /** Sets the role only for the cron jobs, all of them. */
  cron?: true | undefined
}

/**
 * Changes who may join, read and write. The rules are stored in the group. Members can change them, and so can clients with the role
 * `admin`.
 *
 * All methods resolve once the change is committed. They throw NotAuthorizedError if the client has no right to change the rules,
 * MembershipError if the group refuses the change, NoLeaderError if there is no leader within the timeout, and UnknownOutcomeError if the
 * response was lost.
 */
export interface PolicyOperations {
  /** Allows a peer to become a member of a group with an allow-list, and to write as a client. Refused if it has a limited role. */
  authorize: (peer: PeerId | string, options?: ChangeOptions) => Promise<void>
  /**
   * Takes a peer off the allow-list and deletes its roles. If it is a member, it is also removed from the group. Its messages are dropped
   * from then on.
   */
  deauthorize: (peer: PeerId | string, options?: ChangeOptions) => Promise<void>
  /**
   * Sets what a peer may do as a client. `default` deletes the rule. The peer `*` stands for every peer without a rule of its own. The name
   * of an access token (`token:…`, see docs/guide/http.md) may stand in place of a peer id.
   *
   * Roles do not limit members. Without an allow-list or an admission function, the peer can join, and then read and write everything. So
   * a limited role in such a group, or for a peer on the allow-list, is refused with MembershipError. If the group has stored that role
   * already, the call only causes the warning `RAFTMESH_ROLE_BYPASS`.
   *
   * @example
   *
   * ```ts
   * await cluster.setRole('*', 'read')
   * await cluster.setRole(peer, 'write', { prefix: 'jobs/' })
   * await cluster.setRole(peer, 'write', { queue: 'mail' })
   * ```
   */
  setRole: (peer: PeerId | string, role: Role | 'default', options?: RoleOptions) => Promise<void>
  /**
   * Stops waiting for another group to merge into this one, for when all nodes of that group are lost. `clusterId` is one of
   * `stats().pendingMerges`. Refused while a member of that group still responds. If the group returns later, it is reported like any other
   * group, and can merge then.
   */
  cancelMerge: (clusterId: string, options?: ChangeOptions) => Promise<void>
}

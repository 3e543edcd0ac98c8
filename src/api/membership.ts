import type { AbortOptions } from '../base/async/signals.js'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Duration } from '../base/values.js'

/** A member of the group, as this node knows it. */
export interface Member {
  /** Peer id of the node. */
  readonly peer: PeerId
  /** Name of the node, for people. Absent until this node has learned it, and if the member runs a version without names. */
  readonly name?: string | undefined
  /** Identifies the data of the node. A node that lost its disk returns with a new incarnation, as a new member. */
  readonly incarnation: string
  /** Whether it votes. The other members are learners: they hold all data and serve reads. */
  readonly voter: boolean
  /** Whether it is the leader. */
  readonly leader: boolean
  /** Whether it is this node. */
  readonly self: boolean
  /** Known addresses, possibly none. */
  readonly addresses: Multiaddr[]
}

export interface ChangeOptions extends AbortOptions {
  /**
   * Makes the change only if the members and the policy are still those of this log index: `configurationIndex` of `stats()`, or of
   * `members()` on a client. Otherwise MembershipError is thrown.
   */
  expectedIndex?: number | undefined
}

export interface MemberChangeOptions extends ChangeOptions {
  /**
   * Makes the change even if no voter may fail afterwards, although one may now. A change that could not commit now is refused all the
   * same. Default false.
   */
  force?: boolean | undefined
}

/** The outcome of a request for a vote. */
export interface VoteResult {
  /** Whether the group has confirmed that the node votes. If not, the node is a member, and `promote` asks for its vote again. */
  readonly voter: boolean
  /** Why the vote was not given, for people. Absent if it was. */
  readonly reason?: string | undefined
}

export interface ReadyOptions extends AbortOptions {
  /** How long to wait, in ms. Default: no limit. */
  timeout?: Duration | undefined
  /** Called from time to time with what is still missing, for example how much data is encrypted with a new key. The text is for people. */
  onProgress?: ((missing: string) => void) | undefined
}

export interface LeaveOptions extends AbortOptions {
  /**
   * How long to wait for the group, and for a learner that is about to take over, in ms. A node leaves 16 namespaces at a time. Default:
   * 30,000 from the namespace's turn on.
   */
  timeout?: Duration | undefined
  /** Leaves even if the group refuses or does not respond. The other members may then be too few to continue. Default false. */
  force?: boolean | undefined
}

/**
 * Changes the members by hand. A group replaces dead voters by itself, so this is rarely needed. Members can do it, and so can clients with
 * the role `admin`.
 *
 * All methods resolve once the change is committed. A change that is unsafe or impossible is refused with MembershipError, whose message
 * says why. They also throw NotAuthorizedError if the client has no right to change members, NoLeaderError if there is no leader within the
 * timeout, and UnknownOutcomeError if the response was lost.
 */
export interface MemberOperations {
  /**
   * Adds a node as a voter, or allows a removed node to return. The node must run and have joined the namespace. It catches up as a learner
   * first, and then gets its vote. Leave `incarnation` out: the node names it when it joins.
   *
   * The vote lasts, as with `promote`. If the node joins during the call but cannot get its vote, the result says so.
   *
   * @throws MembershipError if the node does not join in time, or is a member already and cannot get a vote
   */
  addVoter: (peer: PeerId | string, incarnation?: string, options?: MemberChangeOptions) => Promise<VoteResult>
  /** Adds a node as a learner, or allows a removed node to return as one. It gets no vote until somebody calls `promote`. */
  addLearner: (peer: PeerId | string, incarnation?: string, options?: MemberChangeOptions) => Promise<void>
  /**
   * Makes a learner a voter, even if the number of voters is then even or above `maxVoters`. The vote lasts until the member is demoted or
   * removed. A member that is down for longer than `replaceAfter` gets it back when it has caught up.
   *
   * @throws MembershipError if the member does not catch up in time, or if the group has nine voters
   */
  promote: (peer: PeerId | string, options?: MemberChangeOptions) => Promise<VoteResult>
  /** Makes a voter a learner, until somebody calls `promote`. Another learner gets its vote, if there is one. */
  demote: (peer: PeerId | string, options?: MemberChangeOptions) => Promise<void>
  /** Gives the vote of the member `old` to the learner `successor`, in one step. `old` remains a learner. */
  replace: (old: PeerId | string, successor: PeerId | string, options?: MemberChangeOptions) => Promise<void>
  /**
   * Removes a member from the group. A learner gets its vote, if there is one. The node cannot return by itself, not even after a restart:
   * call `addVoter` or `addLearner`, or `joinVoter` on the node itself.
   *
   * @throws MembershipError if the node is not a member, if the group could not continue without it, or if no other voter could fail
   * afterwards (see `force`)
   */
  removeServer: (peer: PeerId | string, options?: MemberChangeOptions) => Promise<void>
  /** Makes another voter the leader. Default: the voter with the most complete log. */
  transferLeadership: (to?: PeerId | string, options?: AbortOptions) => Promise<void>
}

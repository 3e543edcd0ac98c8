import type { BackupOperations } from './backup.js'
import type { DeletionOperations } from './deletion.js'
import type { LimitOptions } from './join-options.js'
import type { LeaveOptions, Member, MemberOperations, ReadyOptions, VoteResult } from './membership.js'
import type { GroupPolicy, PolicyOperations } from './policy.js'
import type { QuotaOperations, QuotaStatus } from './quota.js'
import type { ClusterState, ClusterStats, OtherGroup } from './stats.js'
import type { VerifyOperations } from './verification.js'
import type { Recipes } from '../recipes/recipes.js'
import type { KeyValue, ReadOptions, WriteOptions } from '../recipes/key-value.js'
import type { Session, SessionOptions } from '../recipes/session.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { PeerId, TypedEventTarget } from '@libp2p/interface'

/** Options of a command for a state machine of your own. */
export interface ApplyOptions extends AbortOptions {
  /** Version of the state machine that the command needs. Until the group has it, the call throws MembershipError. Default 0. */
  needsVersion?: number | undefined
}

/** Events of a {@link Cluster}, by name. The data is in `event.detail`. */
export interface ClusterEvents {
  /** The leader or the term changed. `leader` is absent while this member knows no leader. */
  'leader': CustomEvent<{ leader?: PeerId | undefined, term: number }>
  /**
   * The members or the policy changed. `index` is the log entry that changed them. It may come twice: before and after that entry is
   * committed.
   */
  'members': CustomEvent<{ members: Member[], index: number }>
  /** The result of `state()` changed. */
  'state': CustomEvent<{ state: ClusterState, previous: ClusterState }>
  /** A step of forming, joining, merging or repairing. Meant for people; `detail` says in words what happens or what is missing. */
  'formation': CustomEvent<{ phase: string, detail: string, elapsedMs: number }>
  /** This node noticed another group under the same namespace, or that one is gone. `otherGroups` lists those that are there now. */
  'split': CustomEvent<{ clusterId: string, otherGroups: readonly OtherGroup[] }>
  /** The namespace was deleted, here or through another member. The handle is closed, and the node erases its copy. */
  'deleted': CustomEvent<{ clusterId: string }>
  /** This member has stopped for good, for this reason. Close the handle. If a listener throws or rejects, the process ends. */
  'failed': CustomEvent<Error>
}

/**
 * A member's handle on a namespace, from `join`.
 *
 * Calls wait for as long as the group is still forming. After a restart, they wait for up to two minutes for the first leader, unless the
 * option `timeouts.request` of `join` is set. After that, they fail if they take longer than `timeouts.request`.
 *
 * When a write fails, `error.outcome` tells whether it certainly did not happen (`refused`) or may have happened (`unknown`).
 */
export interface Cluster
  extends KeyValue, Recipes, PolicyOperations, MemberOperations, BackupOperations, VerifyOperations, AsyncDisposable,
  DeletionOperations, QuotaOperations, TypedEventTarget<ClusterEvents> {
  /** Name of the namespace, such as `/raft/orders`. */
  readonly namespace: string
  /** Identifies the group: 64 hex digits. Undefined while the group is forming. */
  readonly clusterId: string | undefined
  /** Whether the namespace has an `encryptionKey`. */
  readonly isEncrypted: boolean
  /** The option `limits` of this member, with its defaults. Sizes are in bytes. */
  readonly limits: Readonly<Record<keyof LimitOptions, number>>
  /**
   * Sends a command to a state machine of your own (the option `machine`). Resolves with its result, and with the log index of the command,
   * once it is committed and applied.
   *
   * @throws InvalidArgumentError if the namespace has the key-value store; TooLargeError; NoLeaderError, BusyError: nothing was done;
   * UnknownOutcomeError: the command may have been done
   */
  apply: (command: Uint8Array, options?: WriteOptions & ApplyOptions) => Promise<{ index: number, result: Uint8Array }>
  /**
   * Raises the version of the group's own state machine, if every member says now that it knows this version. Older programs are refused
   * from then on, so the deploy cannot be rolled back any more. Does nothing if the group has this version or a higher one.
   *
   * @throws MembershipError with the members that are too old or do not respond; InvalidArgumentError if the version is above this
   * member's option `machineVersion`; UnknownOutcomeError: call it again
   */
  raiseMachineVersion: (version: number, options?: AbortOptions) => Promise<void>
  /**
   * Reads from a state machine of your own, without a log entry. Resolves with the answer of the option `query`. It has the consistencies
   * of `get`, and is linearizable by default.
   *
   * @throws InvalidArgumentError if that option is missing or throws; TooLargeError; UnavailableError
   */
  query: (query: Uint8Array, options?: ReadOptions) => Promise<Uint8Array>
  /** Opens a session: a handle whose writes are done exactly once, even if a response is lost and the write is sent again. */
  session: (options?: SessionOptions) => Promise<Session>
  /**
   * Resolves once this member has applied everything that was committed anywhere before the call. `stale` reads then include it, and so
   * do the loaded mirrors of this handle. Resolves with the log index up to which that is.
   *
   * @throws UnavailableError or NoLeaderError if no leader confirms it within the timeout
   */
  barrier: (options?: AbortOptions) => Promise<number>
  /** Returns whether this member is the leader. Another member may be the new leader already, if this one is cut off. */
  isLeader: () => boolean
  /** Returns the peer id of the leader, or undefined if this member knows none. */
  leader: () => PeerId | undefined
  /** Returns what this node is in the namespace now. */
  state: () => ClusterState
  /**
   * Resolves with the leader's peer id, as soon as this member follows a leader or is the leader. Waits without a time limit: pass a signal
   * to end the wait.
   */
  waitForLeader: (options?: AbortOptions) => Promise<PeerId>
  /** Returns all members as this one knows them, voters and learners. Empty while the group is forming. */
  members: () => Member[]
  /**
   * Asks the group to make this node a voter, even if an operator removed it. The vote lasts, as with `promote`. If the node becomes
   * a member but cannot get its vote, the result says so.
   *
   * @throws UnavailableError if this node is not a member within the timeout. It continues to ask
   */
  joinVoter: (options?: AbortOptions) => Promise<VoteResult>
  /**
   * Leaves the group for good, and closes the handle. Hands over the leadership first, and gives a learner the time to take this member's
   * place. Afterwards you may delete the node's data of this namespace. If the node joins again, it is a new member.
   *
   * @throws MembershipError if this is the only voter, or if the others could not continue; NoLeaderError if a majority of the voters
   * cannot be reached, also while this node is joining. Keep its data then
   */
  leave: (options?: LeaveOptions) => Promise<void>
  /**
   * Resolves once this node has applied everything that is committed, and the group is as safe as its members can make it: it has as many
   * voters as it should have, and from three voters on, at least one may fail. Wait for it before you stop the next node of a deployment.
   *
   * @throws UnavailableError after `timeout`, with what is missing; RemovedError if an operator removed this node
   */
  ready: (options?: ReadyOptions) => Promise<void>
  /** Returns who may join, read and write, as this member knows it. */
  policy: () => GroupPolicy
  /** Returns the quota and its usage as this member has applied them, without asking the leader. */
  localQuota: () => QuotaStatus
  /** Returns how this member sees the group: state, leader, log, and how many voters may fail. */
  stats: () => ClusterStats
  /** Deletes data of earlier memberships that this node has set aside. `stats().setAside` lists them. Default: deletes all of them. */
  dropSetAside: (incarnation?: string) => Promise<void>
  /**
   * Stops taking part in the group, for example before the process ends. Hands over the leadership first. The node remains a member and
   * keeps its data: `join` continues from there. To leave the group, call `leave`.
   */
  close: (options?: AbortOptions) => Promise<void>
}

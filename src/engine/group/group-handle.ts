import type { CatchUpProgress } from '../../base/catch-up-progress.js'
import type { StoreCorruptError } from '../../errors.js'
import type { MemberChange, MemberId, RaftStatus, UnappliedLog } from '../../raft/types.js'
import type { GroupEvents, GroupStats } from '../loop/types.js'
import type { BackupStream } from '../snapshots/backup-stream.js'
import type { MemorySnapshot } from '../../storage/group/memory-snapshot.js'

export interface WaitOptions { readonly signal?: AbortSignal }

/** See `Core.changeMembers`. */
export interface ConfigurationOptions extends WaitOptions {
  readonly expectedIndex?: number
  readonly policy?: string
  readonly commandSet?: number
}

/** The note for the first entry of a proposal: see `Entry.note`. The proposal is refused unless this member leads in `term`. */
export interface Note { readonly bytes: Uint8Array, readonly term: number }

export interface ProposeOptions extends WaitOptions {
  readonly note?: Note | undefined
  /** Peers that answer a caller as soon as they have applied these commands. A voter among them gets an offer. */
  readonly awaitedBy?: readonly string[] | undefined
}

export interface ShrinkOptions extends WaitOptions {
  /** Last entry that may be removed. */
  readonly upTo: number
  /** Whether disk space matters more than that an absent member can catch up without a snapshot. */
  readonly urgent: boolean
}

/** `bytes`: size of the log and the snapshots on disk. */
export interface GroupUsage extends Pick<GroupStats, 'appliedIndex' | 'durableIndex'> { readonly bytes: number }

/**
 * One group on this node, as the service and formation layers use it.
 *
 * A write rejects with UnknownOutcomeError if it was appended to the log but its fate is unknown, for example because the caller aborted.
 * It rejects with an error whose outcome is `refused` if it was never appended, or if a later leader replaced its log entry.
 */
export interface GroupHandle {
  readonly namespace: string
  readonly clusterId: Uint8Array
  readonly self: MemberId
  /**
   * Appends commands to the log. Resolves with each command's index and result once it is applied on this node. Only the leader can do
   * this: other members reject with NotLeaderError, which names the leader. Nothing waits for room here, so the caller must limit the
   * writes that it has under way.
   */
  propose: (commands: readonly Uint8Array[], options?: ProposeOptions) => Promise<Array<{ index: number, result: Uint8Array }>>
  /**
   * Calls `proposer` once, in the group's next turn, or soon if the group has ended. What it proposes leaves in that same turn. Only one
   * function can wait at a time, and it must not throw.
   */
  inNextTurn: (proposer: () => void) => void
  /** Round trip to the nearest majority of the voters, in ms. 0 if they are near. */
  readonly majorityRoundTripMs: number
  /**
   * Waits until a local read is linearizable: confirms the leader's commit index with a quorum, and resolves with it once this node has
   * applied that far. Works on any member. Concurrent calls share one heartbeat round. `lease`: use the leader's lease in place of a round,
   * if it holds one.
   */
  readIndex: (options?: WaitOptions & { lease?: boolean }) => Promise<number>
  /** Like {@link readIndex}, but does not wait until this node has applied the index. */
  confirmLeader: () => Promise<void>
  /** Returns the unapplied entries after the index `after`, committed or not. Leader only. */
  unapplied: (after: number) => UnappliedLog
  /** Highest index that a leader has confirmed for a recent read, or 0. A member that has applied less is behind a working leader. */
  readonly confirmedReadIndex: number
  /** Time from the commit of the last applied entry until it was applied, in ms. */
  readonly lastApplyLagMs: number
  /** How long the oldest committed entry has waited to be applied, in ms. 0 if there is none. */
  readonly applyLagMs: number
  /** Undefined unless the group rests. Each rest has its own object, and `status()` does not change during it. */
  readonly resting?: object | undefined
  /** Changes the members, the policy or the command set. Resolves with the index of the change once it is committed. Leader only. */
  changeMembers: (changes: readonly MemberChange[], options?: ConfigurationOptions) => Promise<number>
  /**
   * Appends a mark (see `GroupInit.onMark`). Resolves with its index once it is applied on this node. Leader only. `isFresh`: see
   * `FRESH_MARK`.
   */
  mark: (options?: WaitOptions & { isFresh?: boolean }) => Promise<number>
  /** Stops the group on this node at once, because its data is damaged. It votes, leads and responds no more. Close it afterwards. */
  stopDamaged: (damage: StoreCorruptError) => void
  /**
   * Peer ids of all members whose Raft messages are processed, without this node's own. Such a member is in the committed configuration or
   * a later one in the log, or is named by {@link vouch}.
   */
  trustedPeers: () => ReadonlySet<string>
  /**
   * Accepts messages from `members` although this node does not know them as members yet. They are named by the configuration at `index`.
   * The exception ends when this node has committed a configuration at `index` or later.
   */
  vouch: (members: Iterable<MemberId>, index: number) => void
  /** Starts a pre-vote now, without waiting for an election timeout. This cannot disturb a working leader. */
  campaign: () => void
  /**
   * Call it repeatedly while the state machine hangs. A leader begins a hand-over. Any other member rejects the writes that it took as
   * the leader, because their results would never come.
   */
  standAside: () => void
  /** Hands leadership to `to`, or to the most up-to-date voter. Resolves once another member leads. Leader only. */
  transfer: (to?: MemberId, options?: WaitOptions) => Promise<void>
  /**
   * Returns the members that are alive now, including this one. Sends a heartbeat and waits until all members have answered it, for an
   * election timeout, or for a few if a member is slow but not silent. Empty if this member does not lead. With `skips`, it waits neither
   * for the members that `skips` selects nor for those that seem to be down, and at most one election timeout for the others.
   */
  liveMembers: (options?: WaitOptions & { readonly skips?: (member: MemberId) => boolean }) => Promise<ReadonlySet<MemberId>>
  /** Takes a snapshot now, and removes the log entries that it makes unnecessary. */
  snapshot: (options?: WaitOptions) => Promise<void>
  /** Copies the applied state into memory, as the snapshot `id`. Only for a group that has failed because its directory is lost. */
  salvage: (id: string) => Promise<MemorySnapshot>
  /**
   * Opens a view of the applied state for a backup. The caller must close it. Undefined if the backup needs a stored snapshot: the state is
   * not in the store, the group lacks the command set, or the node has too many streams.
   */
  streamBackup: () => Promise<BackupStream | undefined>
  /**
   * Removes the entries that all members have, whatever the snapshot policy says, and snapshots that are out of date. A leader keeps the
   * trailing entries for a member that is away. Resolves when the deletion is on disk.
   */
  shrinkLog: (options: ShrinkOptions) => Promise<void>
  /** Returns what the group has on disk. It does not end a rest. */
  usage: () => GroupUsage
  status: () => RaftStatus
  stats: () => GroupStats
  /** Returns how far the snapshot for a member is. Call it for this member, or on the leader for a member in the state `snapshot`. */
  snapshotProgressOf: (member: MemberId) => CatchUpProgress | undefined
  /** Whether the group's configuration has closed its log, so that it accepts no more commands. See {@link Core}. */
  readonly closed: boolean
  /** Why the group stopped, if it failed. */
  readonly failure: Error | undefined
  addEventListener: <K extends keyof GroupEvents>(type: K, listener: (event: GroupEvents[K]) => void) => void
  removeEventListener: <K extends keyof GroupEvents>(type: K, listener: (event: GroupEvents[K]) => void) => void
  /**
   * Closes the group on this node: steps down, finishes the writes in progress, rejects all waiting calls and closes the state machine.
   * `handOver`: first hand leadership to another member. `signal` limits only the time for that.
   */
  close: (options?: WaitOptions & { handOver?: boolean }) => Promise<void>
}

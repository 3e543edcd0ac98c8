import type { LatencyStats } from './apply-latency.js'
import type { Configuration, MemberId, Role } from '../../raft/types.js'

/** Counters of one group on this node. They start at 0 when the group is opened. */
export interface GroupCounters {
  proposals: number
  applied: number
  reads: number
  snapshotsTaken: number
  snapshotsInstalled: number
  /** Number of chunks of an incoming snapshot that are stored, plus the parts that the state machine has read. 0 while none comes. */
  snapshotProgress: number
  elections: number
  leaderChanges: number
  /** Frames and snapshot offers that were dropped because their sender is not a member. */
  strangers: number
}

/** Counters and gauges of one group on this node, for status, metrics and benchmarks. */
export interface GroupStats extends Readonly<GroupCounters> {
  readonly applyLatency: LatencyStats
  readonly logBytes: number
  readonly appliedIndex: number
  readonly durableIndex: number
}

/** The role, term and leader of the group as this member knows them. */
export interface LeaderChange { readonly term: number, readonly leader?: MemberId, readonly role: Role }
/** The configuration in force and the index of its log entry. Until it is committed, it may still be rolled back. */
export interface ConfigurationChange { readonly configuration: Configuration, readonly index: number, readonly committed: boolean }

/** Has the `detail` of a CustomEvent, and costs less. */
export interface GroupEvent<T> { readonly detail: T }

export interface GroupEvents {
  /** The role, term or leader changed. A member reports itself as leader only after it has applied an entry of its own term. */
  'leader': GroupEvent<LeaderChange>
  'configuration': GroupEvent<ConfigurationChange>
  /** Who is alive may have changed: a link has closed, a silent or unheard member has responded, or the group was awake for a while. */
  'liveness': GroupEvent<void>
  /** The last applied index moved. */
  'applied': GroupEvent<number>
  /**
   * Raft messages were dropped because this node does not know their sender as a member. At most 16 senders are
   * reported in a turn, each once.
   */
  'unknown-sender': GroupEvent<MemberId>
  /**
   * The group stopped for good on this node: the store failed, an invariant broke, or the state machine threw. If its data is damaged, the
   * `cause` of the error is a StoreCorruptError.
   */
  'failed': GroupEvent<Error>
  'closed': GroupEvent<void>
}

export interface GroupTimings {
  readonly heartbeatMs: number
  /** Shortest election timeout. Each one is chosen at random between this and twice as much. */
  readonly electionMs: number
  /** Length of the leader's lease. Only used with lease reads. */
  readonly leaseMs: number
}

/** When a group takes snapshots, and what it keeps. */
export interface SnapshotPolicy {
  /** Time between two checks whether a snapshot is due. */
  readonly intervalMs: number
  /** Number of entries that must have been applied since the last snapshot for the next one to be due. */
  readonly threshold: number
  /** Number of log entries to keep before a snapshot's index, so that a member that is slightly behind can catch up without a snapshot. */
  readonly trailing: number
  /** Number of snapshots to keep on disk. */
  readonly retain: number
}

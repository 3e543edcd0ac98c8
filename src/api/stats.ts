import type { CatchUpProgress } from '../base/catch-up-progress.js'
import type { BackupStats } from './backup.js'
import type { QuotaStatus } from './quota.js'
import type { DiskStats } from './disk.js'
import type { LatencyStats } from '../engine/loop/apply-latency.js'
import type { Configuration } from '../raft/types.js'
import type { AtRest, SetAside } from '../storage/index.js'
import type { CommandServerStats, LinkStats } from '../wire/index.js'

export type { CatchUpProgress }

/**
 * The present role of this node in the namespace:
 *
 * - `forming`: there is no group yet.
 * - `joining`: there is a group, and this node is not a member yet. It may also be coming back as a new member, or waiting for the
 *   repair of damaged data.
 * - `follower`: a member that is not the leader, with or without a vote.
 * - `candidate`: a member that stands for election, because it hears no leader.
 * - `leader`: the leader.
 * - `removed`: an operator removed this node. With the key-value store, the other members serve its reads and writes, and it returns by
 *   itself once an operator adds it again. With a state machine of your own that has no `reset`, close the handle and join again with a
 *   fresh state machine.
 * - `failed`: this member has stopped for good, and every call rejects with the reason. Close the handle.
 * - `closed`: the handle is closed.
 */
export type ClusterState = 'forming' | 'joining' | 'follower' | 'candidate' | 'leader' | 'removed' | 'failed' | 'closed'

/** Another group under the same namespace, as its peers report it to this node. It shares no data with this one. */
export interface OtherGroup {
  /** Identifies the group: 64 hex digits. */
  readonly clusterId: string
  /** Peer ids of its nodes that are known here, sorted. */
  readonly peers: readonly string[]
}

/** Names a condition. docs/internals/readiness.md says which checks each one fails. A later version may add codes. */
export type HealthCode =
  | 'failed' | 'disk-stalled' | 'machine-hangs' | 'damaged' | 'disputed' | 'needs-decision' | 'not-admitted' | 'no-path' | 'not-serving'
  | 'no-majority' | 'no-leader' | 'leader-change' | 'waiting' | 'second-group' | 'catching-up' | 'behind' | 'disk-full' | 'disk-short'
  | 'voter-fault' | 'no-spare-voter' | 'snapshot-failing' | 'digest-failing' | 'backups-behind' | 'quota-full' | 'quota-near' | 'cron-ahead'

/** Something that is wrong with a member or its group, or that may soon be. */
export interface HealthCondition {
  readonly code: HealthCode
  /** `error`: the member does not serve, or data is in danger. `warning`: it needs attention if it lasts. `notice`: all still works. */
  readonly level: 'error' | 'warning' | 'notice'
  /** A sentence for people. Its words may change. */
  readonly message: string
}

/**
 * How one member sees its group. Indexes are positions in the group's log, from 1, and 0 while there is no group. Counters start at 0 when
 * the member opens the group, so a restart resets them.
 */
export interface ClusterStats {
  /** Name of the namespace, such as `/raft/orders`. */
  readonly namespace: string
  /** Identifies the group: 64 hex digits. Empty while there is no group. */
  readonly clusterId: string
  /** The present role of this node in the namespace. */
  readonly state: ClusterState
  /** All that is wrong with this member or its group. Absent if nothing is. */
  readonly conditions?: readonly HealthCondition[] | undefined
  /** Number of the current term. It rises with every election. */
  readonly term: number
  /** Peer id of the leader. Absent if this member knows none. */
  readonly leader?: string | undefined
  /** Peer id of the member that forwards this member's requests to the leader, while this member cannot reach the leader itself. */
  readonly servedThrough?: string | undefined
  /** Last log entry that this member knows to be committed. */
  readonly commitIndex: number
  /** Last log entry that this member has applied. Its own state, which `stale` reads return, is as of this entry. */
  readonly appliedIndex: number
  /** Last entry in this member's log. It may not be committed yet. */
  readonly lastIndex: number
  /** First entry that is still in this member's log. Earlier ones are contained in a snapshot. */
  readonly firstIndex: number
  /** Last log entry that is safely on this member's disk. */
  readonly storedIndex: number
  /** The members by their role. A member id is `<peer id>.<incarnation>`. */
  readonly configuration: Configuration
  /** Log entry that set `configuration`. Pass it as `expectedIndex` to change the members only if nobody else has. */
  readonly configurationIndex: number
  /**
   * Whether the group was founded by the mode `auto` a short while ago. If it meets another group of the same name, it gives way by itself.
   */
  readonly provisional: boolean
  /** Other groups under this namespace that this node knows of. There should be none: see docs/operating/two-groups.md. */
  readonly otherGroups: readonly OtherGroup[]
  /**
   * Cluster id of the other group that this one waits for. Meanwhile it refuses writes, renewals and linearizable reads. Absent while
   * this group serves.
   */
  readonly waitsFor?: string | undefined
  /** This group has given way to the one in `waitsFor`, and never serves again. Its nodes move once that group has its data. */
  readonly hasGivenWay?: true | undefined
  /**
   * Cluster ids of groups that are about to merge into this one. Until they have, this group cannot merge into another one. If such a group
   * is lost for good, call `cancelMerge`. Absent if there are none.
   */
  readonly pendingMerges?: readonly string[] | undefined
  /**
   * Number of voters that may fail now without stopping all writes. If negative, at least that many voters are missing for a majority.
   * The leader measures it. Without a leader, this member counts the voters that it reaches. Absent while it is unknown: during an
   * election, while a new leader waits for a voter's first reply, and on a node that is no member or has failed.
   */
  readonly faultTolerance?: number | undefined
  /**
   * The causes that lower `faultTolerance`, for people: a voter that does not answer, is stopping, needs a snapshot, is short of
   * disk space or has a stalled disk, or two voters that do not reach each other.
   * Each entry names the nodes. Absent if nothing is known to be wrong.
   */
  readonly faults?: readonly string[] | undefined
  /** True if all `faults` are voters that are short of disk space. These still answer, and store log entries. */
  readonly lacksOnlySpace?: boolean | undefined
  /** True while this member has no leader, and reaches neither a majority of the voters nor a member that has one. Otherwise absent. */
  readonly cutOff?: boolean | undefined
  /** The links between members that run through a relay. Absent if there are none. */
  readonly relayed?: readonly RelayedLink[] | undefined
  /** True while a write to this node's disk is overdue. The node is not ready then, and does not count as a voter. Otherwise absent. */
  readonly diskStalled?: boolean | undefined
  /** Says where the `apply` of the program's own machine hangs. The node is not ready then, and does not count as a voter. */
  readonly machineHang?: string | undefined
  /** Why this member's node delays its groups. Absent if it does not. */
  readonly late?: Lateness | undefined
  /**
   * Peer ids of the members that this one cannot reach. The leader lists those that do not respond, and the others those whose node they
   * have no link to. Absent on a node that is no member or has failed.
   */
  readonly unreachable?: readonly string[] | undefined
  /**
   * For those of them whose node this one has no link to: the time of the last contact, or of this node's first attempt, in ms since
   * 1970 by its clock. Absent if there are none.
   */
  readonly unreachableSince?: Readonly<Record<string, number>> | undefined
  /** True if this node has opened the namespace or its pool with `optional`. Absent otherwise. */
  readonly optional?: boolean | undefined
  /** Names running nodes that this one cannot reach while it has no leader, with their addresses and what helps. Absent otherwise. */
  readonly missingPath?: string | undefined
  /** Why peers do not admit this node while it is `joining`, and what to do. Absent if they give no reason. */
  readonly joinRefusal?: string | undefined
  /** Why this member cannot get back to its group by itself, and what a person must do. Absent otherwise. */
  readonly needsDecision?: string | undefined
  /** The damage that has stopped this member, until it is repaired. Absent if there is none. */
  readonly damage?: string | undefined
  /** Says that the members' states differ, and that no majority of at least two voters says who is right. Mostly absent. */
  readonly dispute?: string | undefined
  /** Why the last snapshot of the program's own state machine has failed on this member. Absent once one succeeds. */
  readonly snapshotFailure?: string | undefined
  /** Why `digest` of the program's own state machine has failed at the last comparison. Absent once it succeeds. */
  readonly digestFailure?: string | undefined
  /** When this member last compared its whole state with the others', in ms since 1970. Absent if it never has. */
  readonly comparedAt?: number | undefined
  /** Number of times that this node has repaired damaged data of the namespace since `join`. Absent if it never has. */
  readonly repairs?: number | undefined
  /** Number of the command set that the group uses. It rises by itself once all members run a newer version. Absent without a group. */
  readonly commandSet?: number | undefined
  /** Committed version of the group's own state machine. Absent for the key-value store, and without a group. */
  readonly machineVersion?: number | undefined
  /** This member's option `machineVersion`, or 0. Absent for the key-value store, and without a group. */
  readonly knownMachineVersion?: number | undefined
  /** Whether a state machine of your own is wrapped in `ExactlyOnce`. Absent for the key-value store, and if this member cannot tell. */
  readonly machineKind?: 'plain' | 'exactly-once' | undefined
  /** On the leader: peer ids of the members that keep the group from a newer command set. Absent if there are none. */
  readonly outdated?: readonly string[] | undefined
  /** The quota and its usage, as this member has applied them. Absent if the namespace has no quota. */
  readonly quota?: QuotaStatus | undefined
  /** Scheduled backups. Absent if this member lacks the option `backups`, and has not heard from a member that has it. */
  readonly backups?: BackupStats | undefined
  /** Whether the group is idle. Its members then send no heartbeats until there is something to do. */
  readonly quiesced: boolean
  /** Size of this member's log on disk, in bytes. */
  readonly logBytes: number
  /** Number of commands that this member has added to the log as the leader. */
  readonly proposals: number
  /** How long writes took until they were applied, while this member led. */
  readonly applyLatency: LatencyStats
  /** How long the oldest committed entry has waited to be applied on this member, in ms. Absent without a group. */
  readonly applyLagMs?: number | undefined
  /** Number of calls that wait because the group is overloaded: those of this member's handle, and on the leader those of all callers. */
  readonly waitingCalls?: number | undefined
  /** Number of such calls that this member has refused since `join`. */
  readonly refusedCalls?: number | undefined
  /** Number of reads on this member that were confirmed as linearizable. */
  readonly reads: number
  /** Number of times that this member stood for election. */
  readonly elections: number
  /** Number of times that this member got a new leader. */
  readonly leaderChanges: number
  /** Number of snapshots that this member has taken of its state. Checkpoints of the built-in KV count too. */
  readonly snapshotsTaken: number
  /** Number of snapshots that this member has received, because it was too far behind to catch up from the log. */
  readonly snapshotsInstalled: number
  /** A number that rises while this member receives a snapshot and reads it. Absent at other times. */
  readonly snapshotProgress?: number | undefined
  /** How far this member is while it gets a snapshot, or takes long to catch up after its start. Absent at other times. */
  readonly catchUp?: CatchUpProgress | undefined
  /** On the leader, the number of cron jobs that rest because a clock was ahead: see `cron.rewind`. Absent if there are none. */
  readonly cronJobsAhead?: number | undefined
  /** Number of requests that this member refused because the peer had no right to make them. */
  readonly refused: number
  /** Number of Raft messages and snapshots that this member dropped because their sender is not a member. */
  readonly strangers: number
  /** The disk of this member's node, which all its namespaces share. */
  readonly disk?: DiskStats | undefined
  /** Progress of the encryption of this node's disk. */
  readonly atRest?: AtRest | undefined
  /** Earlier memberships that this node keeps, newest first. At most two of them have data. `dropSetAside` deletes them. */
  readonly setAside?: readonly SetAside[] | undefined
  /**
   * On the leader, how far each member is; empty on the others. `match` is the last log entry that the member is known to have. `state` is
   * `replicate`, `snapshot` while the member gets one, or `probe` while the leader finds out how far the member is. `active`: it has
   * responded recently. `catchUp`: how far its snapshot is, in the state `snapshot`.
   */
  readonly progress: ReadonlyArray<{ peer: string, match: number, state: string, active: boolean, catchUp?: CatchUpProgress | undefined }>
  /**
   * Other members that this node is connected to, by peer id, with the round-trip time in ms. It is measured every ten seconds, and null
   * before the first time.
   */
  readonly connections: Readonly<Record<string, number | null>>
}

/** The cause of a node's delay: a blocked event loop, a full thread pool of libuv, or a slow disk. */
export type LateCause = 'event-loop' | 'thread-pool' | 'disk'

/** The delays of a node in the last 30 s. Only delays of 200 ms or more count. A node is late if those of one cause add up to 3 s. */
export interface Lateness {
  /** The cause with the largest sum. */
  readonly cause: LateCause
  /** The cause and its remedy, for people. */
  readonly advice: string
  /** How long the event loop was blocked, in ms. */
  readonly eventLoopMs: number
  /** How long tasks waited for a thread of libuv's pool, in ms. */
  readonly threadPoolMs: number
  /** How long writes that had a thread waited for the disk, in ms. */
  readonly diskMs: number
}

/** Statistics of a node over all its namespaces. */
export interface NodeStats {
  /** Requests that this node serves for other peers. */
  readonly commands: CommandServerStats
  /** Connections for Raft messages between this node and others. */
  readonly links: LinkStats
  /** The disk of the data directory. Absent without one. */
  readonly disk?: DiskStats | undefined
  /** True while a write to that disk is overdue. Otherwise absent. */
  readonly diskStalled?: boolean | undefined
  /** Why this node delays its groups. Absent if it does not. */
  readonly late?: Lateness | undefined
  /** The work of this node as a relay. Absent without the option `relay`. */
  readonly relay?: RelayStats | undefined
  /** How much of each limit in `NodeLimitOptions` is in use now, and how often something was refused because of a limit. */
  readonly used: {
    /** Size of all incomplete frames, in bytes. */
    readonly partialBytes: number
    /** Number of streams that were closed because the incomplete frames exceeded their limit. */
    readonly partialEvicted: number
    /** Number of open command streams of peers. */
    readonly streams: number
    /** Number of requests of peers that this node is working on. */
    readonly requests: number
    /** Size of the Raft messages that wait to be sent, in bytes. */
    readonly queuedBytes: number
    /** Number of requests to join a namespace that were refused. */
    readonly joinsRefused: number
    /** Number of requests of peers that wait for a change or a message. */
    readonly watches: number
    /** Number of such requests that were refused. */
    readonly watchesRefused: number
    /** Number of pages of rows or leases that are being read for peers. */
    readonly scans: number
    /** Number of requests for such pages that were refused. */
    readonly scansRefused: number
    /** Number of calls of this node's clients and HTTP gateway that wait because their group is overloaded. */
    readonly waitingCalls?: number | undefined
    /** Number of such calls that were refused before they were sent. */
    readonly refusedCalls?: number | undefined
  }
}

/** A link between two members that cannot dial each other. */
export interface RelayedLink {
  /** Peer ids of the two members. */
  readonly between: readonly [string, string]
  /** Peer id of the relay that carries their traffic now. */
  readonly relay: string
  /** Peer ids of the other relays that both can use. Without one, the link ends with its relay. */
  readonly spares: readonly string[]
}

/** The work of a relay. Counters start at 0 with the node. */
export interface RelayStats {
  /** Number of connections that the relay carries now. */
  readonly circuits: number
  /** Number of nodes that can be dialed through the relay now. */
  readonly reservations: number
  /** Bytes that the relay has carried. */
  readonly bytes: number
  /** Number of requests that were refused because the peer proved no key. */
  readonly refusedForKey: number
  /** Number of requests that were refused because of `maxCircuits` or `maxReservations`. */
  readonly refusedAtLimit: number
}

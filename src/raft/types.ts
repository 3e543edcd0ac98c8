/**
 * The types of the Raft core.
 *
 * The core is a synchronous state machine, built like etcd's raft. The engine passes messages, ticks and proposals to it. After each call
 * it gets a {@link Ready} with everything that it must do next. The core uses no clock, socket, disk or promise.
 *
 * Indexes and terms are safe integers. Index 0 and term 0 mean "before the first entry".
 */

/**
 * Id of a member: `<peer id>.<incarnation>`. The core does not look into it. A node that lost its disk gets another incarnation, because it
 * is a new member, without the vote and the log of the old one.
 */
export type MemberId = string

/**
 * The kind of an entry. `noop`: the first entry of a term, or a mark (see `Core.mark`). `config`: a {@link Configuration}. `command`: bytes
 * for the state machine.
 */
export type EntryKind = 'command' | 'noop' | 'config'

export interface Entry {
  readonly index: number
  readonly term: number
  readonly kind: EntryKind
  /** Wall-clock time of the leader in ms, never before that of the previous entry. A state machine may use no other time. */
  readonly time: number
  readonly data: Uint8Array
  /** Only with a command: bytes that are stored and replicated with it, but are not for the state machine. */
  readonly note?: Uint8Array | undefined
}

/**
 * The state that must be durable before any message that depends on it leaves (Raft §5, figure 2: persistent state). `commit` is only a
 * hint, and may be too low.
 */
export interface HardState {
  readonly term: number
  readonly vote?: MemberId
  readonly commit: number
}

/**
 * The members of a group. `outgoing` is non-empty only in a joint configuration (Raft §6), where a majority of both `voters` and `outgoing`
 * is needed. `learnersNext` are voters of the outgoing half that become learners when the joint configuration is left. All lists are
 * sorted, without duplicates, and disjoint as in etcd's tracker.
 *
 * `policy` says who may do what with the group. The core does not interpret it. It is part of the configuration so that a truncated entry
 * also takes back its policy, and so that snapshots contain it for any state machine. The same holds for `commandSet`.
 */
export interface Configuration {
  readonly voters: readonly MemberId[]
  readonly outgoing: readonly MemberId[]
  readonly learners: readonly MemberId[]
  readonly learnersNext: readonly MemberId[]
  readonly policy?: string | undefined
  /** Number of the command set that every member must know. It never falls. Absent for the first one. */
  readonly commandSet?: number | undefined
}

export type MemberChange =
  | { readonly op: 'add-voter', readonly member: MemberId } // also promotes a learner
  | { readonly op: 'add-learner', readonly member: MemberId } // also demotes a voter
  | { readonly op: 'remove', readonly member: MemberId }

/** Describes a snapshot, which contains the effect of all entries up to `index`. */
export interface SnapshotMeta {
  readonly index: number
  readonly term: number
  /** Time of the entry at `index`, so that time stays monotonic when the log is empty. */
  readonly time: number
  /** The configuration that was in force at `index`. It is committed. */
  readonly configuration: Configuration
  /** Index of the entry that set `configuration`. */
  readonly configurationIndex: number
  /** Version of a program's own state machine at `index`. Its `restore` always gets it. */
  readonly version?: number | undefined
}

interface Base { readonly from: MemberId, readonly to: MemberId, readonly term: number }

/** `term` is the term after that of the sender, in which it would campaign. A pre-vote changes no member's term or vote. */
export interface PreVote extends Base { readonly type: 'pre-vote', readonly lastIndex: number, readonly lastTerm: number }
/** If granted, `term` is that of the request. If refused, it is that of the sender. */
export interface PreVoteReply extends Base { readonly type: 'pre-vote-reply', readonly granted: boolean }
/** `transfer`: the old leader started this campaign, so voters may grant it although that leader is active. */
export interface Vote extends Base {
  readonly type: 'vote', readonly lastIndex: number, readonly lastTerm: number, readonly transfer: boolean
}
export interface VoteReply extends Base { readonly type: 'vote-reply', readonly granted: boolean }
export interface Append extends Base {
  readonly type: 'append'
  readonly prevIndex: number
  readonly prevTerm: number
  readonly entries: readonly Entry[]
  readonly commit: number
}
/**
 * If successful, `index` is the last index that the append verified. If rejected, it is the refused `prevIndex`, and the hint
 * says where to probe next.
 */
export interface AppendReply extends Base {
  readonly type: 'append-reply'
  readonly index: number
  readonly rejected: boolean
  readonly hintIndex: number
  readonly hintTerm: number
}
/** `commit` is limited to the entries that the follower surely has. `read` is the read round that the reply confirms. */
export interface Heartbeat extends Base { readonly type: 'heartbeat', readonly commit: number, readonly read: number }
/**
 * A new commit index, limited like that of a heartbeat. It gets no response, which would tell the leader nothing new and make up a quarter
 * of all frames under light load. If the message is lost, the next append or heartbeat carries the index.
 */
export interface Commit extends Base { readonly type: 'commit', readonly commit: number }
/** The leader has synced its log up to `index`, and makes a majority with the receiver. It gets no response. See offers.ts. */
export interface Offer extends Base { readonly type: 'offer', readonly index: number }
/** `stored`: the last index that the sender has synced. Absent if it does not say. */
export interface HeartbeatReply extends Base { readonly type: 'heartbeat-reply', readonly read: number, readonly stored?: number }
/** Offers a received and verified snapshot to the core. The engine of the receiver creates this message, so it never travels. */
export interface InstallSnapshot extends Base { readonly type: 'install-snapshot', readonly meta: SnapshotMeta }
export interface TimeoutNow extends Base { readonly type: 'timeout-now' }
/**
 * A follower asks its leader for a read index. `context` is never used twice: it is a counter that starts at a random number in each run.
 */
export interface ReadIndexRequest extends Base { readonly type: 'read-index', readonly context: number }
/** `index` is committed, unless `isOffer` says that it is an {@link Offer}. */
export interface ReadIndexReply extends Base {
  readonly type: 'read-index-reply', readonly context: number, readonly index: number, readonly refused: boolean, readonly isOffer?: true
}
/** The leader stops its heartbeats. A follower stops ticking if its term, last index and commit index are the same as in this message. */
export interface Quiesce extends Base { readonly type: 'quiesce', readonly commit: number }

export type Message =
  | PreVote | PreVoteReply | Vote | VoteReply | Append | AppendReply | Commit | Offer | Heartbeat | HeartbeatReply
  | InstallSnapshot | TimeoutNow | ReadIndexRequest | ReadIndexReply | Quiesce

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader'

/**
 * The engine passes this to `stored()` when a {@link StorageWrite} is durable. `generation` increases with every truncation, installed
 * snapshot and new term. An acknowledgement of an earlier generation is ignored, because its entries may have been replaced since.
 * (etcd and ra had this bug.)
 */
export interface StorageAck { readonly term: number, readonly lastIndex: number, readonly generation: number }

/** Changes that the engine must make durable in one atomic batch, in this order: snapshot, entries, hard state. */
export interface StorageWrite {
  /** Replaces the whole log, which then begins after `snapshot.index`. The engine has already received and verified it. */
  readonly snapshot?: SnapshotMeta
  /** Entries without a gap, or none. They replace all entries from `entries[0].index` on. */
  readonly entries: readonly Entry[]
  readonly hardState?: HardState
  /** False if only `hardState.commit` changed. It needs no sync, and can be written together with a later change. */
  readonly mustSync: boolean
  /** Messages to send when this write is durable. */
  readonly messages: readonly Message[]
  readonly ack: StorageAck
}

/** A request to read entries that are no longer in memory: at most `maxBytes`, starting at `from`. Pass them to `fetched()`. */
export interface LogFetch { readonly to: MemberId, readonly from: number, readonly maxBytes: number }

/**
 * With `index`, which is always committed, the read can be answered when that index is applied. With `refused`, the read was not served and
 * can be retried. With `isHeld`, a quorum has confirmed this leader, but the index waits for an offer: one of the other results follows.
 */
export type ReadResult =
  | { readonly context: number, readonly index: number }
  | { readonly context: number, readonly isHeld: true }
  | { readonly context: number, readonly refused: 'no-leader' | 'leader-changed' | 'not-ready' }

export interface SoftState { readonly role: Role, readonly term: number, readonly leader?: MemberId }

/** Everything that the engine must do next. Each is returned once. Several writes may be in progress, and must become durable in order. */
export interface Ready {
  readonly write?: StorageWrite
  /**
   * Messages that can be sent now, without waiting for the disk. (Ongaro §10.2.1: the leader writes to its disk
   * and sends at the same time.)
   */
  readonly messages: readonly Message[]
  /** Committed entries to apply, in order and without a gap. Only entries that are durable on this node. */
  readonly committed: readonly Entry[]
  readonly reads: readonly ReadResult[]
  readonly fetches: readonly LogFetch[]
  /** Members that need a snapshot. The engine sends its newest one, and then calls `snapshotSent()` or `snapshotFailed()`. */
  readonly snapshots: readonly MemberId[]
  /** Set if the role, term or leader has changed since the last `Ready`. */
  readonly soft?: SoftState
  /** Set if the current configuration has changed: when it is appended, and again when it is committed or truncated. */
  readonly configuration?: { readonly configuration: Configuration, readonly index: number, readonly committed: boolean }
}

export interface RaftOptions {
  readonly id: MemberId
  /** Shortest election timeout in ticks. Each timeout is random, and less than twice as long. */
  readonly electionTicks: number
  readonly heartbeatTicks: number
  /** Maximum bytes of entries in one append. */
  readonly maxAppendBytes: number
  /** Maximum number of appends in flight to one follower, and of their bytes. */
  readonly maxInflight: number
  readonly maxInflightBytes: number
  /** Maximum bytes of uncommitted entries. Proposals beyond it are refused as busy. A single proposal of any size is accepted. */
  readonly maxUncommittedBytes: number
  /** Maximum bytes of committed entries in one `Ready`. */
  readonly maxCommittedBytes: number
  /** Maximum bytes of entries kept in memory. Entries that are not durable or not applied yet are kept in any case. */
  readonly maxCachedBytes: number
  /**
   * Enables lease reads. A member then does not campaign early when the connection to the leader closes, because the leader may be active.
   */
  readonly leaseReads: boolean
  /**
   * Length of a lease in ms of the monotonic clock. Voters refuse votes for `electionTicks` ticks, and the first tick may be short. So a
   * lease is at most `electionTicks - 1` ticks long, minus the tolerated clock drift.
   */
  readonly leaseMs: number
  /** Returns a random number in [0, 1). */
  readonly random: () => number
  /** Returns whether a configuration with this policy closes the log, so that no command may follow it. By default, none does. */
  readonly closes?: (policy: string | undefined) => boolean
  /** Returns whether a member with an empty log should get a snapshot, although the leader still has all entries. Default: never. */
  readonly prefersSnapshot?: () => boolean
  /** Returns whether a voter can be expected to store entries now. Default: never. */
  readonly mayOffer?: (member: MemberId) => boolean
}

/** The state that storage has loaded at start. */
export interface InitialState {
  readonly hardState: HardState
  /** The snapshot before the first entry of the log. Absent if the log starts at index 1. */
  readonly snapshot?: SnapshotMeta
  /**
   * Index and term of the entry before the first one in the log. Both are 0 if the log starts at index 1. The log may start before the
   * snapshot, because compaction keeps some entries.
   */
  readonly prevIndex: number
  readonly prevTerm: number
  /**
   * The last entries of the log, without a gap. They must include the one at `applied`, or begin with the first entry if that one is
   * compacted. The core needs the time of the last entry, so that the time of the next one is not earlier.
   */
  readonly entries: readonly Entry[]
  /**
   * First index and term of each run of entries with equal terms in the whole log, ascending. They give the term of any index without I/O.
   */
  readonly terms: ReadonlyArray<{ readonly index: number, readonly term: number }>
  /** Last index of the whole log (prevIndex when empty). */
  readonly lastIndex: number
  /** The configuration of the snapshot, then every configuration in the log, ascending by index. Empty for a new member that knows none. */
  readonly configurations: ReadonlyArray<{ readonly index: number, readonly configuration: Configuration }>
  /** Last index that the state machine has applied and stored. */
  readonly applied: number
}

/**
 * The state of a member whose quiet group rests. A core that is made from it goes on where the old one stopped. Use it only in the same
 * process: after a restart, a leader does not know whether the others have elected another one.
 */
export interface RestingMember extends InitialState {
  readonly rest: {
    readonly leader: MemberId
    /** Time of the last entry. */
    readonly time: number
    readonly ticks: number
    readonly leaderHeardAt: number
    /** Undefined if this member does not lead. */
    readonly leading: RestingLeader | undefined
  }
}

export interface RestingLeader {
  readonly termStart: number
  /** Number of the last read round. Late replies to earlier rounds must not confirm a new one. */
  readonly round: number
  readonly leaseVoid: boolean
  /** The members that are gone. All others have the whole log. */
  readonly gone: ReadonlyArray<{
    readonly id: MemberId, readonly match: number, readonly isGreeted: boolean, readonly heardAt: number, readonly probeSent: boolean
  }>
}

export interface ProgressView {
  readonly member: MemberId
  readonly state: 'probe' | 'replicate' | 'snapshot'
  readonly match: number
  readonly next: number
  /** The member was heard from within an election timeout. Members of a quiet group send nothing, and count unless they are gone. */
  readonly recentlyActive: boolean
  /** `recentlyActive` is only a presumption: the member has yet to reply to this leader, and still has time for that. */
  readonly isPresumed: boolean
  /** The member takes no entries until it has installed a snapshot. Its `state` is `probe` between two attempts. */
  readonly needsSnapshot?: true
  readonly inflight: number
  readonly learner: boolean
  /** Last heartbeat round that the member has answered. See {@link RaftStatus.round}. */
  readonly answered: number
}

export interface RaftStatus {
  readonly id: MemberId
  readonly role: Role
  readonly term: number
  readonly vote?: MemberId
  readonly leader?: MemberId
  readonly commit: number
  /** Last index that was passed to the state machine. */
  readonly handedOut: number
  /** Last index that the state machine has applied. */
  readonly applied: number
  readonly firstIndex: number
  readonly lastIndex: number
  /** Last index that is durable here. */
  readonly storedIndex: number
  readonly configuration: Configuration
  readonly configurationIndex: number
  /** Whether the current configuration is not committed yet. */
  readonly configurationPending: boolean
  /** The last configuration that is known here to be committed, and its index. */
  readonly committedConfiguration: Configuration
  readonly committedConfigurationIndex: number
  /** Term of the last entry in the log. */
  readonly lastTerm: number
  readonly transferTarget?: MemberId
  readonly quiesced: boolean
  readonly uncommittedBytes: number
  /** The leader's knowledge of each member. Empty on other members. */
  readonly progress: readonly ProgressView[]
  /** Number of the leader's last heartbeat round. If a member later answers a higher one, it was alive after this status was taken. */
  readonly round: number
  /** Whether this member leads and has committed an entry of its own term. Before that, it must not serve reads or change members. */
  readonly termCommitted: boolean
}

/** Why the core refused a proposal, a membership change or a transfer. Nothing has happened, so it is safe to try again. */
export type Refusal =
  | 'not-leader' | 'busy' | 'transferring' | 'change-pending' | 'not-ready'
  | 'stale-configuration' | 'invalid-change' | 'unknown-member' | 'closed'
export type Proposed =
  | { readonly ok: true, readonly index: number, readonly term: number }
  | { readonly ok: false, readonly reason: Refusal, readonly detail: string }

/** Returns whether this node has a working link to the member's node. */
export type LinkCheck = (member: MemberId) => boolean

/** The interface of the core for the engine and the tests. The class `Raft` in raft.ts implements it. */
export interface Core {
  step: (message: Message) => void
  /** One tick. `now`: the engine's monotonic ms, used for lease reads and nothing else. */
  tick: (now: number) => void
  /** Appends one entry for each of `data`, all or none. The result's index is that of the last one. `notes[i]` is for `data[i]`. */
  propose: (data: readonly Uint8Array[], time: number, notes?: ReadonlyArray<Entry['note']>) => Proposed
  /** Reports that a caller on `member` waits for the entry that was proposed last. The member gets an {@link Offer} of it if it may. */
  awaitLast: (member: MemberId) => void
  /**
   * Appends a new configuration. It is a joint one if more than one voter changes. `expectedIndex`: refuse the change unless the present
   * configuration is the one at this index. `policy` and `commandSet` replace those of the group. `changes` may then be empty.
   */
  changeMembers: (changes: readonly MemberChange[], time: number, expectedIndex?: number, policy?: string, commandSet?: number) => Proposed
  /** Appends a mark: an entry that changes no state, and lets all members do something at the same index. See `isMark`. */
  mark: (time: number, data?: Uint8Array) => Proposed
  /**
   * Returns everyone whose messages must be processed: the members of the committed configuration, which is at `index`, and of all later
   * ones in the log. Any of these may turn out to be the group's configuration, and the leader may be a member of only one of them.
   */
  possibleMembers: () => { readonly index: number, readonly members: ReadonlySet<MemberId> }
  /**
   * Transfers leadership to `to`, or to the voter with the most entries. Refuses proposals until the transfer ends, at the latest after an
   * election timeout.
   */
  transfer: (to?: MemberId) => Proposed
  /**
   * Requests a read index for a linearizable read, on any member. The result is in `ready().reads`. `lease`: use the lease if there is one.
   */
  readIndex: (context: number, now: number, lease?: boolean) => void
  /** Whether reads wait for the confirmation of some members, while the others were not asked. */
  readonly isReadRoundPartial: boolean
  /** Asks all members to confirm the reads that wait. */
  widenReadRound: () => void
  /** Sends heartbeats without a tick, if this member leads a group that is not quiet. */
  heartbeat: () => void
  /** Like a transfer without a target, for a leader that cannot read replies. The target campaigns even if it may lack entries. */
  abdicate: () => void
  /** Asks the voters, or the members `among`, for the leader. Call it when this member has started. */
  seekLeader: (among?: readonly MemberId[]) => void
  /**
   * Starts an election now. By default it begins with a pre-vote, which cannot disturb an active leader. With lease reads, nothing happens
   * while a leader is active.
   */
  campaign: (pre?: boolean) => void
  /**
   * Reports that the connection to a member has closed. If it was the leader, a pre-vote starts soon. If it was a
   * follower, the leader probes it again. A quiet leader wakes only if it has lost its majority. `yields`: another member should stand for
   * election first, so this one waits for half an election timeout.
   */
  unreachable: (member: MemberId, yields?: boolean) => void
  /** Reports that a member can be reached again. The leader probes it at once. A quiet leader only greets it, and wakes if it is behind. */
  reachable: (member: MemberId) => void
  snapshotSent: (member: MemberId, index: number) => void
  snapshotFailed: (member: MemberId) => void
  /** Passes the entries of a {@link LogFetch}. An empty list means that they were compacted. */
  fetched: (member: MemberId, from: number, entries: readonly Entry[]) => void
  hasReady: () => boolean
  /** Returns whether, since the last call, a silent member has responded, or a voter has begun or ceased to need a snapshot. */
  takeLivenessChange: () => boolean
  ready: () => Ready
  stored: (ack: StorageAck) => void
  applied: (index: number) => void
  /**
   * Removes the log up to `meta.index - trailing`. Returns the index before the first entry that is left. The
   * snapshot `meta` must be durable.
   */
  compact: (meta: SnapshotMeta, trailing: number) => number
  /** Returns the metadata for a snapshot of the state at `index`, which must be applied and still in the log. */
  snapshotMeta: (index: number) => SnapshotMeta
  /**
   * Whether a leader may stop its heartbeats: nothing is pending, and all members have all entries and know that they are committed.
   * Members that are gone do not count, but a majority must be left. A member is gone from the end of its link until it sends something
   * again, or after a long silence.
   */
  canQuiesce: (isLinked?: LinkCheck) => boolean
  quiesce: (isLinked?: LinkCheck) => void
  wake: () => void
  /** Removes all entries from memory that are stored and applied. They are read from storage if somebody still needs them. */
  dropCache: () => void
  /** Like {@link dropCache}, but keeps the entries that this leader still has to send to a reachable member. */
  dropSent: () => void
  /**
   * Returns the state of a quiet member that waits for nothing, and undefined for any other. Another `Raft` that is made from it replaces
   * this one, which must not be used any more.
   */
  rest: () => RestingMember | undefined
  /** Stops leading or campaigning. Used when the store has failed or the group is closing. */
  stepDown: () => void
  // Fields that are cheaper to read than `status()`.
  readonly id: MemberId
  readonly role: Role
  readonly term: number
  readonly leader: MemberId | undefined
  readonly commit: number
  /** Highest index that this member was offered in this term, because one of its callers waits for it. 0: none. */
  readonly offered: number
  /** Returns the unapplied entries after the index `after`, committed or not. Leader only. */
  unapplied: (after: number) => UnappliedLog
  readonly firstIndex: number
  readonly lastIndex: number
  readonly lastTerm: number
  /** The last index that all members have. Only a leader knows that, and the others report their commit index. */
  readonly replicated: number
  readonly quiesced: boolean
  /**
   * The last configuration in this member's log closes it. Once that configuration is committed, every leader has it and takes no more
   * commands, so the state is final. If it is truncated instead, the log is open again.
   */
  readonly closed: boolean
  status: () => RaftStatus
}

/** The last applied index, and entries that follow it. */
export interface UnappliedLog { readonly applied: number, readonly entries: readonly Entry[] }

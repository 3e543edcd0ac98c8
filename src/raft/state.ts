import { assert, assertIndex } from './assert.js'
import { isVoter } from './configuration.js'
import { ConfigurationHistory } from './configuration-history.js'
import { RaftLog } from './log.js'
import { ReadState } from './read-state.js'
import { Tracker } from './tracker.js'
import type { Configuration, InitialState, LogFetch, MemberId, Message, RaftOptions, ReadResult, Role, SnapshotMeta } from './types.js'

/** A transfer of leadership that is running. `endsAt` is in ticks. */
export interface Transfer { readonly target: MemberId, readonly endsAt: number }

/**
 * The whole state of one member, and the messages that it has not sent yet. Functions in the other modules handle messages and change this
 * state. Each module is named after its part of the protocol.
 */
export class RaftState {
  readonly id: MemberId
  readonly options: RaftOptions
  readonly log: RaftLog
  readonly configurations: ConfigurationHistory

  term: number
  vote: MemberId | undefined
  role: Role = 'follower'
  leader: MemberId | undefined
  /** Leader of this term. Kept even when `leader` is reset because its connection closed, to detect a second leader in one term. */
  termLeader: MemberId | undefined
  /** Last term that is durable on this node. */
  durableTerm: number

  /** Ticks since the start. */
  ticks = 0
  /** Monotonic time in ms, from the last call of the engine. */
  now = 0
  electionElapsed = 0
  electionTimeout = 0
  heartbeatElapsed = 0
  /** Tick of the last message from a leader, or -Infinity. For one election timeout after it, this member refuses votes. */
  leaderHeardAt: number
  /** After the connection to the leader has closed: ticks until the next pre-vote, and the number of tries that are left. */
  hintTicks = 0
  hintTries = 0
  /** Fewest ticks that this member leaves to others before such a try. */
  hintPatience = 0

  /** Highest index that the leader of this term has offered to this member. 0: none. */
  offered = 0

  /** The replies to this candidate or pre-candidate. True: the member has granted its vote. */
  readonly votes = new Map<MemberId, boolean>()

  /** The leader's knowledge of all members. Unused on other members. */
  tracker: Tracker
  /** Index of the first entry of the leader's term, which is a no-op. */
  termStart = 0
  replicatePending = false
  /** A silent member or an unheard voter has responded to this leader, or a voter has begun or ceased to need a snapshot. */
  livenessChanged = false
  transfer: Transfer | undefined
  /**
   * No lease reads in this term any more. A transfer was started, and its target may campaign at any time without waiting for the lease.
   */
  leaseVoid = false

  readonly reads: ReadState
  quiesced = false

  /** Messages to send at once. */
  messages: Message[] = []
  /** Messages to send when the present state is durable. */
  afterDurable: Message[] = []
  readResults: ReadResult[] = []
  fetches: LogFetch[] = []
  snapshotsNeeded: MemberId[] = []
  installing: SnapshotMeta | undefined

  constructor (options: RaftOptions, initial: InitialState) {
    validateOptions(options)
    const { hardState } = initial
    assertIndex(hardState.term, 'the term')
    this.id = options.id
    this.options = options
    this.log = new RaftLog(initial, options.maxCachedBytes)
    this.configurations = new ConfigurationHistory(initial.configurations)
    assert(this.configurations.effective.index <= this.log.lastIndex, 'a configuration is past the end of the log')
    // A founder's log starts with an entry of term 1, which had no election. So nobody has voted in that term.
    this.term = Math.max(hardState.term, this.log.lastTerm)
    this.vote = this.term === hardState.term ? hardState.vote : undefined
    this.durableTerm = hardState.term
    this.tracker = new Tracker(options)
    this.reads = new ReadState(options.random)
    // Before the restart, this member may have confirmed a lease. With lease reads, it refuses votes until that lease has surely ended.
    // There was no leader in the first term.
    this.leaderHeardAt = options.leaseReads && hardState.term > 1 ? 0 : -Infinity
    this.resetElectionTimer()
  }

  get configuration (): Configuration { return this.configurations.effective.configuration }
  /** Whether the current configuration is not committed yet, as far as this member knows. It could still be truncated. */
  get configurationPending (): boolean { return this.configurations.effective.index > this.log.commit }
  get termDurable (): boolean { return this.durableTerm === this.term }
  get isLeader (): boolean { return this.role === 'leader' }
  /** Whether this leader has committed an entry of its term. Before that, it may not know all committed entries (Raft §5.4.2, §8). */
  get termCommitted (): boolean { return this.role === 'leader' && this.log.commit >= this.termStart }

  /**
   * Whether this member is a voter of the current configuration, or of an earlier one that could come back. Until the removal of a member
   * is committed, it may be the only one that can win an election (Ongaro §4.2.2).
   */
  get mayCampaign (): boolean {
    return isVoter(this.configuration, this.id) ||
      (this.configurationPending && this.configurations.from(this.log.commit).some(c => isVoter(c.configuration, this.id)))
  }

  /** Whether a leader was active within the last election timeout. Other members then get no vote, except for a transfer. */
  get hearsLeader (): boolean { return this.role === 'leader' || this.ticks - this.leaderHeardAt < this.options.electionTicks }

  /** Starts a new election timeout. It is random, because members with equal timeouts would campaign together and split the votes. */
  resetElectionTimer (): void {
    this.electionElapsed = 0
    this.electionTimeout = this.options.electionTicks + Math.floor(this.options.random() * this.options.electionTicks)
  }

  /** Sends a message at once. Only for messages that do not depend on durable state. */
  send (message: Message): void { this.messages.push(message) }

  /** Sends a message when the present state is durable. For votes, requests for votes, and acknowledgements of entries. */
  sendAfterDurable (message: Message): void { this.afterDurable.push(message) }

  /** Sends a reply when the term in it is durable, because this member must not return to an earlier term after a crash. */
  respond (message: Message): void {
    if (this.termDurable) this.messages.push(message)
    else this.afterDurable.push(message)
  }
}

const COUNTS = [
  'electionTicks', 'heartbeatTicks', 'maxAppendBytes', 'maxInflight', 'maxInflightBytes', 'maxUncommittedBytes', 'maxCommittedBytes',
  'maxCachedBytes'
] as const

function validateOptions (options: RaftOptions): void {
  const { id, leaseMs, electionTicks, heartbeatTicks, maxInflight } = options
  assert(id.length > 0, 'a member needs an id')
  for (const name of COUNTS) assertIndex(options[name], name)
  assert(heartbeatTicks >= 1, 'a heartbeat takes one tick at least')
  assert(electionTicks > heartbeatTicks,
    `an election timeout of ${electionTicks} ticks is not longer than a heartbeat of ${heartbeatTicks}`)
  assert(maxInflight >= 1, 'at least one append must be allowed in flight')
  assert(leaseMs >= 0, `the lease is ${leaseMs} ms long, but must not be negative`)
}

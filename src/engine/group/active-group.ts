import { checkCommandSet, commandSetOf } from '../../base/command-set.js'
import { GroupFailedError, ProtocolVersionError, StoreCorruptError, StorePoisonedError, asError } from '../../errors.js'
import { LostEntriesError } from '../../raft/assert.js'
import { isMark } from '../../raft/mark.js'
import { farewell } from '../../raft/quiesce.js'
import { corruptError } from '../../storage/damage.js'
import { LivenessChecks } from './liveness-checks.js'
import { ApplyQueue } from './apply-queue.js'
import { GroupMembers } from './group-members.js'
import { GroupSnapshots } from './group-snapshots.js'
import { GroupTicks } from './group-ticks.js'
import { Inbox } from './inbox.js'
import { MessageBatcher } from './message-batcher.js'
import { PendingWrites } from '../loop/pending-writes.js'
import { endedError, Proposals } from './proposals.js'
import { ReadHedge } from './read-hedge.js'
import { Reads } from './reads.js'
import { LeadershipTransfers } from './leadership-transfers.js'
import { firstCandidate } from './successor.js'
import type { HostedMachine } from '../../machine/types.js'
import type { Core, Entry, LogFetch, MemberId, Message, Ready, RestingMember, SoftState } from '../../raft/types.js'
import type { GroupStorage } from '../../storage/types.js'
import type { GroupFrame } from '../../wire/link/types.js'
import type { GroupHost, GroupParts } from './group-host.js'
import type { GroupInit, GroupLimits } from '../loop/options.js'
import type { HostedGroup } from './hosted-group.js'
import type { DurableWrite } from '../loop/pending-writes.js'

/** Number of election timeouts that a read or a leadership transfer may wait for a leader. */
const LEADER_WAIT_TIMEOUTS = 5

/**
 * The working part of a group on this node: the Raft core, and everything that carries out what the core asks for.
 *
 * The path of a write:
 *
 * 1. `proposals` queues it and hands it to `core.propose()`.
 * 2. `core.ready()` returns the messages to the followers, which leave in this turn, and the log entry, which goes to `writes`.
 * 3. When the entry is durable, `onDurable()` tells the core.
 * 4. When it is committed, `applies` hands it to the state machine, and `proposals` resolves the caller's promise.
 *
 * If the core or the state machine throws, this group stops before it can answer anyone. The other groups continue.
 */
export class ActiveGroup {
  readonly owner: HostedGroup
  readonly namespace: string
  readonly clusterId: Uint8Array
  readonly self: MemberId
  readonly core: Core
  readonly storage: GroupStorage
  readonly machine: HostedMachine
  readonly init: GroupInit
  readonly limits: GroupLimits
  readonly writes: PendingWrites
  readonly proposals: Proposals
  readonly reads: Reads
  readonly transfers: LeadershipTransfers
  readonly livenessChecks = new LivenessChecks()
  readonly applies: ApplyQueue
  readonly snapshots: GroupSnapshots
  readonly events: HostedGroup['events']
  readonly counters: HostedGroup['counters']
  /** How long a read or a leadership transfer waits for a leader before it fails. */
  readonly leaderWaitMs: number
  /** Longest time that a new commit index waits for another message to leave with, in ms. */
  readonly commitDelayMs: number
  failure: Error | undefined
  /** Whether the group is in the engine's queue of groups with work. */
  turnRequested = false
  readonly #host: GroupHost
  readonly #ticks: GroupTicks
  readonly #inbox: Inbox
  readonly #messageBatcher: MessageBatcher
  readonly #readHedge: ReadHedge
  readonly #members: GroupMembers
  #softState: SoftState
  /** Term of an election that this member won but has not reported, because it has applied no entry of that term yet. */
  #unannounced: number | undefined
  #ended = false

  constructor (host: GroupHost, { owner, core, plan, limits }: GroupParts) {
    const { init, clusterId } = owner
    this.#host = host
    this.owner = owner
    this.events = owner.events
    this.counters = owner.counters
    this.#ticks = new GroupTicks(this, host, plan)
    this.init = init
    this.limits = limits
    this.core = core
    this.namespace = init.namespace
    this.clusterId = clusterId
    this.self = core.id
    this.storage = init.storage
    this.machine = init.machine
    this.leaderWaitMs = LEADER_WAIT_TIMEOUTS * init.timings.electionMs
    this.writes = new PendingWrites(init.storage)
    this.proposals = new Proposals(init.namespace, limits.maxQueuedProposals, limits.maxUncommittedBytes)
    this.reads = new Reads(init.namespace, this.leaderWaitMs)
    this.transfers = new LeadershipTransfers(init.namespace)
    this.applies = new ApplyQueue(init.machine, init.machine.appliedIndex, {
      applied: (entries, results) => { this.#applied(entries, results) },
      failed: error => { this.fail(error) },
      more: () => { host.requestTurn(this) }
    })
    this.snapshots = new GroupSnapshots(this, host)
    this.#inbox = new Inbox(limits.maxInbox)
    this.commitDelayMs = init.timings.heartbeatMs / 10
    this.#messageBatcher = new MessageBatcher({
      network: host.network, clock: host.clock, clusterId, self: core.id, commitDelayMs: this.commitDelayMs,
      isSeldomUsed: () => this.#ticks.isSeldomUsed,
      becomeQuiet: () => {
        const { isIdle } = this.#ticks
        // Not always, because this also requests a turn.
        if (isIdle) this.run(core => { core.quiesce(this.#ticks.isLinked) })
        return isIdle
      }
    })
    this.#readHedge = new ReadHedge(this, host.clock, this.commitDelayMs)
    this.#members = new GroupMembers(core.id, core.status().configuration, core.possibleMembers())
    this.#softState = { role: core.role, term: core.term, leader: core.leader }
    host.peers.set(owner, this.#members.peers)
    this.#ticks.update()
  }

  /** The group has failed or was closed. It processes and sends nothing any more. */
  get ended (): boolean { return this.#ended }
  get leader (): MemberId | undefined { return this.core.leader }
  get dropped (): number { return this.#inbox.dropped }

  // Input. It is only queued here, and processed in the next turn.

  /** Queues the messages of a frame. Returns false if the frame is not for this member, or its sender is not a member. */
  accept (frame: GroupFrame): boolean {
    if (this.#ended || frame.to !== this.self || frame.from === this.self) return false
    if (!this.checkSender(frame.from)) return false
    // Entries stay in memory until they are applied. A log is received much faster than it is applied.
    const { maxApplyLag, maxApplyLagBytes } = this.limits
    const takesEntries = this.applies.bytes <= maxApplyLagBytes && this.core.commit - this.applies.applied <= maxApplyLag
    for (const message of frame.messages) {
      // Only this node's own engine may report that a snapshot has been received completely.
      const valid = message.type !== 'install-snapshot' && message.from === frame.from && message.to === this.self
      if (valid) this.#inbox.push(message, takesEntries)
    }
    this.#host.requestTurn(this)
    return true
  }

  /** Returns whether messages from `member` are processed. If not, counts and reports the sender. */
  checkSender (member: MemberId): boolean {
    if (this.#members.accepts(member)) return true
    this.counters.strangers++
    // A leader that a majority answers knows all members, so there is nothing to find out about this sender.
    if (this.core.role === 'leader' && !this.core.quiesced) return false
    if (!this.#members.recordUnknownSender(member)) return false
    this.events.push('unknown-sender', member)
    this.#host.requestTurn(this)
    return false
  }

  accepts (member: MemberId): boolean { return this.#members.accepts(member) }

  get trustedPeers (): ReadonlySet<string> { return this.#members.trusted }

  vouch (members: Iterable<MemberId>, index: number): void {
    if (this.#ended || !this.#members.vouch(members, index)) return
    this.#host.peers.set(this.owner, this.#members.peers)
    this.#host.requestTurn(this)
  }

  tickDue (): void {
    this.#ticks.due()
    this.#host.requestTurn(this)
  }

  membersAt (peer: string): MemberId[] { return this.#members.at(peer) }

  /** A link is back. Only a leader needs to know. */
  peerUp (member: MemberId): void { this.run(core => { core.reachable(member) }) }

  /** The link to a leader's member, or to the leader, has closed. */
  peerDown (member: MemberId): void {
    const yields = member === this.core.leader && firstCandidate(this.clusterId, this.core.status(), member) !== this.self
    this.run(core => { core.unreachable(member, yields) })
    if (this.core.role === 'leader') this.events.push('liveness', undefined)
  }

  /**
   * Calls the core between two turns. Its output is carried out in the next turn. Returns undefined if the group has ended, or fails now.
   */
  run<T> (work: (core: Core) => T): T | undefined {
    if (this.#ended) return undefined
    try {
      return work(this.core)
    } catch (thrown) {
      this.fail(asError(thrown))
      return undefined
    } finally {
      this.#host.requestTurn(this)
    }
  }

  // A turn. The engine first calls `work()` of each group, then writes what they have queued, then calls `apply()`.

  work (now: number): void {
    if (this.#ended) return
    try {
      this.#step()
      if (this.core.takeReturn()) this.events.push('liveness', undefined)
      if (this.proposals.queued > 0) this.counters.proposals += this.proposals.submit(this.core, this.#host.clock.wall())
      this.reads.issue(this.core, now)
      this.#ticks.run(now, this.#inbox.length > 0)
      this.#collect()
      this.#installIfPrepared()
      this.#messageBatcher.flush()
      this.#readHedge.watch()
      this.#checkQuietLeader()
      this.#ticks.update()
    } catch (thrown) {
      this.fail(asError(thrown))
    }
    this.#members.clearUnknownSenders()
    if (!this.#ended && (this.#inbox.length > 0 || this.#ticks.isDue || this.reads.issuable)) this.#host.requestTurn(this)
    this.events.flush()
  }

  apply (done: () => boolean): void {
    if (this.#ended) return
    try {
      this.applies.run(done)
      if (this.#ticks.isDoneAgain) this.#becomeQuiet()
      if (this.core.hasReady()) this.#host.requestTurn(this)
    } catch (thrown) {
      this.fail(asError(thrown))
    }
    this.events.flush()
  }

  /** Makes the group quiet in this turn, which saves a timer and another turn. */
  #becomeQuiet (): void {
    this.core.quiesce(this.#ticks.isLinked)
    this.#collect()
    this.#messageBatcher.flush()
    this.#ticks.update()
  }

  /** Sends the messages that had to wait until these writes are durable, and tells the core. */
  onDurable (writes: readonly DurableWrite[]): void {
    if (this.#ended) return
    try {
      for (const { messages, acks, install } of writes) {
        this.#queueMessages(messages)
        for (const ack of acks) this.core.stored(ack)
        if (install !== undefined) void this.#commitInstall()
      }
      this.#messageBatcher.flush()
      // On a follower, there is mostly nothing else to do.
      if (this.core.hasReady()) this.#host.requestTurn(this)
    } catch (thrown) {
      this.fail(asError(thrown))
    }
  }

  #step (): void {
    for (let stepped = 0; stepped < this.#host.options.messagesPerTurn; stepped++) {
      const message = this.#inbox.shift()
      if (message === undefined) return
      this.core.step(message)
      // A farewell does not wake a quiet leader.
      if (message.type === 'pre-vote-reply' && this.core.role === 'leader') this.events.push('liveness', undefined)
    }
  }

  /**
   * Only the end of its link to the leader tells a quiet follower that the leader has died. The link may have closed before the leader's
   * last message was processed.
   */
  #checkQuietLeader (): void {
    const { leader, quiesced, role } = this.core
    if (quiesced && role !== 'leader' && leader !== undefined && !this.#ticks.isLinked(leader)) this.peerDown(leader)
  }

  #collect (): void {
    while (this.core.hasReady()) this.#carryOut(this.core.ready())
  }

  #carryOut ({ soft, configuration, messages, write, committed, reads, fetches, snapshots }: Ready): void {
    // First, because a member that is too old must neither store nor acknowledge what follows.
    if (configuration !== undefined) checkCommandSet(commandSetOf(configuration.configuration))
    if (soft !== undefined) this.#softChanged(soft)
    if (configuration !== undefined) {
      this.#members.update(configuration.configuration, this.core.possibleMembers())
      this.#host.peers.set(this.owner, this.#members.peers)
      this.events.push('configuration', configuration)
    }
    this.#queueMessages(messages)
    // The link to a removed member is closed at the end of this turn. Send it the commit index first, so that it learns of its removal.
    if (configuration !== undefined) this.#messageBatcher.release()
    if (write !== undefined) {
      const install = write.snapshot === undefined ? undefined : this.snapshots.installs.beginWrite(write.snapshot)
      if (write.snapshot !== undefined) this.applies.beginInstall(write.snapshot.index)
      this.writes.add(write, install)
      this.#host.writes.add(this)
    }
    this.applies.push(committed)
    if (reads.length > 0) this.counters.reads += this.reads.handleResults(reads, this.applies.applied)
    for (const fetch of fetches) void this.#fetch(fetch)
    for (const member of snapshots) this.#host.sender.send(this.snapshots, member)
  }

  #queueMessages (messages: readonly Message[]): void {
    for (const message of messages) this.#messageBatcher.push(message)
  }

  #softChanged (soft: SoftState): void {
    const before = this.#softState
    this.#softState = soft
    if (soft.role === 'candidate' && before.role !== 'candidate') this.counters.elections++
    if (soft.leader !== undefined && soft.leader !== before.leader) this.counters.leaderChanges++
    if (soft.role !== 'leader') this.#host.sender.cancel(this.snapshots)
    if (soft.leader !== undefined) this.reads.retry()
    this.transfers.onSoftState(soft)
    this.#unannounced = soft.role === 'leader' ? soft.term : undefined
    if (soft.role !== 'leader') this.events.push('leader', soft)
  }

  #applied (entries: readonly Entry[], results: readonly Uint8Array[]): void {
    const { index, term } = entries[entries.length - 1]
    this.counters.applied += entries.length
    if (this.#softState.role === 'leader') this.owner.latency.add(entries, this.#softState.term, this.#host.clock.wall())
    this.core.applied(index)
    // A node may have thousands of busy groups. And entries that stay for seconds reach V8's old generation.
    this.core.dropSent()
    this.proposals.applied(entries, results)
    this.counters.reads += this.reads.applied(index)
    // Report the new leader only now. Before, its state may lack writes that the previous leader acknowledged, and programs that learn who
    // leads often read from it at once. (NATS had this bug.)
    if (this.#unannounced === term) {
      this.#unannounced = undefined
      this.events.push('leader', this.#softState)
    }
    if (isMark(entries[entries.length - 1])) this.#onMark(index)
    this.snapshots.considerBuild()
    this.snapshots.reportSpareEntries()
    this.events.push('applied', index)
  }

  #onMark (index: number): void {
    const looking = this.init.onMark?.(index)
    if (looking === undefined) return
    this.applies.pause()
    void looking.then(() => { this.applies.resume() })
  }

  #installIfPrepared (): void {
    if (!this.applies.idle) return
    const message = this.snapshots.installs.installMessage()
    if (message === undefined) return
    this.core.step(message)
    this.#collect()
    this.snapshots.installs.dropIfPrepared()
  }

  async #commitInstall (): Promise<void> {
    try {
      const { index, term } = await this.snapshots.installs.commit()
      if (this.#ended) return
      this.core.applied(index)
      this.applies.installed(index)
      this.proposals.replacedBySnapshot(index, term)
      this.counters.reads += this.reads.applied(index)
      this.snapshots.installed()
      this.events.push('applied', index)
      this.#host.requestTurn(this)
    } catch (thrown) {
      this.fail(asError(thrown))
    }
  }

  async #fetch ({ to, from, maxBytes }: LogFetch): Promise<void> {
    try {
      const entries = await this.storage.read(from, maxBytes)
      this.run(core => { core.fetched(to, from, entries) })
    } catch (thrown) {
      this.fail(asError(thrown))
    }
  }

  /**
   * Called when the group has been quiet for a while. Drops its caches. If nothing is under way, it also returns the state of its core, and
   * must not be used any more.
   */
  rest (): RestingMember | undefined {
    if (this.#ended) return undefined
    this.machine.dropCache?.()
    this.core.dropCache()
    this.snapshots.reportSpareEntries()
    // This may be a commit index, which waits for other writes to join.
    this.#host.writes.makeUrgent(this)
    if (this.#isBusy) {
      this.#host.requestTurn(this)
      return undefined
    }
    const resting = this.core.rest()
    if (resting === undefined) return undefined
    this.#readHedge.stop()
    this.#messageBatcher.stop()
    this.#ended = true
    return resting
  }

  /** Whether anything waits for this group, or it for anything. */
  get #isBusy (): boolean {
    const { proposals, applies, snapshots } = this
    return this.turnRequested || this.#inbox.length > 0 || proposals.waiting > 0 || this.#ticks.hasWaitingCalls || !applies.idle ||
      this.#unannounced !== undefined || this.#members.hasGuests || !this.#messageBatcher.isEmpty ||
      snapshots.installs.isBusy || this.#host.writes.has(this) || this.#host.builder.has(snapshots) || this.#host.sender.has(snapshots)
  }

  // Stopping.

  /**
   * Tells the leader that this member stops, and the others if this is the leader of a quiet group. Otherwise, they would notice only when
   * the whole node has stopped, which may wait for them.
   */
  sayFarewell (): void {
    const { core, self } = this
    if (core.leader === undefined || (core.role === 'leader' && !core.quiesced)) return
    const others = core.role === 'leader' ? core.status().configuration.voters.filter(voter => voter !== self) : [core.leader]
    this.#queueMessages(others.map(member => farewell(self, member, core.term)))
    this.#messageBatcher.flush()
  }

  /** Steps down, and takes part in no election any more, while the group finishes its writes before it closes. */
  retire (): void {
    this.sayFarewell()
    this.#ticks.stop()
    this.run(core => { core.stepDown() })
  }

  /** Stops this group for good on this node. Rejects all waiting calls, and drops the messages and writes that are queued. */
  fail (error: Error): void {
    if (this.#ended) return
    const poisoned = error instanceof StorePoisonedError
    const failure = poisoned ? error : groupFailure(this.namespace, error)
    this.failure = failure
    this.#host.log('%s failed: %s', this.namespace, error.stack ?? error.message)
    this.snapshots.installs.fail(failure)
    if (!poisoned) {
      // The node and its links stay, so nothing else would tell the members of a quiet group. No other message leaves.
      this.#messageBatcher.stop()
      this.sayFarewell()
    }
    this.end(failure)
    if (poisoned) {
      try {
        // No message leaves any more. But this node must not report itself as leader.
        this.core.stepDown()
      } catch (thrown) {
        this.#host.log.error('%s: stepping down failed too: %s', this.namespace, asError(thrown).message)
      }
    }
    this.events.push('failed', failure)
    this.events.flush()
  }

  /**
   * Removes the group from all queues of the engine, and rejects all waiting calls. Writes that may still be committed
   * are rejected with `unknown`.
   */
  end (unknown: Error): void {
    if (this.#ended) return
    this.#ended = true
    this.#inbox.clear()
    this.#messageBatcher.stop()
    this.#readHedge.stop()
    this.applies.stop()
    this.#host.writes.remove(this)
    this.#host.ticker.remove(this)
    this.#host.restTimer.end(this.owner)
    this.#host.peers.set(this.owner, new Set())
    this.#host.peers.flush()
    this.#host.sender.cancel(this.snapshots)
    void this.#host.builder.cancel(this.snapshots)
    this.#host.logBudget.set(this.owner, 0)
    const refused = endedError(this.namespace, this.failure)
    this.proposals.end(refused, unknown)
    this.reads.end(this.failure ?? refused)
    this.transfers.end(this.failure ?? refused)
    this.livenessChecks.end(this.failure ?? refused)
  }
}

function groupFailure (namespace: string, error: Error): GroupFailedError {
  const cause = error instanceof LostEntriesError
    ? corruptError(namespace, 'its log lacks entries that it has acknowledged, as an older copy of the data directory does', error)
    : error
  if (cause instanceof StoreCorruptError) return new GroupFailedError(cause.message, { cause })
  return new GroupFailedError(cause instanceof ProtocolVersionError
    ? `${namespace} stopped on this node: ${cause.message}`
    : `${namespace} stopped on this node (${cause.message}): restart the process, and report this if it happens again`, { cause })
}

import { raceSignal } from 'race-signal'
import { UnknownOutcomeError } from '../../errors.js'
import { membersOf } from '../../raft/configuration.js'
import { FRESH_MARK, MARK } from '../../raft/mark.js'
import { Raft } from '../../raft/raft.js'
import { memberId, peerOf } from '../../wire/link/member-id.js'
import { ApplyLatency } from '../loop/apply-latency.js'
import { groupLimits, raftOptions, tickPlan } from '../loop/options.js'
import { ActiveGroup } from './active-group.js'
import { GroupEventQueue } from './group-events.js'
import { takesEntries } from './next-leader.js'
import { endedError } from './proposals.js'
import type { CatchUpProgress } from '../../base/catch-up-progress.js'
import type { StoreCorruptError } from '../../errors.js'
import type { Core, InitialState, MemberChange, MemberId, RaftStatus, RestingMember, UnappliedLog } from '../../raft/types.js'
import type { GroupInit } from '../loop/options.js'
import type { PeerGroup } from '../loop/peers.js'
import type { Resting } from '../loop/rest-timer.js'
import type { GroupCounters, GroupEvents, GroupStats } from '../loop/types.js'
import type { GroupHost } from './active-group.js'
import type { ConfigurationOptions, GroupHandle, GroupUsage, ProposeOptions, ShrinkOptions, WaitOptions } from './group-handle.js'
import type { Trimmable } from './group-snapshots.js'
import type { ProposalResult } from './proposals.js'
import type { BackupStream } from '../snapshots/backup-stream.js'
import type { MemorySnapshot } from '../../storage/group/memory-snapshot.js'

/** A new member gets the log, and does not wait, if snapshots of other namespaces have been in its way for this many ms. */
const LONG_SNAPSHOT_MS = 1_000

/** How long a leader keeps its role during a burst. The others would need as long to replace it, by their timers or its silent links. */
const BLOCKED = { timeouts: 2, ms: 2_500 }

/**
 * One group on this node, from its opening to its end. The layers above the engine know it as a {@link GroupHandle}.
 *
 * The {@link ActiveGroup} that does the work exists only while there is some. A group that has been quiet for a while rests: only its
 * {@link RestingMember} and its counters stay in memory. The next message, call or loss of a member makes a new one, without any I/O.
 */
export class HostedGroup implements GroupHandle, PeerGroup, Resting, Trimmable {
  readonly clusterId: Uint8Array
  readonly self: MemberId
  readonly #host: GroupHost
  readonly #init: GroupInit
  readonly #events = new GroupEventQueue()
  readonly #latency = new ApplyLatency()
  readonly #counters: GroupCounters = {
    strangers: 0, proposals: 0, applied: 0, reads: 0, elections: 0, leaderChanges: 0, snapshotsTaken: 0, snapshotsInstalled: 0,
    snapshotProgress: 0
  }

  #active: ActiveGroup | undefined
  #resting: RestingMember | undefined
  #closing: Promise<void> | undefined

  constructor (host: GroupHost, init: GroupInit, clusterId: Uint8Array, incarnation: string) {
    this.#host = host
    this.#init = init
    this.clusterId = clusterId
    this.self = memberId(init.peerId, incarnation)
  }

  // For the layers above. GroupHandle describes these members.

  get namespace (): string { return this.#init.namespace }
  get failure (): Error | undefined { return this.#active?.failure }
  get confirmedReadIndex (): number { return this.#active?.confirmedReadIndex ?? 0 }
  get majorityRoundTripMs (): number { return this.#active?.majorityRoundTripMs ?? 0 }
  get pendingBytes (): number { return this.#active?.pendingBytes ?? 0 }
  get lastApplyLagMs (): number { return this.#active?.applyLag.lastMs ?? 0 }
  get applyLagMs (): number { return this.#active?.applyLag.oldestMs(this.#host.clock.now()) ?? 0 }
  get resting (): object | undefined { return this.#resting }
  get closed (): boolean { return this.#peek(core => core.closed) }

  propose (commands: readonly Uint8Array[], options?: ProposeOptions): Promise<ProposalResult[]> {
    if (this.#isOver) return Promise.reject(endedError(this.namespace, this.failure))
    return this.wake().propose(commands, options)
  }

  inNextTurn (proposer: () => void): void {
    if (this.#isOver) this.#host.clock.setImmediate(proposer)
    else this.wake().inNextTurn(proposer)
  }

  readIndex ({ signal, lease }: WaitOptions & { lease?: boolean } = {}): Promise<number> {
    if (this.#isOver) return Promise.reject(endedError(this.namespace, this.failure))
    return raceSignal(this.wake().read(lease === true ? 'lease' : 'applied'), signal)
  }

  async confirmLeader (): Promise<void> { await this.#wakeOrThrow().read('confirmed') }

  unapplied (after: number): UnappliedLog { return this.#peek(core => core.unapplied(after)) }

  async changeMembers (changes: readonly MemberChange[], options: ConfigurationOptions = {}): Promise<number> {
    const { signal, expectedIndex, policy, commandSet } = options
    const { clock } = this.#host
    const index = await this.#wakeOrThrow().append(
      core => core.changeMembers(changes, clock.wall(), expectedIndex, policy, commandSet), signal)
    return await raceSignal(this.#whenSettled(index), signal)
  }

  async mark ({ signal, isFresh }: WaitOptions & { isFresh?: boolean } = {}): Promise<number> {
    return await this.#wakeOrThrow().append(core => core.mark(this.#host.clock.wall(), isFresh === true ? FRESH_MARK : MARK), signal)
  }

  stopDamaged (damage: StoreCorruptError): void { this.wake().fail(damage) }

  trustedPeers (): ReadonlySet<string> { return this.wake().trustedPeers }
  vouch (members: Iterable<MemberId>, index: number): void { this.wake().vouch(members, index) }

  standAside (): void { this.wake().standAside() }

  campaign (): void { this.#wakeOrThrow().run(core => { core.campaign() }) }

  async transfer (to?: MemberId, { signal }: WaitOptions = {}): Promise<void> { await this.#wakeOrThrow().transfer(to, signal) }

  async liveMembers ({ signal, skips }: Parameters<GroupHandle['liveMembers']>[0] = {}): Promise<ReadonlySet<MemberId>> {
    return await this.#wakeOrThrow().liveMembers(signal, skips)
  }

  async snapshot ({ signal }: WaitOptions = {}): Promise<void> { await this.#wakeOrThrow().snapshot(signal) }

  snapshotProgressOf (member: MemberId): CatchUpProgress | undefined { return this.#active?.snapshotProgressOf(member) }

  async salvage (id: string): Promise<MemorySnapshot> { return await this.wake().salvage(id) }

  async streamBackup (): Promise<BackupStream | undefined> { return await this.#wakeOrThrow().streamBackup() }

  async shrinkLog (options: ShrinkOptions): Promise<void> { if (!this.#isOver) await this.wake().shrinkLog(options) }

  usage (): GroupUsage {
    const { machine: { appliedIndex, durableIndex }, storage } = this.#init
    return { bytes: storage.snapshots().reduce((sum, { storedBytes }) => sum + storedBytes, storage.logBytes), appliedIndex, durableIndex }
  }

  status (): RaftStatus { return this.#peek(core => core.status()) }

  stats (): GroupStats {
    const { machine, storage } = this.#init
    return {
      ...this.#counters,
      applyLatency: { counts: [...this.#latency.counts], sum: this.#latency.sum },
      logBytes: storage.logBytes,
      appliedIndex: machine.appliedIndex,
      durableIndex: machine.durableIndex
    }
  }

  /** See `Engine.noteCall`. Returns false if this member leads, and should no longer. */
  leadWhileBlocked (blockedMs: number): boolean {
    if (!this.isLeading || this.ended) return true
    const keepsLead = blockedMs < Math.min(BLOCKED.timeouts * this.#init.timings.electionMs, BLOCKED.ms)
    if (keepsLead) this.#active?.runWhileBlocked(core => { core.heartbeat() })
    else this.wake().runWhileBlocked(core => { core.abdicate() })
    return keepsLead
  }

  addEventListener<K extends keyof GroupEvents> (type: K, listener: (event: GroupEvents[K]) => void): void {
    this.#events.add(type, listener)
  }

  removeEventListener<K extends keyof GroupEvents> (type: K, listener: (event: GroupEvents[K]) => void): void {
    this.#events.remove(type, listener)
  }

  async close ({ handOver, signal }: WaitOptions & { handOver?: boolean } = {}): Promise<void> {
    this.#closing ??= this.wake().close(handOver === true, signal)
    await this.#closing
  }

  // For the engine.

  /** Starts to work with the state that storage has loaded. */
  start (initial: InitialState): void { this.#activate(initial) }

  /** Returns the active group. Makes one if the group rests. */
  wake (): ActiveGroup {
    if (this.#active !== undefined) return this.#active
    const active = this.#activate(this.#resting as RestingMember)
    this.#resting = undefined
    // The call that has woken the group may need no tick. Nothing else would let it rest again then.
    this.#host.restTimer.begin(this)
    return active
  }

  rest (): boolean {
    const resting = this.#active?.rest()
    if (resting === undefined) return this.ended
    this.#resting = resting
    this.#active = undefined
    return true
  }

  get ended (): boolean { return this.#active?.ended === true }
  get isResting (): boolean { return this.#resting !== undefined }
  get isLeading (): boolean { return this.#resting === undefined ? this.wake().isLeading : this.#resting.rest.leading !== undefined }
  get leader (): MemberId | undefined { return this.#resting?.rest.leader ?? this.wake().leader }

  membersAt (peer: string): MemberId[] {
    if (this.#resting === undefined) return this.wake().membersAt(peer)
    const { configuration } = this.#resting.configurations[this.#resting.configurations.length - 1]
    return membersOf(configuration).filter(member => peerOf(member) === peer)
  }

  // A link between two followers means nothing to them. Most groups of a node return here when a peer dies or comes back.
  peerUp (member: MemberId): void { if (this.isLeading) this.wake().peerUp(member) }
  peerDown (member: MemberId): void { if (this.isLeading || this.leader === member) this.wake().peerDown(member) }

  trimLog (): void { this.wake().trimLog() }

  get #isOver (): boolean { return this.ended || this.#closing !== undefined }

  /** Returns the active group for a call. Throws if the group has ended or is closing. */
  #wakeOrThrow (): ActiveGroup {
    if (this.#isOver) throw endedError(this.namespace, this.failure)
    return this.wake()
  }

  /** Reads the state of the core, without an end to the rest. */
  #peek<T> (read: (core: Core) => T): T {
    return this.#resting === undefined ? this.wake().peek(read) : read(this.#makeCore(this.#resting))
  }

  /**
   * Resolves when the membership change at `index` is complete. A change that needs a joint configuration (Raft §6) is complete when the
   * group has left that configuration again.
   */
  async #whenSettled (index: number): Promise<number> {
    const settled = (): number | undefined => {
      const { configuration, configurationIndex, configurationPending } = this.status()
      return configuration.outgoing.length === 0 && !configurationPending ? Math.max(index, configurationIndex) : undefined
    }
    const now = settled()
    if (now !== undefined) return now
    return await new Promise((resolve, reject) => {
      const events = this.#events
      const look = (): void => {
        const now = settled()
        if (now === undefined && !this.ended) return
        for (const type of ['configuration', 'failed', 'closed'] as const) events.remove(type, look)
        if (now !== undefined) resolve(now)
        else {
          reject(new UnknownOutcomeError(
            `${this.namespace} stopped on this node during a membership change: the change at index ${index} is committed, ` +
            'and the other members complete it'))
        }
      }
      for (const type of ['configuration', 'failed', 'closed'] as const) events.add(type, look)
    })
  }

  #activate (state: InitialState | RestingMember): ActiveGroup {
    const init = this.#init
    this.#active = new ActiveGroup(this.#host, {
      owner: this, init, clusterId: this.clusterId, core: this.#makeCore(state), plan: tickPlan(init.timings), limits: groupLimits(init),
      events: this.#events, counters: this.#counters, latency: this.#latency
    })
    return this.#active
  }

  #makeCore (state: InitialState | RestingMember): Core {
    const init = this.#init
    const options = raftOptions(this.self, tickPlan(init.timings), init, groupLimits(init), this.#host.random)
    const mayOffer: typeof options.mayOffer = member => takesEntries(this.#host.facts, member)
    return new Raft({ ...options, prefersSnapshot: () => this.#prefersSnapshot(), mayOffer }, state)
  }

  #prefersSnapshot (): boolean {
    const [{ machine, storage, namespace }, { builder, sender, clock }] = [this.#init, this.#host]
    return machine.isLogMoreWork?.({ after: 0, bytes: storage.logBytes, baseBytes: 0 }) === true &&
      ![builder, sender].some(queue => queue.isTakenSince(clock.now() - LONG_SNAPSHOT_MS, namespace))
  }
}

import { raceSignal } from 'race-signal'
import { UnknownOutcomeError, asError } from '../../errors.js'
import { endedError } from './proposals.js'
import { refusalError } from './refusals.js'
import { successor } from './successor.js'
import type { StoreCorruptError } from '../../errors.js'
import type { Core, MemberChange, MemberId, Proposed, RaftStatus } from '../../raft/types.js'
import type { ActiveGroup } from './active-group.js'
import type { GroupHost } from './group-host.js'
import type { HostedGroup } from './hosted-group.js'
import type { ProposalResult } from './proposals.js'
import type { ConfigurationOptions, GroupEvents, GroupHandle, GroupStats, WaitOptions } from '../loop/types.js'

/** Implements {@link GroupHandle} for the service and formation layers. */
export class Handle implements GroupHandle {
  readonly #open: HostedGroup
  readonly #host: GroupHost
  #closing: Promise<void> | undefined

  constructor (group: HostedGroup, host: GroupHost) {
    this.#open = group
    this.#host = host
  }

  get namespace (): string { return this.#open.init.namespace }
  get clusterId (): Uint8Array { return this.#open.clusterId }
  get self (): MemberId { return this.#open.self }
  get failure (): Error | undefined { return this.#open.failure }
  get closed (): boolean { return this.#open.peek(core => core.closed) }

  propose (commands: readonly Uint8Array[], { signal }: WaitOptions = {}): Promise<ProposalResult[]> {
    const refusal = this.#refusal()
    if (refusal !== undefined) return Promise.reject(refusal)
    if (commands.length === 0) return Promise.resolve([])
    this.#host.requestTurn(this.#group)
    return this.#group.proposals.enqueue(commands, signal)
  }

  readIndex ({ signal, lease }: WaitOptions & { lease?: boolean } = {}): Promise<number> {
    if (this.#isOver) return Promise.reject(endedError(this.namespace, this.failure))
    this.#host.requestTurn(this.#group)
    return this.#group.reads.add(this.#host.clock.now(), lease === true, signal)
  }

  async changeMembers (changes: readonly MemberChange[], options: ConfigurationOptions = {}): Promise<number> {
    const { signal, expectedIndex, policy, commandSet } = options
    const { clock } = this.#host
    const index = await this.#append(core => core.changeMembers(changes, clock.wall(), expectedIndex, policy, commandSet), signal)
    return await raceSignal(this.#whenSettled(index), signal)
  }

  async mark ({ signal }: WaitOptions = {}): Promise<number> {
    return await this.#append(core => core.mark(this.#host.clock.wall()), signal)
  }

  stopDamaged (damage: StoreCorruptError): void { this.#group.fail(damage) }

  accepts (member: MemberId): boolean { return this.#group.accepts(member) }
  trustedPeers (): ReadonlySet<string> { return this.#group.trustedPeers }
  vouch (members: Iterable<MemberId>, index: number): void { this.#group.vouch(members, index) }

  campaign (): void {
    this.#assertOpen()
    this.#group.run(core => { core.campaign() })
  }

  async transfer (to?: MemberId, { signal }: WaitOptions = {}): Promise<void> {
    this.#assertOpen()
    await this.#transfer(to, signal)
  }

  async liveMembers ({ signal }: WaitOptions = {}): Promise<ReadonlySet<MemberId>> {
    this.#assertOpen()
    const group = this.#group
    const asked = group.run(core => {
      // The members of a quiet group send nothing, so wake them up to get responses.
      core.wake()
      return group.livenessChecks.start(core, this.#host.clock.now() + group.init.timings.electionMs)
    })
    if (asked === undefined) throw endedError(this.namespace, this.failure)
    return await raceSignal(asked, signal)
  }

  async snapshot ({ signal }: WaitOptions = {}): Promise<void> {
    this.#assertOpen()
    await raceSignal(this.#host.builder.request(this.#group.snapshots), signal)
  }

  status (): RaftStatus { return this.#open.peek(core => core.status()) }

  stats (): GroupStats {
    const { counters, latency, init: { machine, storage } } = this.#open
    return {
      ...counters,
      applyLatency: { counts: [...latency.counts], sum: latency.sum },
      logBytes: storage.logBytes,
      appliedIndex: machine.appliedIndex,
      durableIndex: machine.durableIndex
    }
  }

  addEventListener<K extends keyof GroupEvents> (type: K, listener: (event: GroupEvents[K]) => void): void {
    this.#open.events.add(type, listener)
  }

  removeEventListener<K extends keyof GroupEvents> (type: K, listener: (event: GroupEvents[K]) => void): void {
    this.#open.events.remove(type, listener)
  }

  async close (options: WaitOptions & { handOver?: boolean } = {}): Promise<void> {
    this.#closing ??= this.#close(options)
    await this.#closing
  }

  /** Has the core append an entry. Resolves with its index once it is applied. */
  async #append (ask: (core: Core) => Proposed, signal: AbortSignal | undefined): Promise<number> {
    this.#assertOpen()
    signal?.throwIfAborted()
    const { index, term } = this.#runOrThrow(ask)
    await this.#group.proposals.track(index, term, signal)
    return index
  }

  async #transfer (to: MemberId | undefined, signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted()
    this.#runOrThrow(core => core.transfer(to))
    await raceSignal(this.#group.transfers.wait(this.#host.clock.now() + this.#group.leaderWaitMs), signal)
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
      const { events } = this.#open
      const look = (): void => {
        const now = settled()
        if (now === undefined && !this.#open.ended) return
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

  /** Makes a request to the core. Throws an error with the reason if the core refuses it. */
  #runOrThrow (ask: (core: Core) => Proposed): Proposed & { ok: true } {
    const proposed = this.#group.run(ask)
    if (proposed === undefined) throw endedError(this.namespace, this.failure)
    if (!proposed.ok) throw refusalError(this.namespace, proposed.reason, proposed.detail, this.#group.core.leader)
    return proposed
  }

  /** The working group. */
  get #group (): ActiveGroup { return this.#open.group }

  get #isOver (): boolean { return this.#open.ended || this.#closing !== undefined }

  #assertOpen (): void {
    if (this.#isOver) throw endedError(this.namespace, this.failure)
  }

  /** Returns an error if a write cannot even be queued. */
  #refusal (): Error | undefined {
    if (this.#isOver) return endedError(this.namespace, this.failure)
    const { core, applies, limits } = this.#group
    if (core.role !== 'leader') return refusalError(this.namespace, 'not-leader', '', core.leader)
    // Committed entries stay in memory until they are applied. A slow state machine must slow down its writers, not fill the memory.
    const lag = core.commit - applies.applied
    if (lag <= limits.maxApplyLag && applies.bytes <= limits.maxApplyLagBytes) return undefined
    return refusalError(this.namespace, 'busy', `${lag} committed log entries (${applies.bytes} bytes) are not applied yet`, core.leader)
  }

  async #close ({ handOver, signal }: WaitOptions & { handOver?: boolean }): Promise<void> {
    const group = this.#group
    const to = handOver === true && !group.ended && group.core.role === 'leader' ? successor(group.clusterId, this.status()) : undefined
    if (to !== undefined) {
      try {
        await this.#transfer(to, signal)
      } catch (thrown) {
        // Closing goes on: without a hand-over, the other members elect a new leader after an election timeout.
        this.#host.log('%s: could not hand over leadership before closing: %s', this.namespace, asError(thrown).message)
      }
    }
    if (!group.ended) await this.#windDown()
    await this.#host.builder.cancel(group.snapshots)
    await group.applies.applySettled()
    try {
      await group.machine.close()
    } catch (thrown) {
      if (group.failure === undefined) throw thrown
      this.#host.log('%s: could not close the state machine after the group had failed: %s', this.namespace, asError(thrown).message)
    } finally {
      this.#host.groupClosed(this.#open)
      group.events.push('closed', undefined)
      group.events.flush()
    }
  }

  /** Finishes the writes and the snapshot installation in progress, and starts nothing new. */
  async #windDown (): Promise<void> {
    const group = this.#group
    group.retire()
    await group.snapshots.installs.stop()
    await this.#host.builder.cancel(group.snapshots)
    await this.#host.writes.settled(group)
    // Once more, because this member has still replied to the leader since the first time.
    if (!group.ended) group.sayFarewell()
    group.end(new UnknownOutcomeError(
      `${this.namespace} was closed on this node before the write was committed: it may still be committed, so read before trying again`))
  }
}

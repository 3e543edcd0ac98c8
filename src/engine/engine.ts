import { systemClock } from '../base/async/clock.js'
import { machineVersionOf } from '../base/machine-version.js'
import { byteString } from '../base/bytes.js'
import { commandSetOf } from '../base/command-set.js'
import { ClosedError, InvalidArgumentError, StorePoisonedError, asError } from '../errors.js'
import type { StoreIdentityError } from '../errors.js'
import { Scheduler } from '../scheduling/scheduler.js'
import { StepQueue } from '../scheduling/step-queue.js'
import { SharedBudget } from '../base/memory/shared-budget.js'
import { LongTurn } from './loop/long-turn.js'
import { RestTimer } from './loop/rest-timer.js'
import { HostedGroup } from './group/hosted-group.js'
import { defaultEngineOptions } from './loop/options.js'
import { Peers } from './loop/peers.js'
import { SnapshotBuilder } from './snapshots/snapshot-builder.js'
import { SnapshotSendQueue } from './snapshots/snapshot-send-queue.js'
import { Ticker } from './loop/ticker.js'
import { WriteQueue } from './loop/write-queue.js'
import { silentLog } from '../base/log.js'
import { UNLIMITED_ROOM } from '../storage/room.js'
import type { OutgoingStream } from './snapshots/outgoing-stream.js'
import type { Configuration, InitialState } from '../raft/types.js'
import type { Clock } from '../base/async/clock.js'
import type { Log } from '../base/log.js'
import type { NodeFacts } from '../base/group-safety.js'
import type { NodeRoom } from '../storage/room.js'
import type { OrderedStore } from '../storage/types.js'
import type { Network, NetworkHandler, SnapshotOffer } from '../wire/link/types.js'
import type { ActiveGroup, GroupHost } from './group/active-group.js'
import type { GroupHandle } from './group/group-handle.js'
import type { GroupSnapshots, Trimmable } from './group/group-snapshots.js'
import type { EngineInit, EngineOptions, GroupInit } from './loop/options.js'
import type { PeerGroup } from './loop/peers.js'
import type { Resting } from './loop/rest-timer.js'

export interface EngineStats {
  readonly turns: number
  /** Number of batches written to the store. */
  readonly batches: number
  /** Number of frames dropped because their group or member is not on this node, or their sender is not a member. */
  readonly framesRefused: number
  /** Number of groups that tick. The others are quiet. */
  readonly ticking: number
  /** Number of groups that have been quiet for so long that they rest. See {@link HostedGroup}. */
  readonly resting: number
}

/** Follows the work of an {@link Engine}. */
export interface EngineObserver {
  /** The known trouble of this node and its neighbours, which decides who should lead next. */
  readonly facts: NodeFacts
  /** Called in each turn, which may begin a write or change the neighbours. */
  onTurn: () => void
  /** Called when the link to a peer has gone up or down. */
  onLink: (peer: string) => void
}

/**
 * Runs all groups of a node in one loop. In each turn:
 *
 * 1. Every group that has work processes its messages and its tick, sends messages and queues its writes.
 * 2. The writes of all groups go to disk as one batch.
 * 3. The groups apply the entries that are committed, and resolve the promises of their callers. If the node is busy, each does that in
 *    the steps of its namespace.
 *
 * Writes that are queued while a batch is on its way to the disk form the next batch.
 */
export class Engine implements GroupHost {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: () => number
  readonly network: Network
  readonly log: Log
  readonly options: EngineOptions
  readonly writes: WriteQueue
  readonly ticker: Ticker<ActiveGroup>
  readonly restTimer: RestTimer<Resting>
  readonly peers: Peers<PeerGroup>
  readonly builder: SnapshotBuilder<GroupSnapshots>
  readonly sender: SnapshotSendQueue<GroupSnapshots>
  readonly logBudget: SharedBudget<Trimmable>
  readonly keepingStreams = new Set<OutgoingStream>()
  readonly room: NodeRoom
  observer: EngineObserver | undefined
  readonly #store: OrderedStore
  readonly #onFailure: ((error: Error) => void) | undefined
  readonly #groups = new Map<string, HostedGroup>()
  /** Cluster ids of the groups that are being opened. */
  readonly #opening = new Set<string>()
  /** The work of each group counts as one step. */
  readonly #groupsWithWork = new StepQueue<ActiveGroup>(1)
  /** The groups that enter that queue when the next turn begins, so that none works twice in a turn. */
  #requesters: ActiveGroup[] = []
  #isScheduled = false
  readonly #longTurn: LongTurn
  #isInTurn = false
  #started = false
  #stopped = false
  #failure: Error | undefined
  #turns = 0
  #framesRefused = 0

  constructor ({ store, network, clock, scheduler, random, logger, options, room = UNLIMITED_ROOM, onFailure }: EngineInit) {
    this.room = room
    this.#store = store
    this.#onFailure = onFailure
    this.network = network
    this.clock = clock ?? systemClock
    this.scheduler = scheduler ?? new Scheduler(this.clock)
    this.random = random ?? Math.random
    this.log = logger ?? silentLog
    this.options = { ...defaultEngineOptions, ...options }
    this.ticker = new Ticker(this.clock, this.options.tickGrainMs)
    this.#longTurn = new LongTurn(this.clock, blockedMs => {
      const pings = [...this.#groups.values()].map(group => group.leadWhileBlocked(blockedMs)).every(Boolean)
      network.flushWhileBlocked?.({ pings })
    })
    this.restTimer = new RestTimer(this.clock)
    this.peers = new Peers(network, this.clock, this.options)
    this.builder = new SnapshotBuilder(this.clock, this.options.snapshotBuilds, this.log)
    this.sender = new SnapshotSendQueue(network, this.clock, this.options.snapshotSends, this.log)
    this.logBudget = new SharedBudget(this.options.spareEntries, group => { group.trimLog() })
    this.writes = new WriteQueue(store, this.clock, {
      onBatchDurable: () => {
        network.flush?.()
        if (this.writes.isUrgent) this.#schedule()
      },
      onStoreFailure: error => { this.#onStoreFailure(error) }
    })
  }

  /** Why the engine has halted, if it has. Every group has stopped then, and none can be opened. */
  get failure (): Error | undefined { return this.#failure }

  stats (): EngineStats {
    const resting = [...this.#groups.values()].filter(({ isResting }) => isResting).length
    return { turns: this.#turns, batches: this.writes.batches, framesRefused: this.#framesRefused, ticking: this.ticker.active, resting }
  }

  /** Starts processing frames and timers. */
  start (): void {
    if (this.#started) return
    this.#started = true
    this.#store.onFailure(error => { this.#onStoreFailure(error) })
    if (this.#store.failure !== undefined) this.#onStoreFailure(this.#store.failure)
    this.network.setHandler(this.#handler)
  }

  /** Closes every group. This does not hand over leadership. To do so, close the groups first. */
  async stop (): Promise<void> {
    await Promise.all(this.groups().map(async handle => { await handle.close() }))
    this.#stopped = true
    this.ticker.stop()
    this.restTimer.stop()
    this.peers.stop()
    this.builder.stop()
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.stop() }

  groups (): GroupHandle[] { return [...this.#groups.values()] }

  /** Ends the outgoing stream with the oldest view of the store. Its member gets a new one. Resolves with false if there is none. */
  async endOldestStream (reason: Error): Promise<boolean> {
    const oldest = [...this.keepingStreams].sort((a, b) => a.openedAt - b.openedAt).at(0)
    await oldest?.release(reason)
    return oldest !== undefined
  }

  /** Returns the size of the entries of all groups that will take more disk space than they have now. */
  pendingBytes (): number {
    let bytes = 0
    for (const group of this.#groups.values()) bytes += group.pendingBytes
    return bytes
  }

  /** Returns the groups that this node leads. */
  ledGroups (): GroupHandle[] {
    return [...this.#groups.values()].filter(({ isLeading, ended }) => isLeading && !ended)
  }

  /** Returns the open group with this cluster id. */
  groupOf (clusterId: Uint8Array): GroupHandle | undefined { return this.#groupFor(clusterId) }

  /** Peer ids of all nodes that have members of this node's groups. */
  get neighbours (): ReadonlySet<string> { return this.peers.all }

  /**
   * Loads a group from its storage, opens its state machine and starts taking part in the group. Formation must have written the group's
   * identity to the storage.
   *
   * @throws StoreCorruptError if the stored data contradicts itself, InvalidArgumentError if the group is open already or has no identity
   */
  async openGroup (init: GroupInit): Promise<GroupHandle> {
    this.#assertRunning(init.namespace)
    const { identity } = init.storage
    if (identity === undefined) {
      throw new InvalidArgumentError(`${init.namespace} has no identity on this node: form or join the group first`)
    }
    const key = byteString(identity.clusterId)
    if (this.#groups.has(key) || this.#opening.has(key)) {
      throw new InvalidArgumentError(`${init.namespace} is open on this node already: close it first`)
    }
    this.#opening.add(key)
    try {
      const hosted = new HostedGroup(this, init, identity.clusterId, identity.incarnation)
      await this.#load(hosted, init)
      this.#groups.set(key, hosted)
      hosted.wake().run(core => { core.seekLeader() })
      return hosted
    } finally {
      this.#opening.delete(key)
    }
  }

  /**
   * Call it for each call of the program. A burst of them in one turn of the event loop can take seconds. Meanwhile, the groups that
   * this node leads go on sending heartbeats. If the burst lasts too long, they hand over, because a blocked leader serves nobody.
   */
  noteCall (): void { if (!this.#isInTurn && !this.#stopped) this.#longTurn.check() }

  requestTurn (group: ActiveGroup): void {
    if (group.turnRequested) return
    group.turnRequested = true
    this.#requesters.push(group)
    this.#schedule()
  }

  get facts (): NodeFacts | undefined { return this.observer?.facts }

  groupClosed (clusterId: Uint8Array): void { this.#groups.delete(byteString(clusterId)) }

  async #load (group: HostedGroup, { namespace, storage, machine, checkConfiguration }: GroupInit): Promise<void> {
    const newest = storage.snapshots()[0]
    if (machine.isInStore !== true && storage.base?.index !== newest?.meta.index) {
      throw new InvalidArgumentError(`${namespace} has data of the built-in key-value store: join it without the option "machine"`)
    }
    if (newest !== undefined) checkConfiguration?.(newest.meta.configuration)
    const applied = await machine.open(newest === undefined ? undefined : { meta: newest.meta, source: () => storage.openSnapshot(newest) })
    try {
      const initial = await storage.initial(applied)
      this.#assertRunning(namespace)
      for (const { configuration } of initial.configurations.slice(-1)) checkConfiguration?.(configuration)
      machine.setCommandSet?.(appliedCommandSet(initial))
      machine.setVersion?.(machineVersionOf(appliedConfiguration(initial) ?? {}))
      group.start(initial)
    } catch (thrown) {
      await machine.close().catch((error: unknown) => {
        this.log.error('%s could not be opened, and then its state machine could not be closed: %s', namespace, asError(error).message)
      })
      throw thrown
    }
  }

  /** Schedules one turn after the I/O of this round of the event loop, however often it is called. */
  #schedule (): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.scheduler.control(this.#turn)
  }

  readonly #turn = (): void => {
    if (this.#stopped) return
    this.#isScheduled = false
    this.#turns++
    this.#isInTurn = true
    const now = this.clock.now()
    const worked: ActiveGroup[] = []
    const queue = this.#groupsWithWork
    for (const group of this.#requesters) queue.push(group.namespace, group, this.scheduler.weightOf(group.namespace))
    this.#requesters = []
    while (queue.length > 0) {
      const group = queue.shift()
      queue.charge(1)
      group.turnRequested = false
      group.work(now)
      worked.push(group)
      if (this.#groupsWithWork.length > 0 && this.scheduler.isRoundOver) break
    }
    // First, so that the followers write to their disks while this node writes to its own.
    this.network.flush?.()
    this.peers.flush()
    this.writes.flush()
    this.observer?.onTurn()
    for (const group of worked) {
      if (group.isApplyQueued) continue
      if (group.canApply && group.share.isOver) this.#queueApply(group)
      else this.#apply(group)
    }
    this.#isInTurn = false
    if (queue.length > 0) this.#schedule()
  }

  #apply (group: ActiveGroup): void {
    if (group.apply()) this.#queueApply(group)
  }

  #queueApply (group: ActiveGroup): void {
    group.isApplyQueued = true
    group.share.run(() => {
      group.isApplyQueued = false
      this.#isInTurn = true
      this.#apply(group)
      this.#isInTurn = false
    })
  }

  /**
   * Stops every group. After a failed write it is unknown what is on disk, so this node must send no message that
   * depends on the store any more.
   */
  #onStoreFailure (error: Error): void {
    const failure = error instanceof StorePoisonedError
      ? error
      : new StorePoisonedError(
        `writing to the store failed (${error.message}), so every group of this node has stopped: fix the cause and restart the process`,
        { cause: error })
    this.halt(failure)
  }

  /** Stops every group for good, without a last message or write. */
  halt (failure: StorePoisonedError | StoreIdentityError): void {
    if (this.#failure !== undefined) return
    this.#failure = failure
    this.writes.fail()
    for (const group of [...this.#groups.values()]) group.wake().fail(failure)
    this.#onFailure?.(failure)
  }

  #assertRunning (namespace: string): void {
    if (this.#failure !== undefined) throw this.#failure
    if (!this.#started || this.#stopped) {
      throw new ClosedError(`cannot open ${namespace}: the engine ${this.#stopped ? 'has stopped' : 'has not been started'}`)
    }
  }

  #groupFor (clusterId: Uint8Array): HostedGroup | undefined {
    const group = this.#stopped ? undefined : this.#groups.get(byteString(clusterId))
    return group?.ended === false ? group : undefined
  }

  readonly #handler: NetworkHandler = {
    onFrame: frame => {
      if (this.#groupFor(frame.clusterId)?.wake().accept(frame) !== true) this.#framesRefused++
    },
    onPeerUp: peer => {
      this.observer?.onLink(peer)
      this.peers.up(peer)
    },
    onPeerDown: peer => {
      this.observer?.onLink(peer)
      this.peers.down(peer)
    },
    onSnapshotOffer: async offer => await this.#groupOffered(offer)?.stageSnapshot(offer),
    onSnapshotReceived: async offer => { await this.#groupOffered(offer)?.snapshotReceived(offer) }
  }

  /** The group that a snapshot is offered to, if its member is on this node. */
  #groupOffered (offer: SnapshotOffer): ActiveGroup | undefined {
    const group = this.#groupFor(offer.clusterId)
    return group?.self === offer.to && offer.from !== offer.to ? group.wake() : undefined
  }
}

export function appliedCommandSet (initial: InitialState): number { return commandSetOf(appliedConfiguration(initial) ?? {}) }

/**
 * Returns the configuration at the applied index. Earlier versions could store a snapshot whose configuration is ahead of the state, and
 * that one is the nearest then.
 */
function appliedConfiguration ({ configurations, applied }: InitialState): Configuration | undefined {
  const known = configurations.findLast(({ index }) => index <= applied) ?? configurations.at(0)
  return known?.configuration
}

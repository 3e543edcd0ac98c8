import { PeriodicSweep } from '../scheduling/periodic-sweep.js'
import { Pacer } from '../scheduling/pacer.js'
import { TaskLimit } from '../scheduling/task-limit.js'
import { Scheduler } from '../scheduling/scheduler.js'
import { Engine } from '../engine/index.js'
import { FormingSlots, Rendezvous } from '../formation/index.js'
import { KvBudgets } from '../kv/index.js'
import { Deletions, UNLIMITED_ROOM } from '../storage/index.js'
import { BackupTargets } from '../backup/schedule/backup-targets.js'
import { NodeHealth } from '../health/node-health.js'
import { LeaderBalancer } from '../member/leader/leader-balancer.js'
import { AddressBook } from '../mesh/peers/address-book.js'
import { OutageNotice } from '../base/outage-notice.js'
import { FormingNotice } from '../mesh/peers/forming-notice.js'
import { ActiveNamespaces } from '../member/context/active-namespaces.js'
import { ReturnedWrites } from '../requests/protocol/returned-writes.js'
import { Openings } from '../member/context/openings.js'
import { JoinLimit } from '../mesh/peers/join-limit.js'
import { NodeNames } from '../mesh/peers/node-names.js'
import { PeerExchange } from '../mesh/peers/peer-exchange.js'
import { PollLimit, SCANS, SHARED_WAITS, WAITS_PER_POLL } from '../mesh/peers/poll-limit.js'
import { Silences } from '../mesh/peers/silences.js'
import { WriteMemory } from '../requests/protocol/write-memory.js'
import { Scrubs } from '../member/context/scrubs.js'
import { ProcessPauses } from '../health/process-pauses.js'
import { StopWindow } from '../member/context/stop-window.js'
import { NodeSpace } from '../health/space/node-space.js'
import { storedNamespaces } from '../recovery/restore/stored-groups.js'
import { closeNamespaces } from './stop/close-namespaces.js'
import type { Closable } from './stop/close-namespaces.js'
import type { WarningKind } from './reports/process-warnings.js'
import type { Stops } from '../base/async/stops.js'
import type { NodeLimits } from '../api/node-limits.js'
import type { EngineOptions } from '../engine/index.js'
import type { Routing } from '../formation/index.js'
import type { NodeRoom, OrderedStore } from '../storage/index.js'
import type { BackupTargetsInit } from '../backup/schedule/backup-targets.js'
import type { NodeHealthInit } from '../health/node-health.js'
import type { NodePools } from './pools/node-pools.js'
import type { NodeContext } from '../member/context/node-context.js'
import type { NodeNamesInit } from '../mesh/peers/node-names.js'
import type { WriteMemoryLimits } from '../requests/protocol/write-memory.js'
import type { ScrubLimits } from '../member/context/scrubs.js'
import type { DataDisk } from '../health/space/node-space.js'

/** Pages that are sealed again at a time: one is read while the other is written. */
const RESEALS = 2
/** Number of namespaces that are loaded at the same time, however long steps wait. */
const LEAST_OPENINGS = 8
/** Maximum number of groups that this node joins at the same time. */
const JOININGS = 8
/** Time after which a group that does not admit this node no longer holds up the next one, in ms. */
const JOINING_MS = 3_000
/** Time in which each group checks once whether this node was removed from it. Rare, because a node may have thousands of quiet groups. */
const MEMBER_CHECK_MS = 9 * 60 * 60_000

/** The limits that are no options. A simulation lowers them, so that a short run reaches them. */
export interface InnerLimits {
  /** Maximum number of namespaces that are loaded at the same time. */
  readonly openings: number
  /** Maximum number of groups that ask at the same time whether this node was removed. */
  readonly inquiries: number
  /** Time between two changes of policy that the groups of a node make by themselves, in ms. Each costs all members some CPU time. */
  readonly policySpacingMs: number
  readonly engine?: Partial<EngineOptions>
  readonly kv?: ConstructorParameters<typeof KvBudgets>[0]
  readonly scrubs?: ScrubLimits
  readonly writes?: WriteMemoryLimits
}

/** Number of namespaces that are left, destroyed or handed over at a time, and the time after which one no longer counts, in ms. */
const PROCEDURES = 16
const PROCEDURE_MS = 1_000

const INNER_LIMITS: InnerLimits = { openings: 32, inquiries: 16, policySpacingMs: 1_000 }

/** The ways from a node to its peers: links for the messages of Raft, and a port for requests. */
export interface NodeNetwork extends Pick<NodeContext, 'port' | 'addresses' | 'keyRings' | 'dialer' | 'introductions' | 'lastDialFailure'>,
  Required<Pick<NodeHealthInit, 'relayTo' | 'ownRelays'>> {
  readonly links: Engine['network']
  readonly routing: Routing
  /** See `PeerExchangeInit.isElsewhere`. */
  readonly isElsewhere?: (peer: string) => boolean
  /** Accepts links and requests from now on. */
  listen: () => Promise<void>
  closeRequests: () => Promise<void>
  closeLinks: () => Promise<void>
}

/** The store and disk of a node, and its access to backup targets. */
export interface NodeStorage extends Pick<BackupTargetsInit, 'openTarget'> {
  readonly store: OrderedStore
  readonly disk: DataDisk
}

/** The members of the context that the owner of a node provides as they are. */
type Given = Pick<NodeContext,
  'components' | 'logger' | 'clock' | 'random' | 'newId' | 'deadlines' | 'commandSet' | 'entryPoints' | 'isUnknown' | 'work' |
  'isOperator' | 'objectionsToStop' | 'makeGuest' | 'bootstrap' | 'checkTwins'>

export interface NodeInit extends Given, Pick<NodeNamesInit, 'name' | 'onName'>, Pick<NodeHealthInit, 'probes'> {
  readonly network: NodeNetwork
  readonly pools: NodePools
  /** Undefined for a node that hosts no groups. */
  readonly storage: NodeStorage | undefined
  readonly limits: NodeLimits
  /** Default: a new one. */
  readonly scheduler?: Scheduler | undefined
  readonly innerLimits?: InnerLimits
  readonly balanceLeaders: boolean
  readonly warn: (message: string, kind?: WarningKind) => void
  /** Called once, when a write to the store has failed and every group has stopped. */
  readonly onFailure: (failure: Error) => void
}

/** The parts that all namespaces of a node share. The raft service and the simulation both get them from here. */
export class AssembledNode {
  readonly context: NodeContext
  readonly #balancer: LeaderBalancer | undefined
  #isStopping = false
  readonly #rendezvous: Rendezvous

  /** `stops` gets the stop of each part. */
  constructor (private readonly init: NodeInit, stops: Stops) {
    const { network, storage, limits, innerLimits: inner = INNER_LIMITS, name, onName, ...given } = init
    const { components, logger, clock, random, deadlines, warn } = init
    const { peerId: self } = components
    const { port, addresses, keyRings, dialer, introductions, lastDialFailure, routing } = network
    const log = logger.forComponent('raft')
    const store = storage?.store
    stops.add(async () => { await network.closeLinks() })
    const scheduler = init.scheduler ?? new Scheduler(clock)
    const engine = stops.of(store && this.#makeEngine(store, scheduler, inner))
    stops.add(async () => { await network.closeRequests() })
    stops.add(() => { deadlines.close() })
    const deletions = stops.of(store && new Deletions(store, log))
    const backups = stops.of(storage && new BackupTargets({ ...storage, clock, random, log, warn }))
    const addressBook = stops.of(store && this.#makeAddressBook(store))
    const names = new NodeNames({
      name, components, addressBook, clock, log,
      onName: detail => {
        addressBook?.setName(detail.peer.toString(), detail.name)
        onName?.(detail)
      }
    })
    const health = stops.of(engine && this.#makeHealth(engine, names))
    stops.of(names)
    const exchange = stops.of(new PeerExchange({ components, addresses, port, clock, store, log, isElsewhere: network.isElsewhere }))
    const silences = stops.of(new Silences({ components, entryPoints: init.entryPoints, dialer, port, clock, log }))
    const rendezvous = stops.of(new Rendezvous({ routing, silence: silences.dht, clock, scheduler, deadlines, random, log }))
    const active = stops.of(new ActiveNamespaces({ store, clock, share: scheduler.upkeep('active'), log }))
    scheduler.weightOf = namespace => active.weightOf(namespace)
    const openings = new Openings({ least: Math.min(LEAST_OPENINGS, inner.openings), most: inner.openings }, scheduler, active, clock)
    const outages = new OutageNotice(clock, message => { warn(message, 'outage') })
    this.#rendezvous = rendezvous
    this.#balancer = engine === undefined || !init.balanceLeaders ? undefined : this.#makeBalancer(engine, openings)
    this.context = {
      ...given, self, port, addresses, keyRings, dialer, introductions, lastDialFailure, routing,
      scheduler, store, engine, deletions, backups, addressBook, names, health, exchange, silences, rendezvous, active, openings,
      space: engine && storage && this.#makeSpace(engine, storage.disk, names),
      balancer: this.#balancer,
      isStopping: () => this.#isStopping,
      outages,
      formingNotice: new FormingNotice(deadlines, message => {
        outages.noteWarning()
        warn(message, 'waiting')
      }),
      kvBudgets: new KvBudgets(inner.kv),
      returnedWrites: new ReturnedWrites(),
      writeMemory: new WriteMemory(clock, inner.writes),
      backupReceivers: new Map(),
      forming: new FormingSlots(clock, rendezvous, scheduler),
      inquiries: new TaskLimit(inner.inquiries),
      joinings: new TaskLimit(JOININGS, { longestTurn: { clock, ms: JOINING_MS } }),
      procedures: new TaskLimit(PROCEDURES, { fromBothEnds: true, longestTurn: { clock, ms: PROCEDURE_MS } }),
      pauses: stops.of(store && new ProcessPauses(clock)),
      reseals: new TaskLimit(RESEALS),
      stopWindow: new StopWindow(clock),
      memberChecks: new PeriodicSweep(clock, MEMBER_CHECK_MS),
      scrubs: new Scrubs(clock, inner.scrubs),
      joins: new JoinLimit(clock, limits.joins),
      polls: new PollLimit(limits.watches),
      sharedWaits: new PollLimit(WAITS_PER_POLL * limits.watches, SHARED_WAITS),
      idleConsumers: new PollLimit(limits.watches),
      scans: new PollLimit(limits.scans, SCANS),
      policyPacer: new Pacer(clock, inner.policySpacingMs)
    }
  }

  /** Loads what the node has stored about itself, and accepts peers. It opens no stream, because libp2p may still be starting. */
  async start (): Promise<void> {
    const { engine, deletions, backups, exchange, addressBook, space, active } = this.context
    engine?.start()
    await deletions?.start()
    await backups?.start()
    await exchange.known.load()
    await exchange.onDisk.load()
    await active.load()
    await this.init.network.listen()
    await addressBook?.start()
    // A node without namespaces only responds, so it need not follow its peers.
    if (engine !== undefined) await exchange.start()
    space?.start()
  }

  /** Call it once libp2p runs. */
  afterStart (): void {
    this.#rendezvous.start()
    if (this.context.engine !== undefined) this.context.silences.start()
  }

  /** Closes clients and namespaces. Call it while there are still connections, so that the namespaces can hand over their leadership. */
  async beforeStop (clients: ReadonlyArray<{ close: () => Promise<void> }>, hosts: ReadonlyMap<string, Closable>): Promise<void> {
    const { space, deadlines, dialer, forming, logger, openings, scheduler } = this.context
    this.#isStopping = true
    // First, or other nodes would hand leadership over to this one while it stops.
    this.#balancer?.stop()
    // Closes take turns with openings and foundings, so most namespaces would otherwise be opened only to be closed.
    openings.stop()
    forming.stop()
    await Promise.all(clients.map(async client => { await client.close() }))
    // The hand-over of leadership does not wait for a compaction.
    const spaceStopped = space?.stop()
    await closeNamespaces([...hosts.values()], {
      deadlines,
      share: scheduler.upkeep('stop'),
      onError: error => { logger.forComponent('raft').error('a namespace did not close cleanly: %e', error) }
    })
    await spaceStopped
    dialer?.stop()
  }

  #makeEngine (store: OrderedStore, scheduler: Scheduler, { engine: options }: InnerLimits): Engine {
    const { network, clock, random, logger, onFailure } = this.init
    // The node's space is created after its engine.
    const room = (): NodeRoom => this.context.space?.room ?? UNLIMITED_ROOM
    return new Engine({
      store, network: network.links, clock, scheduler, random, options, logger: logger.forComponent('raft:engine'),
      room: {
        bytes: () => room().bytes(), measure: () => room().measure(), reclaim: () => room().reclaim(),
        headroomCheck: () => room().headroomCheck(), isFull: () => room().isFull(), admit: bytes => room().admit(bytes)
      },
      onFailure: failure => {
        // Idle groups send nothing that could be missed. Only the end of its links tells the others that this node has stopped.
        network.closeLinks().catch((error: Error) => {
          logger.forComponent('raft').error('could not close the links of the failed node: %e', error)
        })
        onFailure(failure)
      }
    })
  }

  #makeAddressBook (store: OrderedStore): AddressBook {
    const { components: { events, peerStore, peerId: self }, network, clock, logger, pools, entryPoints } = this.init
    return new AddressBook({
      store, peerStore, events, clock, self, keeper: network.addresses, working: network.dialer?.working, log: logger.forComponent('raft'),
      storedNamespaces: async () => await storedNamespaces(store),
      otherPeers: async options => {
        // The groups that a node knows of are the directories of its pools.
        const nodes = await pools.peersOf(this.context.exchange.known.namespaces(), options)
        return nodes && [...nodes, ...entryPoints?.().flatMap(({ peer }) => peer ?? []) ?? []]
      }
    })
  }

  #makeHealth (engine: Engine, { describe }: NodeNames): NodeHealth {
    const { components, network: { port, relayTo, ownRelays }, clock, logger, warn, probes } = this.init
    return engine.observer = new NodeHealth({
      self: components.peerId.toString(), clock, port, engine, relayTo, ownRelays, describe, log: logger.forComponent('raft:health'),
      shortages: () => this.context.space?.reports.shortages,
      warn: (message, kind) => { warn(message, kind ?? 'stall') },
      probes
    })
  }

  #makeSpace (engine: Engine, disk: DataDisk, { describe }: NodeNames): NodeSpace {
    const { components, network: { port, links }, clock, random, logger, warn } = this.init
    return new NodeSpace({
      self: components.peerId.toString(), clock, random, port, disk, engine, describe, log: logger.forComponent('raft:space'),
      isLinked: peer => links.isUp(peer),
      isStalled: peer => this.context.health?.facts.stalled.has(peer) === true,
      warn: message => { warn(message, 'space') },
      onChange: () => { this.context.health?.onSpace() }
    })
  }

  #makeBalancer (engine: Engine, openings: Openings): LeaderBalancer {
    const { network: { port }, clock, random, logger } = this.init
    return new LeaderBalancer({
      clock, random, engine, port, openings, log: logger.forComponent('raft:leaders'),
      isShortOfSpace: () => this.context.space?.gauge.state !== 'ok',
      isDiskStalled: () => this.context.health?.isStalled === true
    })
  }
}

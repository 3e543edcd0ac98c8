import { createHash } from 'node:crypto'
import { AddressBook } from '../../../src/node/peers/address-book.js'
import { AddressNotes } from '../../../src/node/peers/address-notes.js'
import { Client } from '../../../src/node/client/client.js'
import { COMMAND_SET } from '../../../src/base/command-set.js'
import { Deadlines } from '../../../src/base/async/deadlines.js'
import { PeriodicSweep } from '../../../src/base/async/periodic-sweep.js'
import { Staggerer } from '../../../src/base/async/staggerer.js'
import { TaskLimit } from '../../../src/base/async/task-limit.js'
import { TimeSlice } from '../../../src/base/async/time-slice.js'
import { JoinLimit } from '../../../src/node/peers/join-limit.js'
import { PeerExchange } from '../../../src/node/peers/peer-exchange.js'
import { PollLimit } from '../../../src/node/peers/poll-limit.js'
import { Scrubs } from '../../../src/node/peers/scrubs.js'
import { Turns } from '../../../src/base/async/turns.js'
import { StopWindow } from '../../../src/node/peers/stop-window.js'
import { NodeHealth } from '../../../src/node/health/node-health.js'
import { NamespaceHost } from '../../../src/node/member/namespace-host.js'
import { encodePolicy, provisionalPolicy } from '../../../src/node/access/policy.js'
import { resolveClientOptions, resolveJoinOptions } from '../../../src/api/options.js'
import { signOwnJoin } from '../../../src/node/peers/own-join.js'
import { Engine } from '../../../src/engine/index.js'
import { genesisEntry } from '../../../src/formation/genesis.js'
import { FormingSlots, Rendezvous } from '../../../src/formation/index.js'
import { KvBudgets } from '../../../src/machine/index.js'
import { Deletions, openGroupStorage } from '../../../src/storage/index.js'
import { memberId } from '../../../src/wire/index.js'
import { Life } from './life.js'
import { identities, protocolsOf, SimComponents } from './sim-components.js'
import { SimDisk } from './sim-disk.js'
import { SimNetwork } from './sim-network.js'
import { simulatedPort } from './sim-port.js'
import { simulatedSpace } from './sim-space.js'
import { silentLog } from '../../../src/base/log.js'
import type { Identity } from './sim-components.js'
import type { EntryPoint } from '../../../src/formation/index.js'
import type { NamespacePlan, Plan } from './plan.js'
import type { World } from './world.js'
import type { ClientOptions, JoinOptions } from '../../../src/api/api.js'
import type { ScrubLimits } from '../../../src/node/peers/scrubs.js'
import type { NodeContext } from '../../../src/node/peers/node-context.js'

/** A computer with a disk and changing processes. Without namespaces, it is the computer of a client. */
export class SimNode {
  readonly name: string
  readonly identity: Identity
  readonly peer: string
  readonly disk: SimDisk
  readonly hosts = new Map<string, NamespaceHost>()
  /** The addresses that the node dials at the start. Empty if the world introduces all nodes to each other. */
  entryPoints: () => readonly EntryPoint[] = () => []
  life: Life | undefined
  /** The life in which `stop` was last called. */
  private stoppedLife: Life | undefined
  network: SimNetwork
  components: SimComponents
  wallOffset = 0
  /** The machine, which decides the address. A replacement node has the same machine. */
  machine: number
  /** The options that its program passes to `join`, instead of those in the plan. */
  joinWith: JoinOptions | undefined
  /** Namespaces that the node joins at each start. */
  readonly wanted = new Map<string, NamespacePlan>()
  /** The newest command set that its next process will know, and that its latest process knows. */
  installedSet = COMMAND_SET
  commandSet = COMMAND_SET
  /** Whether a fault has damaged its disk. */
  damaged = false
  /** The incarnations whose log or vote was lost in a way that the node can detect, by namespace. */
  forgets: ReadonlyMap<string, string | undefined> = new Map()
  /** The free space on its disk. Undefined: its processes do not measure it. */
  freeBytes: number | undefined
  private context: NodeContext | undefined
  private engine: Engine | undefined
  private clients = new Set<Client>()

  constructor (private readonly world: World, readonly index: number, private readonly rate: number, readonly isClient: boolean) {
    this.name = isClient ? `c${index}` : `n${index}`
    this.identity = identities[index]
    this.peer = this.identity.peerId.toString()
    this.machine = index
    const remembers = (['lostBlock', 'stoppedRow', 'runningRow'] as const).some(kind => world.plan.every[kind] !== Infinity)
    this.disk = new SimDisk(world.random.fork(), () => world.scheduler.now, world.plan.disk, remembers, { landed: batch => { world.landed(this, batch) } })
    this.network = new SimNetwork(world, this)
    this.components = new SimComponents(world, this, this.identity)
  }

  get up (): boolean { return this.life !== undefined }
  get isStopping (): boolean { return this.up && this.life === this.stoppedLife }

  /** The services for requests without a namespace. */
  get services (): Pick<NodeContext, 'exchange' | 'balancer' | 'deletions' | 'health' | 'space'> { return this.context as NodeContext }

  /** The parts of the current process that all namespaces share. */
  get shared (): NodeContext { return this.context as NodeContext }

  /** The current process. Throws if there is none. */
  get alive (): Life {
    if (this.life === undefined) throw new Error(`${this.name} is down`)
    return this.life
  }

  wants (other: SimNode): boolean { return this.network.wanted.has(other.peer) }

  /** Reports that the last connection to a node has closed. */
  disconnected (other: SimNode): void {
    this.life?.deliver(() => { for (const host of this.hosts.values()) host.workers.disconnected(other.peer) })
  }

  protocols (): string[] { return this.isClient ? [] : protocolsOf(this.hosts.keys()) }

  start (): void {
    const { world } = this
    if (this.life !== undefined) return
    world.trace(`${this.name} starts`)
    const life = new Life(world.scheduler, this.rate, () => this.wallOffset)
    this.life = life
    this.commandSet = this.installedSet
    this.network = new SimNetwork(world, this)
    this.components = new SimComponents(world, this, this.identity)
    const { clock } = life
    const random = world.random.fork().next
    const store = this.isClient ? undefined : this.disk.open(life)
    const components = this.components.forService
    // Every other node has budgets so small that a short run exceeds them.
    const isTight = this.index % 2 === 1 && world.plan.tight !== false
    const options = isTight ? { spareEntries: 16 } : {}
    const hasRoom = (bytes: number): boolean => space?.gauge.hasRoom(bytes) !== false
    const onFailure = (): void => { if (this.life === life && this.freeBytes !== undefined) this.network.close() }
    const engine: Engine | undefined = store === undefined ? undefined : new Engine({ store, network: this.network, clock, random, options, hasRoom, onFailure, logger: this.components.logger.forComponent('engine') })
    this.engine = engine
    const deadlines = new Deadlines(clock)
    const port = simulatedPort(world, this, deadlines)
    const addresses = new AddressNotes(components, clock)
    const { events, peerStore, contentRouting: routing } = components
    const log = this.components.logger.forComponent('node')
    const rendezvous = new Rendezvous({ routing, events, clock, deadlines, random, log })
    const addressBook = store === undefined ? undefined : new AddressBook({ store, peerStore, notes: addresses, events, clock, self: this.identity.peerId, log })
    const exchange = new PeerExchange({ components, addresses, port, clock, store, log })
    const deletions = store === undefined ? undefined : new Deletions(store, log)
    const { routers } = world.mesh
    const relayTo = (peer: string): string | undefined => routers.relayOf(this, world.nodeOf(peer) ?? this)?.peer
    const ownRelays = (): string[] => routers.placesOf(this).map(({ peer }) => peer)
    const space: NodeContext['space'] = engine === undefined || this.freeBytes === undefined
      ? undefined
      : simulatedSpace(this, { clock, log, port, engine, describe: peer => world.nodeOf(peer)?.name ?? peer, isStalled: peer => health?.facts.stalled.has(peer) === true, onChange: () => { health?.onSpace() } })
    // Older versions report nothing.
    const health: NodeHealth | undefined = engine === undefined || this.commandSet < COMMAND_SET
      ? undefined
      : engine.observer = new NodeHealth({ self: this.peer, clock, port, engine, log, relayTo, ownRelays, shortages: () => space?.reports.shortages, describe: peer => world.nodeOf(peer)?.name ?? peer, warn: message => { world.trace(`${this.name} warns: ${message}`) } })
    this.context = {
      backupReceivers: new Map(),
      health,
      space,
      self: this.identity.peerId,
      components,
      logger: this.components.logger,
      clock,
      random,
      deadlines,
      port,
      engine,
      store,
      deletions,
      newId: () => Array.from({ length: 16 }, () => Math.floor(random() * 16).toString(16)).join(''),
      commandSet: this.commandSet,
      entryPoints: () => this.entryPoints(),
      forming: new FormingSlots(clock),
      rendezvous,
      addresses,
      addressBook,
      exchange,
      joins: new JoinLimit(clock, 30),
      polls: new PollLimit(1_024),
      sharedWaits: new PollLimit(65_536),
      idleConsumers: new PollLimit(1_024),
      scans: new PollLimit(16),
      checkSlice: new TimeSlice(clock, 5),
      readSlice: new TimeSlice(clock, 1),
      policyStaggerer: new Staggerer(clock, 250),
      kvBudgets: new KvBudgets(isTight ? { pendingBytes: 2_048, cachedBytes: 4_096, historyBatchBytes: 256 } : {}),
      openings: new TaskLimit(2),
      inquiries: new TaskLimit(2),
      stopWindow: new StopWindow(clock),
      joinings: new Turns(clock, 8, 3_000),
      memberChecks: new PeriodicSweep(clock, 9 * 60 * 60_000),
      scrubs: new Scrubs(clock, scrubLimits(world.plan, isTight)),
      makeGuest: (namespace, clusterId, options) => this.client(this.wanted.get(namespace) as NamespacePlan, options, clusterId)
    }
    engine?.start()
    space?.start()
    rendezvous.start()
    if (store !== undefined) for (const service of [deletions, addressBook, exchange]) service?.start().catch((error: Error) => { if (this.life === life) world.failed(this, error) })
    for (const plan of this.wanted.values()) this.join(plan)
    routers.started(this)
    world.mesh.refreshAll()
  }

  /** Writes the data of a group to the disk, as if these nodes had founded it earlier. */
  async found (plan: NamespacePlan, founders: readonly SimNode[]): Promise<void> {
    const clusterId = new Uint8Array(createHash('sha256').update(plan.group).digest())
    const incarnation = (node: SimNode): string => `${node.index}`.padStart(16, '0')
    const storage = await openGroupStorage(this.disk.store, plan.name)
    await storage.create({ clusterId, incarnation: incarnation(this) }, genesisEntry(founders.map(node => memberId(node.peer, incarnation(node))), plan.provisional === true ? encodePolicy(provisionalPolicy) : undefined))
  }

  /** Kills the process at once. */
  crash (): void {
    const { life } = this
    if (life === undefined) return
    this.world.trace(`${this.name} crashes`)
    this.life = undefined
    this.world.mesh.died(this)
    life.die()
    this.disk.crash()
    this.forget()
  }

  /** Stops the process gracefully, like SIGTERM: it transfers leadership and completes its work. */
  async stop (): Promise<void> {
    const { life, engine } = this
    if (life === undefined) return
    this.stoppedLife = life
    this.world.trace(`${this.name} stops`)
    await Promise.all([...this.hosts.values()].map(async host => { await host.stop() }))
    for (const client of this.clients) await client.close()
    await engine?.stop()
    if (this.life !== life) return
    this.world.trace(`${this.name} has stopped`)
    this.life = undefined
    this.world.mesh.died(this)
    life.die()
    // The operating system still writes unsynced data after a process has stopped, so nothing is lost.
    this.disk.crash(true)
    this.forget()
  }

  join (plan: NamespacePlan): void {
    this.wanted.set(plan.name, plan)
    const context = this.context as NodeContext
    const { life } = this
    const host = new NamespaceHost(plan.name, resolveJoinOptions(this.joinOptions(plan)), context, () => { if (this.hosts.get(plan.name) === host) this.hosts.delete(plan.name) })
    this.hosts.set(plan.name, host)
    this.world.watch.hosted(this, host)
    host.cluster.addEventListener('failed', event => {
      if (this.life === life) this.world.failed(this, event.detail)
    })
    host.open().then(() => { this.world.watch.opened(this, host) }).catch((error: Error) => {
      if (this.life === life) this.world.failed(this, error)
    })
  }

  /** Creates a client of one group. `servers` returns the nodes that it can find, before and after it knows its group. */
  client (plan: NamespacePlan, options: ClientOptions, clusterId?: Uint8Array, servers = (hasGroup: boolean): readonly SimNode[] => this.world.serversFor(this, plan, hasGroup)): Client {
    const { name: namespace } = plan
    const inSight = (): readonly SimNode[] => servers(client.clusterId !== undefined)
    const context = this.context as NodeContext
    const client: Client = new Client({
      namespace,
      clusterId,
      options: resolveClientOptions(options),
      port: context.port,
      self: this.peer,
      clock: context.clock,
      random: context.random,
      newId: context.newId,
      log: silentLog,
      finder: routing => ({
        reach: async peer => {
          const other = this.world.nodeOf(peer.toString())
          return other !== undefined && inSight().includes(other) && this.world.mesh.reachable(this, other)
        },
        refresh: () => {},
        search: () => { for (const other of inSight()) routing.add(other.identity.peerId) },
        report: () => '',
        close: this.world.onServer(this, other => { if (inSight().includes(other)) routing.hosts(other.identity.peerId) })
      }),
      signJoin: async (clusterId, incarnation) => await signOwnJoin(context, namespace, clusterId, incarnation ?? this.hosts.get(namespace)?.incarnation),
      onClose: () => { this.clients.delete(client) }
    })
    this.clients.add(client)
    return client
  }

  private joinOptions (plan: NamespacePlan): JoinOptions {
    if (this.joinWith !== undefined) return this.joinWith
    const { requestMs } = this.world.plan
    return {
      bootstrap: plan.late.includes(this.index)
        ? { mode: 'join', timeout: 1_500 }
        : plan.mode === 'expect' ? { mode: 'expect', expect: plan.founders.length, timeout: 1_500 } : { mode: 'auto', timeout: 1_500 },
      timeouts: { heartbeat: plan.heartbeat, election: plan.election, request: requestMs },
      snapshots: { interval: 150, threshold: plan.snapshotEvery, trailing: plan.trailing, retain: 2 },
      limits: { uncommitted: plan.uncommitted },
      leaseReads: plan.leaseReads,
      // Some outages are longer than this, so members are replaced during a run.
      replaceAfter: 500,
      role: plan.learners.includes(this.index) ? 'learner' : 'voter'
    }
  }

  private forget (): void {
    this.hosts.clear()
    this.clients = new Set()
    this.context = undefined
    this.engine = undefined
  }
}

/** In runs that compare states, nodes also scrub often by themselves, and some serve before their first scrub as with a large store. */
function scrubLimits ({ every }: Plan, isTight: boolean): ScrubLimits {
  if (every.verify === Infinity) return {}
  // Only a scrub before the start keeps a row that was damaged on a stopped node out of the answers.
  return { intervalMs: 4 * every.verify, ...(isTight && every.stoppedRow === Infinity ? { openingBytes: 0 } : {}) }
}

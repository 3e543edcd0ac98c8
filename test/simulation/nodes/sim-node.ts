import { createHash } from 'node:crypto'
import { Client } from '../../../src/requests/client/client.js'
import { COMMAND_SET } from '../../../src/base/command-set.js'
import { Deadlines } from '../../../src/base/async/signals.js'
import { NamespaceHost } from '../../../src/member/namespace-host.js'
import { encodePolicy, provisionalPolicy } from '../../../src/access/policy.js'
import { resolveClientOptions, resolveJoinOptions } from '../../../src/api/options.js'
import { signOwnJoin } from '../../../src/mesh/peers/own-join.js'
import { genesisEntry } from '../../../src/formation/genesis.js'
import { resolveNodeLimits } from '../../../src/api/node-limits.js'
import { NodePools } from '../../../src/node/pools/node-pools.js'
import { AssembledNode } from '../../../src/node/assemble-node.js'
import { objectionsToStop } from '../../../src/node/stop/safe-to-stop.js'
import { Stops } from '../../../src/base/async/stops.js'
import { RunningWork } from '../../../src/recipes/shared/running-work.js'
import { openGroupStorage } from '../../../src/storage/index.js'
import { memberId } from '../../../src/wire/index.js'
import { costlyClock } from './step-costs.js'
import { Scheduler } from '../../../src/scheduling/scheduler.js'
import { Life } from './life.js'
import { identities, protocolsOf, SimComponents } from './sim-components.js'
import { SimDisk } from './sim-disk.js'
import { simulatedNetwork } from './sim-port.js'
import { simulatedStorage } from './sim-storage.js'
import { silentLog } from '../../../src/base/log.js'
import type { Identity } from './sim-components.js'
import type { EntryPoint } from '../../../src/formation/index.js'
import type { NamespacePlan, Plan } from './plan.js'
import type { SimNetwork } from './sim-network.js'
import type { World } from './world.js'
import type { ClientOptions, JoinOptions } from '../../../src/api/api.js'
import type { ScrubLimits } from '../../../src/member/context/scrubs.js'
import type { NodeContext } from '../../../src/member/context/node-context.js'
import type { NodeInit } from '../../../src/node/assemble-node.js'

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
  /** The free space on its disk. Undefined: it cannot be measured. */
  freeBytes: number | undefined
  private context: NodeContext | undefined
  /** Resolves when the current process has loaded what it stores about itself. */
  started = Promise.resolve()
  private assembled: AssembledNode | undefined
  private stops = new Stops()
  private clients = new Set<Client>()

  constructor (private readonly world: World, readonly index: number, private readonly rate: number, readonly isClient: boolean) {
    this.name = isClient ? `c${index}` : `n${index}`
    this.identity = identities[index]
    this.peer = this.identity.peerId.toString()
    this.machine = index
    const remembers = (['lostBlock', 'stoppedRow', 'runningRow'] as const).some(kind => world.plan.every[kind] !== Infinity)
    this.disk = new SimDisk(world.random.fork(), () => world.scheduler.now, world.plan, remembers, { landed: batch => { world.landed(this, batch) } })
    this.network = world.makeNetwork(this)
    this.components = new SimComponents(world, this, this.identity)
  }

  get up (): boolean { return this.life !== undefined }
  get isStopping (): boolean { return this.up && this.life === this.stoppedLife }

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
    this.network = world.makeNetwork(this)
    this.components = new SimComponents(world, this, this.identity)
    this.stops = new Stops()
    const assembled = this.assembled = new AssembledNode(this.surroundings(life), this.stops)
    this.context = assembled.context
    this.started = assembled.start().catch((error: Error) => { if (this.life === life) world.failed(this, error) })
    assembled.afterStart()
    for (const plan of this.wanted.values()) this.join(plan)
    world.mesh.routers.started(this)
    world.mesh.refreshAll()
  }

  /** Returns the simulated clock, disk and network of a process, and what the raft service gives a real node. */
  private surroundings (life: Life): NodeInit {
    const { world, hosts } = this
    const { clock } = life
    const random = world.random.fork().next
    const components = this.components.forService
    const deadlines = new Deadlines(clock)
    const pools = new NodePools()
    const { stepCosts } = world.plan
    // Every other node has budgets so small that a short run exceeds them.
    const isTight = this.index % 2 === 1 && world.plan.tight !== false
    const tight = isTight ? { engine: { spareEntries: 16 }, kv: { pendingBytes: 2_048, cachedBytes: 4_096, historyBatchBytes: 256 } } : {}
    return {
      components, clock, random, deadlines, pools,
      scheduler: stepCosts && new Scheduler(costlyClock(life, stepCosts, world.random.fork())),
      network: simulatedNetwork(world, this, components, deadlines),
      storage: this.isClient ? undefined : simulatedStorage(world, this),
      logger: this.components.logger,
      name: this.name,
      limits: resolveNodeLimits(undefined),
      innerLimits: {
        openings: 2, inquiries: 2, policySpacingMs: 250, scrubs: scrubLimits(world.plan, isTight), writes: world.plan.writeMemory, ...tight
      },
      balanceLeaders: true,
      commandSet: this.commandSet,
      work: new RunningWork(),
      newId: () => Array.from({ length: 16 }, () => Math.floor(random() * 16).toString(16)).join(''),
      entryPoints: () => this.entryPoints(),
      isUnknown: undefined,
      isOperator: () => false,
      objectionsToStop: async () => await objectionsToStop({
        pools,
        raft: { failure: this.context?.engine?.failure, isDraining: false, namespaces: () => [...hosts.keys()], joined: name => hosts.get(name)?.cluster },
        isStarting: () => hosts.size + pools.byName.size === 0,
        joins: new Map()
      }),
      makeGuest: (namespace, clusterId, options) => this.client(this.wanted.get(namespace) as NamespacePlan, options, clusterId),
      warn: message => { world.trace(`${this.name} warns: ${message}`) },
      onFailure: () => {}
    }
  }

  /** Writes the data of a group to the disk, as if these nodes had founded it earlier. */
  async found (plan: NamespacePlan, founders: readonly SimNode[]): Promise<void> {
    const clusterId = new Uint8Array(createHash('sha256').update(plan.group).digest())
    const incarnation = (node: SimNode): string => `${node.index}`.padStart(16, '0')
    const storage = await openGroupStorage(this.disk.store, plan.name)
    await storage.create(
      { clusterId, incarnation: incarnation(this) },
      genesisEntry(founders.map(node => memberId(node.peer, incarnation(node))), plan.provisional === true ? encodePolicy(provisionalPolicy) : undefined)
    )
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
    const { life, assembled, stops } = this
    if (life === undefined) return
    this.stoppedLife = life
    this.world.trace(`${this.name} stops`)
    await assembled?.beforeStop([...this.clients], this.hosts)
    await stops.run()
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
      ...plan.join,
      ...plan.hasRoles === true ? { admission: () => true } : {},
      machine: this.world.makeMachine(this),
      // Some outages are longer than this, so members are replaced during a run.
      replaceAfter: 500,
      role: plan.learners.includes(this.index) ? 'learner' : 'voter'
    }
  }

  private forget (): void {
    this.hosts.clear()
    this.clients = new Set()
    this.context = undefined
    this.assembled = undefined
  }
}

/** In runs that compare states, nodes also scrub often by themselves, and some serve before their first scrub as with a large store. */
function scrubLimits ({ every }: Plan, isTight: boolean): ScrubLimits {
  if (every.verify === Infinity) return {}
  // Only a scrub before the start keeps a row that was damaged on a stopped node out of the answers.
  return { intervalMs: 4 * every.verify, ...(isTight && every.stoppedRow === Infinity ? { openingBytes: 0 } : {}) }
}

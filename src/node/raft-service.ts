import { randomBytes, timingSafeEqual } from 'node:crypto'
import { serviceCapabilities, serviceDependencies } from '@libp2p/interface'
import { systemClock } from '../base/async/clock.js'
import { traceCalls } from '../base/caller-stack.js'
import { printAs } from '../base/print-as.js'
import { checkOptions } from '../base/arguments.js'
import {
  ClosedError, InvalidArgumentError, MembershipError, messageOf, NamespaceDeletedError, UnavailableError, UnknownNamespaceError
} from '../errors.js'
import { openBackupStore } from '../backup/store/index.js'
import { COMMAND_SET } from '../base/command-set.js'
import { listOldRows, DirectoryLostError, openNodeStore } from '../storage/index.js'
import { Client } from '../requests/client/client.js'
import { WeakMembers } from '../base/memory/weak-members.js'
import { TrackingPace } from '../requests/client/member-tracker.js'
import { RestingFinder } from '../requests/client/resting-finder.js'
import { ClientFinder } from '../requests/client/client-finder.js'
import { awaitReturningPeers } from '../mesh/bootstrap/returning-peers.js'
import { serve, serveWithoutDisk } from '../requests/member/command-handlers.js'
import { passingPool, PoolPassage } from './pools/pool-passage.js'
import { AssembledNode } from './assemble-node.js'
import { waitOutRest } from '../member/membership/deleted-name.js'
import { Libp2pNetwork } from './libp2p-network.js'
import { Stops } from '../base/async/stops.js'
import { processProbes } from '../health/lateness.js'
import { dataDisk } from '../health/space/node-space.js'
import { ControlSocket } from './control/control-socket.js'
import { drain } from './stop/drain.js'
import { checkDrain } from './stop/end-work.js'
import { RunningWork } from '../recipes/shared/running-work.js'
import { TwinGuard } from './twin-guard.js'
import { openRescueSocket } from './control/rescue-socket.js'
import { limitConnections } from '../mesh/connection-limit.js'
import { withLibp2pCheck } from '../mesh/libp2p/major-version.js'
import { limitFrames } from '../mesh/libp2p/frame-limit.js'
import { libp2pPatches } from '../mesh/libp2p/patches.js'
import { Scheduler } from '../scheduling/scheduler.js'
import { Deadlines } from '../base/async/signals.js'
import { checkLeave } from '../requests/protocol/member-changes.js'
import { makeLocalClient } from './local-client.js'
import { NodeLogger, withLogger } from './reports/node-logger.js'
import { GuardedEmitter } from '../base/guarded-emitter.js'
import { shell } from '../base/shell.js'
import { registerMetrics } from './reports/metrics.js'
import { NodePools } from './pools/node-pools.js'
import { RefusedOpens } from './pools/refused-opens.js'
import { INTERNALS } from '../member/context/internals.js'
import { whyNotReady } from './readiness/node-readiness.js'
import { objectionsToStop } from './stop/safe-to-stop.js'
import { probeVoters } from './readiness/silent-voters.js'
import { findSkipped } from './readiness/optional-groups.js'
import { parseAddresses } from '../mesh/peers/addresses.js'
import { checkLocalOnly, furtherReach } from '../mesh/local-only.js'
import { ReadinessRecord } from './readiness/readiness-record.js'
import { NamespaceHost } from '../member/namespace-host.js'
import { hasAnyGroup } from '../recovery/restore/stored-groups.js'
import { signOwnJoin } from '../mesh/peers/own-join.js'
import { hasMetPeers } from '../mesh/peers/unknown-node.js'
import { checkBackupTarget } from '../api/backup-options.js'
import { checkPeer, resolveClientOptions, resolveInit, resolveJoinOptions, SPACE_OVERRIDES } from '../api/options.js'
import { checkNamespace } from '../api/validate.js'
import { isTokenName } from '../access/policy.js'
import { ANNOUNCE_STOP } from '../storage/node/node-store.js'
import { listFirst } from '../base/list-first.js'
import { Repeater } from '../base/async/repeater.js'
import type { Logger, PeerId, Startable } from '@libp2p/interface'
import type { LoadCounters } from '../scheduling/work-queue.js'
import type {
  Client as ClientApi, ClientOptions, Cluster, JoinOptions, LeaveOptions, NodeStats, Raft, RaftEvents, RaftInit
} from '../api/api.js'
import type { ControlGreeting } from './control/control-address.js'
import type { Compacted, CompactOptions } from '../api/disk.js'
import type { Drained, DrainOptions } from '../api/node.js'
import type { GuestPeers, NodeContext } from '../member/context/node-context.js'
import type { NodeInternals, WithInternals } from '../member/context/internals.js'
import type { OwnDht } from '../mesh/dht/own-dht.js'
import type { PeerDialer } from '../mesh/peers/peer-dialer.js'
import type { RaftComponents } from '../mesh/peers/raft-components.js'
import type { ControlSocketInit } from './control/control-socket.js'
import type { NodeKeys } from '../mesh/relay/relay-context.js'
import type { RelayService } from '../mesh/relay/relay-service.js'
import type { RescueSocket } from './control/rescue-socket.js'
import type { ClientInit } from '../requests/client/client-init.js'
import type { Libp2pNetworkInit } from './libp2p-network.js'
import type { KeyRing } from '../crypto/index.js'
import type { Deletions, NodeStore } from '../storage/index.js'
import type { NamespaceKeys } from '../wire/index.js'
import type { Reach } from '../mesh/local-only.js'
import type { Clock } from '../base/async/clock.js'
import type { Log } from '../base/log.js'

/** Time for which the next owner of the data directory waits for the stop of this node, after its grace time, in ms. */
const STOP_MS = 30_000
/** Maximum number of reasons in the error of `leaveAll`. */
const MAX_REASONS = 5
/** Events after which a link may have another path, or this node other relays. */
const CONNECTION_EVENTS = ['connection:open', 'connection:close', 'self:peer:update'] as const

type Relays = Pick<RelayService, 'isRelay' | 'onKeys' | 'onReservations' | 'onSilent' | 'reservedRelays' | 'stats'>

/** The inner parts of a running service. */
export interface ServiceParts { readonly node: NodeContext, readonly hosts: ReadonlyMap<string, NamespaceHost> }

/** Everything that runs while the service is started. */
interface Running {
  readonly assembled: AssembledNode
  readonly node: NodeContext
  readonly network: Libp2pNetwork
  readonly store: NodeStore | undefined
  readonly keys: NamespaceKeys
  readonly serve: Libp2pNetworkInit['serve']
}

const LOOK_MS = 1_000

type DirectoryFacts = Pick<ControlGreeting, 'isMoved' | 'unmigrated'>

/**
 * Starts to check once a second that the data directory still exists. Its loss makes the store fail. `warn` reports a move, and `onCheck`
 * gets each result.
 */
function watchDirectory (
  store: NodeStore, clock: Clock, log: Log, warn: (message: string) => void, onCheck: (facts: DirectoryFacts) => void
): Repeater {
  let wasMoved = false
  let unmigrated: string[] | undefined
  const watch = new Repeater(clock, async () => {
    const isMoved = await store.checkDirectory() === 'moved'
    if (store.store.failure !== undefined) return Infinity
    if (isMoved && !wasMoved) {
      warn(`The data directory ${store.dataDir} or one of its parents was renamed. No data is lost, but the node fails when it needs ` +
        'another file, and would start empty under this path: rename it back, or restart the node with the new path')
    }
    wasMoved = isMoved
    // Only the opening of the store adds to this list.
    if (unmigrated?.length !== 0) unmigrated = [...new Set((await listOldRows(store.store)).map(({ namespace }) => namespace))]
    onCheck({ isMoved, unmigrated })
    return LOOK_MS
  }, error => { log('the data directory was not checked: %s', messageOf(error)) }, LOOK_MS)
  watch.kick()
  return watch
}

/** The raft service of a node: the namespaces that it hosts, and its clients. */
export class RaftService extends GuardedEmitter<RaftEvents> implements Raft, Startable, WithInternals<NodeInternals> {
  static { printAs(this, 'Raft', []) }
  static { traceCalls(this.prototype) }

  readonly #init: ReturnType<typeof resolveInit>
  readonly #log: Logger
  readonly #hosts = new Map<string, NamespaceHost>()
  #namespacesVersion = 0
  readonly #deleted = new Set<string>()
  /** The namespaces that `join` was ever called for, and whether that call is still running. */
  readonly #isLoading = new Map<string, boolean>()
  /** The error of each namespace whose last `join` has failed, for the command line. */
  readonly #failedJoins = new Map<string, string>()
  readonly #refused = new RefusedOpens()
  #directory: DirectoryFacts = { isMoved: false }
  readonly pools = new NodePools()
  readonly #clientLoad: LoadCounters = { waitingCalls: 0, refusedCalls: 0 }
  readonly #clients = new Set<Client>()
  #trackingPace: TrackingPace | undefined
  /** Clients that rest are here instead, so that they go once the program has dropped them. */
  readonly #restingClients = new WeakMembers<Client>()
  readonly #clientKeys = new WeakMap<Client, KeyRing | undefined>()
  /** Not `#running`: tests use its command port to send requests that no client sends. */
  running: Running | undefined
  readonly #stops = new Stops()
  readonly #twins: TwinGuard
  #rescue: Promise<RescueSocket | undefined> | undefined
  #work = new RunningWork()
  #drained: Promise<Drained> | undefined
  /** How the node's options reach beyond its machine. Parsing them for each of a thousand joins would block the event loop for longer. */
  #reach: { readonly further: string | undefined } | undefined
  /** The pools that serve only this machine. */
  readonly #localPools = new Set<string>()
  /** False for a node without a data directory, and for a relay whose directory had no group at its start. */
  opensGroups = false
  readonly readiness = new ReadinessRecord(systemClock, message => { this.components.logger.warn(message, 'readiness') })
  #started = false
  /** Whether the node's stop has begun. It may hand over its copies for a long time before libp2p stops this service. */
  #isStopAnnounced = false
  /** Metrics stay registered while the node is stopped. */
  #hasMetrics = false
  readonly #onDisconnect = ({ detail: peer }: CustomEvent<PeerId>): void => {
    for (const host of this.#hosts.values()) host.workers.disconnected(peer.toString())
  }

  readonly #onConnection = (): void => { this.running?.node.health?.onConnection() }

  /** `isUnlisted`: the node's options give it no way to find other nodes or to be found. `finds`: its ways to find them. */
  constructor (
    private readonly components: RaftComponents & { readonly logger: NodeLogger }, init: RaftInit, private readonly isUnlisted: boolean,
    private readonly relays?: Relays, private readonly ownDht?: OwnDht, private readonly bootstrap?: NodeContext['bootstrap'],
    private readonly finds?: Pick<Reach, 'bootstrap' | 'mdns'>
  ) {
    super(components.logger.forComponent('raft'))
    this.#init = resolveInit(init)
    this.#log = components.logger.forComponent('raft')
    if (relays !== undefined) {
      relays.onReservations = this.#onConnection
      relays.onSilent = relay => { this.running?.network.directPaths.bypass(relay) }
    }
    const patches = libp2pPatches(this.#init.patchLibp2p)
    // Before there are any connections, because the guards change only new muxers.
    limitFrames(components.upgrader.getStreamMuxers().values())
    patches.guardMuxers(components.upgrader.getStreamMuxers().values())
    this.#twins = new TwinGuard({
      components, patches, hosts: this.#hosts, ownsConnections: ownDht !== undefined,
      running: () => this.#started && !this.#isStopAnnounced ? this.running : undefined
    })
    const isMember = (peer: string): boolean => this.running?.network.links.isMember(peer) === true
    limitConnections(components, init.limits?.connections === undefined ? undefined : this.#init.limits.connections, isMember, patches)
  }

  readonly [Symbol.toStringTag] = '@raftmesh/raft'
  readonly [serviceCapabilities]: string[] = ['@raftmesh/raft']
  /** Without identify, peers do not learn which nodes run raftmesh, and the DHT gets no routing table. */
  readonly [serviceDependencies]: string[] = ['@libp2p/identify']

  readonly [INTERNALS]: NodeInternals = {
    namespacesVersion: () => this.#namespacesVersion,
    whyNotReady: expected => {
      const reasons = whyNotReady({
        raft: this, pools: this.pools, isStopping: !this.#started || this.#isStopAnnounced, opensGroups: this.opensGroups,
        isDiskStalled: this.isDiskStalled, wasReady: this.readiness.wasReady, refused: this.#refused.names, expected
      })
      this.readiness.noteProbe(reasons.length === 0)
      return reasons
    },
    objectionsToStop: async expected => {
      const [node, hosts] = [this.running && { ...this.running.node, pools: this.pools }, [...this.#hosts.values()]]
      return await objectionsToStop({
        raft: this, pools: this.pools, expected, joins: this.#isLoading,
        skipped: node && await findSkipped(node, hosts),
        probeVoters: node && (async suffices => await probeVoters(node, hosts, suffices)),
        isStarting: () => this.opensGroups && this.#isLoading.size + this.pools.byName.size + this.#clients.size === 0
      })
    },
    warn: (message, kind) => { this.components.logger.warn(message, kind) },
    work: () => this.#work,
    beginDrain: ms => {
      this.running?.store?.[ANNOUNCE_STOP](ms + STOP_MS)
      if (!this.isDraining) this.running?.node.health?.noteDraining(true)
      this.#work.stopTaking()
      return this.#work
    }
  }

  get failure (): Error | undefined { return this.running?.node.engine?.failure }
  /** Whether a write to the node's disk is overdue. Unlike `stats()`, it visits no group. */
  get isDiskStalled (): boolean { return this.running?.node.health?.isStalled === true }

  async start (): Promise<void> {
    if (this.running !== undefined) return
    this.#work = new RunningWork()
    this.#drained = undefined
    this.readiness.reset()
    this.#failedJoins.clear()
    try {
      const store = await this.#openStore()
      this.opensGroups = store !== undefined && (this.relays?.isRelay !== true || await hasAnyGroup(store.store))
      const { assembled, network } = this.running = this.#assemble(store)
      // The protocols are registered here, so that identify includes them from the beginning.
      await assembled.start()
      if (store !== undefined) await this.#serveDirectory(store)
      await network.startUpkeep(this.#stops)
    } catch (error) {
      await this.stop().catch((failure: Error) => { this.#log.error('the node did not stop cleanly after its failed start: %e', failure) })
      throw error
    }
    this.#observeLibp2p()
  }

  async #openStore (): Promise<NodeStore | undefined> {
    const { store: given, dataDir } = this.#init
    const store = given ?? (dataDir === undefined ? undefined : await openNodeStore(dataDir))
    if (store !== given) this.#stops.add(async () => await store?.close())
    await store?.bindPeerId(this.components.peerId.toString())
    return store
  }

  #assemble (store: NodeStore | undefined): Running {
    const { components, pools } = this
    const { logger } = components
    const init = this.#init
    const hasDisk = store !== undefined
    const poolOf = (name: string): ReturnType<typeof passingPool> => hasDisk ? passingPool(pools.byName.get(name)) : undefined
    const hostedKeys = (namespace: string): KeyRing | undefined => this.#hosts.get(namespace)?.options.keys
    const keys: NamespaceKeys = {
      // Requests that this node passes on are sealed with the key of their pool.
      ringOf: namespace => hostedKeys(namespace) ?? poolOf(namespace)?.keys,
      hosts: namespace => this.#hosts.has(namespace),
      isBlank: namespace => this.#hosts.get(namespace)?.isBlank === true,
      isLocalOnly: namespace => this.isLocalOnly(namespace)
    }
    const isOperator = (token: string): boolean => isSecret(token, init.operatorToken)
    const passage = new PoolPassage({ self: components.peerId.toString(), isOperator, poolOf })
    const awaitsPeers = awaitReturningPeers({ components, clock: systemClock, entryPoints: init.entryPoints })
    const handle: Running['serve'] = (request, sender) => {
      if (!hasDisk) return serveWithoutDisk(node, request, sender, awaitsPeers())
      return request.passTo === undefined ? serve(this.#hosts, node, request, sender) : passage.pass(request, sender)
    }
    const { limits, advertise, entryPoints, balanceLeaders } = init
    const shared = {
      components, limits, entryPoints, clock: systemClock, random: Math.random, deadlines: new Deadlines(systemClock),
      scheduler: new Scheduler(systemClock)
    }
    const network = new Libp2pNetwork({
      ...shared, advertise, hasDisk, keys, hostedKeys, serve: handle, warn: logger.warn, ownDht: this.ownDht,
      reservedRelays: () => this.relays?.reservedRelays,
      namespaces: () => this.#hosts.size,
      isNeeded: peer => node.exchange.sharesNamespace(peer.toString()) || [...this.#clients].some(client => client.uses(peer))
    })
    const assembled = new AssembledNode({
      ...shared, network, logger, pools, isOperator, balanceLeaders,
      storage: store && { store: store.store, disk: dataDisk(store, init.diskReserve, init[SPACE_OVERRIDES]), openTarget: openBackupStore },
      name: logger.name,
      warn: logger.warn,
      work: this.#work,
      bootstrap: this.bootstrap,
      checkTwins: async () => { await this.#twins.check() },
      commandSet: COMMAND_SET,
      probes: processProbes,
      newId: () => randomBytes(8).toString('hex'),
      isUnknown: this.isUnlisted ? async () => !await hasMetPeers(components) : undefined,
      objectionsToStop: async () => await this[INTERNALS].objectionsToStop(),
      makeGuest: (namespace, clusterId, options, peers) => this.#makeClient(namespace, options, { clusterId, ...peers }),
      onName: detail => { this.safeDispatchEvent('name', { detail }) },
      onFailure: failure => {
        if (failure instanceof DirectoryLostError) this.#rescue = this.#offerRescue(failure)
        this.safeDispatchEvent('failed', { detail: failure })
      }
    }, this.#stops)
    const node: NodeContext = assembled.context
    logger.describePeer = node.names.describe
    return { assembled, node, network, store, keys, serve: handle }
  }

  /** Lets the command line reach this node by its data directory, and watches that directory. */
  async #serveDirectory (store: NodeStore): Promise<void> {
    const control = await this.#openControl(store.dataDir, requireRunning(this.running))
    this.#stops.add(async () => await control?.close())
    this.#stops.add(async () => await (await this.#rescue)?.close())
    const warn = (message: string): void => { this.components.logger.warn(message, 'directory') }
    this.#stops.of(watchDirectory(store, systemClock, this.#log, warn, facts => { this.#directory = facts }))
  }

  #observeLibp2p (): void {
    const { events, metrics } = this.components
    events.addEventListener('peer:disconnect', this.#onDisconnect)
    for (const event of CONNECTION_EVENTS) events.addEventListener(event, this.#onConnection)
    this.#stops.add(() => {
      events.removeEventListener('peer:disconnect', this.#onDisconnect)
      for (const event of CONNECTION_EVENTS) events.removeEventListener(event, this.#onConnection)
    })
    if (metrics === undefined || this.#hasMetrics) return
    this.#hasMetrics = true
    registerMetrics(metrics, {
      node: () => this.running === undefined ? undefined : this.stats(),
      namespaces: () => [...this.#hosts.values()].map(host => host.cluster.stats())
    })
  }

  afterStart (): void {
    this.#started = true
    this.running?.assembled.afterStart()
  }

  /** Makes the node unready, and lets the next owner of the data directory wait for it. */
  announceStop (): void {
    this.#isStopAnnounced = true
    this.running?.store?.[ANNOUNCE_STOP](STOP_MS)
  }

  async beforeStop (): Promise<void> {
    this.#started = false
    if (this.#init.store === undefined) this.running?.store?.[ANNOUNCE_STOP](STOP_MS)
    await this.running?.assembled.beforeStop([...this.#clients, ...this.#restingClients.values()], this.#hosts)
  }

  async stop (): Promise<void> {
    await this.beforeStop()
    this.running = undefined
    await this.#stops.run()
  }

  /** Opens the socket for the command line. The node also works without it, for example on a file system that has no sockets. */
  async #openControl (dataDir: string, { keys, serve: handle }: Running): Promise<ControlSocket | undefined> {
    const { peerId, addressManager } = this.components
    const self = peerId.toString()
    const greeting = (): ReturnType<ControlSocketInit['greeting']> => {
      const addresses = addressManager.getAddresses().map(address => address.toString())
      const used = new Set([...this.#clients].map(({ namespace }) => namespace).filter(namespace => !this.#hosts.has(namespace)))
      const namespaces = this.namespaces()
      const keyIds = Object.fromEntries(namespaces.map(name => [name, keys.ringOf(name)?.keys.map(({ id }) => id) ?? []]))
      const failedJoins = Object.fromEntries(this.#failedJoins)
      return { addresses, namespaces, used: [...used], keyIds, failedJoins, ...this.#directory }
    }
    try {
      return await ControlSocket.open({ dataDir, self, clock: systemClock, log: this.#log, keys, greeting, handle })
    } catch (error) {
      this.#log.error('the command line cannot reach this node by its data directory, use --peer: %s', (error as Error).message)
      return undefined
    }
  }

  /** Warns of the loss of the data directory, and says how the command line still reaches this node. */
  async #offerRescue (loss: Error): Promise<RescueSocket | undefined> {
    const { running } = this
    const rescue = running && await openRescueSocket(async directory => await this.#openControl(directory, running))
      .catch((error: Error) => void this.#log.error('no other control socket was opened: %s', error.message))
    const way = rescue === undefined ? '--peer and --token-file' : shell`--data ${rescue.directory}`
    this.components.logger.warn(`${loss.message}. Commands reach this node with ${way}`, 'directory')
    return rescue
  }

  async join (namespace: string, options?: JoinOptions): Promise<Cluster> {
    checkNamespace(namespace)
    const resolved = this.#resolveJoin(namespace, options)
    options?.signal?.throwIfAborted()
    const { node, network: { advertised }, store } = this.#open()
    if (store === undefined) {
      throw new InvalidArgumentError('This node has no dataDir, so it can host no namespace: ' +
        `give raft() or createNode() one, or use client('${namespace}')`)
    }
    if (resolved.backups !== undefined) checkBackupTarget(resolved.backups, store.dataDir)
    if (this.#hosts.has(namespace)) {
      throw new InvalidArgumentError(`This node hosts ${namespace} already: ` +
        'use the Cluster of the first join, or close it before joining again')
    }
    const endsReadiness = !resolved.isOptional && !this.pools.manages(namespace) && this.readiness.hasLasted
    const host: NamespaceHost = new NamespaceHost(namespace, resolved, node, () => {
      this.#hosts.delete(namespace)
      this.#namespacesVersion++
      if (host.member.isDeleted) this.#deleted.add(namespace)
      // Another namespace may get the slot of this one among the protocols. libp2p stores that on disk, which fails if the disk is full.
      advertised.remove(namespace).catch((error: Error) => {
        this.#log.error('%s is closed, but the list of protocols could not be updated: %e', namespace, error)
      })
    })
    this.#hosts.set(namespace, host)
    this.#namespacesVersion++
    this.#isLoading.set(namespace, true)
    this.#failedJoins.delete(namespace)
    this.#refused.forget(namespace)
    this.relays?.onKeys()
    this.#deleted.delete(namespace)
    node.engine?.noteCall()
    try {
      await host.open({ signal: options?.signal })
      if (resolved.advertise) await advertised.add(namespace)
    } catch (error) {
      // The program may have given up the namespace itself. A pool tries again, or chooses another node.
      const isGivenUp = options?.signal?.aborted === true || error instanceof ClosedError || this.pools.contains(namespace)
      if (error instanceof NamespaceDeletedError) this.#deleted.add(namespace)
      else if (!isGivenUp) this.#failedJoins.set(namespace, messageOf(error))
      if (!isGivenUp) this.#refused.note(namespace, resolved.isOptional, error)
      await host.close()
      throw error
    } finally {
      // A pool may go through any number of names.
      if (this.pools.contains(namespace)) this.#isLoading.delete(namespace)
      else this.#isLoading.set(namespace, false)
    }
    if (endsReadiness) this.readiness.warnOfJoin(namespace)
    host.formation.openEvents()
    return host.cluster
  }

  get #furtherReach (): string | undefined {
    const { addressManager } = this.components
    this.#reach ??= {
      further: furtherReach({
        listen: addressManager.getListenAddrs(),
        announce: addressManager.getAnnounceAddrs(),
        ...this.finds ?? { bootstrap: parseAddresses(this.#init.entryPoints?.().map(({ address }) => address) ?? []) }
      })
    }
    return this.#reach.further
  }

  /** Returns whether a namespace or a pool serves only this machine. */
  isLocalOnly (name: string): boolean {
    return this.#hosts.get(name)?.options.isLocalOnly ?? (this.#localPools.has(name) && this.pools.manages(name))
  }

  /** See `PoolPorts.setLocalOnly`. */
  setPoolLocalOnly (pool: string, isLocalOnly: boolean): void {
    if (isLocalOnly) {
      checkLocalOnly(pool, this.#furtherReach, 'directory.admission')
      this.#localPools.add(pool)
    } else this.#localPools.delete(pool)
  }

  #resolveJoin (namespace: string, options: JoinOptions | undefined): ReturnType<typeof resolveJoinOptions> {
    try {
      const resolved = resolveJoinOptions(options)
      if (resolved.isLocalOnly === true && this.running?.store !== undefined) checkLocalOnly(namespace, this.#furtherReach)
      return resolved
    } catch (error) {
      this.#refused.note(namespace, options?.optional === true, error)
      throw error
    }
  }

  async drain (options: DrainOptions = {}): Promise<Drained> {
    const graceMs = checkDrain(options)
    this.running?.store?.[ANNOUNCE_STOP](graceMs + STOP_MS)
    return await (this.#drained ??= drain(this.#work, graceMs, this.running?.node))
  }

  get isDraining (): boolean { return this.#work.stopping.aborted }

  async leaveAll (options?: LeaveOptions): Promise<void> {
    const limits = checkLeave(options)
    // A pool takes its node out of its groups. Only force leaves them without a drain.
    const pools = limits.force ? [] : this.pools.all()
    const hosts = [...this.#hosts.values()].filter(({ member }) => limits.force || !this.pools.contains(member.namespace))
    const results = await Promise.allSettled([
      ...pools.map(async pool => { await pool.departures.leave(limits) }),
      ...hosts.map(async host => { await host.leave({ ...limits, hasDefaultTimeout: options?.timeout === undefined }) })
    ])
    const failures = results.flatMap(result => result.status === 'rejected' ? [result.reason as Error] : [])
    if (failures.length === 0) return
    const reasons = listFirst(failures.map(({ message }) => message), MAX_REASONS, '; ')
    const message = `This node could not leave ${failures.length} of its ${results.length} groups, so keep its disk: ${reasons}`
    throw new MembershipError(message, { cause: failures[0] })
  }

  async dropData (namespace: string): Promise<void> {
    const deletions = await this.release(namespace)
    const { node } = this.#open()
    const restMs = await deletions?.restOf(namespace, node.clock.wall()) ?? 0
    if (restMs === 0) return await deletions?.drop(namespace)
    await waitOutRest(namespace, restMs, node, node.work.stopping).catch((cause: unknown) => {
      if (!node.work.stopping.aborted) throw cause
      throw new ClosedError(`The node stops, and keeps the marker of ${namespace}: call dropData again after its next start`, { cause })
    })
    // The program may have joined the name meanwhile.
    await (await this.release(namespace))?.drop(namespace)
  }

  /** Closes a namespace so that its data can be erased, and returns the part that does that. */
  async release (namespace: string): Promise<Deletions | undefined> {
    checkNamespace(namespace)
    this.#open()
    for (let host = this.#hosts.get(namespace); host !== undefined; host = this.#hosts.get(namespace)) await host.close()
    this.#deleted.delete(namespace)
    this.#failedJoins.delete(namespace)
    const { active, deletions } = this.#open().node
    active.forget(namespace)
    return deletions
  }

  isDeleted (namespace: string): boolean { return this.#deleted.has(namespace) }

  client (namespace: string, options?: ClientOptions): ClientApi {
    checkNamespace(namespace)
    return this.#makeClient(namespace, options)
  }

  /** `guest`: set for the client that a hosted namespace uses while this node is not a member. */
  #makeClient (namespace: string, options: ClientOptions | undefined, guest?: GuestPeers & Pick<ClientInit, 'clusterId'>): Client {
    const resolved = resolveClientOptions(options)
    const { node } = this.#open()
    const client: Client = new Client({
      namespace,
      clusterId: guest?.clusterId,
      trusts: guest?.trusts,
      known: guest?.known,
      engine: node.engine,
      counters: this.#clientLoad,
      options: resolved,
      // A timeout that the program has chosen also limits the wait for the group.
      formingNotice: options?.timeouts?.request === undefined ? node.formingNotice : undefined,
      outages: guest === undefined ? node.outages : undefined,
      port: node.port,
      self: node.self.toString(),
      clock: node.clock,
      random: node.random,
      newId: node.newId,
      work: this.#work,
      // A node ends its pools, and so their clients, before it stops this service.
      isNodeStopping: () => this.#isStopAnnounced || node.isStopping(),
      log: node.logger.forComponent(`raft:client:${namespace}`),
      finder: (routing, group) => {
        const keys = (): KeyRing | undefined => resolved.keys ?? this.#hosts.get(namespace)?.options.keys
        const hostsIt = (): boolean => guest === undefined && this.#hosts.has(namespace)
        const makeFinder = (): ClientFinder => {
          const finder = new ClientFinder(namespace, resolved.peers, node, routing, group, keys, hostsIt, guest?.known)
          // The node of a guest follows the members by itself.
          if (guest === undefined) finder.trackMembers(this.#trackingPace ??= new TrackingPace(node.clock, () => this.#clients.size))
          if (guest === undefined) finder.warnOfRefusals(node.formingNotice)
          return finder
        }
        const { restAfterMs: afterMs } = resolved
        if (afterMs === undefined) return makeFinder()
        return new RestingFinder({ clock: node.clock, afterMs, makeFinder, onRest: isResting => { this.#keepClient(client, isResting) } })
      },
      signJoin: async (group, incarnation) => {
        const host = this.#hosts.get(namespace)
        return await signOwnJoin(node, namespace, group, incarnation ?? host?.incarnation, host?.options)
      },
      onClose: () => {
        this.#clients.delete(client)
        this.#restingClients.delete(client)
      }
    })
    this.#clientKeys.set(client, resolved.keys)
    this.#keepClient(client, false)
    return client
  }

  #keepClient (client: Client, isResting: boolean): void {
    const [from, to] = isResting ? [this.#clients, this.#restingClients] : [this.#restingClients, this.#clients]
    from.delete(client)
    to.add(client)
    if (!isResting) this.relays?.onKeys()
  }

  /** @throws UnavailableError if the node does not run */
  get parts (): ServiceParts { return { node: this.#open().node, hosts: this.#hosts } }

  /** Connects to a peer. The connection is not closed when it is idle. */
  async dial (...target: Parameters<PeerDialer['openConnection']>): ReturnType<PeerDialer['openConnection']> {
    const { dialer, idle } = requireRunning(this.running).network
    const connection = await dialer.openConnection(...target)
    return idle?.keep(connection) ?? connection
  }

  /** Returns the keys of the node's namespaces and clients. */
  keys (): NodeKeys {
    const joined = [...this.#hosts.values()].map(({ options }) => options.keys)
    return { joined, clients: [...this.#clients].map(client => this.#clientKeys.get(client)) }
  }

  stats (): NodeStats {
    const { node, network: { server, links, partial } } = requireRunning(this.running)
    const [commands, linked] = [server.stats(), links.stats()]
    const [relay, late] = [this.relays?.stats(), node.health?.lateness]
    return {
      commands,
      links: linked,
      ...(node.space === undefined ? {} : { disk: node.space.stats() }),
      ...(node.health?.isStalled === true ? { diskStalled: true } : {}),
      ...(late === undefined ? {} : { late }),
      ...(relay === undefined ? {} : { relay }),
      used: {
        partialBytes: partial.bytes,
        partialEvicted: partial.evicted,
        streams: commands.streams,
        requests: commands.inflight,
        queuedBytes: linked.queuedBytes,
        joinsRefused: node.joins.refused,
        watches: node.polls.waiting,
        watchesRefused: node.polls.refused + node.sharedWaits.refused,
        scans: node.scans.waiting,
        scansRefused: node.scans.refused,
        ...this.#clientLoad
      }
    }
  }

  async compact (options: CompactOptions = {}): Promise<Compacted> {
    checkOptions(options, ['signal', 'onProgress'], 'the options of compact')
    if (options.onProgress !== undefined && typeof options.onProgress !== 'function') {
      throw new InvalidArgumentError('onProgress must be a function')
    }
    const { space } = this.#open().node
    if (space === undefined) throw new InvalidArgumentError('This node has no dataDir, so it has nothing to compact')
    return await space.compact(options)
  }

  namespaces (): string[] { return [...this.#hosts.keys()].sort() }

  joined (namespace: string): Cluster | undefined { return this.#hosts.get(namespace)?.cluster }

  clientFor (principal: PeerId | string, namespace: string): ClientApi {
    checkNamespace(namespace)
    const { node, serve } = this.#open()
    const host = this.#hosts.get(namespace)
    if (host === undefined) throw new UnknownNamespaceError(`This node has not joined ${namespace}: join it, or use a node that has`)
    const client: Client = makeLocalClient({
      node,
      serve,
      namespace,
      counters: this.#clientLoad,
      principal: isTokenName(principal) ? principal : checkPeer(principal, 'principal').toString(),
      clusterId: host.member.groupId,
      onClose: () => { this.#clients.delete(client) }
    })
    this.#clients.add(client)
    return client
  }

  #open (): Running {
    if (this.running === undefined || !this.#started) throw notRunning()
    return this.running
  }
}

/** Compares in constant time, so that the time reveals nothing about the secret. */
function isSecret (given: string, secret: string | undefined): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(secret ?? '')]
  return secret !== undefined && a.length === b.length && timingSafeEqual(a, b)
}

/**
 * Creates the raft service for a libp2p node of your own. Most programs use `createNode` instead.
 *
 * @example
 *
 * ```ts
 * const node = await createLibp2p({ …, services: { identify: identify(), raft: raft({ dataDir: './data' }) } })
 * const cron = await node.services.raft.join('/raft/cron')
 * ```
 *
 * @throws InvalidArgumentError for a wrong option. If the data directory cannot be used, `node.start()` throws StoreInUseError,
 * StoreIdentityError or StoreCorruptError
 */
export function raft (init: RaftInit = {}): (components: RaftComponents) => Raft {
  // Copied so that an `init` of null reaches the service's constructor, which throws InvalidArgumentError.
  const withOwnLogger = (components: RaftComponents): RaftComponents & { logger: NodeLogger } => {
    return withLogger(components, new NodeLogger(components.logger, { ...init }))
  }
  return withLibp2pCheck(components => new RaftService(withOwnLogger(components), init, false))
}

export function requireRunning<T> (part: T | undefined): T {
  if (part === undefined) throw notRunning()
  return part
}

/** HTTP clients get this message too, and they cannot start the node. */
function notRunning (): UnavailableError {
  return new UnavailableError('This node is not started, or is stopping: try again when it has started, or use another node')
}

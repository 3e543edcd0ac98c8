import { randomBytes, timingSafeEqual } from 'node:crypto'
import { serviceCapabilities, serviceDependencies } from '@libp2p/interface'
import { systemClock } from '../../base/async/clock.js'
import { checkOptions } from '../../base/arguments.js'
import { InvalidArgumentError, MembershipError, NamespaceDeletedError, UnavailableError, UnknownNamespaceError } from '../../errors.js'
import { Engine } from '../../engine/index.js'
import { KvBudgets } from '../../machine/index.js'
import { Deletions, DirectoryLostError, openNodeStore } from '../../storage/index.js'
import { AdvertisedNamespaces, CommandConnections, CommandServer, LinkManager, PartialFrames, peerIdOf } from '../../wire/index.js'
import { FormingSlots, Rendezvous } from '../../formation/index.js'
import { AddressBook } from '../peers/address-book.js'
import { AddressNotes } from '../peers/address-notes.js'
import { BackupTargets } from '../backups/backup-targets.js'
import { Client } from '../client/client.js'
import { WeakMembers } from '../../base/memory/weak-members.js'
import { RestingFinder } from '../client/resting-finder.js'
import { ClientFinder } from '../client/client-finder.js'
import { serve } from '../member/requests/command-handlers.js'
import { passingPool, PoolPassage } from './pool-passage.js'
import { closeNamespaces } from './close-namespaces.js'
import { CommandStreams } from './command-port.js'
import { ControlSocket } from './control-socket.js'
import { watchDirectory } from './directory-watch.js'
import { checkGrace, drain } from './drain.js'
import { RunningWork } from '../../recipes/shared/running-work.js'
import { openRescueSocket } from './rescue-socket.js'
import { limitConnections } from './connection-limit.js'
import { libp2pPatches } from '../../libp2p/patches.js'
import { Deadlines } from '../../base/async/deadlines.js'
import { PeriodicSweep } from '../../base/async/periodic-sweep.js'
import { Staggerer } from '../../base/async/staggerer.js'
import { TaskLimit } from '../../base/async/task-limit.js'
import { TimeSlice } from '../../base/async/time-slice.js'
import { Turns } from '../../base/async/turns.js'
import { LeaderBalancer } from '../leader/leader-balancer.js'
import { FormingNotice } from '../peers/forming-notice.js'
import { JoinLimit } from '../peers/join-limit.js'
import { PeerExchange } from '../peers/peer-exchange.js'
import { checkLeave } from '../member/membership/member-changes.js'
import { makeLocalClient } from './local-client.js'
import { NodeLogger, withLogger } from './node-logger.js'
import { NodeNames } from '../peers/node-names.js'
import { GuardedEmitter } from '../protocol/guarded-emitter.js'
import { registerMetrics } from './metrics.js'
import { DirectPaths } from '../peers/direct-paths.js'
import { Introductions } from '../peers/introductions.js'
import { PeerDialer } from '../peers/peer-dialer.js'
import { NodePools } from '../peers/node-pools.js'
import { objectionsToStop } from './safe-to-stop.js'
import { OpenWarning } from './open-warning.js'
import { NamespaceHost } from '../member/namespace-host.js'
import { signOwnJoin } from '../peers/own-join.js'
import { PollLimit, SCANS, SHARED_WAITS, WAITS_PER_POLL } from '../peers/poll-limit.js'
import { Scrubs } from '../peers/scrubs.js'
import { StopWindow } from '../peers/stop-window.js'
import { NodeHealth } from '../health/node-health.js'
import { carryingRelay, relaysOf } from '../health/relays.js'
import { NodeSpace } from '../space/node-space.js'
import { hasMetPeers } from '../peers/unknown-node.js'
import { checkBackupPlace } from '../../api/backup-options.js'
import { checkPeer, resolveClientOptions, resolveInit, resolveJoinOptions, SPACE_OVERRIDES } from '../../api/options.js'
import { checkNamespace } from '../../api/validate.js'
import { isTokenName } from '../access/policy.js'
import type { LoadCounters } from '../../base/load/work-queue.js'
import type { CommandPort } from '../protocol/requests.js'
import type {
  Client as ClientApi, ClientOptions, Cluster, JoinOptions, LeaveOptions, NodeStats, Raft, RaftEvents, RaftInit
} from '../../api/api.js'
import type { Compacted, CompactOptions } from '../../api/disk.js'
import type { Drained, DrainOptions } from '../../api/node.js'
import type { GuestPeers, NodeContext } from '../peers/node-context.js'
import type { DialComponents } from '../peers/peer-dialer.js'
import type { RaftComponents } from '../peers/raft-components.js'
import type { ControlSocketInit } from './control-socket.js'
import type { NodeKeys } from '../relay/relay-context.js'
import type { RelayService } from '../relay/relay-service.js'
import type { Objection } from './safe-to-stop.js'
import type { RescueSocket } from './rescue-socket.js'
import type { ClientInit } from '../client/client-requests.js'
import type { RequestSender } from '../member/requests/command-handlers.js'
import type { Repeater } from '../../base/async/repeater.js'
import type { KeyRing } from '../../crypto/index.js'
import type { NodeStore } from '../../storage/index.js'
import type { NamespaceKeys, Request } from '../../wire/index.js'
import type { ComponentLogger, Logger, PeerId, Startable } from '@libp2p/interface'

/** Time between two changes of policy that the groups of a node make by themselves, in ms. Each costs all members some CPU time. */
const POLICY_SPACING_MS = 1_000
/** How long requests with many commands or keys are checked in one turn of the event loop, in ms. */
const CHECKS_MS = 5
/** How long many keys are read in one turn, in ms. The first responses leave then, and their callers work while this node goes on. */
const READS_MS = 1
/** Maximum number of namespaces that are loaded at the same time. */
const OPENINGS = 32
/** Maximum number of groups that ask at the same time whether this node was removed. */
const INQUIRIES = 16
/** Maximum number of groups that this node joins at the same time. */
const JOININGS = 8
/** Time after which a group that does not admit this node no longer holds up the next one, in ms. */
const JOINING_MS = 3_000
/** Time in which each group checks once whether this node was removed from it. Rare, because a node may have thousands of quiet groups. */
const MEMBER_CHECK_MS = 9 * 60 * 60_000
/** Events after which a link may have another path, or this node other relays. */
const CONNECTION_EVENTS = ['connection:open', 'connection:close', 'self:peer:update'] as const

type Relays = Pick<RelayService, 'onKeys' | 'onPlaces' | 'onSilent' | 'places' | 'stats'>

/** The inner parts of a running service. */
export interface ServiceParts { readonly node: NodeContext, readonly hosts: ReadonlyMap<string, NamespaceHost> }

/** Everything that runs while the service is started. */
interface Running {
  readonly node: NodeContext
  readonly balancer: LeaderBalancer | undefined
  readonly store: NodeStore | undefined
  readonly ownStore: boolean
  readonly links: LinkManager
  readonly server: CommandServer
  readonly advertised: AdvertisedNamespaces
  readonly connections: CommandConnections
  readonly directPaths: DirectPaths
  readonly partial: PartialFrames
  readonly rendezvous: Rendezvous
  /** Carries out a request with the rights of its sender. */
  readonly serve: (request: Omit<Request, 'id'>, sender: RequestSender) => ReturnType<typeof serve>
}

/** The raft service of a node: the namespaces that it hosts, and its clients. */
class RaftService extends GuardedEmitter<RaftEvents> implements Raft, Startable {
  readonly #init: ReturnType<typeof resolveInit>
  readonly #log: Logger
  readonly #hosts = new Map<string, NamespaceHost>()
  readonly #deleted = new Set<string>()
  /** The namespaces that `join` was ever called for, and whether that call is still running. */
  readonly #isLoading = new Map<string, boolean>()
  readonly pools = new NodePools()
  readonly #clientLoad: LoadCounters = { waitingCalls: 0, refusedCalls: 0 }
  readonly #clients = new Set<Client>()
  /** Clients that rest are here instead, so that they go once the program has dropped them. */
  readonly #restingClients = new WeakMembers<Client>()
  readonly #clientKeys = new WeakMap<Client, KeyRing | undefined>()
  /** Not `#running`: tests use its command port to send requests that no client sends. */
  running: Running | undefined
  /** Absent on a node without a data directory, and if the socket could not be opened. */
  #control: ControlSocket | undefined
  #rescue: Promise<RescueSocket | undefined> | undefined
  #directoryWatch: Repeater | undefined
  #work = new RunningWork()
  #drained: Promise<Drained> | undefined
  readonly #openWarning = new OpenWarning()
  #started = false
  /** Metrics stay registered while the node is stopped. */
  #hasMetrics = false
  readonly #onDisconnect = ({ detail: peer }: CustomEvent<PeerId>): void => {
    for (const host of this.#hosts.values()) host.workers.disconnected(peer.toString())
  }

  readonly #onConnection = (): void => { this.running?.node.health?.onConnection() }

  constructor (
    private readonly components: RaftComponents & { readonly logger: NodeLogger }, init: RaftInit, private readonly isUnlisted: boolean,
    private readonly relays?: Relays
  ) {
    super(components.logger.forComponent('raft'))
    this.#init = resolveInit(init)
    this.#log = components.logger.forComponent('raft')
    if (relays !== undefined) {
      relays.onPlaces = this.#onConnection
      relays.onSilent = relay => { this.running?.directPaths.bypass(relay) }
    }
    const patches = libp2pPatches(this.#init.patchLibp2p)
    // Before there are any connections, because the guard changes only new muxers.
    patches.guardMuxers(components.upgrader.getStreamMuxers().values())
    if (init.limits?.connections !== undefined) {
      limitConnections(components, this.#init.limits.connections, peer => this.running?.links.isMember(peer) === true, patches)
    }
  }

  readonly [Symbol.toStringTag] = '@raftmesh/raft'
  readonly [serviceCapabilities]: string[] = ['@raftmesh/raft']
  /** Without identify, peers do not learn which nodes run raftmesh, and the DHT gets no routing table. */
  readonly [serviceDependencies]: string[] = ['@libp2p/identify']

  get failure (): Error | undefined { return this.running?.node.engine?.failure }

  async start (): Promise<void> {
    if (this.running !== undefined) return
    this.#work = new RunningWork()
    this.#drained = undefined
    const { components } = this
    const clock = systemClock
    const random = Math.random
    const peerId = components.peerId.toString()
    const store = this.#init.store ?? (this.#init.dataDir === undefined ? undefined : await openNodeStore(this.#init.dataDir))
    // Every libp2p node has these components. The public type leaves them out, because programs may implement it.
    const dialer = new PeerDialer(components as typeof components & DialComponents, clock)
    try {
      await store?.bindPeerId(peerId)
      const { limits } = this.#init
      const partial = new PartialFrames(limits.partialBytes)
      const { events, logger, peerStore, registrar } = components
      const dialling = { events, logger, peerStore, registrar, peerId: components.peerId, connectionManager: dialer }
      const dialTimeoutMs = dialer.settings.dialMs
      const links = new LinkManager(dialling, {
        clock, random, partial, dialTimeoutMs,
        maxFrameBytes: limits.frameBytes,
        maxControlQueueBytes: limits.controlQueueBytes,
        maxLogQueueBytes: limits.logQueueBytes,
        maxSnapshotStreams: limits.snapshots
      })
      const requests = { clock, maxFrameBytes: limits.frameBytes, maxInflight: limits.requests, maxInflightBytes: limits.requestBytes }
      const connections = new CommandConnections(dialling, { ...requests, dialTimeoutMs })
      const poolOf = (name: string): ReturnType<typeof passingPool> => passingPool(this.pools.byName.get(name))
      const hostedKeys = (namespace: string): KeyRing | undefined => this.#hosts.get(namespace)?.options.keys
      const keys: NamespaceKeys = {
        // Requests that this node passes on are sealed with the key of their pool.
        ringOf: namespace => hostedKeys(namespace) ?? poolOf(namespace)?.keys,
        hosts: namespace => this.#hosts.has(namespace)
      }
      const isOperator = (token: string): boolean => isSecret(token, this.#init.operatorToken)
      const passage = new PoolPassage({ self: peerId, isOperator, poolOf })
      const handle = (request: Omit<Request, 'id'>, sender: RequestSender): ReturnType<typeof serve> => {
        return request.passTo === undefined ? serve(this.#hosts, node, request, sender) : passage.pass(request, sender)
      }
      const serveSelf = async (body: Omit<Request, 'id'>): ReturnType<typeof serve> => await handle(body, { peer: peerId })
      const deadlines = new Deadlines(clock)
      const port = new CommandStreams(connections, deadlines, components.peerId, serveSelf, hostedKeys)
      const addresses = new AddressNotes(components, clock)
      const log = this.#log
      const introductions = dialer.introducer = new Introductions({
        components, addresses, dialer, port, clock, random, log,
        bootstrapPeers: () => this.#init.entryPoints?.().flatMap(({ peer }) => peer ?? []) ?? [],
        isMember: peer => links.isMember(peer)
      })
      const directPaths = new DirectPaths({ components, dialer, clock, random, log, leave: relayed => { connections.leave(relayed) } })
      const exchange = new PeerExchange({ components, addresses, port, clock, store: store?.store, log })
      const deletions = store === undefined ? undefined : new Deletions(store.store, log)
      const rendezvous = new Rendezvous({ routing: components.contentRouting, events, clock, deadlines, random, log })
      const addressBook = store === undefined
        ? undefined
        : new AddressBook({ store: store.store, peerStore, notes: addresses, events, clock, self: components.peerId, log })
      const engine: Engine | undefined = store === undefined
        ? undefined
        : new Engine({
          store: store.store, network: links, clock, random, logger: components.logger.forComponent('raft:engine'),
          hasRoom: bytes => space?.gauge.hasRoom(bytes) !== false,
          onFailure: failure => {
            // Idle groups send nothing that could be missed. Only the end of its links tells the others that this node has stopped.
            links.close().catch((error: Error) => { this.#log.error('could not close the links of the failed node: %e', error) })
            if (failure instanceof DirectoryLostError) this.#rescue = this.#offerRescue(failure, keys, handle)
            this.safeDispatchEvent('failed', { detail: failure })
          }
        })
      const names = new NodeNames({
        name: logger.name, components, addressBook, clock, log,
        onName: detail => {
          addressBook?.setName(detail.peer.toString(), detail.name)
          this.safeDispatchEvent('name', { detail })
        }
      })
      logger.describePeer = names.describe
      const space: NodeSpace | undefined = store === undefined || engine === undefined
        ? undefined
        : new NodeSpace({
          self: peerId, clock, random, port, store, engine, log: components.logger.forComponent('raft:space'),
          reserveBytes: this.#init.diskReserve,
          isLinked: peer => links.isUp(peer),
          isStalled: peer => health?.facts.stalled.has(peer) === true,
          describe: names.describe,
          warn: message => { logger.warn(message, 'space') },
          onChange: () => { health?.onSpace() },
          ...this.#init[SPACE_OVERRIDES]
        })
      const health: NodeHealth | undefined = engine === undefined
        ? undefined
        : engine.observer = new NodeHealth({
          self: peerId, clock, port, engine, log: components.logger.forComponent('raft:health'),
          relayTo: peer => carryingRelay(components.connectionManager.getConnections(peerIdOf(peer))),
          ownRelays: () => this.relays?.places ?? relaysOf(components.addressManager.getAddresses()),
          describe: names.describe,
          shortages: () => space?.reports.shortages,
          warn: message => { logger.warn(message, 'stall') }
        })
      const openings = new TaskLimit(OPENINGS)
      const balancer = engine === undefined || !this.#init.balanceLeaders
        ? undefined
        : new LeaderBalancer({
          clock, random, engine, port, openings, log: components.logger.forComponent('raft:leaders'),
          isShortOfSpace: () => space?.gauge.state !== 'ok',
          isDiskStalled: () => health?.isStalled === true
        })
      const node: NodeContext = {
        self: components.peerId,
        components,
        logger: components.logger,
        clock,
        random,
        deadlines,
        port,
        engine,
        balancer,
        store: store?.store,
        deletions,
        keyRings: links.keyRings,
        newId: () => randomBytes(8).toString('hex'),
        entryPoints: this.#init.entryPoints,
        isUnknown: this.isUnlisted ? async () => !await hasMetPeers(components) : undefined,
        formingNotice: new FormingNotice(deadlines, message => { node.warn?.(message, 'waiting') }),
        work: this.#work,
        kvBudgets: new KvBudgets(),
        backupReceivers: new Map(),
        openings,
        forming: new FormingSlots(clock),
        inquiries: new TaskLimit(INQUIRIES),
        joinings: new Turns(clock, JOININGS, JOINING_MS),
        stopWindow: new StopWindow(clock),
        memberChecks: new PeriodicSweep(clock, MEMBER_CHECK_MS),
        scrubs: new Scrubs(clock),
        space,
        health,
        backups: store === undefined
          ? undefined
          : new BackupTargets({ store: store.store, clock, random, log, warn: message => { logger.warn(message, 'backup') } }),
        warn: logger.warn,
        names,
        rendezvous,
        addresses,
        addressBook,
        dialer,
        introductions,
        lastDialFailure: peer => dialer.lastFailure(peer),
        exchange,
        joins: new JoinLimit(clock, limits.joins),
        pools: this.pools,
        objectionsToStop: async () => await this.objectionsToStop(),
        isOperator,
        polls: new PollLimit(limits.watches),
        sharedWaits: new PollLimit(WAITS_PER_POLL * limits.watches, SHARED_WAITS),
        idleConsumers: new PollLimit(limits.watches),
        scans: new PollLimit(limits.scans, SCANS),
        checkSlice: new TimeSlice(clock, CHECKS_MS),
        readSlice: new TimeSlice(clock, READS_MS),
        policyStaggerer: new Staggerer(clock, POLICY_SPACING_MS),
        makeGuest: (namespace, clusterId, options, peers) => this.#makeClient(namespace, options, { clusterId, ...peers })
      }
      const server = new CommandServer(components, handle, { ...requests, partial, keys, maxStreams: limits.streams })
      const advertised = new AdvertisedNamespaces(this.#init.advertise, [server, links])
      const ownStore = this.#init.store === undefined
      this.running = {
        node, balancer, store, ownStore, links, connections, server, advertised, partial, rendezvous, directPaths, serve: handle
      }
      // The protocols are registered here, so that identify includes them from the beginning. Streams are opened only after the start,
      // because the other services are starting now, too.
      if (store !== undefined) {
        await deletions?.start()
        await node.backups?.start()
        await exchange.known.load()
        node.engine?.start()
        await links.start()
        await server.start()
        await addressBook?.start()
        await exchange.start()
        this.#control = await this.#openControl(store.dataDir, keys, handle)
        space?.start()
        this.#directoryWatch = watchDirectory(store, clock, log, message => { logger.warn(message, 'directory') })
      }
    } catch (error) {
      this.running = undefined
      dialer.stop()
      if (this.#init.store === undefined) await store?.close()
      throw error
    }
    this.running.node.introductions?.start()
    this.running.directPaths.start()
    components.events.addEventListener('peer:disconnect', this.#onDisconnect)
    for (const event of CONNECTION_EVENTS) components.events.addEventListener(event, this.#onConnection)
    if (components.metrics === undefined || this.#hasMetrics) return
    this.#hasMetrics = true
    registerMetrics(components.metrics, {
      node: () => this.running === undefined ? undefined : this.stats(),
      namespaces: () => [...this.#hosts.values()].map(host => host.cluster.stats())
    })
  }

  afterStart (): void {
    this.#started = true
    this.running?.rendezvous.start()
  }

  /** Closes the namespaces while there are still connections, so that they can hand over their leadership. */
  async beforeStop (): Promise<void> {
    this.#started = false
    // First, or other nodes would hand leadership over to this one while it stops.
    this.running?.balancer?.stop()
    await Promise.all([...this.#clients, ...this.#restingClients.values()].map(async client => { await client.close() }))
    if (this.running === undefined) return
    const { space, deadlines, dialer } = this.running.node
    // The hand-over of leadership does not wait for a compaction.
    const spaceStopped = space?.stop()
    await closeNamespaces([...this.#hosts.values()], deadlines, error => {
      this.#log.error('a namespace did not close cleanly: %e', error)
    })
    await spaceStopped
    dialer?.stop()
  }

  async stop (): Promise<void> {
    const { running } = this
    if (running === undefined) return
    await this.beforeStop()
    this.components.events.removeEventListener('peer:disconnect', this.#onDisconnect)
    for (const event of CONNECTION_EVENTS) this.components.events.removeEventListener(event, this.#onConnection)
    this.running = undefined
    const { node, server, connections, links, store, ownStore, rendezvous } = running
    await this.#directoryWatch?.stop()
    await (await this.#rescue)?.close()
    await this.#control?.close()
    this.#control = undefined
    rendezvous.stop()
    node.exchange.stop()
    node.introductions?.stop()
    running.directPaths.stop()
    node.names?.stop()
    node.health?.stop()
    await node.addressBook?.stop()
    await node.backups?.stop()
    await node.deletions?.stop()
    node.deadlines.close()
    await server.close()
    await connections.close()
    await node.engine?.stop()
    await links.close()
    if (ownStore) await store?.close()
  }

  /** Opens the socket for the command line. The node also works without it, for example on a file system that has no sockets. */
  async #openControl (dataDir: string, keys: NamespaceKeys, handle: ControlSocketInit['handle']): Promise<ControlSocket | undefined> {
    const { peerId, addressManager } = this.components
    const self = peerId.toString()
    const greeting = (): ReturnType<ControlSocketInit['greeting']> => {
      const addresses = addressManager.getAddresses().map(address => address.toString())
      const used = new Set([...this.#clients].map(({ namespace }) => namespace).filter(namespace => !this.#hosts.has(namespace)))
      return { addresses, namespaces: this.namespaces(), used: [...used] }
    }
    try {
      return await ControlSocket.open({ dataDir, self, clock: systemClock, log: this.#log, keys, greeting, handle })
    } catch (error) {
      this.#log.error('the command line cannot reach this node by its data directory, use --peer: %s', (error as Error).message)
      return undefined
    }
  }

  /** Warns of the loss of the data directory, and says how the command line still reaches this node. */
  async #offerRescue (loss: Error, keys: NamespaceKeys, handle: ControlSocketInit['handle']): Promise<RescueSocket | undefined> {
    const open = async (directory: string): Promise<ControlSocket | undefined> => await this.#openControl(directory, keys, handle)
    const rescue = this.running === undefined
      ? undefined
      : await openRescueSocket(open).catch((error: Error) => void this.#log.error('no other control socket was opened: %s', error.message))
    const way = rescue === undefined ? '--peer and --token-file' : `--data ${rescue.directory}`
    this.components.logger.warn(`${loss.message}. Commands reach this node with ${way}`, 'directory')
    return rescue
  }

  async join (namespace: string, options?: JoinOptions): Promise<Cluster> {
    checkNamespace(namespace)
    const resolved = resolveJoinOptions(options)
    options?.signal?.throwIfAborted()
    const { node, advertised, store } = this.#open()
    if (store === undefined) {
      throw new InvalidArgumentError('This node has no dataDir, so it can host no namespace: ' +
        `give raft() or createNode() one, or use client('${namespace}')`)
    }
    if (resolved.backups !== undefined) checkBackupPlace(resolved.backups, store.dataDir)
    if (this.#hosts.has(namespace)) {
      throw new InvalidArgumentError(`This node hosts ${namespace} already: ` +
        'use the Cluster of the first join, or close it before joining again')
    }
    const host: NamespaceHost = new NamespaceHost(namespace, resolved, node, () => {
      this.#hosts.delete(namespace)
      if (host.member.isDeleted) this.#deleted.add(namespace)
      // Another namespace may get the place of this one among the protocols. libp2p stores that on disk, which fails if the disk is full.
      advertised.remove(namespace).catch((error: Error) => {
        this.#log.error('%s is closed, but the list of protocols could not be updated: %e', namespace, error)
      })
    })
    this.#hosts.set(namespace, host)
    this.#isLoading.set(namespace, true)
    this.relays?.onKeys()
    this.#deleted.delete(namespace)
    this.#openWarning.check(namespace, resolved, this.components.addressManager.getListenAddrs())
    try {
      await host.open({ signal: options?.signal })
      if (resolved.advertise) await advertised.add(namespace)
    } catch (error) {
      if (error instanceof NamespaceDeletedError) this.#deleted.add(namespace)
      await host.close()
      throw error
    } finally {
      // A pool may go through any number of names.
      if (this.pools.contains(namespace)) this.#isLoading.delete(namespace)
      else this.#isLoading.set(namespace, false)
    }
    host.formationEvents.open()
    return host.cluster
  }

  async drain (options: DrainOptions = {}): Promise<Drained> {
    checkOptions(options, ['grace'], 'the options of drain')
    const graceMs = checkGrace(options)
    return await (this.#drained ??= drain(this.#work, graceMs))
  }

  get isDraining (): boolean { return this.#drained !== undefined }

  async leaveAll (options?: LeaveOptions): Promise<void> {
    const limits = checkLeave(options)
    // A pool takes its node out of its groups. Only force leaves them without a drain.
    const hosts = [
      ...limits.force ? [] : this.pools.all().map(pool => pool.departures),
      ...[...this.#hosts.values()].filter(({ member }) => limits.force || !this.pools.contains(member.namespace))
    ]
    const results = await Promise.allSettled(hosts.map(async host => { await host.leave(limits) }))
    const failures = results.flatMap(result => result.status === 'rejected' ? [result.reason as Error] : [])
    if (failures.length === 0) return
    const reasons = failures.map(({ message }) => message).join('; ')
    throw new MembershipError(`This node could not leave ${failures.length} of its ${hosts.length} groups, so keep its disk: ${reasons}`, {
      cause: failures[0]
    })
  }

  hasOpened (namespace: string): boolean { return this.#isLoading.has(namespace) }

  async objectionsToStop (): Promise<Objection[]> {
    const { running, pools } = this
    // A relay, and a node that is only a client, open nothing.
    const opensGroups = running?.store !== undefined && this.relays?.stats() === undefined
    return await objectionsToStop({
      pools,
      isStarting: () => opensGroups && this.#isLoading.size + pools.byName.size + this.#clients.size === 0,
      clusters: () => [...this.#hosts.values()].map(({ cluster }) => cluster),
      isLoading: namespace => this.#isLoading.get(namespace) === true,
      hasFailed: () => this.failure !== undefined
    })
  }

  async dropData (namespace: string): Promise<void> { await (await this.release(namespace))?.drop(namespace) }

  /** Closes a namespace so that its data can be erased, and returns the part that does that. */
  async release (namespace: string): Promise<Deletions | undefined> {
    checkNamespace(namespace)
    this.#open()
    for (let host = this.#hosts.get(namespace); host !== undefined; host = this.#hosts.get(namespace)) await host.close()
    this.#deleted.delete(namespace)
    return this.#open().node.deletions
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
      engine: node.engine,
      counters: this.#clientLoad,
      options: resolved,
      // A timeout that the program has chosen also limits the wait for the group.
      formingNotice: options?.timeouts?.request === undefined ? node.formingNotice : undefined,
      port: node.port,
      self: node.self.toString(),
      clock: node.clock,
      random: node.random,
      newId: node.newId,
      work: this.#work,
      log: node.logger.forComponent(`raft:client:${namespace}`),
      finder: (routing, group) => {
        const keys = (): KeyRing | undefined => resolved.keys ?? this.#hosts.get(namespace)?.options.keys
        const hostsIt = (): boolean => guest === undefined && this.#hosts.has(namespace)
        const makeFinder = (): ClientFinder => {
          const finder = new ClientFinder(namespace, resolved.peers, node, routing, group, keys, hostsIt, guest?.known)
          // The node of a guest follows the members by itself.
          if (guest === undefined) finder.trackMembers(() => this.#clients.size)
          return finder
        }
        const { restAfterMs: afterMs } = resolved
        if (afterMs === undefined) return makeFinder()
        return new RestingFinder({ clock: node.clock, afterMs, makeFinder, onRest: isResting => { this.#keepClient(client, isResting) } })
      },
      signJoin: async (group, incarnation) => {
        return await signOwnJoin(node, namespace, group, incarnation ?? this.#hosts.get(namespace)?.incarnation)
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

  get parts (): ServiceParts { return { node: this.#open().node, hosts: this.#hosts } }

  keys (): NodeKeys {
    const joined = [...this.#hosts.values()].map(({ options }) => options.keys)
    return { joined, clients: [...this.#clients].map(client => this.#clientKeys.get(client)) }
  }

  stats (): NodeStats {
    const { node, server, links, partial } = requireRunning(this.running)
    const [commands, linked] = [server.stats(), links.stats()]
    const relay = this.relays?.stats()
    return {
      commands,
      links: linked,
      ...(node.space === undefined ? {} : { disk: node.space.stats() }),
      ...(node.health?.isStalled === true ? { diskStalled: true } : {}),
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
    if (host === undefined) throw new UnknownNamespaceError(`This node has not joined ${namespace}: call join('${namespace}') first`)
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
  return raftService(init, false, base => new NodeLogger(base, { ...init }))
}

/**
 * Creates the raft service. `isUnlisted`: the node's options give it no way to find other nodes or to be found. `loggerOf` returns the
 * node's logger, given that of libp2p.
 */
export function raftService (
  init: RaftInit, isUnlisted: boolean, loggerOf: (base: ComponentLogger) => NodeLogger, relays?: Relays
): (components: RaftComponents) => Raft {
  return components => new RaftService(withLogger(components, loggerOf(components.logger)), init, isUnlisted, relays)
}

/** Returns the keys of a node's namespaces and clients. */
export const nodeKeys = (raft: Raft | undefined): NodeKeys => raft instanceof RaftService ? raft.keys() : { joined: [], clients: [] }

/** Returns the pools of a node. */
export const poolsOf = (raft: Raft): NodePools => raft instanceof RaftService ? raft.pools : new NodePools()

/** Returns whether the node has joined a namespace since its start, even if it has left or closed it since. */
export const hasOpened = (raft: Raft, namespace: string): boolean => raft instanceof RaftService && raft.hasOpened(namespace)

/** Returns the reasons why a node should not stop now. */
export async function whyNotStop (raft: Raft): Promise<Objection[]> {
  if (raft instanceof RaftService) return await raft.objectionsToStop()
  const clusters = (): Cluster[] => raft.namespaces().flatMap(namespace => raft.joined(namespace) ?? [])
  const never = (): boolean => false
  return await objectionsToStop({ pools: new NodePools(), clusters, isStarting: never, isLoading: never, hasFailed: never })
}

const nodeOf = (raft: Raft): NodeContext | undefined => raft instanceof RaftService ? raft.running?.node : undefined

/** Returns whether a write to the node's disk is overdue. Unlike `stats()`, it visits no group. */
export const isDiskStalled = (raft: Raft): boolean => nodeOf(raft)?.health?.isStalled === true

/** Returns what the node of a raft service knows about disk space. */
export const spaceOf = (raft: Raft): NodeSpace | undefined => nodeOf(raft)?.space

/** Returns a signal that aborts when a `drain` has given the node's consumers and cron workers their time. */
export const shutdownSignal = (raft: Raft): AbortSignal | undefined => nodeOf(raft)?.work?.overdue

/** @throws UnavailableError if the node does not run */
export function partsOf (raft: Raft): ServiceParts {
  if (raft instanceof RaftService) return raft.parts
  throw notRunning()
}

/** Like `dropData`, but does not wait until the data is erased. */
export async function discardData (raft: Raft, namespace: string): Promise<void> {
  if (!(raft instanceof RaftService)) throw notRunning()
  await (await raft.release(namespace))?.discard(namespace)
}

/** Returns the port through which a node's raft service sends requests. */
export function commandPort (raft: Raft): CommandPort { return requireRunning(nodeOf(raft)).port }

/** Connects to a peer with the dialer of a node's raft service. */
export async function dialPeer (raft: Raft, ...target: Parameters<PeerDialer['openConnection']>): ReturnType<PeerDialer['openConnection']> {
  return await requireRunning(nodeOf(raft)?.dialer).openConnection(...target)
}

/** Returns the targets of a node's scheduled backups. */
export function backupTargetsOf (raft: Raft): BackupTargets { return requireRunning(nodeOf(raft)?.backups) }

function requireRunning<T> (part: T | undefined): T {
  if (part === undefined) throw notRunning()
  return part
}

/** HTTP clients get this message too, and they cannot start the node. */
function notRunning (): UnavailableError {
  return new UnavailableError('This node is not started, or is stopping: try again when it has started, or use another node')
}

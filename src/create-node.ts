import { isPrivateKey } from '@libp2p/interface'
import { ping } from '@libp2p/ping'
import { createLibp2p } from 'libp2p'
import { systemClock } from './base/async/clock.js'
import { rethrowFor, traceCalls } from './base/caller-stack.js'
import { isBytes } from './base/realms.js'
import { InvalidArgumentError, isError, MembershipError, UnavailableError } from './errors.js'
import { checkBoolean, checkObject, checkOptions } from './base/arguments.js'
import { checkBackupTarget, resolveBackupOptions } from './api/backup-options.js'
import { checkAddresses } from './api/address.js'
import { loadNodeKey, openNodeStore } from './storage/index.js'
import { ON_CHECKED } from './storage/node/node-store.js'
import { runBeforeStop } from './node/stop/before-stop.js'
import { checkProgress } from './node/reports/check-progress.js'
import { signedAddressesFirst } from './mesh/libp2p/address-order.js'
import { withModuleChecks } from './mesh/libp2p/major-version.js'
import { libp2pPatches } from './mesh/libp2p/patches.js'
import { BootstrapDialer, parseBootstrap } from './mesh/bootstrap/bootstrap-dialer.js'
import { foreignRelayCheck } from './mesh/foreign-relays.js'
import { delayedIdentifyPush } from './mesh/libp2p/delayed-identify-push.js'
import { isLoopback } from './mesh/peers/addresses.js'
import { nameResolver } from './mesh/peers/dns-names.js'
import { DHT_PROTOCOL } from './mesh/dht/dht-protocol.js'
import { OwnDht } from './mesh/dht/own-dht.js'
import { tcpByName } from './mesh/tcp-by-name.js'
import { reportingMdns } from './mesh/reporting-mdns.js'
import { resolveNodeLimits } from './api/node-limits.js'
import { NodeLogger, withLogger } from './node/reports/node-logger.js'
import { isUnlisted } from './mesh/peers/unknown-node.js'
import { checkGrace } from './node/stop/end-work.js'
import { slowStopMs } from './node/stop/slow-stop.js'
import { NodeBase } from './node/node-base.js'
import { createPool } from './addons/pool/pool.js'
import { poolPorts } from './node/pool-ports.js'
import { RelayService } from './mesh/relay/relay-service.js'
import { resolveRelay } from './api/relay.js'
import { RaftService } from './node/raft-service.js'
import { repeatedIdentify } from './mesh/libp2p/repeated-identify.js'
import { checkDiskReserve, checkOperatorToken, resolvePatchLibp2p, SPACE_OVERRIDES } from './api/options.js'
import { printAs, withSummary } from './base/print-as.js'
import type {
  BootstrapStatus, Client, ClientOptions, Cluster, CreateNodeOptions, JoinOptions, Pool as PoolApi, PoolOptions, RaftNode
} from './api/api.js'
import type { HttpServer, HttpServerOptions } from './api/http.js'
import type { StopOptions } from './api/node.js'
import type { ResolvedRelayOptions } from './api/relay.js'
import type { RelayComponents } from './mesh/relay/relay-context.js'
import type { EntryPoint } from './formation/index.js'
import type { Compacted, CompactOptions } from './api/disk.js'
import type { Libp2pPatches } from './mesh/libp2p/patches.js'
import type { Pool } from './addons/pool/pool.js'
import type { PoolPorts } from './addons/pool/ports.js'
import type { NodeStore } from './storage/index.js'
import type { KadDHTComponents } from '@libp2p/kad-dht'
import type { ComponentLogger, Libp2p, PeerId, PeerInfo, PrivateKey, ServiceMap } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Libp2pOptions } from 'libp2p'

/** Only this machine, so that a first program needs no key. */
const DEFAULT_LISTEN = ['/ip4/127.0.0.1/tcp/0']

const OPTIONS = [
  'name', 'logger',
  'dataDir', 'listen', 'announce', 'bootstrap', 'privateKey', 'mdns', 'advertise', 'balanceLeaders', 'operatorToken', 'limits', 'libp2p',
  'patchLibp2p', 'signal', 'diskReserve', 'relay', 'waitForDataDir'
]

type Services = ServiceMap & { raft: RaftService, raftRelays: RelayService }

/**
 * Creates and starts a node: libp2p with everything that raftmesh needs (TCP, Noise, yamux, identify, ping, a DHT), and the raft service.
 * One database in `dataDir` holds all of its data, including its identity.
 *
 * @throws InvalidArgumentError for a wrong option; BootstrapError if a `bootstrap` address is not valid; StoreInUseError if another
 * process uses `dataDir`; StoreIdentityError if `dataDir` belongs to another peer id or is not from raftmesh; StoreCorruptError if its data
 * is damaged; UnavailableError if it cannot listen on an address
 *
 * @example
 *
 * ```ts
 * const node = await createNode({ dataDir: './data' })
 * const cluster = await node.join('/raft/orders')
 * ```
 */
export async function createNode (options: CreateNodeOptions = {}): Promise<RaftNode> {
  return await startNode(options).catch(rethrowFor(options))
}

/** Does the work of {@link createNode}, for the callers in this package that need the inner parts of the node. */
export async function startNode (options: CreateNodeOptions): Promise<InProcessNode> {
  checkOptions(options, OPTIONS, 'the options of createNode')
  checkObject(options.libp2p, 'libp2p')
  checkOperatorToken(options.operatorToken)
  const announce = checkAddresses(options.announce ?? [], 'announce')
  const useMdns = checkBoolean(options.mdns, false, 'mdns')
  const patchLibp2p = resolvePatchLibp2p(options.patchLibp2p)
  const bootstrap = parseBootstrap(options.bootstrap ?? [])
  const listen = listenAddresses(options, bootstrap)
  const relay = resolveRelay(options.relay, options.dataDir !== undefined)
  if (relay !== undefined && (options.libp2p?.addresses?.listen ?? listen).length === 0) {
    throw new InvalidArgumentError("A relay must listen, and this node does not: set the option listen, for example to ['0.0.0.0:4001']")
  }
  checkPrivateKey(options.privateKey)
  checkDiskReserve(options.diskReserve)
  let node: InProcessNode | undefined
  const peerDiscovery = useMdns ? [await reportingMdns(event => { node?.onDiscovery(event) })] : undefined
  options.signal?.throwIfAborted()

  let logger: NodeLogger | undefined
  // Created late, because libp2p makes the logger that it wraps.
  const loggerOf = (base: ComponentLogger): NodeLogger => logger ??= new NodeLogger(base, options)
  const { dataDir, waitForDataDir, signal } = options
  const opening = { waitForDataDir, signal, [ON_CHECKED]: checkProgress(options) }
  const store = dataDir === undefined ? undefined : await openNodeStore(dataDir, opening)
  let libp2p: Libp2p<Services> | undefined
  try {
    const privateKey = options.privateKey ?? (store === undefined ? undefined : await loadNodeKey(store))
    const entryPoints = (): EntryPoint[] => node?.entryPoints() ?? []
    const dialer = (): BootstrapDialer | undefined => node === undefined ? undefined : InProcessNode.dialerOf(node)
    const parts = { options, store, privateKey, listen, announce, peerDiscovery, patchLibp2p, relay, entryPoints, dialer, loggerOf }
    libp2p = await createLibp2p<Services>(libp2pOptions(parts, bootstrap))
    node = new InProcessNode(libp2p, store, libp2pPatches(patchLibp2p), bootstrap, useMdns, options, loggerOf(libp2p.logger))
    return node
  } catch (error) {
    await libp2p?.stop()
    await store?.close()
    throw listenError(error) ?? error
  }
}

interface Parts {
  options: CreateNodeOptions
  store?: NodeStore
  privateKey?: PrivateKey
  listen: string[]
  announce: string[]
  peerDiscovery: Libp2pOptions['peerDiscovery']
  patchLibp2p: boolean
  relay: ResolvedRelayOptions | undefined
  entryPoints: () => EntryPoint[]
  dialer: () => BootstrapDialer | undefined
  loggerOf: (base: ComponentLogger) => NodeLogger
}

function libp2pOptions (parts: Parts, bootstrap: readonly Multiaddr[]): Libp2pOptions<Services> {
  const { options, store, privateKey, listen, announce, peerDiscovery, patchLibp2p, relay, entryPoints, dialer, loggerOf } = parts
  const patches = libp2pPatches(patchLibp2p)
  const own: Libp2pOptions = withModuleChecks(options.libp2p ?? {})
  const dht = new OwnDht((own.addresses?.listen ?? listen).length > 0, patches)
  let raft: RaftService | undefined
  let relays: RelayService | undefined
  const services: NonNullable<Libp2pOptions<Services>['services']> = {
    identify: components => repeatedIdentify()(withLogger(components, loggerOf(components.logger))),
    identifyPush: components => delayedIdentifyPush()(withLogger(components, loggerOf(components.logger))),
    // A kad-dht of the program's own pings several peers at the same time. With the default of one outbound stream, these pings fail.
    ping: ping({ maxOutboundStreams: 8 }),
    dht: components => dht.service(components as object as KadDHTComponents),
    ...own.services,
    raftRelays: components => {
      const logger = loggerOf(components.logger)
      return relays = new RelayService(components as object as RelayComponents, {
        relay,
        isDialed: store !== undefined,
        isBootstrap: id => entryPoints().some(({ peer }) => peer === id),
        keys: () => raft?.keys() ?? { joined: [], clients: [] },
        log: logger.forComponent('raft:relay'),
        warn: message => { logger.warn(message, 'relay') }
      })
    },
    raft: components => raft = new RaftService(withLogger(components, loggerOf(components.logger)), {
      name: options.name,
      logger: options.logger,
      entryPoints,
      patchLibp2p,
      diskReserve: options.diskReserve,
      ...(SPACE_OVERRIDES in options ? { [SPACE_OVERRIDES]: options[SPACE_OVERRIDES] } : {}),
      ...(store === undefined ? {} : { store }),
      ...(options.advertise === undefined ? {} : { advertise: options.advertise }),
      ...(options.balanceLeaders === undefined ? {} : { balanceLeaders: options.balanceLeaders }),
      ...(options.operatorToken === undefined ? {} : { operatorToken: options.operatorToken }),
      // With the defaults filled in, `limits.connections` replaces libp2p's limit. A program that has set that one keeps it.
      limits: own.connectionManager?.maxConnections === undefined ? resolveNodeLimits(options.limits) : options.limits
    }, isUnlisted(options), relays, dht, dialer, { bootstrap, mdns: options.mdns })
  }
  return {
    nodeInfo: { name: 'raftmesh' },
    ...(privateKey === undefined ? {} : { privateKey }),
    ...(store === undefined ? {} : { datastore: store.datastore }),
    transports: [tcpByName()],
    connectionEncrypters: [patches.noise()],
    // Heartbeats wait behind a window of data, and a paused stream is reset at 4 MiB. The patch widens windows over long distances.
    streamMuxers: [patches.yamux({ streamOptions: { maxStreamWindowSize: 1 << 20 } })],
    ...(peerDiscovery === undefined ? {} : { peerDiscovery }),
    ...own,
    addresses: {
      listen,
      ...(announce.length === 0 ? {} : { announce }),
      ...own.addresses,
      // Not from a listener, because libp2p ignores those if the node has addresses to announce.
      announceFilter: direct => {
        const all = [...direct, ...relays?.addresses ?? []]
        return own.addresses?.announceFilter?.(all) ?? all
      }
    },
    connectionManager: {
      // By default, libp2p accepts 5 connections per second from one host, and 10 at a time. With twenty nodes behind one address, only
      // nine could connect.
      inboundConnectionThreshold: 256,
      maxIncomingPendingConnections: 256,
      addressSorter: signedAddressesFirst,
      ...own.connectionManager
    },
    // libp2p's monitor closes connections whose ping is late. On a busy machine, this cuts off members that are alive. Raft's own links
    // detect dead peers faster.
    connectionMonitor: { abortConnectionOnPingFailure: false, ...own.connectionMonitor },
    services
  }
}

/** A node in the process of its application. */
export class InProcessNode extends NodeBase implements RaftNode {
  static { printAs(this, 'RaftNode', ['peerId']) }
  static { traceCalls(this.prototype) }

  readonly #dialer: BootstrapDialer
  readonly #logger: NodeLogger
  readonly #servers = new Set<HttpServer>()
  // libp2p does not dial the peers that mDNS finds.
  readonly onDiscovery = ({ detail: { id, multiaddrs } }: CustomEvent<PeerInfo>): void => {
    if (this.libp2p.getConnections(id).length > 0) return
    this.raft.dial(id, { addresses: multiaddrs }).catch((error: Error) => {
      this.libp2p.logger.forComponent('raft:node').trace('could not dial discovered peer %p: %s', id, error.message)
    })
  }

  constructor (
    readonly libp2p: Libp2p<Services>, private readonly store: NodeStore | undefined, private readonly patches: Libp2pPatches,
    bootstrap: Multiaddr[], dialDiscovered: boolean, options: CreateNodeOptions, logger: NodeLogger
  ) {
    const log = logger.forComponent('raft:node')
    super(log)
    this.#logger = logger
    this.#dialer = new BootstrapDialer(bootstrap, {
      connectionManager: {
        openConnection: async (target, options) => {
          const connection = await libp2p.dial(target as Multiaddr, options)
          libp2p.services.raftRelays.watchBootstrap(connection.remotePeer)
          return connection
        },
        getConnections: peer => libp2p.getConnections(peer)
      },
      resolve: nameResolver({ ...options.libp2p, log }),
      events: libp2p,
      self: libp2p.peerId,
      clock: systemClock,
      random: Math.random,
      log,
      onChange: status => { this.safeDispatchEvent('bootstrap', { detail: status }) }
    })
    // The program may listen on the service instead. That is counted first, because a listener may remove itself.
    this.raft.addEventListener('failed', ({ detail }) => { this.emitFailure(detail, this.raft.listenerCount('failed') - 1) })
    this.raft.addEventListener('name', ({ detail }) => { this.safeDispatchEvent('name', { detail }) })
    if (dialDiscovered) libp2p.addEventListener('peer:discovery', this.onDiscovery)
    const checkRelay = foreignRelayCheck({
      dhtProtocol: DHT_PROTOCOL, entryPoints: () => this.entryPoints(), warn: message => { logger.warn(message, 'relay') }
    })
    if (store !== undefined) libp2p.addEventListener('peer:identify', ({ detail }) => { checkRelay(detail) })
    this.#dialer.start()
  }

  static dialerOf (node: InProcessNode): BootstrapDialer { return node.#dialer }

  get raft (): RaftService { return this.libp2p.services.raft }
  get relays (): RelayService { return this.libp2p.services.raftRelays }
  get peerId (): PeerId { return this.libp2p.peerId }
  addresses (): Multiaddr[] { return this.libp2p.getMultiaddrs() }
  bootstrap (): BootstrapStatus[] { return this.#dialer.status() }
  entryPoints (): EntryPoint[] { return this.#dialer.entryPoints() }

  async join (namespace: string, options?: JoinOptions): Promise<Cluster> { return await this.#running.join(namespace, options) }
  client (namespace: string, options?: ClientOptions): Client { return this.#running.client(namespace, options) }
  async compact (options?: CompactOptions): Promise<Compacted> { return await this.#running.compact(options) }

  async pool (name: string, options?: PoolOptions): Promise<PoolApi> { return await this.openPool(name, options, ports => ports) }

  /** Does the work of `pool`. The child of `spawnNode` takes part in the pool through `adapt`. */
  async openPool (name: string, options: PoolOptions | undefined, adapt: (ports: PoolPorts) => PoolPorts): Promise<Pool> {
    // A pool joins its first namespace with this option much later.
    const { backups } = options ?? {}
    if (backups !== undefined && this.store !== undefined) checkBackupTarget(resolveBackupOptions(backups), this.store.dataDir)
    const pool = await this.#running.pools.open(name, options?.optional === true, async () => {
      const log = this.#logger.forComponent('raft:pool')
      const ports = poolPorts({ libp2p: this.libp2p, store: this.store?.store, nodeName: this.#logger.name, log }, name)
      return await createPool(adapt(ports), name, options)
    })
    if (this.isStopping) await pool.stop()
    return pool
  }

  pools (): PoolApi[] { return this.raft.pools.all() }

  async serveHttp (options?: HttpServerOptions): Promise<HttpServer> {
    // Loaded on demand, because most nodes serve no HTTP.
    const server = await (await import('./addons/gateway/index.js')).serveHttp(this, options)
    if (this.isStopping) {
      await server.close()
      throw stopped()
    }
    this.#servers.add(server)
    const close = async (): Promise<void> => {
      this.#servers.delete(server)
      await server.close()
    }
    return withSummary('HttpServer', ['url'], { url: server.url, close, [Symbol.asyncDispose]: close })
  }

  /** The service cannot tell whether its libp2p node will start again. */
  get #running (): RaftService {
    if (this.isStopping && this.libp2p.status === 'stopped') throw stopped()
    return this.raft
  }

  protected get hasPools (): boolean { return this.raft.pools.byName.size > 0 }

  protected async stopOnce (leave: boolean, onProgress: StopOptions['onProgress']): Promise<void> {
    this.raft.announceStop()
    await (leave ? this.#leaveAndStop(onProgress) : this.#stopAndWarn(false))
  }

  async #leaveAndStop (onProgress: StopOptions['onProgress']): Promise<void> {
    const pools = this.raft.pools.all()
    const drains = await Promise.allSettled(pools.map(async pool => { await pool.departures.leaveBeforeStop(onProgress) }))
    await this.#stopAndWarn(true)
    const failures = drains.flatMap(drain => drain.status === 'rejected' ? [drain.reason as Error] : [])
    if (failures.length === 0) return
    const reasons = failures.map(({ message }) => message).join('; ')
    throw new MembershipError(`This node could not hand over all its copies, so keep its disk. ${reasons}`, { cause: failures[0] })
  }

  async #stopAndWarn (leave: boolean): Promise<void> {
    const warn = (): void => { this.warnOfSlowStop(this.raft.isDiskStalled) }
    // Closing the control socket deletes a file on the main thread. A stalled disk may block that, and then no timer fires.
    const notice = this.raft.isDiskStalled ? undefined : systemClock.setTimer(slowStopMs(checkGrace({})), warn)
    if (notice === undefined) warn()
    try {
      await this.#stopParts(leave)
    } finally {
      notice?.cancel()
    }
  }

  async #stopParts (leave: boolean): Promise<void> {
    await runBeforeStop(this.raft)
    // Before it leaves, or a pool would join the groups again that this node leaves.
    await Promise.all([...this.raft.pools.byName.values()].map(async pool => { await pool?.stop() }))
    const failure = leave ? await this.raft.leaveAll().then(() => undefined, (error: Error) => error) : undefined
    this.#dialer.stop()
    this.libp2p.removeEventListener('peer:discovery', this.onDiscovery)
    try {
      await this.libp2p.stop()
    } finally {
      this.patches.endAddressTimer(this.libp2p)
      await Promise.all([...this.#servers].map(async server => { await server.close() }))
      // Last, because libp2p writes to its datastore until it has stopped.
      await this.store?.close()
    }
    if (failure !== undefined) throw failure
  }
}

const stopped = (): UnavailableError => new UnavailableError('This node has stopped: start another one')

function checkPrivateKey (key: unknown): void {
  if (key === undefined || key === null || isPrivateKey(key)) return
  // Only the type is shown, because the value may be a secret.
  const kind = isBytes(key) ? 'bytes' : key === '' ? 'an empty string' : `a value of type ${typeof key}`
  throw new InvalidArgumentError(`privateKey must be a private key of libp2p, got ${kind}: make one with generateKeyPair or ` +
    'privateKeyFromProtobuf of @libp2p/crypto/keys, or leave the option out')
}

function listenAddresses ({ dataDir, listen, libp2p, mdns }: CreateNodeOptions, bootstrap: readonly Multiaddr[]): string[] {
  if (listen !== undefined) return checkAddresses(listen, 'listen')
  if (dataDir === undefined) return []
  if (mdns === true && libp2p?.addresses?.listen === undefined) {
    throw new InvalidArgumentError('mdns finds nodes on other machines, which cannot reach this one, because it listens only on ' +
      "loopback: set the option listen, for example to ['/ip4/0.0.0.0/tcp/4001']")
  }
  const elsewhere = libp2p?.addresses?.listen === undefined ? bootstrap.find(address => !isLoopback(address)) : undefined
  if (elsewhere === undefined) return DEFAULT_LISTEN
  throw new InvalidArgumentError(`The bootstrap address ${elsewhere.toString()} is on another machine, whose nodes cannot reach ` +
    "this one, because it listens only on loopback: set the option listen, for example to ['/ip4/0.0.0.0/tcp/4001']")
}

/** Returns a short error if libp2p could not listen. Its own has a stack trace for each address in the message. */
function listenError (error: unknown): UnavailableError | undefined {
  if (!isError(error) || error.name !== 'UnsupportedListenAddressesError') return undefined
  const [, address, reason = ''] = /^ +(\/\S+): (?:Error: )?(.+)$/m.exec(error.message) ?? []
  if (address === undefined) return undefined
  const why = reason.includes('EADDRINUSE') ? 'another program uses this port' : reason
  return new UnavailableError(`Cannot listen on ${address}: ${why}. Choose another address or port`)
}

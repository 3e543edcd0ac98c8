import {
  AdvertisedNamespaces, COMMAND_PROTOCOL, CommandConnections, CommandServer, LinkManager, PartialFrames, peerIdOf
} from '../wire/index.js'
import { carryingRelay, relaysOf } from '../mesh/peers/relays.js'
import { AddressKeeper } from '../mesh/peers/address-keeper.js'
import { DirectPaths } from '../mesh/peers/direct-paths.js'
import { Introductions } from '../mesh/peers/introductions.js'
import { watchProgramStreams } from '../mesh/peers/program-streams.js'
import { PeerDialer } from '../mesh/peers/peer-dialer.js'
import { findKads } from '../mesh/libp2p/kad.js'
import { guardAverages } from '../mesh/libp2p/moving-average.js'
import { bytesReceived, reportSilence, sendSignsOfLife } from '../mesh/libp2p/signs-of-life.js'
import { MeshArrival } from '../mesh/dht/mesh-arrival.js'
import { DhtPeers } from '../mesh/dht/dht-peers.js'
import { isPublicDht, meshDht } from '../mesh/dht/dht-protocol.js'
import { DhtRouting } from '../mesh/dht/dht-routing.js'
import { IdleConnections, RELEASE_PROTOCOL } from '../mesh/idle-connections.js'
import { CommandStreams } from '../mesh/command-port.js'
import { ConnectionMonitor } from '../mesh/peers/connection-monitor.js'
import { Redials } from '../mesh/redials.js'
import { isRemote } from '../mesh/libp2p/this-machine.js'
import { seemsFar } from '../mesh/libp2p/yamux-windows.js'
import type { NodeNetwork } from './assemble-node.js'
import type { Stops } from '../base/async/stops.js'
import type { OwnDht } from '../mesh/dht/own-dht.js'
import type { IdleConnectionsInit } from '../mesh/idle-connections.js'
import type { ResolvedInit } from '../api/options.js'
import type { KeyRing } from '../crypto/index.js'
import type { GroupKeyRings, NamespaceKeys, Request, Response } from '../wire/index.js'
import type { RequestSender } from '../requests/member/command-handlers.js'
import type { NodeContext } from '../member/context/node-context.js'
import type { DialComponents, DialFailure } from '../mesh/peers/peer-dialer.js'
import type { Connection, PeerId } from '@libp2p/interface'

export interface Libp2pNetworkInit extends
  Pick<NodeContext, 'components' | 'clock' | 'random' | 'deadlines' | 'scheduler' | 'warn'>,
  Pick<ResolvedInit, 'limits' | 'advertise' | 'entryPoints'>,
  Pick<IdleConnectionsInit, 'isNeeded' | 'namespaces'> {
  /** Undefined on a libp2p node of the program's own, whose connections raftmesh never closes. */
  readonly ownDht: OwnDht | undefined
  /** Whether the node has a data directory. */
  readonly hasDisk: boolean
  readonly keys: NamespaceKeys
  /** Returns the keys of a namespace that this node hosts. */
  readonly hostedKeys: (namespace: string) => KeyRing | undefined
  /** Carries out a request with the rights of its sender. */
  readonly serve: (request: Omit<Request, 'id'>, sender: RequestSender) => Promise<Omit<Response, 'id'>>
  /** Returns the relays at which this node has a reservation. Undefined on a node without the relay service. */
  readonly reservedRelays: () => readonly string[] | undefined
}

/** The registrars at which a service without a disk serves requests. A second service on that libp2p node takes over if it has a disk. */
const servedWithoutDisk = new WeakSet<object>()

/** The network of a node on libp2p. */
export class Libp2pNetwork implements NodeNetwork {
  readonly dialer: PeerDialer
  readonly partial: PartialFrames
  readonly links: LinkManager
  readonly port: CommandStreams
  readonly addresses: AddressKeeper
  readonly introductions: Introductions
  readonly directPaths: DirectPaths
  readonly server: CommandServer
  readonly advertised: AdvertisedNamespaces
  readonly routing: DhtRouting
  readonly idle: IdleConnections | undefined
  readonly #dhtPeers: DhtPeers | undefined
  readonly #arrival: MeshArrival | undefined
  readonly #connections: CommandConnections
  readonly #stopping = new AbortController()

  constructor (private readonly init: Libp2pNetworkInit) {
    const { components, clock, random, deadlines, scheduler, limits, keys, serve, namespaces } = init
    const { events, logger, peerStore, registrar, peerId } = components
    const log = logger.forComponent('raft')
    // Every libp2p node has these components. The public type leaves them out, because programs may implement it.
    const dialer = this.dialer = new PeerDialer(components as typeof components & DialComponents, clock)
    const partial = this.partial = new PartialFrames(limits.partialBytes)
    const dialling = { events, logger, peerStore, registrar, peerId, connectionManager: dialer }
    const dialTimeoutMs = dialer.settings.dialMs
    const monitor = new ConnectionMonitor({ clock, log, signal: this.#stopping.signal })
    const dial = async (peer: PeerId, signal: AbortSignal): Promise<Connection> => await dialer.openAnother(peer, { signal })
    const links = this.links = new LinkManager(dialling, {
      clock, scheduler, random, partial, dialTimeoutMs,
      checkSilent: async (used, holds, redials) => {
        for (const connection of used) reportSilence(connection)
        return await monitor.check(used, {
          kind: 'link', holds, dial: redials ? async signal => await dial(used[0].remotePeer, signal) : undefined
        })
      },
      maxFrameBytes: limits.frameBytes,
      maxControlQueueBytes: limits.controlQueueBytes,
      maxLogQueueBytes: limits.logQueueBytes,
      maxSnapshotStreams: limits.snapshots
    })
    const requests = {
      clock, scheduler, maxFrameBytes: limits.frameBytes, maxInflight: limits.requests, maxInflightBytes: limits.requestBytes
    }
    const connections = this.#connections = new CommandConnections(dialling, { ...requests, dialTimeoutMs, isLocalOnly: keys.isLocalOnly })
    const self = { peer: peerId.toString() }
    const redials = new Redials({
      monitor, dial,
      connections: peer => components.connectionManager.getConnections(peer),
      hasStream: peer => connections.opened(peer) !== undefined
    })
    const port = this.port = new CommandStreams(connections, deadlines, peerId, async body => await serve(body, self), init.hostedKeys, {
      seemsFar: peer => dialer.getConnections(peer).some(seemsFar),
      checkSilent: peer => this.idle?.checkSilent(peer),
      received: peer => dialer.getConnections(peer).reduce((sum, connection) => sum + (bytesReceived(connection) ?? 0), 0),
      onWait: (peer, intervalMs) => { redials.watch(peer, intervalMs) }
    })
    const addresses = this.addresses = new AddressKeeper(components, clock, log)
    const bootstrapPeers = (): string[] => init.entryPoints?.().flatMap(({ peer }) => peer ?? []) ?? []
    this.introductions = dialer.introducer = new Introductions({
      components, addresses, dialer, port, clock, random, log, bootstrapPeers,
      isMember: peer => links.isMember(peer)
    })
    const leave = (relayed: Connection): void => { for (const user of [connections, links]) user.leave(relayed) }
    this.directPaths = new DirectPaths({ components, dialer, clock, random, log, leave })
    this.server = new CommandServer(components, serve, {
      ...requests, partial, keys, maxStreams: limits.streams, onRaftmesh: this.#sendSigns
    })
    this.advertised = new AdvertisedNamespaces(init.advertise, [this.server, links])
    const idle = this.idle = init.ownDht && this.#makeIdleConnections(monitor)
    const kad = meshDht(findKads(components))
    if (kad !== undefined) guardAverages(kad)
    const isReleased = (connection: Connection): boolean => idle?.isReleased(connection) === true
    const peers = this.#dhtPeers = kad === undefined || isPublicDht(kad.protocol)
      ? undefined
      : new DhtPeers({ kad, records: init.ownDht?.records, components, addresses, dialer, isReleased, namespaces, clock, log })
    this.#arrival = init.ownDht && kad && peers && new MeshArrival({ kad, components, peers, entryPoints: init.entryPoints, clock, log })
    const warn = (message: string): void => { init.warn(message, 'dht') }
    this.routing = new DhtRouting({ components, kad, peers, addresses, bootstrapPeers, clock, log, warn })
  }

  /** Starts the parts that look after addresses, paths and connections. A node that hosts no groups has them too. */
  async startUpkeep (stops: Stops): Promise<void> {
    const { idle, init: { ownDht } } = this
    const [peers, arrival] = [this.#dhtPeers, this.#arrival]
    stops.add(watchProgramStreams(this.init.components.registrar, this.init.clock))
    this.init.components.events.addEventListener('peer:identify', ({ detail: { protocols, connection } }) => {
      // The two ends of a connection to a relay may exchange no commands.
      if (protocols.includes(COMMAND_PROTOCOL) || protocols.includes(RELEASE_PROTOCOL)) this.#sendSigns(connection)
    }, { signal: this.#stopping.signal })
    for (const part of [this.addresses, this.directPaths, this.introductions, this.routing, peers]) stops.of(part)?.start()
    await stops.of(idle)?.start()
    if (ownDht === undefined || idle === undefined || peers === undefined || arrival === undefined) return
    ownDht.users = { peers, arrival, onUse: idle.onUse, seenAt: peer => this.introductions.seenAt(peer) }
    stops.add(() => { ownDht.users = undefined })
    stops.of(arrival).start()
  }

  readonly #sendSigns = (connection: Connection): void => { sendSignsOfLife(connection, this.init.clock) }

  #makeIdleConnections (monitor: ConnectionMonitor): IdleConnections {
    const { components, clock, isNeeded, namespaces } = this.init
    return new IdleConnections({
      components, monitor, clock, namespaces, log: components.logger.forComponent('raft:connections'),
      isNeeded: id => {
        const peer = id.toString()
        return this.links.isMember(peer) || this.#dhtPeers?.needs(id) === true || this.ownRelays().includes(peer) || isNeeded(id)
      },
      requestsTo: peer => {
        const { inflight = 0, requests = 0 } = this.#connections.opened(peer) ?? {}
        return inflight > 0 ? NaN : requests
      }
    })
  }

  get keyRings (): GroupKeyRings { return this.links.keyRings }

  readonly lastDialFailure = (peer: string): DialFailure | undefined => this.dialer.lastFailure(peer)

  readonly relayTo = (peer: string): string | undefined => {
    return carryingRelay(this.init.components.connectionManager.getConnections(peerIdOf(peer)))
  }

  readonly isElsewhere = (peer: string): boolean => {
    const connections = this.init.components.connectionManager.getConnections(peerIdOf(peer))
    return connections.length > 0 && connections.every(isRemote)
  }

  readonly ownRelays = (): readonly string[] => this.init.reservedRelays() ?? relaysOf(this.init.components.addressManager.getAddresses())

  /** A node without a disk has no links. It serves requests if it listens, because others may then have it as their bootstrap node. */
  async listen (): Promise<void> {
    const { hasDisk, components: { addressManager, registrar } } = this.init
    if (hasDisk) {
      await this.links.start()
      if (servedWithoutDisk.delete(registrar)) await registrar.unhandle(COMMAND_PROTOCOL)
    } else {
      if (addressManager.getListenAddrs().length === 0 || registrar.getProtocols().includes(COMMAND_PROTOCOL)) return
      servedWithoutDisk.add(registrar)
    }
    await this.server.start()
  }

  async closeRequests (): Promise<void> {
    this.port.watch.stop()
    this.#stopping.abort()
    await this.server.close()
    await this.#connections.close()
  }

  async closeLinks (): Promise<void> { await this.links.close() }
}

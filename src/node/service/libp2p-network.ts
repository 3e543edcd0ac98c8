import { AdvertisedNamespaces, CommandConnections, CommandServer, LinkManager, PartialFrames, peerIdOf } from '../../wire/index.js'
import { carryingRelay, relaysOf } from '../../net/peers/relays.js'
import { AddressNotes } from '../../net/peers/address-notes.js'
import { DirectPaths } from '../../net/peers/direct-paths.js'
import { Introductions } from '../../net/peers/introductions.js'
import { PeerDialer } from '../../net/peers/peer-dialer.js'
import { CommandStreams } from '../../net/command-port.js'
import type { NodeNetwork } from './assemble-node.js'
import type { ResolvedInit } from '../../api/options.js'
import type { KeyRing } from '../../crypto/index.js'
import type { GroupKeyRings, NamespaceKeys, Request, Response } from '../../wire/index.js'
import type { RequestSender } from '../member/requests/command-handlers.js'
import type { NodeContext } from '../context/node-context.js'
import type { DialComponents, DialFailure } from '../../net/peers/peer-dialer.js'
import type { Connection } from '@libp2p/interface'

export interface Libp2pNetworkInit extends
  Pick<NodeContext, 'components' | 'clock' | 'random' | 'deadlines'>, Pick<ResolvedInit, 'limits' | 'advertise' | 'entryPoints'> {
  readonly keys: NamespaceKeys
  /** Returns the keys of a namespace that this node hosts. */
  readonly hostedKeys: (namespace: string) => KeyRing | undefined
  /** Carries out a request with the rights of its sender. */
  readonly serve: (request: Omit<Request, 'id'>, sender: RequestSender) => Promise<Omit<Response, 'id'>>
  /** Returns the relays at which this node has a place. Undefined on a node without the relay service. */
  readonly relayPlaces: () => readonly string[] | undefined
}

/** The network of a node on libp2p. */
export class Libp2pNetwork implements NodeNetwork {
  readonly dialer: PeerDialer
  readonly partial: PartialFrames
  readonly links: LinkManager
  readonly port: CommandStreams
  readonly addresses: AddressNotes
  readonly introductions: Introductions
  readonly directPaths: DirectPaths
  readonly server: CommandServer
  readonly advertised: AdvertisedNamespaces
  readonly #connections: CommandConnections

  constructor (private readonly init: Libp2pNetworkInit) {
    const { components, clock, random, deadlines, limits, keys, serve } = init
    const { events, logger, peerStore, registrar, peerId } = components
    const log = logger.forComponent('raft')
    // Every libp2p node has these components. The public type leaves them out, because programs may implement it.
    const dialer = this.dialer = new PeerDialer(components as typeof components & DialComponents, clock)
    const partial = this.partial = new PartialFrames(limits.partialBytes)
    const dialling = { events, logger, peerStore, registrar, peerId, connectionManager: dialer }
    const dialTimeoutMs = dialer.settings.dialMs
    const links = this.links = new LinkManager(dialling, {
      clock, random, partial, dialTimeoutMs,
      maxFrameBytes: limits.frameBytes,
      maxControlQueueBytes: limits.controlQueueBytes,
      maxLogQueueBytes: limits.logQueueBytes,
      maxSnapshotStreams: limits.snapshots
    })
    const requests = { clock, maxFrameBytes: limits.frameBytes, maxInflight: limits.requests, maxInflightBytes: limits.requestBytes }
    const connections = this.#connections = new CommandConnections(dialling, { ...requests, dialTimeoutMs })
    const self = { peer: peerId.toString() }
    const port = this.port = new CommandStreams(connections, deadlines, peerId, async body => await serve(body, self), init.hostedKeys)
    const addresses = this.addresses = new AddressNotes(components, clock)
    this.introductions = dialer.introducer = new Introductions({
      components, addresses, dialer, port, clock, random, log,
      bootstrapPeers: () => init.entryPoints?.().flatMap(({ peer }) => peer ?? []) ?? [],
      isMember: peer => links.isMember(peer)
    })
    const leave = (relayed: Connection): void => { for (const user of [connections, links]) user.leave(relayed) }
    this.directPaths = new DirectPaths({ components, dialer, clock, random, log, leave })
    this.server = new CommandServer(components, serve, { ...requests, partial, keys, maxStreams: limits.streams })
    this.advertised = new AdvertisedNamespaces(init.advertise, [this.server, links])
  }

  get keyRings (): GroupKeyRings { return this.links.keyRings }

  readonly lastDialFailure = (peer: string): DialFailure | undefined => this.dialer.lastFailure(peer)

  readonly relayTo = (peer: string): string | undefined => {
    return carryingRelay(this.init.components.connectionManager.getConnections(peerIdOf(peer)))
  }

  readonly ownRelays = (): readonly string[] => this.init.relayPlaces() ?? relaysOf(this.init.components.addressManager.getAddresses())

  async listen (): Promise<void> {
    await this.links.start()
    await this.server.start()
  }

  async closeRequests (): Promise<void> {
    await this.server.close()
    await this.#connections.close()
  }

  async closeLinks (): Promise<void> { await this.links.close() }
}

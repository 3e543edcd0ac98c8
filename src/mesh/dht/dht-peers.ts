import { setMaxListeners } from 'node:events'
import { raceSignal } from 'race-signal'
import { limited, pause } from '../../base/async/signals.js'
import { asError, ClosedError, UnavailableError } from '../../errors.js'
import { chooseProviders } from '../libp2p/kad.js'
import { storedPeer } from '../libp2p/stored-addresses.js'
import { peerIdOf, usableConnections } from '../../wire/index.js'
import { negotiate } from '../peers/probe.js'
import { MAX_NAMED } from './dht-records.js'
import { DHT_PROTOCOL } from './dht-protocol.js'
import { distanceFrom, isNear, isWanted, NEAREST } from './distance.js'
import { LostPeers } from './lost-peers.js'
import type { DhtRecords, ProviderState } from './dht-records.js'
import type { Distance } from './distance.js'
import type { AddressKeeper } from '../peers/address-keeper.js'
import type { PeerDialer } from '../peers/peer-dialer.js'
import type { RaftComponents } from '../peers/raft-components.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { Kad } from '../libp2p/kad.js'
import type { Connection, Libp2pEvents, PeerId, PeerInfo } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Time between two looks at all peers, in ms. */
const LOOK_MS = 10_000
/** Time after the end of a connection at which its peer is dialled, in ms. A node that stops has closed its listener by then. */
const CLOSED_MS = 500
/** Time without a connection after which a peer is dialled to see whether it lives, in ms. */
const STALE_MS = 60 * 60_000
/** Time for a connected peer to answer, in ms. */
const ANSWER_MS = 10_000
/** How long a provider that was lost is still named, in ms. It may be restarting, and a founder should wait for it. */
const RESTART_MS = 10 * 60_000
/** Maximum number of stale peers, and of lost ones, that one look dials. */
const DIALS_IN_LOOK = 4

export interface DhtPeersInit {
  readonly kad: Kad
  /** Undefined if the program has made the DHT itself. */
  readonly records: DhtRecords | undefined
  readonly components: Pick<RaftComponents, 'connectionManager' | 'events' | 'peerId' | 'peerStore'>
  readonly addresses: Pick<AddressKeeper, 'keep' | 'note' | 'written'>
  readonly dialer: Pick<PeerDialer, 'dialKnown' | 'dialNamed'>
  /** Returns whether both ends have agreed to close a connection. */
  readonly isReleased: (connection: Connection) => boolean
  /** Returns the number of namespaces on this node. */
  readonly namespaces: () => number
  readonly clock: Clock
  readonly log: Log
}

/**
 * Knows which peers of the DHT live: those in the routing table, and the providers whose records this node keeps.
 *
 * kad-dht removes a dead peer only from a full bucket, and starts each query from its closest entries, dead or not. So a peer is dialled
 * when its connection ends without notice, when a query to it fails, and after an hour without a connection. If that fails, it is lost.
 */
export class DhtPeers {
  readonly #table = new Map<string, Distance>()
  /** The times at which the peers in the table and the live providers were last connected. */
  readonly #seenAt = new Map<string, number>()
  readonly #lost: LostPeers
  readonly #checks = new Set<string>()
  readonly #dials = new Map<string, Promise<Connection>>()
  /** Peers that have closed their last connection themselves, until they are checked. */
  readonly #left = new Set<string>()
  readonly #distanceOf: (peer: PeerId) => Distance
  readonly #stopping = new AbortController()
  #timer: Timer | undefined

  constructor (private readonly init: DhtPeersInit) {
    this.#lost = new LostPeers(init.clock)
    this.#distanceOf = distanceFrom(init.components.peerId)
    setMaxListeners(0, this.#stopping.signal)
  }

  start (): void {
    const { kad, records, components: { events }, addresses } = this.init
    const { signal } = this.#stopping
    kad.routingTable.addEventListener('peer:add', ({ detail }) => { this.#onAdded(detail) }, { signal })
    kad.routingTable.addEventListener('peer:remove', ({ detail }) => { this.#table.delete(detail.toString()) }, { signal })
    kad.addEventListener('peer', ({ detail }) => { this.#onNamed(detail) }, { signal })
    events.addEventListener('connection:open', ({ detail }) => { this.#onAnswer(detail.remotePeer) }, { signal })
    events.addEventListener('connection:close', event => { this.#onClosed(event) }, { signal })
    records?.follow({ onProvider: peer => { this.#seenAt.set(peer, this.init.clock.now()) }, stateOf: peer => this.#stateOf(peer) })
    if (records === undefined) signal.addEventListener('abort', chooseProviders(kad, async all => await this.#nameable(all)))
    addresses.keep({ peers: () => this.#seenAt.keys() })
    this.#lookLater()
  }

  stop (): void {
    this.#stopping.abort(new ClosedError('The node is stopping'))
    this.#timer?.cancel()
  }

  /** Returns whether the peer is one of this node's nearest in the DHT. A node that only has clients has none. */
  isNear (peer: PeerId): boolean {
    return this.#isSought && isNear(this.#table.get(peer.toString()) ?? this.#distanceOf(peer), [...this.#table.values()])
  }

  /** Returns whether the peer is one of the nearest in the routing table. This node stays connected to those. */
  needs (peer: PeerId): boolean { return this.#table.has(peer.toString()) && this.isNear(peer) }

  /** Returns whether the peer has just failed to answer. */
  isDead (peer: PeerId): boolean { return this.#lost.isAvoided(peer.toString()) }

  /** Whether a peer that this node had relied on is gone without notice. */
  get hasVanishedPeers (): boolean { return this.#lost.hasVanished }

  /** Returns a connection for a request of the DHT. The dial outlasts `signal`, because its result tells whether the peer lives. */
  async connect (peer: PeerId, signal?: AbortSignal): Promise<Connection> {
    if (this.isDead(peer)) throw new UnavailableError(`${peer.toString()} did not answer a moment ago`)
    return this.#connectionTo(peer) ?? await raceSignal(this.#dial(peer), signal)
  }

  /** Returns whether the routing table should have a peer, and does not. */
  lacks (peer: PeerId): boolean { return !this.#table.has(peer.toString()) && !this.isDead(peer) && this.#isOfUse(peer) }

  /** Rejects unless a peer belongs into the routing table. It dials only peers that the table needs. */
  async admit (peer: PeerId, signal?: AbortSignal): Promise<void> {
    if (!this.#isOfUse(peer)) throw new UnavailableError(`The routing table has enough peers like ${peer.toString()}`)
    const connection = await this.connect(peer, signal)
    const { protocols = [] } = await storedPeer(this.init.components.peerStore, peer) ?? {}
    // A provider need not serve the DHT.
    if (!protocols.includes(this.init.kad.protocol) && !await this.#serves(connection)) {
      throw new UnavailableError(`${peer.toString()} does not serve the DHT`)
    }
  }

  isDialling (peer: PeerId): boolean { return this.#dials.has(peer.toString()) }

  /** Finds out whether a peer lives, unless that is under way or has just failed. */
  suspect (peer: PeerId): void { if (!this.isDead(peer)) this.#check(peer) }

  /** Whether others look for this node. A member that does not listen can be found only over the connections that it keeps. */
  get #isSought (): boolean { return this.init.kad.getMode() === 'server' || this.init.namespaces() > 0 }

  #isOfUse (peer: PeerId): boolean {
    return this.#connectionTo(peer) !== undefined || this.#isWanted(this.#distanceOf(peer), [...this.#table.values()])
  }

  /** A node that only has clients needs only some peers to begin its own queries with. */
  #isWanted (distance: Distance, others: readonly Distance[]): boolean {
    // A DHT that the program has made keeps all its live peers.
    if (this.init.records === undefined) return true
    return this.#isSought ? isWanted(distance, others) : others.length < NEAREST / 2
  }

  #connectionTo (peer: PeerId): Connection | undefined {
    return usableConnections(this.init.components.connectionManager.getConnections(peer)).at(0)
  }

  #stateOf (provider: string): ProviderState {
    if (this.#seenAt.has(provider)) return 'live'
    return this.#lost.ageMs(provider) < RESTART_MS ? 'lost' : 'gone'
  }

  /** Does for a DHT of the program's own what {@link DhtRecords} does. Its node closes no connections, so live providers are connected. */
  async #nameable (providers: readonly PeerId[]): Promise<PeerId[]> {
    const { peerId: self, peerStore } = this.init.components
    const isLive = (peer: PeerId): number => Number(peer.equals(self) || this.#connectionTo(peer) !== undefined)
    // A DHT with another protocol also has the program's own keys.
    const most = this.init.kad.protocol === DHT_PROTOCOL ? MAX_NAMED : Infinity
    const first = providers.toSorted((a, b) => isLive(b) - isLive(a)).slice(0, most)
    const areStored = await Promise.all(first.map(async peer => await peerStore.has(peer)))
    return first.filter((_, i) => areStored[i])
  }

  #onAdded (peer: PeerId): void {
    this.#table.set(peer.toString(), this.#distanceOf(peer))
    this.#seenAt.set(peer.toString(), this.init.clock.now())
  }

  /** A response of the DHT names a peer. A connected peer has told its addresses itself. */
  #onNamed ({ id, multiaddrs }: PeerInfo): void {
    if (this.#connectionTo(id) !== undefined) return
    this.#lost.named(id.toString(), multiaddrs)
    this.init.addresses.note(id, multiaddrs).catch(this.#onError)
  }

  #onAnswer (peer: PeerId): void {
    const key = peer.toString()
    this.#lost.found(key)
    this.#left.delete(key)
    if (this.#table.has(key) || this.init.records?.hasProvider(key) === true) this.#seenAt.set(key, this.init.clock.now())
  }

  #onClosed ({ detail: connection }: Libp2pEvents['connection:close']): void {
    const { remotePeer: peer, status } = connection
    if (!this.#seenAt.has(peer.toString())) return
    this.#seenAt.set(peer.toString(), this.init.clock.now())
    if (this.init.isReleased(connection)) return
    if (status === 'closed') this.#left.add(peer.toString())
    pause(this.init.clock, CLOSED_MS, this.#stopping.signal).then(() => {
      if (this.#connectionTo(peer) === undefined) this.suspect(peer)
      else this.#left.delete(peer.toString())
    }, this.#onError)
  }

  #lookLater (): void {
    this.#timer = this.init.clock.setTimer(LOOK_MS, () => {
      this.#look()
      this.#lookLater()
    })
  }

  #look (): void {
    const { clock, components: { connectionManager }, kad, records } = this.init
    // kad-dht sends no event for a new entry if its write to the peer store has timed out.
    for (const { peerId } of kad.routingTable.kb.toIterable()) if (!this.#table.has(peerId.toString())) this.#onAdded(peerId)
    const now = clock.now()
    const connected = new Set(connectionManager.getConnections().map(({ remotePeer }) => remotePeer.toString()))
    const stale: string[] = []
    for (const [peer, seenAt] of [...this.#seenAt].sort(([, a], [, b]) => a - b)) {
      const distance = this.#table.get(peer)
      if (distance === undefined && records?.hasProvider(peer) !== true) this.#seenAt.delete(peer)
      else if (connected.has(peer)) this.#seenAt.set(peer, now)
      else if (distance !== undefined && !this.#isWanted(distance, [...this.#table.values()].filter(other => other !== distance))) {
        this.#table.delete(peer)
        kad.routingTable.remove(peerIdOf(peer)).catch(this.#onError)
      } else if (now - seenAt >= STALE_MS) stale.push(peer)
    }
    for (const peer of stale.slice(0, DIALS_IN_LOOK)) this.#check(peerIdOf(peer))
    for (const { id, addresses } of this.#lost.due(this.#table.size === 0).slice(0, DIALS_IN_LOOK)) this.#check(id, addresses)
    this.#connectNearest()
  }

  /** The nearest peers keep the same records as this node, and a connection shows at once when one of them dies. */
  #connectNearest (): void {
    if (!this.#isSought) return
    const nearest = [...this.#table].sort(([, a], [, b]) => a.value < b.value ? -1 : 1).slice(0, NEAREST)
    for (const peer of nearest.map(([key]) => peerIdOf(key))) if (this.#connectionTo(peer) === undefined) this.suspect(peer)
  }

  #check (peer: PeerId, addresses: readonly Multiaddr[] = []): void {
    const key = peer.toString()
    if (this.#checks.has(key) || this.#stopping.signal.aborted) return
    this.#checks.add(key)
    void this.#verify(peer, addresses).catch(this.#onError).finally(() => { this.#checks.delete(key) })
  }

  async #verify (peer: PeerId, addresses: readonly Multiaddr[]): Promise<void> {
    const connection = this.#connectionTo(peer)
    // Identify adds the peer of a new connection to the table.
    if (connection === undefined) {
      await this.#dial(peer, addresses)
      return
    }
    const serves = await this.#serves(connection).catch(() => undefined)
    if (serves === undefined) {
      if (connection.status === 'open') await this.#lose(peer, addresses)
      return
    }
    this.#onAnswer(peer)
    const { routingTable } = this.init.kad
    await (serves ? routingTable.add(peer) : routingTable.remove(peer))
  }

  /** Resolves with whether the peer serves the DHT. Rejects if it does not answer. */
  async #serves (connection: Connection): Promise<boolean> {
    const { clock, kad } = this.init
    return await limited(clock, ANSWER_MS, this.#stopping.signal, async signal => await negotiate(connection, kad.protocol, { signal }))
  }

  async #dial (peer: PeerId, addresses: readonly Multiaddr[] = []): Promise<Connection> {
    const key = peer.toString()
    const { dialer } = this.init
    // This node has observed its own peers itself. A question about each one that dies, and at each retry, would be wasted.
    const isKnown = this.#seenAt.has(key) || addresses.length > 0
    const dial = this.#dials.get(key) ?? this.init.addresses.written(peer)
      .then(async () => await (isKnown ? dialer.dialKnown(peer, addresses) : dialer.dialNamed(peer)))
      .catch(async (error: Error) => {
        if (!(error instanceof ClosedError) && this.#connectionTo(peer) === undefined) await this.#lose(peer, addresses)
        throw error
      })
      .finally(() => { this.#dials.delete(key) })
    this.#dials.set(key, dial)
    return await dial
  }

  async #lose (id: PeerId, tried: readonly Multiaddr[]): Promise<void> {
    this.#stopping.signal.throwIfAborted()
    const key = id.toString()
    const stored = (await storedPeer(this.init.components.peerStore, id))?.addresses.map(({ multiaddr }) => multiaddr) ?? []
    const wasInTable = this.#table.delete(key)
    const facts = { wasKnown: this.#seenAt.delete(key), hasLeft: this.#left.delete(key), isCutOff: this.#table.size === 0 }
    this.#lost.failed({ id, addresses: stored.length > 0 ? stored : tried }, facts)
    if (!wasInTable) return
    this.init.log('%p does not answer, and leaves the routing table', id)
    await this.init.kad.routingTable.remove(id)
    this.#connectNearest()
  }

  readonly #onError = (error: unknown): void => {
    if (!this.#stopping.signal.aborted) this.init.log('the upkeep of the DHT has failed for a peer: %s', asError(error).message)
  }
}

import { limited, LinkedSignal } from '../../base/async/signals.js'
import { ClosedError, UnavailableError } from '../../errors.js'
import { splitRouters } from '../libp2p/content-routers.js'
import { peerIdOf } from '../../wire/index.js'
import { supports } from '../peers/probe.js'
import { isPublicDht } from './dht-protocol.js'
import { NEAREST } from './distance.js'
import { OtherRouter } from './other-router.js'
import type { Connection, Libp2pEvents, PeerId, RoutingOptions } from '@libp2p/interface'
import type { QueryEvent } from '@libp2p/kad-dht'
import type { CID } from 'multiformats/cid'
import type { DhtPeers } from './dht-peers.js'
import type { AddressKeeper } from '../peers/address-keeper.js'
import type { RaftComponents } from '../peers/raft-components.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Routing } from '../../formation/index.js'
import type { Log } from '../../base/log.js'
import type { ContentRouter } from '../libp2p/content-routers.js'
import type { Kad } from '../libp2p/kad.js'

/** How long a query that has seen the whole mesh counts, in ms. */
const RECENT_MS = 10_000
/** Time after the start at which the settings of the DHT are checked, in ms. libp2p has chosen its mode by then. */
const CHECK_MS = 3_000
/** Time for a peer to answer whether it serves the DHT, in ms. */
const ANSWER_MS = 10_000
const NO_DHT = 'This libp2p node has no DHT, so it founds groups without a search, and may found a second one if its peers do not know ' +
  'the first: add kad-dht to its services, or pass useDht: false to join'

export interface DhtRoutingInit {
  readonly components: Pick<RaftComponents, 'addressManager' | 'connectionManager' | 'contentRouting' | 'events' | 'peerId' | 'peerStore'>
  /** Undefined if the node has other content routers, or none. */
  readonly kad: Kad | undefined
  readonly peers: Pick<DhtPeers, 'hasVanishedPeers' | 'isDead' | 'isNear' | 'suspect'> | undefined
  readonly addresses: Pick<AddressKeeper, 'written'>
  /** Returns the peer ids of this node's bootstrap nodes. */
  readonly bootstrapPeers: () => readonly string[]
  readonly clock: Clock
  readonly log: Log
  readonly warn: (message: string) => void
}

/** Counts the events of one query. */
class Tally {
  readonly answered = new Set<string>()
  readonly failed = new Set<string>()
  readonly stored = new Set<string>()
  /** The peers that have responded, or were named as closer to the key. */
  readonly named = new Map<string, PeerId>()
}

/**
 * Makes the queries of the DHT, and tells whether they have worked. libp2p's `provide` also resolves if no peer has stored the record, and
 * `findProviders` ends in the same way whether all peers have responded or none. Only the mesh's DHT decides how a query ends.
 * The program's other content routers get the same queries in the background.
 */
export class DhtRouting implements Routing {
  onTurnover: (() => void) | undefined
  /** The peers that the last complete query has seen, if that was the whole mesh. */
  #whole: { readonly peers: readonly PeerId[], readonly at: number } | undefined
  /** Connections whose peers are identified, and whether those serve the DHT. */
  readonly #identified = new WeakMap<Connection, boolean>()
  /** Connections that were asked for the DHT's protocol. */
  readonly #probed = new WeakSet<Connection>()
  /** For the connections to bootstrap nodes, the start of the first query that knew of that node. */
  readonly #knownSince = new WeakMap<Connection, number>()
  readonly #own: ContentRouter | undefined
  readonly #others: readonly OtherRouter[]
  /** The running queries. Each is aborted when the node turns out to be alone. */
  readonly #queries = new Set<AbortController>()
  readonly #stopping = new AbortController()
  /** Number of near peers that have connected since the last turnover. */
  #newcomers = 0
  #hasWarned = false
  #timer: Timer | undefined

  readonly #onIdentify = ({ detail: { peerId, connection, protocols } }: Libp2pEvents['peer:identify']): void => {
    const { kad, peers, components: { connectionManager } } = this.init
    // libp2p identifies a peer again whenever its addresses or protocols change.
    if (this.#identified.get(connection) === true) return
    const serves = kad === undefined || protocols.includes(kad.protocol)
    this.#identified.set(connection, serves)
    this.#endIfAlone()
    if (!serves || (kad?.getMode() === 'server' && peers?.isNear(peerId) === false)) return
    const size = kad?.routingTable.size ?? connectionManager.getConnections().length
    if (++this.#newcomers < Math.min(NEAREST, size) / 2) return
    this.#newcomers = 0
    this.onTurnover?.()
  }

  constructor (private readonly init: DhtRoutingInit) {
    const { own, others } = splitRouters(init.components, init.kad)
    this.#own = own
    this.#others = others.map(router => new OtherRouter(router, init.clock, init.log))
  }

  start (): void {
    const { components: { events }, kad, clock } = this.init
    events.addEventListener('peer:identify', this.#onIdentify)
    events.addEventListener('connection:close', this.#endIfAlone)
    // A node that hosts nothing makes no query, but others depend on its DHT.
    if (kad !== undefined && !isPublicDht(kad.protocol)) this.#timer = clock.setTimer(CHECK_MS, () => { this.#hasDefect() })
  }

  stop (): void {
    this.init.components.events.removeEventListener('peer:identify', this.#onIdentify)
    this.init.components.events.removeEventListener('connection:close', this.#endIfAlone)
    this.#stopping.abort(new ClosedError('The node is stopping'))
    for (const other of this.#others) other.stop()
    this.#timer?.cancel()
  }

  async announce (cid: CID, signal: AbortSignal): Promise<void> {
    for (const other of this.#others) other.announce(cid)
    const own = this.#own
    if (own === undefined) return
    const { stored, answered } = await this.#query(signal, async options => { await own.provide(cid, options) })
    if (answered.size > 0 && stored.size <= Math.min(NEAREST, answered.size) / 2) {
      throw new UnavailableError(`only ${stored.size} of ${answered.size} peers have taken the record`)
    }
  }

  async withdraw (cid: CID): Promise<void> {
    for (const other of this.#others) other.withdraw(cid)
    await this.#own?.cancelReprovide(cid)
  }

  async search (cid: CID, signal: AbortSignal, onFound: (peer: PeerId) => void): Promise<void> {
    const { components: { peerId: self }, addresses } = this.init
    for (const other of this.#others) other.search(cid, peer => { if (!peer.equals(self)) onFound(peer) })
    const own = this.#own
    if (own === undefined) return
    await this.#query(signal, async options => {
      for await (const { id } of own.findProviders(cid, options)) {
        if (id.equals(self)) continue
        await addresses.written(id)
        onFound(id)
      }
    })
  }

  wholeMesh (): string[] | undefined {
    const { clock, components: { connectionManager }, peers } = this.init
    if (this.#own === undefined && connectionManager.getConnections().length > 0) this.#warnOnce(NO_DHT)
    if (this.#own === undefined || this.#isAlone || this.#hasDefect()) return []
    if (this.#whole === undefined || this.#whole.at < Math.max(clock.now() - RECENT_MS, this.countsSince())) return undefined
    const live = this.#whole.peers.filter(peer => peers?.isDead(peer) !== true)
    return live.every(peer => connectionManager.getConnections(peer).length > 0) ? live.map(String) : undefined
  }

  countsSince (): number { return Math.max(...this.#entries().map(connection => this.#knownSince.get(connection) ?? Infinity)) }

  isCutOff (): boolean { return this.#isAlone && this.init.peers?.hasVanishedPeers === true }

  /** Returns the connections to the bootstrap nodes that may serve the DHT. */
  #entries (): Connection[] {
    const { kad, bootstrapPeers, components: { connectionManager } } = this.init
    const connections = kad === undefined ? [] : bootstrapPeers().flatMap(peer => connectionManager.getConnections(peerIdOf(peer)))
    return connections.filter(connection => this.#identified.get(connection) !== false)
  }

  /** Throws if a query has seen only a few peers, and not each bootstrap node. New nodes may reach each other before the mesh. */
  #checkEntries ({ named, failed }: Tally, at: number, protocol: string): void {
    const isKnown = ({ remotePeer: peer }: Connection): boolean => {
      return named.size >= NEAREST || named.has(peer.toString()) || failed.has(peer.toString()) || this.init.peers?.isDead(peer) === true
    }
    const fresh = this.#entries().filter(connection => !this.#knownSince.has(connection))
    for (const connection of fresh) {
      if (isKnown(connection)) this.#knownSince.set(connection, at)
      else void this.#probe(connection, protocol)
    }
    const missed = fresh.find(connection => !isKnown(connection))?.remotePeer
    if (missed !== undefined) throw new UnavailableError(`the bootstrap node ${missed.toString()} is not in the DHT's table`)
  }

  /** Whether this node has no peer to ask. A query would hang until it has one. */
  get #isAlone (): boolean {
    const { kad, components: { connectionManager } } = this.init
    if (kad !== undefined && kad.routingTable.size > 0) return false
    return connectionManager.getConnections().every(connection => this.#identified.get(connection) === false)
  }

  /** Ends the running queries if they wait for a first peer of the DHT, and no connected peer can become one. */
  readonly #endIfAlone = (): void => {
    const { kad, components: { connectionManager } } = this.init
    if (this.#queries.size === 0 || kad === undefined || kad.routingTable.size > 0) return
    if (this.#isAlone) for (const query of this.#queries) query.abort(new UnavailableError('the DHT has no peer'))
    else for (const connection of connectionManager.getConnections()) void this.#probe(connection, kad.protocol)
  }

  /** Asks a peer for the DHT's protocol, because a peer without identify never names its protocols. */
  async #probe (connection: Connection, protocol: string): Promise<void> {
    if (this.#identified.has(connection) || this.#probed.has(connection)) return
    this.#probed.add(connection)
    const ask = async (signal: AbortSignal): Promise<boolean | undefined> => await supports(connection, protocol, signal)
    const serves = await limited(this.init.clock, ANSWER_MS, this.#stopping.signal, ask)
    if (serves === undefined) this.#probed.delete(connection)
    if (serves !== false || this.#identified.has(connection)) return
    this.#identified.set(connection, false)
    this.#endIfAlone()
  }

  #warnOnce (message: string): void {
    if (!this.#hasWarned) this.init.warn(message)
    this.#hasWarned = true
  }

  #hasDefect (): boolean {
    const { kad, components } = this.init
    const defect = kad === undefined ? undefined : dhtDefect(kad, components)
    if (defect === undefined) return false
    this.#warnOnce(defect)
    // A client of the DHT can still announce and search, if others serve it.
    return kad?.routingTable.size === 0
  }

  /**
   * Rejects unless most of the peers that the query has tried have responded. A peer that was lost before counts only while a response
   * still names it. Nodes drop dead peers from their tables, so such a peer probably lives, and this node has no path to it.
   */
  async #query (signal: AbortSignal, run: (options: RoutingOptions) => Promise<void>): Promise<Tally> {
    const { clock, kad } = this.init
    if (this.#isAlone) throw new UnavailableError('the DHT has no peer')
    const [tally, at] = [new Tally(), clock.now()]
    const dead = new Set<string>()
    const onProgress = ({ detail }: { detail?: unknown }): void => { this.#count(detail as QueryEvent | undefined, tally, dead) }
    const query = new AbortController()
    using ending = new LinkedSignal([signal, query.signal])
    this.#queries.add(query)
    try {
      this.#endIfAlone()
      // Without `isSelfQuery`, kad-dht waits for the first query for its own id, which begins after a second and waits for dead peers.
      await run({ signal: ending.signal, onProgress, isSelfQuery: true } as RoutingOptions)
    } catch (error) {
      query.signal.throwIfAborted()
      throw error
    } finally {
      this.#queries.delete(query)
    }
    ending.signal.throwIfAborted()
    if (kad === undefined) return tally
    const { answered, failed, named } = tally
    for (const peer of dead) if (named.has(peer)) failed.add(peer)
    const tried = answered.size + failed.size
    this.#whole = undefined
    if (answered.size <= tried / 2) throw new UnavailableError(`only ${answered.size} of ${tried} peers have responded`)
    this.#checkEntries(tally, at, kad.protocol)
    if (named.size < NEAREST) this.#whole = { peers: [...named.values()], at }
    return tally
  }

  #count (event: QueryEvent | undefined, { answered, failed, stored, named }: Tally, dead: Set<string>): void {
    const { peers, components: { peerId: self } } = this.init
    if (event?.name === 'DIAL_PEER' && peers?.isDead(event.peer) === true) dead.add(event.peer.toString())
    if (event?.name === 'QUERY_ERROR' && !dead.has(event.from.toString())) {
      failed.add(event.from.toString())
      peers?.suspect(event.from)
    }
    if (event?.name !== 'PEER_RESPONSE' || event.from.equals(self)) return
    (event.messageName === 'ADD_PROVIDER' ? stored : answered).add(event.from.toString())
    for (const peer of [event.from, ...event.closer.map(({ id }) => id)]) if (!peer.equals(self)) named.set(peer.toString(), peer)
  }
}

/** Says why the DHT that a program has configured cannot connect this node's namespaces, and what helps. Undefined if it can. */
function dhtDefect (kad: Kad, { peerId, addressManager }: Pick<RaftComponents, 'addressManager' | 'peerId'>): string | undefined {
  const multiaddrs = addressManager.getAddresses()
  if (addressManager.getListenAddrs().length === 0 || multiaddrs.length === 0) return undefined
  const dropsAddresses = kad.peerInfoMapper?.({ id: peerId, multiaddrs }).multiaddrs.length === 0
  const found = [
    ...kad.getMode() === 'client' ? [{ defect: 'is in client mode', option: 'clientMode: false' }] : [],
    ...dropsAddresses ? [{ defect: 'drops its addresses', option: 'peerInfoMapper: passthroughMapper' }] : []
  ]
  if (found.length === 0) return undefined
  return `The DHT of this node ${found.map(({ defect }) => defect).join(' and ')}. Nodes with different bootstrap addresses may not find ` +
    `each other, and found two groups of one namespace: give kadDHT() ${found.map(({ option }) => option).join(' and ')}`
}

import { peerIdFromString } from '@libp2p/peer-id'
import { peerIdOrNone } from './addresses.js'
import type { Clock } from '../../base/async/clock.js'
import type { PeerId } from '@libp2p/interface'
import type { ConnectionManager } from '@libp2p/interface-internal'

/** How long a peer is named to others after its last request, in ms. Connected peers are named without a time limit. */
export const KEPT_MS = 2 * 60_000
/** Maximum number of visits that are remembered. A peer that looks for a thousand namespaces makes a thousand. */
const MAX_VISITS = 131_072
/** Maximum number of peers for one key. */
const MAX_PEERS = 64

/** The digest that a namespace has in the DHT, as text. It depends on the encryption key, if there is one, and so hides the namespace. */
export type RendezvousKey = string

/** A peer's request: its signed addresses, and the time (monotonic, ms). One request can be for many keys. */
export interface Visit { readonly record: Uint8Array, readonly at: number }
export interface Visitor extends Visit { readonly peer: string }

interface Known {
  /** The last request of the peer. */
  visit: Visit
  /**
   * The keys that it has named, in the order of its last request for each, with its last report of a group there. Reports are kept as
   * text, because a small array takes several times more memory.
   */
  readonly keys: Map<RendezvousKey, string | undefined>
  /** Set when it is first needed. Parsing it takes about 15 µs, and one request can be about 65,536 peers at their keys. */
  id?: PeerId | undefined
}

/**
 * Remembers which peers host or look for which namespace, so that this node can introduce them to each other. So nodes that know only this
 * node's address find each other, even if this node does not host their namespace.
 *
 * The table never learns the name of a namespace, only its {@link RendezvousKey}.
 */
export class RendezvousTable {
  /** Peer ids by key, in the order of the last request. */
  readonly #peersByKey = new Map<RendezvousKey, Set<string>>()
  /** Only the newest record of each peer is kept, however many requests it sends. */
  readonly #peers = new Map<string, Known>()
  #visits = 0
  #prunedAt = -Infinity

  constructor (private readonly clock: Clock, private readonly connections: Pick<ConnectionManager, 'getConnections'>) {}

  /** Remembers that `peer` has named this key, and returns the others that have. Without a `report`, its earlier one stays. */
  enter (key: RendezvousKey, peer: string, visit: Visit, report?: Uint8Array): Visitor[] {
    const text = report === undefined ? this.#peers.get(peer)?.keys.get(key) : Buffer.from(report).toString('latin1')
    this.#leave(key, peer)
    this.#prune()
    const others = this.at(key)
    const known: Known = this.#peers.get(peer) ?? { visit, keys: new Map() }
    known.visit = visit
    known.keys.set(key, text)
    this.#peers.set(peer, known)
    const here = this.#peersByKey.get(key) ?? new Set<string>()
    here.add(peer)
    this.#peersByKey.set(key, here)
    this.#visits++
    if (here.size > MAX_PEERS) this.#leave(key, this.#leastUseful([...here]))
    if (this.#visits > MAX_VISITS) this.#makeRoom()
    return others
  }

  /** Returns the peers that have named this key, and forgets those that are gone. */
  at (key: RendezvousKey): Visitor[] {
    const now = this.clock.now()
    const visitors: Visitor[] = []
    for (const peer of this.#peersByKey.get(key) ?? []) {
      const known = this.#peers.get(peer) as Known
      if (this.#isGone(peer, known, now)) this.#leave(key, peer)
      else visitors.push({ peer, ...known.visit })
    }
    return visitors
  }

  /** Returns the report that a peer has made for this key, if that peer is connected now. */
  reportOf (key: RendezvousKey, peer: string): Uint8Array | undefined {
    const known = this.#peers.get(peer)
    const text = known?.keys.get(key)
    if (known === undefined || text === undefined || !this.#isConnected(known.id ??= peerIdFromString(peer))) return undefined
    return Buffer.from(text, 'latin1')
  }

  /** Returns the signed addresses in a peer's last request. */
  recordOf (peer: string): Uint8Array | undefined { return this.#peers.get(peer)?.visit.record }

  /** Returns whether a peer has reported a namespace at one of these keys. */
  hasReported (peer: string, keys: Pick<ReadonlySet<RendezvousKey>, 'has'>): boolean {
    for (const [key, report] of this.#peers.get(peer)?.keys ?? []) if (report !== undefined && keys.has(key)) return true
    return false
  }

  /** Forgets that a peer has named this key. */
  forget (key: RendezvousKey, peer: string): void { this.#leave(key, peer) }

  /** Forgets the peers that are gone, also at keys that no peer names any more. */
  #prune (): void {
    const now = this.clock.now()
    if (now - this.#prunedAt < KEPT_MS) return
    this.#prunedAt = now
    for (const [peer, known] of this.#peers) if (this.#isGone(peer, known, now)) for (const key of known.keys.keys()) this.#leave(key, peer)
  }

  /** Returns the first peer that is not connected, or else the first. Nodes that restart with new ids must not displace those that run. */
  #leastUseful (peers: readonly string[]): string {
    return peers.find(peer => {
      const id = (this.#peers.get(peer) as Known).id ??= peerIdOrNone(peer)
      return id === undefined || !this.#isConnected(id)
    }) ?? peers[0]
  }

  #isGone (peer: string, known: Known, now: number): boolean {
    return now - known.visit.at > KEPT_MS && !this.#isConnected(known.id ??= peerIdFromString(peer))
  }

  /**
   * Forgets the oldest visits of the peer that has named the most keys. So nobody can make this node forget the others by naming many keys.
   * It forgets an eighth at once, because each search for that peer takes time.
   */
  #makeRoom (): void {
    let [busiest, most]: [string, Known['keys']] = ['', new Map()]
    for (const [peer, { keys }] of this.#peers) if (keys.size > most.size) [busiest, most] = [peer, keys]
    for (const key of [...most.keys()].slice(0, Math.ceil(most.size / 8))) this.#leave(key, busiest)
  }

  #leave (key: RendezvousKey, peer: string): void {
    const [here, known] = [this.#peersByKey.get(key), this.#peers.get(peer)]
    if (here === undefined || known === undefined || !here.delete(peer)) return
    this.#visits--
    known.keys.delete(key)
    if (here.size === 0) this.#peersByKey.delete(key)
    if (known.keys.size === 0) this.#peers.delete(peer)
  }

  #isConnected (peer: PeerId): boolean { return this.connections.getConnections(peer).length > 0 }
}

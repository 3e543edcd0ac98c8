import { peerIdFromString } from '@libp2p/peer-id'
import type { Clock } from '../../base/async/clock.js'
import type { PeerId } from '@libp2p/interface'
import type { ConnectionManager } from '@libp2p/interface-internal'

/** How long a peer is named to others after its last request, in ms. Connected peers are named without a time limit. */
const KEPT_MS = 2 * 60_000
/** Maximum number of visits that are remembered. A peer that looks for a thousand namespaces makes a thousand. */
const MAX_VISITS = 131_072
/** Maximum number of peers at one place. */
const MAX_PEERS = 64

/** A peer's request: its signed addresses, and the time (monotonic, ms). One request can be for many places. */
export interface Visit { readonly record: Uint8Array, readonly at: number }
export interface Visitor extends Visit { readonly peer: string }

interface Known {
  /** The last request of the peer. */
  visit: Visit
  /** Where it is, in the order of its last request for each place. */
  readonly places: Set<string>
  /** Set when it is first needed. Parsing it takes about 15 µs, and one request can be about 65,536 peers at their places. */
  id?: PeerId
}

/**
 * Remembers which peers host or look for which namespace, so that this node can introduce them to each other. So nodes that know only this
 * node's address find each other, even if this node does not host their namespace.
 *
 * A place is the digest that the namespace has in the DHT. With an encryption key it depends on the key, so it does not reveal the
 * namespace.
 */
export class MeetingPlaces {
  /** Peer ids by place, in the order of the last request. */
  readonly #places = new Map<string, Set<string>>()
  /** Only the newest record of each peer is kept, however many requests it sends. */
  readonly #peers = new Map<string, Known>()
  #visits = 0

  constructor (private readonly clock: Clock, private readonly connections: Pick<ConnectionManager, 'getConnections'>) {}

  /** Remembers that `peer` was at this place, and returns the others that were. */
  enter (place: string, peer: string, visit: Visit): Visitor[] {
    this.#leave(place, peer)
    const others = this.at(place)
    const known: Known = this.#peers.get(peer) ?? { visit, places: new Set() }
    known.visit = visit
    known.places.add(place)
    this.#peers.set(peer, known)
    const here = this.#places.get(place) ?? new Set<string>()
    here.add(peer)
    this.#places.set(place, here)
    this.#visits++
    if (here.size > MAX_PEERS) this.#leave(place, here.values().next().value as string)
    if (this.#visits > MAX_VISITS) this.#makeRoom()
    return others
  }

  /** Returns the peers at this place, and forgets those that are gone. */
  at (place: string): Visitor[] {
    const now = this.clock.now()
    const visitors: Visitor[] = []
    for (const peer of this.#places.get(place) ?? []) {
      const known = this.#peers.get(peer) as Known
      if (now - known.visit.at > KEPT_MS && !this.#isConnected(known.id ??= peerIdFromString(peer))) this.#leave(place, peer)
      else visitors.push({ peer, ...known.visit })
    }
    return visitors
  }

  /**
   * Forgets the oldest visits of the peer that is at the most places. So nobody can make this node forget the others by naming many places.
   * It forgets an eighth at once, because each search for that peer takes time.
   */
  #makeRoom (): void {
    let [busiest, most]: [string, ReadonlySet<string>] = ['', new Set()]
    for (const [peer, { places }] of this.#peers) if (places.size > most.size) [busiest, most] = [peer, places]
    for (const place of [...most].slice(0, Math.ceil(most.size / 8))) this.#leave(place, busiest)
  }

  #leave (place: string, peer: string): void {
    const [here, known] = [this.#places.get(place), this.#peers.get(peer)]
    if (here === undefined || known === undefined || !here.delete(peer)) return
    this.#visits--
    known.places.delete(place)
    if (here.size === 0) this.#places.delete(place)
    if (known.places.size === 0) this.#peers.delete(peer)
  }

  #isConnected (peer: PeerId): boolean { return this.connections.getConnections(peer).length > 0 }
}

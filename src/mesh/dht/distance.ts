import { createHash } from 'node:crypto'
import type { PeerId } from '@libp2p/interface'

/** Number of peers that keep a record of the DHT, and of the nearest peers that a node stays connected to. */
export const NEAREST = 20
/** Number of peers that a node needs in each range of distances. More would cost dials, and would hardly shorten a query. */
const PEERS_IN_RANGE = 8

/** The distance of a peer from this node in the DHT. Each `range` has the distances between two powers of two. */
export interface Distance { readonly value: bigint, readonly range: number }

const positionOf = (peer: PeerId): bigint => BigInt(`0x${createHash('sha256').update(peer.toMultihash().bytes).digest('hex')}`)

/** Returns a function that measures Kademlia's distance from `self`. */
export function distanceFrom (self: PeerId): (peer: PeerId) => Distance {
  const own = positionOf(self)
  return peer => {
    const value = own ^ positionOf(peer)
    return { value, range: value.toString(2).length }
  }
}

/** Returns whether a peer at this distance would be among the nearest of `others`. */
export function isNear ({ value }: Distance, others: readonly Distance[]): boolean {
  return others.filter(other => other.value < value).length < NEAREST
}

/** Returns whether a routing table that has `others` needs a peer at this distance. It then grows with the logarithm of the mesh. */
export function isWanted (distance: Distance, others: readonly Distance[]): boolean {
  return others.filter(({ range }) => range === distance.range).length < PEERS_IN_RANGE || isNear(distance, others)
}

import { isMultiaddr, multiaddr } from '@multiformats/multiaddr'
import { peerIdFromString } from '@libp2p/peer-id'
import { isLinkLocal, isPrivate } from '@libp2p/utils'
import { isCircuit, isLoopback } from '../libp2p/this-machine.js'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

export { isCircuit, isLoopback }

/** Parses a peer id from another peer. Returns undefined if it is not valid, so that the rest of the message can still be used. */
export function peerIdOrNone (name: string): PeerId | undefined {
  try {
    return peerIdFromString(name)
  } catch {
    return undefined
  }
}

/** Returns the peer id at the end of an address, or undefined if there is none. Throws if it is not valid. */
export function namedPeer (address: Multiaddr): PeerId | undefined {
  return address.getComponents().some(part => part.name === 'p2p') ? peerOfAddress(address) : undefined
}

/** Returns the peer id at the end of an address. Throws if there is none. */
export function peerOfAddress (address: PeerId | Multiaddr): PeerId {
  return isMultiaddr(address) ? peerIdFromString(address.getComponents().findLast(part => part.name === 'p2p')?.value ?? '') : address
}

/** Parses addresses from another peer. Leaves out those that this version cannot parse. */
export function parseAddresses (addresses: readonly string[]): Multiaddr[] {
  return addresses.flatMap(address => {
    try {
      return [multiaddr(address)]
    } catch {
      return []
    }
  })
}

/** Returns whether an address at a relay lacks the peer behind it. Its last peer id is then that of the relay. */
export function endsAtRelay (address: Multiaddr): boolean { return address.getComponents().at(-1)?.name === 'p2p-circuit' }

/**
 * Returns at most `most` addresses, in their order. Relayed, public and private addresses take the places in turn, because a peer may be
 * reachable by only one kind. A host with many container networks has dozens of private ones. Loopback and link-local ones get the rest.
 */
export function mostUseful (addresses: readonly Multiaddr[], most: number): Multiaddr[] {
  if (addresses.length <= most) return [...addresses]
  const counts = { relayed: 0, public: 0, private: 0, local: addresses.length }
  const turns = addresses.map((address, index) => ({ index, turn: counts[kindOf(address)]++ }))
  const chosen = new Set(turns.sort((a, b) => a.turn - b.turn).slice(0, most).map(({ index }) => index))
  return addresses.filter((_, index) => chosen.has(index))
}

function kindOf (address: Multiaddr): 'relayed' | 'public' | 'private' | 'local' {
  if (isCircuit(address)) return 'relayed'
  if (isLoopback(address) || isLinkLocal(address)) return 'local'
  return isPrivate(address) ? 'private' : 'public'
}

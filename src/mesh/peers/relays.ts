import { relayOf } from '../libp2p/relay-address.js'
import type { Multiaddr } from '@multiformats/multiaddr'

const relayIn = (address: Multiaddr): string | undefined => relayOf(address)?.peer.toString()

/** Returns the peer id of a relay that carries these connections. Undefined if one of them is direct. */
export function carryingRelay (connections: ReadonlyArray<{ readonly remoteAddr: Multiaddr }>): string | undefined {
  const relays = connections.map(({ remoteAddr }) => relayIn(remoteAddr))
  return relays.includes(undefined) ? undefined : relays[0]
}

/** Returns the peer ids of the relays through which a node with these addresses can be dialed. */
export function relaysOf (addresses: readonly Multiaddr[]): string[] {
  return [...new Set(addresses.flatMap(address => relayIn(address) ?? []))].sort()
}

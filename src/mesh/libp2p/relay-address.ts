import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** A relay, and an address of it that ends with its peer id. */
export interface RelayAddress { readonly peer: PeerId, readonly address: Multiaddr }

/** Returns the relay of an address such as `/ip4/…/p2p/<relay>/p2p-circuit/p2p/<peer>`, or undefined for any other address. */
export function relayOf (address: Multiaddr): RelayAddress | undefined {
  const parts = address.getComponents()
  const at = parts.findIndex(({ name }) => name === 'p2p-circuit')
  if (at < 1 || parts[at - 1].name !== 'p2p' || parts.length > at + 2 || (parts[at + 1]?.name ?? 'p2p') !== 'p2p') return undefined
  try {
    return { peer: peerIdFromString(parts[at - 1].value ?? ''), address: multiaddr(parts.slice(0, at)) }
  } catch {
    return undefined
  }
}

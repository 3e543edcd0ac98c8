import { circuitRelayAddressesLast, loopbackAddressLast, publicAddressesFirst, reliableTransportsFirst } from '@libp2p/utils'
import type { Address, AddressSorter } from '@libp2p/interface'

/**
 * Orders the addresses that libp2p dials: first those that the peer itself has signed, then by libp2p's own order. libp2p dials 25
 * addresses at most, public ones first. But it stores up to 100 for each peer, and peers of the DHT can invent them.
 */
export const signedAddressesFirst: AddressSorter = (a, b) =>
  signedFirst(a, b) || circuitRelayAddressesLast(a.multiaddr, b.multiaddr) || loopbackAddressLast(a.multiaddr, b.multiaddr) ||
  publicAddressesFirst(a.multiaddr, b.multiaddr) || reliableTransportsFirst(a.multiaddr, b.multiaddr)

function signedFirst (a: Address, b: Address): -1 | 0 | 1 {
  if (a.isCertified === b.isCertified) return 0
  return a.isCertified ? -1 : 1
}

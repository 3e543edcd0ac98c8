import type { Libp2p } from '@libp2p/interface'

/**
 * Ends a timer of libp2p that keeps the process alive for a second after the node has stopped: the address manager waits that long before
 * it stores new addresses, and by then the store is closed. libp2p has no method for this. A version without such a timer is left as it is.
 */
export function endAddressTimer (libp2p: Libp2p): void {
  const { components } = libp2p as { components?: { addressManager?: { _updatePeerStoreAddresses?: { stop?: () => void } } } }
  components?.addressManager?._updatePeerStoreAddresses?.stop?.()
}

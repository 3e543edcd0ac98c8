import type { PeerInfo } from '@libp2p/interface'
import type { mdns } from '@libp2p/mdns'

/**
 * Loads mDNS, and has it report every peer that responds. libp2p's own event comes only for a peer that the peer store lacks, so two nodes
 * that have met before would never dial each other again.
 */
export async function reportingMdns (onPeer: (event: CustomEvent<PeerInfo>) => void): Promise<ReturnType<typeof mdns>> {
  const make = (await import('@libp2p/mdns')).mdns()
  return components => {
    const discovery = make(components)
    discovery.addEventListener('peer', onPeer)
    return discovery
  }
}

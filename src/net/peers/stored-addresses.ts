import type { RaftComponents } from './raft-components.js'
import type { Address, Libp2pEvents, Peer, PeerId } from '@libp2p/interface'

/** The addresses of a peer, and the signed record that is stored with them. */
export interface StoredAddresses { readonly addresses: Address[], readonly peerRecordEnvelope?: Uint8Array | undefined }

/** Number of times that a row is written while others keep changing it. */
const MAX_WRITES = 4

/**
 * Replaces the addresses of a peer in libp2p's peer store, and gives all of them a new life.
 *
 * The peer store drops an address an hour after it first saw it, and `merge` and `patch` keep that age. Removing the address first would
 * leave a gap. Only `save` resets the age in one write. It replaces the whole row, so a change that came in between is written again.
 */
export async function rewriteAddresses (
  { peerStore, events }: Pick<RaftComponents, 'events' | 'peerStore'>, id: PeerId, choose: (stored: Peer | undefined) => StoredAddresses
): Promise<void> {
  const updates: Peer[] = []
  const onUpdate = ({ detail: { peer } }: Libp2pEvents['peer:update']): void => { if (peer.id.equals(id)) updates.push(peer) }
  events.addEventListener('peer:update', onUpdate)
  try {
    const read = await storedPeer(peerStore, id)
    let stored = updates.at(-1) ?? read
    for (let writes = 0; writes < MAX_WRITES; writes++) {
      const chosen = choose(stored)
      if (chosen.addresses.length === 0) return
      const { protocols, metadata, tags } = stored ?? {}
      updates.length = 0
      const saved = await peerStore.save(id, { protocols, metadata, tags, ...chosen })
      // Updates after that of `save` are based on it, and have lost nothing.
      stored = updates.includes(saved) ? updates[updates.indexOf(saved) - 1] : updates.at(-1)
      if (stored === undefined) return
    }
  } finally {
    events.removeEventListener('peer:update', onUpdate)
  }
}

/** Returns the row of a peer, or undefined if the peer store has none. */
export async function storedPeer (peerStore: Pick<RaftComponents['peerStore'], 'get'>, id: PeerId): Promise<Peer | undefined> {
  return await peerStore.get(id).catch((error: Error) => {
    if (error.name !== 'NotFoundError') throw error
    return undefined
  })
}

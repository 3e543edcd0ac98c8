import type { Address, Libp2pEvents, Peer, PeerId, PeerStore } from '@libp2p/interface'
import type { TypedEventTarget } from 'main-event'

interface PeerStoreComponents { readonly peerStore: PeerStore, readonly events: TypedEventTarget<Libp2pEvents> }

/** The addresses of a peer, and the signed record that is stored with them. Without one, the stored record stays. */
export interface StoredAddresses { readonly addresses: Address[], readonly peerRecordEnvelope?: Uint8Array | undefined }

/**
 * Replaces the addresses of a peer in libp2p's peer store, and gives all of them a new life. The rest of its row stays as it is.
 *
 * The peer store drops an address an hour after it first saw it, and `merge` and `patch` keep that age. Removing the address first would
 * leave a gap. Only `save` resets the age in one write, but it replaces the whole row. It reads its data once it holds the row's lock, and
 * each earlier write has sent its event by then. So the data has getters, which return the newest row.
 */
export async function rewriteAddresses (
  { peerStore, events }: PeerStoreComponents, id: PeerId, choose: (stored: Peer | undefined) => StoredAddresses
): Promise<void> {
  let stored: Peer | undefined
  let chosen: StoredAddresses | undefined
  const choice = (): StoredAddresses => chosen ??= choose(stored)
  const onUpdate = ({ detail: { peer } }: Libp2pEvents['peer:update']): void => {
    if (peer.id.equals(id)) [stored, chosen] = [peer, undefined]
  }
  events.addEventListener('peer:update', onUpdate)
  try {
    const read = await storedPeer(peerStore, id)
    stored ??= read
    if (choice().addresses.length === 0) return
    await peerStore.save(id, {
      get addresses () { return choice().addresses },
      get peerRecordEnvelope () { return choice().peerRecordEnvelope ?? stored?.peerRecordEnvelope },
      // The id of an RSA key does not contain the key.
      get publicKey () { return stored?.id.publicKey },
      get protocols () { return stored?.protocols },
      get metadata () { return stored?.metadata },
      get tags () { return stored?.tags }
    })
  } finally {
    events.removeEventListener('peer:update', onUpdate)
  }
}

/** Returns the row of a peer, or undefined if the peer store has none. */
export async function storedPeer (peerStore: Pick<PeerStore, 'get'>, id: PeerId): Promise<Peer | undefined> {
  return await peerStore.get(id).catch((error: Error) => {
    if (error.name !== 'NotFoundError') throw error
    return undefined
  })
}

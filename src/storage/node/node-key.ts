import { RaftMeshError } from '../../errors.js'
import { damagedDirectory, describe } from '../directory/disk-errors.js'
import type { NodeStore } from './node-store.js'
import type { PrivateKey } from '@libp2p/interface'

/**
 * Returns the private key in a data directory. Creates it if there is none.
 *
 * @throws StoreCorruptError if it cannot be decoded. libp2p stores it with an authentication tag, so no changed key is accepted
 */
export async function loadNodeKey (store: NodeStore): Promise<PrivateKey> {
  // Loaded on use, because only a node with a data directory needs the keychain and its ASN.1 parser.
  const { loadOrCreateSelfKey } = await import('@libp2p/config')
  try {
    return await loadOrCreateSelfKey(store.datastore)
  } catch (error) {
    if (error instanceof RaftMeshError) throw error
    throw damagedDirectory(store.dataDir, `the private key of the node cannot be read (${describe(error)})`, error)
  }
}

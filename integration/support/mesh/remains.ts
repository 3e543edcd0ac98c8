import { peerIdFromString } from '@libp2p/peer-id'
import type { PeerId } from '@libp2p/interface'
import type { NodeStore } from '../../../src/index.js'
import type { MeshNode } from './mesh-node.js'

/** Returns the peers in the routing table of a node's DHT. */
export function routingTable ({ node }: MeshNode): string[] {
  const dht = node.libp2p.services['dht'] as { routingTable: { kb: { toIterable: () => Iterable<{ peerId: PeerId }> } } }
  return [...dht.routingTable.kb.toIterable()].map(({ peerId }) => peerId.toString())
}

/**
 * Returns the keys in a node's database that belong to no group. They are read from LevelDB, because the peer store deletes expired rows
 * when it is asked for them.
 */
export async function diskRows ({ node, dataDir }: MeshNode): Promise<string[]> {
  if (dataDir === undefined) return []
  const { level } = (node as unknown as { store: NodeStore }).store
  const keys = await level.keys().all()
  return keys.map(key => Buffer.from(key).toString('latin1')).filter(key => !key.startsWith('g'))
}

export function isPeerStoreRow (row: string): boolean { return row.startsWith('!libp2p!/peers/') }

/** Returns the rows whose key names a peer. The peer store writes its id as a CID. */
export function rowsAbout (rows: readonly string[], { id }: MeshNode): string[] {
  const cid = peerIdFromString(id).toCID().toString()
  return rows.filter(row => row.includes(id) || row.includes(cid))
}

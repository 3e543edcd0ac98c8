import type { CreateNodeOptions } from '../../api/api.js'
import type { RaftComponents } from './raft-components.js'

/** Returns whether these options give a node a random port on loopback, and no way to find other nodes or to be found. */
export function isUnlisted ({ listen, bootstrap, mdns, announce, libp2p }: CreateNodeOptions): boolean {
  const isSilent = mdns !== true && (announce ?? []).length === 0
  return listen === undefined && libp2p === undefined && isSilent && (bootstrap ?? []).length === 0
}

/** Returns whether the node has a connection or a stored peer. The peer store also has the members in the node's address book. */
export async function hasMetPeers (components: Pick<RaftComponents, 'connectionManager' | 'peerId' | 'peerStore'>): Promise<boolean> {
  const { connectionManager, peerId, peerStore } = components
  const isConnected = (): boolean => connectionManager.getConnections().length > 0
  if (isConnected()) return true
  const stored = await peerStore.all()
  return stored.some(({ id }) => !id.equals(peerId)) || isConnected()
}

import type { RaftComponents } from '../../mesh/peers/raft-components.js'
import type { Kad } from '../../mesh/libp2p/kad.js'

/** Says why the DHT that a program has configured cannot connect this node's namespaces, and what helps. Undefined if it can. */
export function dhtDefect (kad: Kad, { peerId, addressManager }: Pick<RaftComponents, 'addressManager' | 'peerId'>): string | undefined {
  const multiaddrs = addressManager.getAddresses()
  if (addressManager.getListenAddrs().length === 0 || multiaddrs.length === 0) return undefined
  const dropsAddresses = kad.peerInfoMapper?.({ id: peerId, multiaddrs }).multiaddrs.length === 0
  const found = [
    ...kad.getMode() === 'client' ? [{ defect: 'is in client mode', option: 'clientMode: false' }] : [],
    ...dropsAddresses ? [{ defect: 'drops its addresses', option: 'peerInfoMapper: passthroughMapper' }] : []
  ]
  if (found.length === 0) return undefined
  return `The DHT of this node ${found.map(({ defect }) => defect).join(' and ')}. Nodes with different bootstrap addresses may not find ` +
    `each other, and found two groups of one namespace: give kadDHT() ${found.map(({ option }) => option).join(' and ')}`
}

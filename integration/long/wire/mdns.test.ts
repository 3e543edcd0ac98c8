import { once } from 'node:events'
import { peerDiscoverySymbol } from '@libp2p/interface'
import { TypedEventEmitter } from 'main-event'
import { expect, it, vi } from 'vitest'
import { createNode } from '../../../src/index.js'

// Multicast would leave loopback, so the test says which peers respond.
const discoveries = vi.hoisted((): EventTarget[] => [])
vi.mock('@libp2p/mdns', () => ({
  mdns: () => () => {
    const discovery = new TypedEventEmitter()
    discoveries.push(discovery)
    return Object.assign(discovery, { [peerDiscoverySymbol]: discovery })
  }
}))

it('a node dials a peer that mDNS finds, also if it has known that peer before', async () => {
  await using node = await createNode({ mdns: true })
  // Without a DHT, which would dial it again too.
  await using other = await createNode({ listen: ['/ip4/127.0.0.1/tcp/0'], libp2p: { services: { dht: () => ({}) } } })
  for (let meeting = 0; meeting < 2; meeting++) {
    expect(node.libp2p.getConnections()).toEqual([])
    const identified = once(node.libp2p, 'peer:identify')
    discoveries[0].dispatchEvent(new CustomEvent('peer', { detail: { id: other.peerId, multiaddrs: other.addresses() } }))
    await identified
    await node.libp2p.hangUp(other.peerId)
  }
}, 60_000)

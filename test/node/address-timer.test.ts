import { expect, it, vi } from 'vitest'
import { createNode } from '../../src/index.js'

it('a node ends the timer of libp2p that would keep the process alive for a second', async () => {
  const node = await createNode({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  // Fails if a new version of libp2p has no such timer. Then check whether the process ends at once without this.
  const { components } = node.libp2p as unknown as { components: { addressManager: { _updatePeerStoreAddresses: { stop: () => void } } } }
  const stop = vi.spyOn(components.addressManager._updatePeerStoreAddresses, 'stop')
  await node.stop()
  expect(stop).toHaveBeenCalledOnce()
})

import { expect, it, vi } from 'vitest'
import { rendezvousCids } from '../../src/formation/index.js'
import { startNode } from '../../src/create-node.js'
import { LocalNodes } from '../support/local-nodes.js'

it('the DHT works after the wall clock was set back by two hours', async () => {
  await using nodes = await LocalNodes.start(['hub'])
  await using node = await startNode({ bootstrap: nodes.all[0].addresses() })
  const search = async (): Promise<void> => { await node.raft.parts.node.routing.search(rendezvousCids('/raft/t')[0], AbortSignal.timeout(60_000), () => {}) }
  await vi.waitFor(search, { timeout: 60_000 })
  const wall = Date.now
  using now = vi.spyOn(Date, 'now')
  now.mockImplementation(() => wall() - 2 * 60 * 60_000)
  // The timeouts of kad-dht adapt to each request, so the second one shows the damage.
  await search()
  await expect(search()).resolves.toBeUndefined()
})

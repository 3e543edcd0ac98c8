import { describe, expect, it } from 'vitest'
// This import comes before all sources, because it replaces zlib.
import { inMacrotask } from '../drain.js'
import { POOL } from './pool-world.js'
import { FORMING_MS, OLD_NODES, stoppedPool } from './restarts.js'

describe('a pool whose node without a seat starts first', () => {
  it('keeps newcomers from founding a directory, also those that know only another newcomer', async () => {
    await inMacrotask(() => {
      const { world, seatless } = stoppedPool(1, [{ mode: 'force' }, { mode: 'auto' }], {})
      const [near, far] = world.nodes.slice(OLD_NODES)
      world.mesh.apart = (a, b) => [a, b].includes(far) && ![a, b].includes(near)
      for (const node of [seatless, near, far]) world.start(node)
      world.pass(5 * FORMING_MS)
      expect([near, far].map(node => node.hosts.get(POOL)?.state)).toEqual(['forming', 'forming'])
      expect(far.hosts.get(POOL)?.membership.notFormed).toContain(`has the group ${world.ledger.directoryId}`)
    })
  })
})

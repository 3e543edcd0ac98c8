import { describe, expect, it } from 'vitest'
// This import comes before all sources, because it replaces zlib.
import { inMacrotask } from '../drain.js'
import { POOL, PoolWorld } from './pool-world.js'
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
      expect(far.hosts.get(POOL)?.formation.notFormed).toContain(`has the group ${world.ledger.directoryId}`)
    })
  })
})

describe('the last node of a pool', () => {
  it('closes it without a wait for the directory, although it is the planner', async () => {
    await inMacrotask(() => {
      const world = new PoolWorld(1, { nodes: 3, optionsOf: () => ({ directory: { bootstrap: { mode: 'expect', expect: 3 } } }) })
      world.begin(world.nodes)
      const status = world.await('the status is read', 10_000, async () => await world.call(world.nodes[0], 'status', async pool => await pool.status()))
      const [last, ...others] = world.nodes.toSorted((a, b) => Number(b.peer === status?.planner) - Number(a.peer === status?.planner))
      expect(last.peer).toBe(status?.planner)
      for (const node of others) world.crash(node)
      const startedAt = world.scheduler.now
      world.await('the pool closes', 60_000, async () => { await world.pools.get(last)?.close() })
      // The simulated time of one attempt to end the leases.
      expect(world.scheduler.now - startedAt).toBeLessThan(1_500)
    })
  })
})

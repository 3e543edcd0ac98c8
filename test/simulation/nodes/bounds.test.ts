import { afterEach, expect, it, vi } from 'vitest'
import { OPERATIONS } from '../../../src/kv/definitions/operations.js'
import { increment } from '../../../src/kv/rules/increment.js'
import { RecentWrites } from '../../../src/requests/member/recent-writes.js'
import { inMacrotask } from './drain.js'
import { runNodes } from './run.js'
import { Triangle } from './triangle.js'
import { World } from './world.js'

const options = { plan: { programs: ['traders'] } } as const

afterEach(() => { vi.restoreAllMocks() })

it('a counter stays within its bounds under faults', async () => {
  expect((await inMacrotask(() => runNodes(4, options))).acknowledged).toBeGreaterThan(0)
})

it('the oracle notices a bound that is ignored', async () => {
  vi.spyOn(OPERATIONS.increment, 'run').mockImplementation((txn, op) => increment(txn, { ...op, min: undefined }))
  await expect(inMacrotask(() => new World(4, options).run())).rejects.toThrow(/the stock of \S+ is -\d/)
})

it('a repetition gets the refusal of the first copy, although the stock has been filled since', async () => {
  await inMacrotask(() => {
    const triangle = new Triangle()
    const { world, leader, between, cutOff, cluster } = triangle
    const client = triangle.client(leader, between, cutOff)
    triangle.await('the client finds the leader', async () => { for (const key of 'abc') await client.set(key, 'v') })
    const copies = vi.spyOn(RecentWrites.prototype, 'once')
    world.mesh.cutWay(leader, world.clients[0], true)
    const [sale] = triangle.await('the sale ends', async () => await Promise.allSettled([
      client.increment('stock', -1, { min: 0 }), world.sleep(30).then(async () => await cluster.set('stock', '5'))
    ]))
    expect(sale).toMatchObject({ reason: { name: 'OutOfBoundsError', outcome: 'refused' } })
    expect(triangle.await('the stock is read', async () => await cluster.getText('stock'))).toBe('5')
    const ids = copies.mock.calls.map(([, write]) => write?.id)
    expect(new Set(ids).size).toBeLessThan(ids.length)
  })
})

import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { readBacklogs } from '../../src/cli/backlogs.js'
import { World } from '../recipes/support/world.js'
import type { Client, ClusterStats } from '../../src/api/api.js'

let world: World
beforeEach(() => { world = new World() })
afterEach(() => { world.close() })

async function backlogsOf (queues: number) {
  const client = world.client()
  for (const name of ['paused', 'z', 'y']) {
    await world.run(client.queue(name).push('x'))
    await world.advance(1_000)
  }
  await world.run(client.queue('paused').pause())
  await world.run(Promise.all(Array.from({ length: queues - 3 }, async (_, i) => await client.queue(`q${i}`).push('x'))))
  await world.advance(20_000)
  const ask = vi.spyOn(client, 'ask')
  const found = await world.run(readBacklogs(client as unknown as Client, { leader: 'a' } as ClusterStats, new AbortController().signal))
  return { names: found.backlogs?.map(({ queue }) => queue), unread: found.unreadQueues, queries: ask.mock.calls.length }
}

it('names the oldest backlogs first, and paused queues last', async () => {
  expect(await backlogsOf(4)).toMatchObject({ names: ['z', 'y', 'q0', 'paused'], unread: undefined })
})

it.each([[1_000, undefined], [1_001, 'there are more than 1000']])('reads only the queues that it names, of %i', async (queues, unread) => {
  const found = await backlogsOf(queues)
  expect([found.names?.slice(0, 2), found.names?.length, found.unread]).toEqual([['z', 'y'], 5, unread])
  expect(found.queries).toBeLessThan(50)
})

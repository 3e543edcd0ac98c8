// integration/long/nestjs/ has the cases with failures and several processes.
import { expect, it } from 'vitest'
import { CronHandler, QueueHandler, RAFTMESH_NODE } from '../../src/nestjs/index.js'
import { handleOf, healthOf, member, provider, start } from './nestjs-app.js'
import type { RaftNode } from '../../src/index.js'

it('a NestJS application runs its handlers, stores their results, is healthy, and stops its node', async () => {
  let ticks = 0
  const app = await start(await member(), [
    provider(QueueHandler('numbers'), async ({ value }: { value: number }) => ({ doubled: 2 * value })),
    provider(CronHandler('tick', { schedule: { every: '1s' }, delivery: 'at-least-once' }), () => { ticks++ })
  ])
  const numbers = handleOf(app).json<number>().queue('numbers')
  await numbers.configure({ keep: { count: 10 } })
  const { sequence } = await numbers.push(21)
  expect(await numbers.result(sequence)).toEqual({ doubled: 42 })
  await expect.poll(() => ticks, { timeout: 60_000 }).toBeGreaterThan(0)
  expect(await healthOf(app)).toEqual({ status: 'up' })

  await app.close()
  expect(app.get<RaftNode>(RAFTMESH_NODE).libp2p.status).toBe('stopped')
})

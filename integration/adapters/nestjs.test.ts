// integration/long/nestjs/ has the cases with failures and several processes.
import { expect, it } from 'vitest'
import { CronHandler, QueueHandler, RAFTMESH_NODE, RaftmeshHealthIndicator } from '../../src/addons/nestjs/index.js'
import { handleOf, healthOf, member, provider, start } from './nestjs-app.js'
import type { RaftNode } from '../../src/index.js'
import type { SpawnedNode } from '../../src/spawn/index.js'

it.each([false, true])('a NestJS application runs its handlers, stores their results, is healthy, and stops its node: spawn %s', async spawn => {
  let ticks = 0
  const app = await start({ ...await member(), spawn }, [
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
  const node = app.get<RaftNode | SpawnedNode>(RAFTMESH_NODE)
  expect('pid' in node).toBe(spawn)
  if ('pid' in node) expect(() => process.kill(node.pid, 0)).toThrow('ESRCH')
  else expect(node.libp2p.status).toBe('stopped')
})

it.each([false, true])('is healthy without a group only if its namespace is optional: spawn %s', async spawn => {
  const join = { bootstrap: { mode: 'expect', expect: 3 } } as const
  const [optional, required] = [await start({ ...await member(), spawn, join: { ...join, optional: true } }), await start({ ...await member(), spawn, join })]
  await expect.poll(async () => await healthOf(optional), { timeout: 60_000 }).toEqual({ status: 'up' })
  expect(await required.get(RaftmeshHealthIndicator).isHealthy('raft', { timeout: 100 })).toMatchObject({ raft: { status: 'down' } })
})

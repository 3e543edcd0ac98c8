import { expect, it, vi } from 'vitest'
import { systemClock } from '../../../src/base/async/clock.js'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { HttpCaller } from '../../support/http-caller.js'
import { LocalNodes } from '../../support/local-nodes.js'

const NS = '/raft/ahead'
const SECRET = 'the secret of the gateway in this test'
const wait = { timeout: 40_000 }

it('a leader warns of a job that is ahead, counts it in a metric, and rewinds it over HTTP', async () => {
  const warnings: string[] = []
  const logger = { debug: () => {}, info: () => {}, warn: (line: string) => { warnings.push(line) }, error: () => {} }
  await using nodes = await LocalNodes.start([])
  const node = await nodes.add('a', { logger })
  const cluster = await node.join(NS, { bootstrap: { mode: 'force' } })
  await using server = await serveHttp(node, { secret: SECRET })
  const http = new HttpCaller(() => [server.url], SECRET)
  const metric = async (): Promise<string | undefined> => /^raft_cron_jobs_ahead.* (\d+)$/m.exec(await (await http.call('/metrics')).text())?.[1]
  const ticks: number[] = []
  await cluster.cron.add({ name: 'j', schedule: { every: 1_000 }, delivery: 'at-most-once' })
  await cluster.cron.run('j', ({ tick }) => { ticks.push(tick.getTime()) })
  await expect.poll(() => ticks.length, wait).toBeGreaterThan(0)
  expect(await metric()).toBe('0')

  const wall = vi.spyOn(systemClock, 'wall').mockImplementation(() => Date.now() + 8 * 3_600_000)
  await expect.poll(() => ticks.at(-1), wait).toBeGreaterThan(Date.now() + 3_600_000).finally(() => { wall.mockRestore() })
  await expect.poll(() => warnings.join('\n'), wait).toMatch(/the cron job j rests until .*raftmesh cron rewind/)
  expect(await metric()).toBe('1')
  expect(await http.json('/v1/cron/j')).toHaveProperty('aheadBy')

  expect(await http.json('/v1/cron/j/rewind', { method: 'POST' })).not.toHaveProperty('aheadBy')
  await expect.poll(() => (ticks.at(-1) ?? Infinity) <= Date.now(), wait).toBe(true)
  expect(await metric()).toBe('0')
})

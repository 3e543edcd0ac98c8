import { expect, it } from 'vitest'
import { queueKeys } from '../../src/kv/rules/queue-rows.js'
import { cluster, http, useOneGateway } from '../support/one-gateway.js'

const NS = '/raft/callers'

useOneGateway(NS, { preset: 'local' })

it('a change over HTTP keeps the history of a configuration', async () => {
  const config = cluster.config('shop', { history: 1_000 })
  await config.create('k', 'v')
  for (let expectedVersion = 1; expectedVersion < 120; expectedVersion++) await config.update('k', 'v', { expectedVersion })
  await http.json(`/v1/config/shop/k?ns=${NS}`, { method: 'PUT', body: 'w', headers: { 'if-match': '"120"' } })
  expect(await config.history('k')).toHaveLength(121)
})

it('a backlog of one queue does not delay another one', async () => {
  const at = Date.now() + 1_000
  const push = (queue: string, at: number) => ({ type: 'push', queue, value: 'v', at }) as const
  await cluster.txn({ then: [...Array.from({ length: 3_000 }, () => push('backlog', at)), push('other', at + 1)] })
  await expect.poll(async () => (await cluster.queue('backlog').counts()).ready, { timeout: 60_000 }).toBe(3_000)
  const [other, last] = await Promise.all([queueKeys('other').item('ready', 1), queueKeys('backlog').item('ready', 3_000)].map(async key => {
    return (await cluster.read(key)).row?.createRevision ?? Infinity
  }))
  expect(other).toBeLessThan(last)
})

it('the number of permits can change without a stop, as the guide says', async () => {
  const held = { now: 0, most: 0 }
  const steps = [[['db', 2]], [['db', 2], ['db-3', 3]], [['db-3', 3]]] as const
  async function work (step: number): Promise<void> {
    const permits = []
    for (const [name, count] of steps[step]) permits.push(await cluster.semaphore(name, count).acquire())
    held.most = Math.max(held.most, ++held.now)
    await cluster.increment('work')
    held.now--
    for (const permit of permits) await permit.release()
  }
  for (const [step, limit] of [[0, 2], [1, 3]]) {
    await Promise.all(Array.from({ length: 20 }, async (_, i) => { await work(step + i % 2) }))
    expect(held.most).toBeLessThanOrEqual(limit)
  }
})

it('a schedule from AWS is refused over HTTP', async () => {
  const put = async (schedule: string): Promise<number> => {
    return await http.status(`/v1/cron/noon?ns=${NS}`, { method: 'PUT', body: { schedule, delivery: 'at-most-once' } })
  }
  expect([await put('0 13 * * ? *'), await put('0 13 * * *')]).toEqual([400, 200])
})

it('names that would become one are refused, and stored ones can still be reached', async () => {
  const half = 'half \ud83d'
  await cluster.set('whole 😀', 'v')
  await expect(cluster.set(half, 'v')).rejects.toThrow('A key must be valid Unicode')
  await expect(cluster.get(half)).rejects.toThrow('A key must be valid Unicode')
  await expect(cluster.scan({ after: half })).rejects.toThrow('A key must be valid Unicode')
  await expect(cluster.publish(half, 'v')).rejects.toThrow('A topic must be valid Unicode')
  expect(await cluster.getText(half.toWellFormed())).toBeUndefined()
  await cluster.set(Buffer.from(half), 'v')
  expect(await cluster.getText(half.toWellFormed())).toBe('v')
})

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Mesh } from '../../test/support/mesh.js'
import { createNode, LockLostError } from '../../src/index.js'
import type { Client, ConsumeOptions, Queue, QueueItem, RaftNode } from '../../src/index.js'

const NS = '/raft/queues'
const text = ({ value }: { value: Uint8Array }): string => new TextDecoder().decode(value)

let mesh: Mesh
let outsider: RaftNode
let client: Client

beforeAll(async () => {
  mesh = await Mesh.create({ prefix: 'raftmesh-queues-' })
  await mesh.startAll(['a', 'b', 'c'])
  await mesh.joinAll(NS, { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } })
  await mesh.leader(NS)
  outsider = await createNode({ bootstrap: mesh.nodes.map(node => node.address) })
  client = outsider.client(NS)
})
afterAll(async () => {
  await outsider?.stop()
  await mesh?.[Symbol.asyncDispose]()
})

/** Consumes until the handler has been called `calls` times. */
async function consume (queue: Queue, calls: number, handler: (item: QueueItem) => unknown, options: ConsumeOptions = {}): Promise<void> {
  const stop = new AbortController()
  await queue.consume(item => {
    if (--calls === 0) stop.abort()
    return handler(item)
  }, { ...options, signal: stop.signal })
}

describe('a queue in a group', () => {
  it('wakes its consumer for delays, retries and rates, and never early', async () => {
    const queue = client.queue('timed')
    await queue.setLimits({ rate: 2, period: 200 })
    const begin = performance.now()
    await queue.pushMany([{ value: 'later', delay: 700 }, { value: 'plain' }, { value: 'flaky', priority: 2 }, { value: 'urgent', priority: 3 }])
    const [order, times] = [[] as string[], new Map<string, number>()]
    await consume(queue, 5, item => {
      order.push(text(item))
      times.set(text(item), performance.now() - begin)
      if (text(item) === 'flaky' && item.errors.length === 0) throw new Error('once')
    }, { retry: { delay: 400, jitter: 0 } })
    expect(order.filter(value => value !== 'later').slice(0, 2)).toEqual(['urgent', 'flaky'])
    for (const [value, ms] of [['plain', 200], ['flaky', 400], ['later', 700]] as const) expect(times.get(value)).toBeGreaterThanOrEqual(ms)
  })

  it('keeps an expiry as a failure, and refuses the transaction of the old holder', async () => {
    const queue = client.queue('expired')
    await queue.push('x')
    const [old] = await queue.pop({ visibility: 100 })
    const [item] = await queue.pop({ wait: Infinity })
    expect(item.errors).toMatchObject([{ attempt: 1, expired: true, time: expect.any(Number) }])
    const finish = async (held: QueueItem): Promise<unknown> => await client.txn({ then: [{ type: 'increment', key: 'done' }, { type: 'ack', item: held }] })
    await expect(finish(old)).rejects.toBeInstanceOf(LockLostError)
    await finish(item)
    expect(await client.getText('done')).toBe('1')
  })

  it.each([1, 8])('needs one log entry for each round of a consumer with concurrency %d', async concurrency => {
    const queue = client.queue(`busy ${concurrency}`)
    const rounds = 30
    await queue.pushMany(Array.from({ length: rounds * concurrency }, () => ({ value: 'x' })))
    const before = await client.barrier()
    await consume(queue, rounds * concurrency, () => {}, { concurrency })
    expect(await client.barrier() - before).toBeLessThan(rounds + 6)
    expect(await queue.counts()).toMatchObject({ ready: 0, taken: 0, dead: 0 })
  })

  it('shares the entry of a round with a push of the same turn', async () => {
    const queue = client.queue('chain')
    const rounds = 30
    await queue.push('first')
    const before = await client.barrier()
    const pushes: Array<Promise<unknown>> = []
    await consume(queue, rounds, () => { pushes.push(queue.push('next')) })
    await Promise.all(pushes)
    expect(await client.barrier() - before).toBeLessThan(rounds + 6)
  })

  it('purges and deletes in several steps', async () => {
    const queue = client.queue('large')
    await queue.pushMany(Array.from({ length: 2_100 }, (_, i) => ({ value: 'x', id: i % 9 === 0 ? `${i}` : undefined, delay: i % 2 * 3_600_000 })))
    expect(await queue.purge({ states: ['delayed'] })).toBe(1_050)
    expect(await queue.delete()).toBe(1_050)
    expect((await client.scan({ prefix: '\0queue/large/' })).rows).toEqual([])
  })
})

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { InvalidArgumentError, TooLargeError } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes, WAIT } from './kinds.js'
import type { Client, Cluster } from '../../src/index.js'

const NS = '/raft/touch'
const HOUR = 3_600_000

describe.each(KINDS)('a node of %s', kind => {
  let nodes: Nodes
  const handles = {} as { member: Cluster, client: Client }

  beforeAll(async () => {
    nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a')
    handles.member = await node.join(NS, ALONE) as Cluster
    handles.client = node.client(NS)
  }, WAIT.timeout)
  afterAll(async () => { await nodes[Symbol.asyncDispose]() })

  it.each(['member', 'client'] as const)('touches a key through a %s, with an ordinary event', async name => {
    const kv = handles[name]
    await kv.set(name, 'v', { ttl: HOUR })
    const { row } = await kv.read(name)
    await using watch = await kv.watch({ key: name })
    const { revision, touched } = await kv.json().touch(name, '10h')
    const expected = { ...row, modRevision: revision }
    expect([touched, (await watch.next()).value]).toEqual([true, { type: 'set', revision, key: row?.key, row: expected }])
    const [plain, timed, other] = await Promise.all([kv.read(name), kv.read(name, { ttls: true }), kv.read('none', { ttls: true })])
    expect([plain.row, other.row]).toEqual([expected, undefined])
    expect(timed.row?.ttl as number / HOUR).toBeCloseTo(10, 1)
  })

  it.each(['member', 'client'] as const)('tells a %s the time that a counter has left', async name => {
    const [kv, key] = [handles[name], `${name}/hits`]
    expect(await kv.increment(key)).not.toHaveProperty('ttl')
    expect((await kv.increment(key, 1, { ttl: HOUR })).ttl).toBe(HOUR)
    // The stored time stands still, so only a stamp of the leader lets the result fall.
    await expect.poll(async () => (await kv.increment(key)).ttl).toBeLessThan(HOUR - 20)
    await using session = await kv.session()
    const { results: [result] } = await session.txn({ then: [{ type: 'increment', key, ttl: 2 * HOUR }] })
    expect((result as { ttl: number }).ttl / HOUR).toBeCloseTo(1, 1)
  })

  it('revives nothing, and refuses a lease, a missing ttl and too many bytes', async () => {
    const kv = handles.member
    await kv.set('gone', 'v', { ttl: 1 })
    await expect.poll(async () => await kv.get('gone')).toBeUndefined()
    expect([(await kv.touch('gone', HOUR)).touched, await kv.get('gone')]).toEqual([false, undefined])
    await using lease = await kv.lease()
    await kv.set('leased', 'v', { lease: lease.id })
    await expect(kv.touch('leased', HOUR)).rejects.toThrow('Cannot touch a key that has a lease')
    await expect(kv.touch('member', undefined as never)).rejects.toThrow(InvalidArgumentError)
    await kv.set('large', new Uint8Array(1_000_000))
    const touches = (length: number) => ({ then: Array.from({ length }, () => ({ type: 'touch' as const, key: 'large', ttl: HOUR })) })
    await expect(kv.txn(touches(5))).rejects.toThrow(TooLargeError)
    expect((await kv.read('large', { ttls: true })).row?.ttl).toBeUndefined()
    expect((await kv.txn(touches(4))).results).toHaveLength(4)
  })
})

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Mesh } from '../../test/support/mesh.js'
import { createNode, InvalidArgumentError, InvalidValueError } from '../../src/index.js'
import type { Client, RaftNode, Watch } from '../../src/index.js'

const NS = '/raft/ttl'
const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes)

let mesh: Mesh
let outsider: RaftNode
let client: Client

beforeAll(async () => {
  mesh = await Mesh.create({ prefix: 'raftmesh-ttl-' })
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

/** Returns the next keys that are deleted, sorted. */
async function deleted (watch: Watch, count: number): Promise<string[]> {
  const keys: string[] = []
  while (keys.length < count) keys.push(...(await watch.nextBatch()).filter(({ type }) => type === 'delete').map(({ key }) => text(key)))
  return keys.sort()
}

describe('keys with a ttl', () => {
  it('are deleted after every kind of write, which a watch sees, unless a later write has no ttl', async () => {
    await using watch = await client.watch({ prefix: 'e/' })
    await using session = await client.session()
    await Promise.all([client.set('e/kept', 'v', { ttl: 50 }), client.set('e/kept', 'w')])
    const ttl = '300ms'
    await Promise.all([
      client.set('e/1', 'v', { ttl }), client.json().set('e/2', {}, { ttl, version: 0 }), session.set('e/3', 'v', { ttl }),
      client.batch([{ type: 'set', key: 'e/4', value: 'v', ttl }]), client.txn({ then: [{ type: 'set', key: 'e/5', value: 'v', ttl }] }),
      client.json().batch([{ type: 'set', key: 'e/6', value: 1, ttl }]), client.json().update('e/7', () => 1, { ttl }),
      client.increment('e/8', 1, { ttl })
    ])
    expect(await deleted(watch, 8)).toEqual([1, 2, 3, 4, 5, 6, 7, 8].map(n => `e/${n}`))
    expect(await client.getText('e/kept')).toBe('w')
  })

  it('expire in several ticks if they are many, and not early', async () => {
    await using watch = await client.watch({ prefix: 'many/' })
    const start = performance.now()
    await client.batch(Array.from({ length: 2_500 }, (_, i) => ({ type: 'set', key: `many/${i}`, value: 'v', ttl: 400 })))
    const first = await deleted(watch, 1)
    expect(performance.now() - start).toBeGreaterThanOrEqual(400)
    await deleted(watch, 2_500 - first.length)
    expect(await client.keys({ prefix: 'many/' })).toEqual([])
  })

  it('refuse a ttl that makes no sense', async () => {
    for (const ttl of [0, -1, NaN, Infinity]) await expect(client.set('k', 'v', { ttl })).rejects.toThrow(InvalidArgumentError)
    await expect(client.set('k', 'v', { ttl: 5, lease: 1 })).rejects.toThrow('both a ttl and a lease')
  })
})

describe('increments and ranges in transactions', () => {
  it('concurrent increments each get their own number', async () => {
    const done = await Promise.all(Array.from({ length: 50 }, async () => await client.increment('n')))
    expect(new Set(done.map(({ value }) => value)).size).toBe(50)
    expect(await client.json<number>().increment('n', -60)).toMatchObject({ value: -10 })
    await client.set('word', 'ten')
    await expect(client.increment('word')).rejects.toThrow(InvalidValueError)
    await expect(client.increment('n', 0.5)).rejects.toThrow(InvalidArgumentError)
  })

  it('a transaction reads and counts ranges with its own writes', async () => {
    await client.batch(['a', 'b'].map(name => ({ type: 'set', key: `r/${name}`, value: name })))
    const { results } = await client.txn({
      then: [{ type: 'set', key: 'r/c', value: 'c' }, { type: 'scan', prefix: 'r/', limit: 2 }, { type: 'count', prefix: 'r/' }]
    })
    const [, scan, count] = results
    expect(scan.type === 'scan' && [scan.rows.map(row => text(row.value)), scan.more]).toEqual([['a', 'b'], true])
    expect(count).toEqual({ type: 'count', count: 3 })
  })
})

import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite'
import Keyv from 'keyv'
import { Keyv as Keyv6, KeyvBridgeAdapter } from 'keyv6'
import * as vitest from 'vitest'
import { YEAR_MS } from '../../src/base/values.js'
import { ClosedError, InvalidArgumentError } from '../../src/index.js'
import { RaftmeshStore } from '../../src/addons/keyv/index.js'
import { testMesh } from '../../src/testing/index.js'
import type { KeyvStoreAdapter } from 'keyv'
import type { KeyvStorageAdapter } from 'keyv6'
import type { Client } from '../../src/index.js'
import type { TestMesh } from '../../src/testing/index.js'

const { afterAll, beforeAll, describe, expect, it } = vitest
let mesh: TestMesh
let client: Client
beforeAll(async () => {
  mesh = await testMesh({ nodes: 1 })
  client = await mesh.client()
})
afterAll(async () => { await mesh[Symbol.asyncDispose]() })

const store = (): KeyvStoreAdapter => new RaftmeshStore(client)

async function closedClient (): Promise<Client> {
  const closed = await mesh.client()
  await closed.close()
  return closed
}

/** Every call of Keyv 5 and 6 that reaches the store. */
function callsOf (keyv: Keyv | Keyv6): Array<() => Promise<unknown>> {
  const common = keyv as Keyv
  return [
    async () => await common.get('a'), async () => await common.get(['a', 'b']), async () => await common.getMany(['a', 'b']),
    async () => await common.getRaw('a'), async () => await common.getManyRaw(['a']), async () => await common.has('a'),
    async () => await common.hasMany(['a']), async () => await common.set('a', 1), async () => await common.setMany([{ key: 'a', value: 1 }]),
    async () => await common.delete('a'), async () => await common.deleteMany(['a']), async () => { await common.clear() },
    async () => await common.iterator?.(undefined).next()
  ]
}

describe('the test suite of Keyv', () => { keyvTestSuite(vitest, Keyv, store) })
describe('the tests of Keyv for iterators', () => {
  // One of them gives a store to two Keyvs, which the store refuses.
  const adapted = (title: string, test: () => Promise<void>): void => {
    it(title, title.includes('other namespaces') ? async () => { await expect(test()).rejects.toThrow(/Another Keyv uses/) } : test)
  }
  keyvIteratorTests({ ...vitest, it: adapted as never }, Keyv, store)
})

describe('RaftmeshStore', () => {
  const open = (namespace: string, options = {}): Keyv => new Keyv(store(), { namespace, throwOnErrors: true, ...options })

  it('lets the group delete expired values that nobody reads', async () => {
    const keyv = open('expiring')
    for (const [key, ttl] of Object.entries({ short: 20.5, past: -1, zero: 0, endless: Infinity })) await keyv.set(key, 1, ttl)
    await expect.poll(async () => await client.keys({ prefix: 'keyv/expiring/' }), { timeout: 30_000 })
      .toEqual(['keyv/expiring/expiring:endless', 'keyv/expiring/expiring:zero'])
  })

  it('clears any number of keys, and only those of its namespace and prefix', async () => {
    const keyv = open('a', { useKeyPrefix: false })
    const others = [open('a/b'), open('a:b'), new Keyv(new RaftmeshStore(mesh.at(0).cluster, { prefix: 'other/' }), { namespace: 'a' })]
    for (const other of others) await other.set('kept', 'é')
    await keyv.set('own', 1)
    for (let i = 0; i < 21; i++) {
      await client.batch(Array.from({ length: 100 }, (_, j) => ({ type: 'set', key: `keyv/a/${i}-${j}`, value: '{}' })))
    }
    await keyv.clear()
    expect(await client.keys({ prefix: 'keyv/a/' })).toEqual([])
    for (const other of others) expect(await other.get('kept')).toBe('é')
  })

  it('refuses a second Keyv with another namespace, but lets a single one change its namespace', async () => {
    const shared = new RaftmeshStore(client).on('error', () => {})
    const first = new Keyv(shared, { namespace: 'early' })
    first.namespace = 'first'
    await first.set('k', 1)
    expect(await new Keyv(shared, { namespace: 'first' }).get('k')).toBe(1)
    expect(() => new Keyv(shared, { namespace: 'second' })).toThrow(/give each Keyv a new store/)
    expect([await first.get('k'), await client.keys({ prefix: 'keyv/first/' })]).toEqual([1, ['keyv/first/first:k']])
  })

  it('reports a failed read, which Keyv treats as a miss', async () => {
    const errors: unknown[] = []
    const keyv = new Keyv(new RaftmeshStore(await closedClient()))
    keyv.on('error', error => errors.push(error))
    expect(await keyv.get('a')).toBeUndefined()
    expect(errors).toEqual([expect.any(ClosedError)])
  })

  it('lets every call fail with throwOnErrors', async () => {
    const keyv = new Keyv(new RaftmeshStore(await closedClient(), { throwOnErrors: true }), { throwOnErrors: true })
    for (const call of callsOf(keyv)) await expect(call(), String(call)).rejects.toThrow(ClosedError)
  })

  it('lets the reads fail by default whose errors Keyv passes on', async () => {
    const keyv = new Keyv(new RaftmeshStore(await closedClient()))
    const reads = [keyv.get(['a']), keyv.getManyRaw(['a']), keyv.has('a'), keyv.hasMany(['a'])]
    expect(await Promise.allSettled(reads)).toEqual(reads.map(() => ({ status: 'rejected', reason: expect.any(ClosedError) })))
  })

  it('turns them into misses if throwOnErrors is false', async () => {
    const errors: unknown[] = []
    const keyv = new Keyv(new RaftmeshStore(await closedClient(), { throwOnErrors: false }))
    expect([await keyv.get(['a']), await keyv.getManyRaw(['a'])]).toEqual([[undefined], [undefined]])
    expect([await keyv.has('a'), await keyv.hasMany(['a'])]).toEqual([false, [false]])
    keyv.on('error', error => errors.push(error))
    expect(await keyv.getMany(['a', 'b'])).toEqual([undefined, undefined])
    expect(errors).toEqual([expect.any(ClosedError), expect.any(ClosedError)])
  })

  it('gives Keyv 5 one result for deleteMany', async () => {
    const keyv = open('deleting')
    expect(await keyv.setMany(['a', 'b', 'c'].map(key => ({ key, value: 1 })))).toEqual([true, true, true])
    expect([await keyv.deleteMany(['a', 'b']), await keyv.deleteMany(['a', 'c']), await keyv.has('c')]).toEqual([true, false, false])
  })

  it('never takes the ttl of a Keyv for a date', async () => {
    for (const keyv of [open('years'), new Keyv6(store(), { namespace: 'years' }) as unknown as Keyv]) {
      expect([await keyv.set('k', 1, 50 * YEAR_MS), await keyv.set('late', 1, 50 * YEAR_MS - 5)]).toEqual([true, true])
      await expect(keyv.set('k', 2, 40.5 * YEAR_MS)).rejects.toThrow(InvalidArgumentError)
      expect(await keyv.get('k')).toBe(1)
    }
  })

  it('reads many keys in their order', async () => {
    const keyv = open('many')
    const keys = Array.from({ length: 2_050 }, (_, i) => String(i))
    await keyv.setMany(['0', '1000', '2049'].map(key => ({ key, value: key })))
    expect(await keyv.getMany(keys)).toEqual(keys.map(key => ['0', '1000', '2049'].includes(key) ? key : undefined))
  })

  it('refuses wrong arguments', () => {
    for (const wrong of [undefined, Promise.resolve(client), client.json()]) {
      expect(() => new RaftmeshStore(wrong as never)).toThrow(/needs a Cluster or a Client/)
    }
    for (const wrong of [{ prefix: '' }, { prefix: '\0lock/' }, { ttl: 5 }, { throwOnErrors: 'maybe' }]) {
      expect(() => new RaftmeshStore(client, wrong as never)).toThrow(InvalidArgumentError)
    }
  })
})

describe('RaftmeshStore with Keyv 6', () => {
  const open = (namespace: string): Keyv6 => new Keyv6(new RaftmeshStore(client, { prefix: 'six/' }), { namespace })

  it('stores, lists and deletes values, and keeps namespaces apart', async () => {
    const [keyv, other] = [open('a'), open('ab')]
    await other.set('x', 'other')
    expect(await keyv.setMany<unknown>([{ key: 'x', value: { n: 1 } }, { key: 'é/y', value: Buffer.from([0, 255]) }])).toEqual([true, true])
    expect(await keyv.getMany(['x', 'none', 'é/y'])).toEqual([{ n: 1 }, undefined, Buffer.from([0, 255])])
    expect(await keyv.hasMany(['x', 'none'])).toEqual([true, false])
    const listed: unknown[] = []
    for await (const [key] of keyv.iterator()) listed.push(key)
    expect(listed).toEqual(['x', 'é/y'])
    expect(await keyv.deleteMany(['x', 'none'])).toEqual([true, false])
    await keyv.clear()
    expect(await client.keys({ prefix: 'six/' })).toEqual(['six//ab::x'])
  })

  it('lets the group delete expired values that nobody reads', async () => {
    const keyv = open('expiring')
    // Unlike Keyv 5, it takes a ttl of 0 for a value that has expired.
    for (const [key, ttl] of Object.entries({ short: 20.5, long: 3_600_000, never: Infinity, zero: 0 })) await keyv.set(key, 1, ttl)
    await expect.poll(async () => await client.keys({ prefix: 'six//expiring' }), { timeout: 30_000 })
      .toEqual(['six//expiring::long', 'six//expiring::never'])
  })

  it('lets every call fail, or reports its error to a listener', async () => {
    const keyv = new Keyv6(new RaftmeshStore(await closedClient()), { namespace: 'a' })
    for (const call of callsOf(keyv)) await expect(call(), String(call)).rejects.toThrow(ClosedError)
    const errors: unknown[] = []
    keyv.on('error', error => errors.push(error))
    for (const call of callsOf(keyv)) {
      await call()
      expect(errors.splice(0), String(call)).toContainEqual(expect.any(ClosedError))
    }
  })

  it('keeps the Keyvs of one store apart, and refuses to clear them all', async () => {
    const shared = new RaftmeshStore(client, { prefix: 'one/' })
    const [a, b, unnamed] = [new Keyv6(shared, { namespace: 'a' }), new Keyv6(shared, { namespace: 'b' }), new Keyv6(shared)]
    for (const keyv of [a, b, unnamed]) await keyv.set('k', 1)
    await a.clear()
    await expect(unnamed.clear()).rejects.toThrow(/the key "b::k" may belong to another Keyv/)
    expect(() => new Keyv(shared)).toThrow(InvalidArgumentError)
    expect([await a.get('k'), await b.get('k'), await unnamed.get('k')]).toEqual([undefined, 1, 1])
    await b.clear()
    await unnamed.clear()
    expect(await client.keys({ prefix: 'one/' })).toEqual([])
  })

  it('writes the keys of setMany in one log entry, and deletes them in another', async () => {
    const keys = Array.from({ length: 50 }, (_, i) => String(i))
    const { cluster } = mesh.at(0)
    for (const handle of [client, cluster]) {
      const keyv = new Keyv6(new RaftmeshStore(handle), { namespace: 'together' })
      const before = await cluster.barrier()
      await keyv.setMany(keys.map(key => ({ key, value: key })))
      await keyv.deleteMany(keys)
      // The group may write entries of its own meanwhile.
      expect(await cluster.barrier() - before).toBeLessThan(10)
    }
  })

  it('shares the values of Keyv 5 in the way that the guide shows', async () => {
    const old = new Keyv(store(), { namespace: 'shared' })
    const shared = Object.assign(new RaftmeshStore(client), { namespace: 'shared' })
    const keyv = new Keyv6(new KeyvBridgeAdapter(shared, { namespace: 'shared', namespaceSeparator: ':' }))
    await Promise.all([old.set('five', { n: 5 }), keyv.set('six', { n: 6 })])
    expect([await keyv.get('five'), await old.get('six')]).toEqual([{ n: 5 }, { n: 6 }])
  })
})

describe('RaftmeshStore without a Keyv', () => {
  const open = (namespace: string): RaftmeshStore => Object.assign(new RaftmeshStore(client, { prefix: 'direct/' }), { namespace })
  const ttlOf = async (key: string): Promise<number | undefined> => (await client.scan({ key: `direct/${key}`, ttls: true })).rows[0].ttl

  it('has the methods of a store for Keyv 6', async () => {
    const direct: Omit<KeyvStorageAdapter, 'on'> = open('methods')
    expect(await direct.set('empty', '')).toBe(true)
    expect(await direct.setMany([{ key: 'a', value: 'first' }, { key: 'a', value: 'last' }])).toEqual([true, true])
    expect([await direct.has('empty'), await direct.has('none'), await direct.get('a')]).toEqual([true, false, 'last'])
    expect(await direct.hasMany(['a', 'none', 'empty'])).toEqual([true, false, true])
    expect(await direct.deleteMany(['a', 'none', 'a'])).toEqual([true, false, false])
    expect([await direct.setMany([]), await direct.hasMany([]), await direct.deleteMany([])]).toEqual([[], [], []])
  })

  it('takes a date or a ttl', async () => {
    const direct = open('times').on('error', () => {})
    const hour = 3_600_000
    await Promise.all([direct.set('date', '', Date.now() + hour), direct.set('ttl', '', hour)])
    await direct.setMany([
      { key: 'dates', value: '', expires: Date.now() + hour }, { key: 'ttls', value: '', ttl: hour }, { key: 'never', value: '' },
      { key: 'far', value: '', expires: Date.now() + 40.5 * YEAR_MS }
    ])
    for (const key of ['date', 'ttl', 'dates', 'ttls']) expect(await ttlOf(`times/${key}`) as number / hour, key).toBeCloseTo(1, 1)
    expect(await ttlOf('times/never')).toBeUndefined()
    expect(await ttlOf('times/far') as number / YEAR_MS).toBeCloseTo(40.5)
  })

  it('deletes a key whose date has passed', async () => {
    const direct = open('past')
    await direct.setMany(['a', 'b'].map(key => ({ key, value: 'old' })))
    expect(await direct.set('a', 'new', Date.now() - 1)).toBe(true)
    expect(await direct.setMany([{ key: 'b', value: 'new', expires: 0 }])).toEqual([true])
    expect(await direct.hasMany(['a', 'b'])).toEqual([false, false])
  })

  it('clears all keys that it finds without a namespace', async () => {
    const [unnamed, named] = [new RaftmeshStore(client, { prefix: 'direct/' }), open('kept')]
    await Promise.all([unnamed.set('a', ''), unnamed.set('a::b', ''), named.set('a', '')])
    await unnamed.clear()
    expect([await unnamed.hasMany(['a', 'a::b']), await named.has('a')]).toEqual([[false, false], true])
  })

  it('lets every call fail', async () => {
    const closed = new RaftmeshStore(await closedClient())
    const calls = [
      closed.has('a'), closed.hasMany(['a']), closed.getMany(['a']), closed.setMany([{ key: 'a', value: '' }]), closed.deleteMany(['a'])
    ]
    expect(await Promise.allSettled(calls)).toEqual(calls.map(() => ({ status: 'rejected', reason: expect.any(ClosedError) })))
    await expect(open('wrong').deleteMany('a' as never)).rejects.toThrow(InvalidArgumentError)
    await expect(open('wrong').setMany([{ key: 'a', value: '', expires: NaN }])).rejects.toThrow(InvalidArgumentError)
  })
})

/** The ways to use the store, each with the key under which 0.8.0 stores `k`. */
const USES: Array<[name: string, stored: string, open: (store: RaftmeshStore) => Keyv | Keyv6]> = [
  ['Keyv 5', 'a%20b/a b:k', store => new Keyv(store, { namespace: 'a b', throwOnErrors: true })],
  ['Keyv 5 without a namespace', 'keyv/keyv:k', store => new Keyv(store)],
  ['Keyv 5 without a key prefix', 'n/k', store => new Keyv(store, { namespace: 'n', useKeyPrefix: false })],
  ['Keyv 6', '/a b::k', store => new Keyv6(store, { namespace: 'a b' })],
  ['Keyv 6 without a namespace', '/k', store => new Keyv6(store)],
  ['the bridge of Keyv 6', 'n/n:k', store => {
    store.namespace = 'n'
    return new Keyv6(new KeyvBridgeAdapter(store, { namespace: 'n', namespaceSeparator: ':' }))
  }]
]

it.each(USES)('finds the values that 0.8.0 has stored for %s, and names new ones alike', async (name, stored, open) => {
  const prefix = `${name}/`
  const keyv = open(new RaftmeshStore(client, { prefix, throwOnErrors: true })) as Keyv6
  await client.set(prefix + stored, '{"value":"old"}')
  expect([await keyv.get('k'), await keyv.getMany(['k']), await keyv.has('k'), await keyv.hasMany(['k'])]).toEqual(['old', ['old'], true, [true]])
  expect(await Array.fromAsync(keyv.iterator())).toEqual([['k', 'old']])
  await keyv.deleteMany(['k'])
  expect(await client.keys({ prefix })).toEqual([])

  await keyv.set('k1', 'new', 3_600_000)
  await keyv.setMany([{ key: 'k2', value: 'new', ttl: 3_600_000 }])
  expect(await client.keys({ prefix })).toEqual([`${prefix}${stored}1`, `${prefix}${stored}2`])
  for (const { ttl = 0 } of (await client.scan({ prefix, ttls: true })).rows) expect(ttl / 3_600_000).toBeCloseTo(1, 1)
  await keyv.clear()
  expect(await client.keys({ prefix })).toEqual([])
})

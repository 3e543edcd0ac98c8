import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite'
import Keyv from 'keyv'
import { Keyv as Keyv6, KeyvBridgeAdapter } from 'keyv6'
import * as vitest from 'vitest'
import { ClosedError, InvalidArgumentError } from '../../src/index.js'
import { RaftmeshStore } from '../../src/addons/keyv/index.js'
import { testMesh } from '../../src/testing/index.js'
import type { KeyvStoreAdapter } from 'keyv'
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

  it('turns the failed reads of getMany into misses by default', async () => {
    const errors: unknown[] = []
    const keyv = new Keyv(new RaftmeshStore(await closedClient()))
    expect([await keyv.get(['a']), await keyv.getManyRaw(['a'])]).toEqual([[undefined], [undefined]])
    keyv.on('error', error => errors.push(error))
    expect(await keyv.getMany(['a', 'b'])).toEqual([undefined, undefined])
    expect(errors).toEqual([expect.any(ClosedError), expect.any(ClosedError)])
  })

  it('reads many keys in their order', async () => {
    const keyv = open('many')
    const keys = Array.from({ length: 250 }, (_, i) => String(i))
    await keyv.setMany(['0', '100', '249'].map(key => ({ key, value: key })))
    expect(await keyv.getMany(keys)).toEqual(keys.map(key => ['0', '100', '249'].includes(key) ? key : undefined))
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

  it('shares the values of Keyv 5 in the way that the guide shows', async () => {
    const old = new Keyv(store(), { namespace: 'shared' })
    const shared = Object.assign(new RaftmeshStore(client), { namespace: 'shared' })
    const keyv = new Keyv6(new KeyvBridgeAdapter(shared, { namespace: 'shared', namespaceSeparator: ':' }))
    await Promise.all([old.set('five', { n: 5 }), keyv.set('six', { n: 6 })])
    expect([await keyv.get('five'), await old.get('six')]).toEqual([{ n: 5 }, { n: 6 }])
  })
})

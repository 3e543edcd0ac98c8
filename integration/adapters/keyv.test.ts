import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite'
import Keyv from 'keyv'
import * as vitest from 'vitest'
import { ClosedError, InvalidArgumentError } from '../../src/index.js'
import { RaftmeshStore } from '../../src/keyv/index.js'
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

describe('the test suite of Keyv', () => { keyvTestSuite(vitest, Keyv, store) })
describe('the tests of Keyv for iterators', () => { keyvIteratorTests(vitest, Keyv, store) })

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

  it('reports a failed read, which Keyv treats as a miss', async () => {
    const closed = await mesh.client()
    await closed.close()
    const errors: unknown[] = []
    const keyv = new Keyv(new RaftmeshStore(closed))
    keyv.on('error', error => errors.push(error))
    expect(await keyv.get('a')).toBeUndefined()
    expect(errors).toEqual([expect.any(ClosedError)])
  })

  it('refuses wrong arguments', () => {
    for (const wrong of [undefined, Promise.resolve(client), client.json()]) {
      expect(() => new RaftmeshStore(wrong as never)).toThrow(/needs a Cluster or a Client/)
    }
    for (const wrong of [{ prefix: '' }, { prefix: '\0lock/' }, { ttl: 5 }]) {
      expect(() => new RaftmeshStore(client, wrong as never)).toThrow(InvalidArgumentError)
    }
  })
})

import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { generateEncryptionKey, KeyRing, migrateNode, migrationReport, openBackups, restoreGroup } from '../../src/index.js'
import { SECRET } from '../../src/crypto/key-ring.js'
import { testMesh } from '../../src/testing/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes } from '../kinds/kinds.js'
import type { Cluster } from '../../src/index.js'
import type { AnyNode } from '../kinds/kinds.js'

const [NS, POOL] = ['/raft/orders', '/raft/tenants']
const UNSET = { encryptionKey: undefined }
const [WEAK, STRONG] = [Buffer.concat([Buffer.from('password')], 32), generateEncryptionKey()]
const IS_WEAK = /zeros in place of random bytes/

describe('a key or a token that is undefined', () => {
  it.each(KINDS)('is refused by every call of %s', async kind => {
    await using nodes = await Nodes.create()
    // Without an operator token, nobody gets the rights of the node.
    const node = await nodes.add(kind, 'a', { operatorToken: undefined })
    await node.client(NS, { operatorToken: undefined }).close()
    for (const call of [() => node.join(NS, UNSET), () => node.pool(POOL, UNSET), () => node.pool(POOL, { namespaces: UNSET })]) {
      await expect(call()).rejects.toThrow('encryptionKey is undefined')
    }
    await expect(node.join(NS, { admission: undefined })).rejects.toThrow('admission is undefined')
    await expect(node.pool('/raft/unset', { directory: { admission: undefined } })).rejects.toThrow('admission is undefined')
    for (const name of ['encryptionKey', 'accessToken', 'peers']) {
      expect(() => node.client(NS, { [name]: undefined })).toThrow(`${name} is undefined`)
    }
    const pool = await node.pool(POOL, { replicas: 1, directory: ALONE })
    await pool.open('acme')
    await expect(pool.client('acme', { accessToken: undefined })).rejects.toThrow('accessToken is undefined')
    await (await pool.client('acme')).set('a', 'b')
  })

  it('is refused by the functions that need no node, and by a test mesh', async () => {
    await using nodes = await Nodes.create()
    const options = { dataDir: join(nodes.directory, 'a'), ...UNSET }
    const calls = [
      async () => openBackups(nodes.directory, UNSET), () => migrationReport(options), () => migrateNode({ ...options, keep: [NS] }),
      () => restoreGroup((async function * () {})(), { ...options, namespace: NS }), () => testMesh({ nodes: 1, join: UNSET })
    ]
    for (const call of calls) await expect(call()).rejects.toThrow('encryptionKey is undefined')
  })
})

/** Returns a ring whose key passes for a good one, so that a test can store what an earlier release has. */
function disguised (): KeyRing {
  const ring = new KeyRing(WEAK)
  Object.defineProperty(ring.current, SECRET, { value: Buffer.from(STRONG) })
  return ring
}

describe.each(KINDS)('a weak key on a node of %s', kind => {
  it('founds no group and no pool, and leaves nothing that refuses a good key', async () => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a', { listen: ['127.0.0.1:0'] })
    for (const bootstrap of [ALONE.bootstrap, { timeout: 200 }, { mode: 'expect', expect: 1, timeout: 200 }] as const) {
      await expect(node.join(NS, { encryptionKey: WEAK, bootstrap })).rejects.toThrow(IS_WEAK)
    }
    await expect(node.pool(POOL, { encryptionKey: WEAK, directory: ALONE })).rejects.toThrow(IS_WEAK)
    await (await node.join(NS, { ...ALONE, encryptionKey: STRONG })).set('a', 'b')
    const pool = await node.pool(POOL, { replicas: 1, encryptionKey: STRONG, directory: ALONE, namespaces: { encryptionKey: WEAK } })
    await expect(pool.open('acme')).rejects.toThrow(IS_WEAK)
  })

  it.each([['another key', { encryptionKey: STRONG }], ['no key', {}]])('does not replace %s of a stored group', async (_, before) => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a')
    const first = await node.join(NS, { ...ALONE, ...before })
    await first.set('a', 'b')
    await first.close()
    await expect(node.join(NS, { encryptionKey: { keys: [WEAK, STRONG] } })).rejects.toThrow(IS_WEAK)
    expect(await (await node.join(NS, before)).getText('a')).toBe('b')
  })

  it('opens its stored group and pool, and lets members, clients and restores in', async () => {
    await using nodes = await Nodes.create()
    const old = await nodes.add('createNode', 'a')
    await (await old.join(NS, { ...ALONE, encryptionKey: disguised() })).set('a', 'b')
    await (await old.pool(POOL, { replicas: 1, encryptionKey: disguised(), directory: ALONE })).ready()
    await old.stop()

    const node = await nodes.add(kind, 'a', { bootstrap: [] })
    const add = async (name: string): Promise<AnyNode> => await nodes.add(kind, name, { bootstrap: node.addresses() })
    const cluster: Cluster = await node.join(NS, { encryptionKey: WEAK })
    await (await (await node.pool(POOL, { encryptionKey: WEAK })).open('new')).set('a', 'b')
    const other = await add('b')
    expect(await other.client(NS, { encryptionKey: WEAK }).getText('a')).toBe('b')
    await (await other.join(NS, { encryptionKey: WEAK })).ready()
    await restoreGroup(cluster.backup(), { dataDir: join(nodes.directory, 'c'), namespace: '/raft/copy', encryptionKey: WEAK })
    expect(await (await (await add('c')).join('/raft/copy', { encryptionKey: WEAK })).getText('a')).toBe('b')
  })
})

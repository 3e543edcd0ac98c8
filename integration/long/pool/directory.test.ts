import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createNode, ForeignClusterError, MembershipError, NamespaceDeletedError } from '../../../src/index.js'
import { dropStoredData } from '../../../src/recovery/offline/drop-data.js'
import { POOL, PoolNodes } from '../../../test/support/pool-nodes.js'
import { IS_SPAWNED } from '../../support/node-kind.js'
import { keyOption } from '../../../src/api/protections.js'
import type { Pool, PoolOptions, RaftNode } from '../../../src/index.js'

const PATIENT = { timeout: 60_000, interval: 50 }
const FORCE = { bootstrap: { mode: 'force' } } as const
const KEYS: Array<[string, PoolOptions]> = [['without a key', {}], ['with a key', { encryptionKey: new Uint8Array(32).fill(7) }]]
let root: string
const running = new Set<RaftNode>()

beforeEach(async () => { root = await mkdtemp(join(tmpdir(), 'raftmesh-directory-')) })
afterEach(async () => {
  await stop(...running)
  await rm(root, { recursive: true, force: true })
})

/** Starts a node. Without a name, it has no disk. */
async function start (name: string | undefined, ...peers: RaftNode[]): Promise<RaftNode> {
  const node = await createNode({ dataDir: name === undefined ? undefined : join(root, name), bootstrap: peers.flatMap(peer => peer.addresses()) })
  running.add(node)
  return node
}

async function stop (...nodes: RaftNode[]): Promise<void> {
  for (const node of nodes) running.delete(node)
  await Promise.all(nodes.map(async node => { await node.stop() }))
}

async function open (node: RaftNode, options: PoolOptions = {}): Promise<Pool> {
  return await node.pool(POOL, { replicas: 1, namespaces: { preset: 'local' }, ...options, directory: { preset: 'local', ...options.directory } })
}

/** Makes a pool of the node `host` with the name `anna`, and a node `user` without a seat. Stops both, and returns the directory's id. */
async function stoppedPool (options: PoolOptions = {}): Promise<string> {
  const host = await start('host')
  await (await (await open(host, { ...options, directory: FORCE })).open('anna')).set('plan', 'pro')
  const user = await start('user', host)
  await (await open(user, { ...options, hosts: false })).open('anna')
  const id = host.raft.joined(POOL)?.clusterId as string
  await stop(user, host)
  return id
}

describe('the directory of a pool', () => {
  it.each(KEYS)('is not founded again by a newcomer %s, although its only peer has not opened the pool yet', async (_, options) => {
    const id = await stoppedPool(options)
    const user = await start('user')
    const newcomer = await start('new', user)
    const pool = await open(newcomer, { ...options, directory: FORCE })
    expect(newcomer.raft.joined(POOL)?.state()).toBe('forming')

    await open(await start('host', user, newcomer), options)
    expect(await (await pool.open('anna')).getText('plan')).toBe('pro')
    await vi.waitFor(() => { expect(newcomer.raft.joined(POOL)?.clusterId).toBe(id) }, PATIENT)
  })

  it.skipIf(IS_SPAWNED)('is replaced only by the choice of an operator, which then lasts', async () => {
    await stoppedPool()
    const other = await start('other')
    await (await open(other, { directory: FORCE })).open('berta')
    const clusterId = other.raft.joined(POOL)?.clusterId as string
    let user = await start('user')
    const diskless = await start(undefined, user)
    const pools = [await open(user, { hosts: false }), await open(diskless)]
    for (const node of [user, diskless]) await node.libp2p.dial(other.addresses())
    for (const refusal of await Promise.all(pools.map(async pool => await pool.open('carl').catch((error: unknown) => error)))) {
      expect(refusal).toBeInstanceOf(ForeignClusterError)
      expect((refusal as Error).message).toContain(`directory.clusterId '${clusterId}'`)
    }

    await pools[0].close()
    expect(await (await open(user, { hosts: false, directory: { clusterId } })).find('berta')).toBeDefined()
    await stop(user)
    user = await start('user', other)
    expect(await (await open(user, { hosts: false })).find('berta')).toBeDefined()

    const host = await start('host', other)
    expect(await (await open(host, { directory: { clusterId } })).find('berta')).toBeDefined()
    await vi.waitFor(() => { expect(host.raft.joined(POOL)?.members()).toHaveLength(2) }, PATIENT)
    expect(host.raft.joined(POOL)?.stats().setAside).toHaveLength(1)
  })

  it.each(KEYS)('is not destroyed while the pool has names, and lets all nodes begin a new pool afterwards, %s', async (_, options) => {
    await stoppedPool(options)
    let host = await start('host')
    const pool = await open(host, options)
    const admin = await start(undefined, host)
    await host.raft.joined(POOL)?.setRole(admin.peerId, 'admin')
    await using client = admin.client(POOL, { ...keyOption(options.encryptionKey) })
    for (const handle of [host.raft.joined(POOL), client]) await expect(handle?.destroy()).rejects.toThrow(MembershipError)
    expect(await (await pool.open('anna')).getText('plan')).toBe('pro')

    await pool.delete('anna')
    await client.destroy()
    await vi.waitFor(() => { expect(host.pools()).toEqual([]) }, PATIENT)
    await expect(pool.open('anna')).rejects.toThrow(NamespaceDeletedError)
    await stop(host)

    host = await start('host')
    await (await (await open(host, { ...options, directory: FORCE })).open('berta')).set('plan', 'free')
    // This node was off during the destruction.
    const user = await open(await start('user', host), { ...options, hosts: false })
    expect(await (await user.open('berta')).getText('plan')).toBe('free')
  })

  it('is forgotten with drop-data', async () => {
    await stoppedPool()
    await dropStoredData(join(root, 'user'), POOL)
    const pool = await open(await start('user'), { directory: FORCE })
    expect(await pool.list()).toEqual([])
  })
})

it('creates a deleted name again with all its copies, and without its old data', async () => {
  await using nodes = await PoolNodes.start(['a', 'b', 'c'])
  const { pool } = nodes.get('a')
  for (const name of ['..', '..', '..']) {
    const handle = await pool.open(name)
    expect((await pool.find(name))?.nodes).toHaveLength(3)
    expect(await handle.get('plan')).toBeUndefined()
    await handle.set('plan', 'pro')
    await pool.delete(name)
  }
})

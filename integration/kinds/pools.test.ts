/** The parts of a pool that cross the pipe of `spawnNode`. The project "spawned" runs the other tests of pools with that kind of node. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { describe, expect, it, vi } from 'vitest'
import {
  ClosedError, generateEncryptionKey, GroupFailedError, InvalidArgumentError, KeyRing, UnknownNamespaceError
} from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { collectGarbage } from '../../test/support/collect-garbage.js'
import { HttpCaller } from '../support/http-caller.js'
import { ALONE, Nodes, SECRET, WAIT } from './kinds.js'
import type { Client, Pool } from '../../src/index.js'
import type { SpawnedNode } from '../../src/spawn/index.js'

const POOL = '/raft/tenants'
const SINGLE = { replicas: 1, directory: ALONE }

async function backupOf (handle: Client): Promise<Buffer> { return Buffer.concat(await Readable.from(handle.backup()).toArray()) }

/** Starts a work, and resolves with the handle and the signal of its first call. */
async function firstCall (pool: Pool, whenAborted: (tenant: Client) => unknown = () => {}): Promise<{ tenant: Client, signal: AbortSignal }> {
  return await new Promise((resolve, reject) => {
    pool.work('jobs', async (tenant, _name, signal) => {
      resolve({ tenant, signal })
      await new Promise(resolve => { signal.addEventListener('abort', resolve) })
      await whenAborted(tenant)
    }).catch(reject)
  })
}

describe.each(KINDS)('a pool of %s', kind => {
  it('makes its node ready once it has its directory, and can be closed and opened again', async () => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a')
    const opening = node.pool(POOL, { directory: { bootstrap: { mode: 'join' } } })
    expect([node.isReady(), node.pools()]).toEqual([false, []])
    await expect(node.pool(POOL)).rejects.toThrow('is open on this node already')
    const waiting = await opening
    expect(node.isReady()).toBe(false)
    await waiting.close()
    await expect(waiting.status()).rejects.toThrow(ClosedError)
    expect([node.pools(), node.raft.namespaces()]).toEqual([[], []])

    const pool = await node.pool(POOL, SINGLE)
    const [anna, again] = await Promise.all([pool.open('anna'), pool.open('anna')])
    expect(again).toBe(anna)
    expect([node.isReady(), node.pools(), node.raft.namespaces()]).toEqual([true, [pool], [POOL, `${POOL}/anna`]])
    expect((await node.safeToStop()).reasons).toHaveProperty([POOL])
    await anna.set('plan', 'pro')
    await anna.close()
    const reopened = await pool.open('anna')
    expect(await reopened.getText('plan')).toBe('pro')
    await pool.delete('anna')
    expect(reopened.closed).toBe(true)
    await expect(pool.client('anna')).rejects.toThrow(UnknownNamespaceError)
  })

  it.each(['close', 'stop', 'shutdown'] as const)('lets the function of a worker use its handle during %s', async way => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a')
    const pool = await node.pool(POOL, SINGLE)
    await pool.open('anna')
    let last: unknown
    const { tenant } = await firstCall(pool, async tenant => {
      await tenant.set('last', 'words')
      last = await tenant.getText('last')
    })
    await (way === 'close' ? pool.close() : node[way]())
    expect([last, tenant.closed, node.pools()]).toEqual(['words', true, []])
    await expect(pool.work('late', () => {})).rejects.toThrow(ClosedError)
  })

  it('follows a KeyRing, and is served over HTTP only if it is named', async () => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a')
    const ring = new KeyRing(generateEncryptionKey())
    const pool = await node.pool(POOL, { ...SINGLE, encryptionKey: ring })
    expect([pool.isEncrypted(), pool.isEncrypted('anna')]).toEqual([true, true])
    const anna = await pool.open('anna')
    await anna.set('plan', 'pro')
    ring.use(ring.add(generateEncryptionKey()))
    expect((await backupOf(anna)).includes(ring.current.id)).toBe(true)

    const { url } = await node.serveHttp({ port: 0, secret: SECRET, pools: [POOL] })
    for (const http of [await nodes.mount(node, { pools: [POOL] }), new HttpCaller(() => [url], SECRET)]) {
      expect(await (await http.call(`/v1/kv/plan?ns=${POOL}/anna`)).text()).toBe('pro')
      expect(await http.json('/v1/pool')).toMatchObject({ name: POOL, namespaces: 1 })
      expect((await http.call('/ready')).status).toBe(200)
      expect(await (await http.call('/metrics')).text()).toContain(`namespace="${POOL}/anna"`)
    }
    expect((await (await nodes.mount(node)).call('/v1/pool')).status).toBe(404)
    expect((await (await nodes.mount(node, { pools: ['/raft/other'] })).call('/ready')).status).toBe(503)
  })

  it('restores from a stream, a file and its own backups, and closes a stream that it refuses', async () => {
    await using nodes = await Nodes.create()
    const [to, file] = [join(nodes.directory, 'backups'), join(nodes.directory, 'anna.backup')]
    const pool = await (await nodes.add(kind, 'a')).pool(POOL, { ...SINGLE, backups: { to, every: '1h' } })
    const anna = await pool.open('anna')
    await anna.set('plan', 'pro')
    const backup = await backupOf(anna)
    await writeFile(file, backup)
    expect(await pool.backup()).toEqual({ total: 1, done: 1, failed: 0 })
    await anna.set('plan', 'free')

    const steps = new Set<string>()
    await pool.restore('streamed', { from: Readable.from([backup.subarray(0, 9), backup.subarray(9)]), onProgress: ({ step }) => steps.add(step) })
    expect(steps).toContain('sending')
    await pool.restore('filed', { from: file })
    expect(await pool.restoreAll({ from: to, names: ['anna', 'nobody'], replace: true }))
      .toMatchObject([{ outcome: 'restored' }, { outcome: 'failed', error: { name: 'NotFoundError' } }])
    for (const name of ['streamed', 'filed', 'anna']) expect(await (await pool.open(name)).getText('plan')).toBe('pro')

    const endless = new Readable({ read () { this.push(Buffer.alloc(1 << 16)) } })
    await expect(pool.restore('garbage', { from: endless })).rejects.toMatchObject({ name: 'BackupError' })
    expect(endless.destroyed).toBe(true)
    const failure = new Error('the stream has failed')
    await expect(pool.restore('broken', { from: new Readable({ read () { this.destroy(failure) } }) })).rejects.toBe(failure)
    await expect(pool.restore('nothing', { from: 7 as never })).rejects.toThrow(InvalidArgumentError)
  })
})

describe('a pool in a child process', () => {
  it('refuses a function for the options of its namespaces', async () => {
    await using nodes = await Nodes.create()
    const node = await nodes.add('spawnNode', 'a') as SpawnedNode
    // @ts-expect-error The type refuses it too.
    await expect(node.pool(POOL, { namespaces: () => ({}) })).rejects.toThrow(/function in the option namespaces cannot cross/)
    expect(node.pools()).toEqual([])
  })

  it('frees the handles that the application has dropped, and keeps all others working', async () => {
    await using nodes = await Nodes.create()
    const pool = await (await nodes.add('spawnNode', 'a')).pool(POOL, SINGLE)
    const kept = await pool.open('kept')
    const event = (await (await pool.open('watched')).watch({ key: 'plan' })).nextBatch()
    const useOnce = async (get: 'open' | 'client'): Promise<WeakRef<object>> => {
      const handle = await pool[get]('dropped')
      await handle.increment('visits')
      await handle.get('visits')
      return new WeakRef(handle)
    }
    const dropped = [await useOnce('open'), await useOnce('client')]
    await vi.waitFor(() => {
      collectGarbage()
      expect(dropped.map(handle => handle.deref() === undefined)).toEqual([true, true])
    }, { ...WAIT, interval: 300 })
    expect(await (await pool.open('dropped')).getText('visits')).toBe('2')
    expect(await pool.open('kept')).toBe(kept)
    await (await pool.open('watched')).set('plan', 'pro')
    expect(await event).toMatchObject([{ type: 'set' }])
  })

  it('ends its calls, handles and workers when the child dies', async () => {
    await using nodes = await Nodes.create()
    const node = await nodes.add('spawnNode', 'a') as SpawnedNode
    const pool = await node.pool(POOL, SINGLE)
    const anna = await pool.open('anna')
    const { tenant, signal } = await firstCall(pool)
    node.addEventListener('failed', () => {})
    const stalled = new Readable({ read () { process.kill(node.pid, 'SIGKILL') } })
    await expect(pool.restore('berta', { from: stalled })).rejects.toThrow(GroupFailedError)
    await vi.waitFor(() => { expect(signal.aborted).toBe(true) }, WAIT)
    expect([anna.closed, tenant.closed, node.isReady(), node.pools()]).toEqual([true, true, false, []])
    const calls = [pool.open('anna'), pool.status(), pool.work('late', () => {}), node.pool(POOL)]
    await Promise.all(calls.map(async call => { await expect(call).rejects.toThrow(GroupFailedError) }))
    await pool.close()
  })
})

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { randomBytes } from 'node:crypto'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { resolveKeyRing } from '../../../src/api/options.js'
import { openBackupStore } from '../../../src/backup/store/index.js'
import { createNode } from '../../../src/index.js'
import { inspectNode } from '../../../src/recovery/offline/inspect.js'
import { recoverGroup } from '../../../src/recovery/offline/recover.js'
import { POOL, PoolNodes } from '../../../test/support/pool-nodes.js'
import type { Client, PoolAdoptProgress, PoolOptions } from '../../../src/index.js'

const wait = { timeout: 60_000, interval: 200 }
/** All nodes share this process, so short timeouts would cause elections. */
const calm: PoolOptions = { directory: { bootstrap: { mode: 'expect', expect: 3, waitForAddresses: false } }, namespaces: {} }
let scratch: string

beforeAll(async () => { scratch = await mkdtemp(join(tmpdir(), 'raftmesh-restore-')) })
afterAll(async () => { await rm(scratch, { recursive: true, force: true }) })

const text = async (client: Client, key: string): Promise<string | undefined> => {
  const value = await client.get(key)
  return value === undefined ? undefined : Buffer.from(value).toString()
}

async function backupFile (client: Client, name: string): Promise<string> {
  await writeFile(join(scratch, name), client.backup())
  return join(scratch, name)
}

it('sets one tenant back, and touches it only for a good backup and an administrator', async () => {
  await using nodes = await PoolNodes.start(['a', 'b', 'c'], calm)
  const [{ pool, node }, other] = [nodes.get('a'), nodes.get('b').pool]
  const [anna, berta] = [await pool.open('anna', { quota: { keys: 50 } }), await pool.open('berta')]
  await anna.set('plan', 'free')
  for (const key of ['x', 'y', 'z']) await anna.set(key, randomBytes(700_000))
  const from = await backupFile(anna, 'anna')
  const lost = await anna.queue('jobs').push('lost')
  await anna.set('plan', 'pro')
  const [elsewhere, { revision }] = [await other.open('anna'), await anna.read('plan')]

  const bytes = await readFile(from)
  bytes[bytes.length - 10] ^= 1
  await writeFile(`${from}.bad`, bytes)
  await expect(pool.restore('anna', { from: `${from}.bad`, replace: true })).rejects.toMatchObject({ name: 'BackupError' })
  await using stranger = await createNode({ dataDir: join(scratch, 'stranger') })
  const sealed = await stranger.join('/raft/own', { bootstrap: { mode: 'force' }, encryptionKey: randomBytes(32) })
  await expect(pool.restore('anna', { from: sealed.backup(), replace: true })).rejects.toMatchObject({ name: 'EncryptionKeyError' })
  await expect(pool.restore('anna', { from })).rejects.toThrow(/exists already/)
  await expect(pool.recover('anna')).rejects.toThrow(/is not lost/)
  await using user = await createNode({ bootstrap: node.addresses() })
  await expect((await user.pool(POOL)).restore('anna', { from, replace: true })).rejects.toMatchObject({ name: 'NotAuthorizedError' })
  expect(await pool.find('anna')).toEqual(expect.not.objectContaining({ restoring: true }))
  expect(await text(anna, 'plan')).toBe('pro')

  // The log is closed while the long lease runs out, and opens again when the operator gives up.
  const lease = await anna.lease({ ttl: 600_000 })
  const stopping = new AbortController()
  const onProgress = ({ step }: PoolAdoptProgress): void => { if (step === 'leases') stopping.abort(new Error('stopped')) }
  await expect(pool.restore('anna', { from, replace: true, onProgress, signal: stopping.signal })).rejects.toThrow('stopped')
  expect(await other.cancelRestore('anna')).toBe(true)
  await anna.set('plan', 'team')
  await lease.revoke()
  await anna.lease({ ttl: 1_500 })

  const waits: Array<number | undefined> = []
  const adopted = await pool.restore('anna', { from, replace: true, onProgress: ({ step, waitMs }) => { if (step === 'leases') waits.push(waitMs) } })
  expect(waits).toEqual([1_500])
  const restored = await pool.open('anna')
  expect(restored.clusterId).toBe(adopted.clusterId)
  expect(await text(restored, 'plan')).toBe('free')
  expect((await restored.read('plan')).revision).toBeGreaterThan(revision)
  expect((await restored.queue('jobs').push('new')).sequence).toBeGreaterThan(lost.sequence)
  expect((await restored.quota()).limits).toMatchObject({ keys: 50 })
  await expect(elsewhere.set('plan', 'late')).rejects.toMatchObject({ name: 'NamespaceDeletedError' })
  expect((await other.open('anna')).clusterId).toBe(adopted.clusterId)
  await berta.set('goes', 'on')
  expect((await nodes.settled()).alarms).toEqual([])
  for (const each of nodes.running.values()) {
    expect(each.node.raft.joined(`${POOL}/anna`)?.stats().setAside).toMatchObject([{ clusterId: anna.clusterId }])
  }
}, 240_000)

it('ends the set-back of a tenant only when the backups show its new group as the current one', async () => {
  const to = join(scratch, 'scheduled')
  await using nodes = await PoolNodes.start(['a', 'b', 'c'], { ...calm, backups: { to } })
  const { pool } = nodes.get('a')
  const anna = await pool.open('anna')
  const from = await backupFile(anna, 'before')
  await anna.set('plan', 'mistake')
  await pool.backup()
  const { clusterId, backedUp } = await pool.restore('anna', { from, replace: true })
  expect(await openBackupStore(to).newest(`${POOL}/anna`)).toMatchObject({ clusterId, standing: 'current' })
  expect(backedUp).toBe(true)
}, 120_000)

it('restores a pool, leaves a deleted name out, and reserves a name whose backup is damaged', async () => {
  const from = join(scratch, 'store')
  const store = openBackupStore(from)
  let damaged = ''
  {
    await using nodes = await PoolNodes.start(['a', 'b', 'c'], calm)
    for (const name of ['anna', 'bad', 'gone', 'taken']) {
      const client = await nodes.get('a').pool.open(name)
      await client.set('name', name)
      const stored = await store.add(client.backup())
      if (name === 'bad') damaged = store.locate(stored)
      if (name === 'gone') await store.markDeleted(stored.namespace, stored.clusterId)
    }
  }
  const good = await readFile(damaged)
  await writeFile(damaged, good.subarray(0, -5))

  const encryptionKey = randomBytes(32)
  await using nodes = await PoolNodes.start(['a', 'b', 'c'], { ...calm, encryptionKey })
  const { pool } = nodes.get('b')
  await (await pool.open('taken')).set('name', 'newer')
  const outcomes = async (names?: string[]): Promise<object> => {
    const results = await pool.restoreAll({ from, names })
    return Object.fromEntries(results.map(result => [result.name, result.outcome === 'failed' ? result.error.name : result.outcome]))
  }
  expect(await outcomes()).toEqual({ anna: 'restored', bad: 'BackupError', gone: 'deleted', taken: 'ConflictError' })
  expect((await pool.status()).alarms).toEqual([expect.stringMatching(/restore has failed .*"bad"/)])
  await expect(pool.open('bad', { signal: AbortSignal.timeout(500) })).rejects.toMatchObject({ name: 'TimeoutError' })
  await (await pool.open('anna')).set('since', 'then')

  await writeFile(damaged, good)
  const waiting = nodes.get('c').pool.open('bad', { create: false })
  expect(await outcomes()).toEqual({ anna: 'skipped', bad: 'restored', gone: 'deleted', taken: 'ConflictError' })
  expect(await text(await waiting, 'name')).toBe('bad')
  expect(await text(await pool.open('anna'), 'since')).toBe('then')
  expect(await text(await pool.open('taken'), 'name')).toBe('newer')
  expect(await outcomes(['gone'])).toEqual({ gone: 'restored' })

  const first = await store.newest(`${POOL}/anna`)
  await store.add((await pool.open('anna')).backup(), { keys: resolveKeyRing(encryptionKey) })
  await expect(pool.restore('anna', { from, backup: first?.path })).rejects.toThrow(/exists already/)
  await pool.restore('anna', { from, backup: first?.path, replace: true })
  expect(await text(await pool.open('anna'), 'since')).toBeUndefined()
}, 240_000)

it('keeps a group that was recovered offline, adopts it on request, and keeps the data of nodes that return', async () => {
  await using nodes = await PoolNodes.start(['a', 'b', 'c', 'd', 'e'], calm)
  await expect.poll(() => nodes.get('a').node.raft.joined(POOL)?.members().filter(({ voter }) => voter).length, wait).toBe(5)
  const anna = await nodes.get('a').pool.open('anna')
  await anna.set('plan', 'pro')
  await nodes.settled()
  const placed = (await nodes.get('a').pool.find('anna'))?.nodes ?? []
  const [survivor, ...lost] = placed.map(peer => [...nodes.running.values()].find(each => each.peer === peer)?.name as string)
  await nodes.get(survivor).node.raft.joined(anna.namespace)?.barrier()
  for (const name of [...lost, survivor]) await nodes.stop(name)
  await recoverGroup({ dataDir: nodes.dataDir(survivor), namespace: anna.namespace, confirm: async () => true })

  const { pool } = await nodes.add(survivor)
  await expect.poll(async () => (await pool.status()).alarms.join(), wait).toMatch(/another group .*"anna".*pool recover/)
  await expect.poll(async () => (await pool.status()).nodes.filter(({ state }) => state === 'up').length, wait).toBe(3)
  await expect(pool.recover('anna')).rejects.toThrow(/missingStayOff/)
  await pool.recover('anna', { missingStayOff: true, maxLeaseWait: 0 })
  expect(await text(await pool.open('anna'), 'plan')).toBe('pro')

  await nodes.add(lost[0])
  await expect.poll(async () => (await pool.find('anna'))?.leaving.length, wait).toBe(1)
  await nodes.stop(lost[0])
  const { groups } = await inspectNode({ dataDir: nodes.dataDir(lost[0]) })
  expect(groups.find(({ namespace }) => namespace === anna.namespace)).toMatchObject({ setAside: [{ clusterId: anna.clusterId }] })
}, 300_000)

// test/backup/schedule/group-retention.test.ts has the details of the rules.
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { SPACE_OVERRIDES } from '../../src/api/options.js'
import { openBackupStore } from '../../src/backup/store/index.js'
import { restoreGroup } from '../../src/index.js'
import { addOldBackups, rulesOf } from '../../test/backup/store/old-backups.js'
import { Bucket, env, refuse } from '../long/backups/bucket.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { BackupStore } from '../../src/backup/store/index.js'
import type { Client, Cluster } from '../../src/index.js'

const NS = '/raft/orders'
const POLL = { timeout: 60_000 }
const FOUND = { preset: 'local', bootstrap: { mode: 'force' } } as const
const MONTH = ['keep-1-c1-a2592000000.rule']

const idOf = (cluster: Cluster | Client): string => cluster.clusterId as string

/** Returns how many of the added backups a whole pruning leaves. A member ends one before it begins the next backup. */
async function oldAfterPruning (cluster: Cluster | Client, store: BackupStore): Promise<number> {
  const { namespace } = cluster
  for (const value of ['1', '2']) {
    const { revision } = await cluster.set('key', value)
    await expect.poll(async () => (await store.newest(namespace))?.revision, POLL).toBe(revision)
  }
  return (await store.list({ namespace })).filter(({ index }) => index === 0).length
}

async function openBucket (): Promise<Bucket> {
  const bucket = new Bucket()
  await bucket.open()
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
  onTestFinished(() => { vi.unstubAllEnvs() })
  return bucket
}

describe('the retention of scheduled backups', () => {
  it.each(['directory', 'bucket'])('in a %s follows the rule of a member that has never made a backup', async kind => {
    const bucket = kind === 'bucket' ? await openBucket() : undefined
    if (bucket !== undefined) bucket.guard = ({ exists, isDeletion }, response) => exists && !isDeletion && refuse(response, 403, 'AccessDenied')
    await using nodes = await LocalNodes.start(['a', 'b'])
    const to = bucket?.url ?? join(nodes.directory, 'backups')
    const store = openBackupStore(to)
    const cluster = await nodes.all[0].join(NS, { ...FOUND, backups: { to, every: '1s' } })
    await expect.poll(() => cluster.stats().backups?.state, POLL).toBe('current')
    const other = await nodes.all[1].join(NS, { preset: 'local', bootstrap: { mode: 'join' }, backups: { to, every: '2s', keep: '30d' } })
    await expect.poll(async () => await rulesOf(store, NS, idOf(cluster)), POLL).toEqual(MONTH)
    await other.leave()
    expect(await store.list()).toHaveLength(1)

    await addOldBackups(store, NS, idOf(cluster), 23)
    expect(await oldAfterPruning(cluster, store)).toBe(23)
  })

  it('follows the stored rule in a pool whose node has lost its option keep', async () => {
    await using nodes = await LocalNodes.start(['a'])
    const to = join(nodes.directory, 'backups')
    const store = openBackupStore(to)
    const options = { replicas: 1, directory: FOUND, namespaces: { preset: 'local' } } as const
    const before = await (await nodes.all[0].pool('/raft/tenants', { ...options, backups: { to, every: '1s', keep: '30d' } })).open('anna')
    const [{ namespace }, clusterId] = [before, idOf(before)]
    await expect.poll(async () => await rulesOf(store, namespace, clusterId), POLL).toEqual(MONTH)
    await nodes.all.pop()?.stop()
    await addOldBackups(store, namespace, clusterId, 40)

    const pool = await (await nodes.add('a')).pool('/raft/tenants', { ...options, backups: { to, every: '1s' } })
    expect(await oldAfterPruning(await pool.open('anna'), store)).toBe(40)
    expect(await rulesOf(store, namespace, clusterId)).toEqual(MONTH)
  })

  it('catches up after refused deletions and a restart', async () => {
    const bucket = await openBucket()
    bucket.guard = ({ isDeletion }, response) => isDeletion && refuse(response, 403, 'AccessDenied')
    await using nodes = await LocalNodes.start(['a'])
    const [store, backups] = [openBackupStore(bucket.url), { to: bucket.url, every: '1s', keep: 24 }]
    const before = await nodes.all[0].join(NS, { ...FOUND, backups })
    await expect.poll(() => before.stats().backups?.state, POLL).toBe('current')
    await addOldBackups(store, NS, idOf(before), 24)
    for (let round = 0; round < 2; round++) expect(await oldAfterPruning(before, store)).toBe(24)
    await nodes.all.pop()?.stop()

    bucket.guard = () => false
    const cluster = await (await nodes.add('a')).join(NS, { preset: 'local', backups })
    await expect.poll(async () => await store.list(), POLL).toHaveLength(24)
    await expect.poll(() => cluster.stats().backups?.state, POLL).toBe('current')
  })

  it.each(['directory', 'bucket'])('in a %s deletes nothing until a node has keep', async kind => {
    await using nodes = await LocalNodes.start(['a'])
    const backups = { to: kind === 'bucket' ? (await openBucket()).url : join(nodes.directory, 'backups'), every: '1s' }
    const store = openBackupStore(backups.to)
    const cluster = await nodes.all[0].join(NS, { ...FOUND, backups })
    await expect.poll(() => cluster.stats().backups?.state, POLL).toBe('current')
    await addOldBackups(store, NS, idOf(cluster), 24)
    expect([await oldAfterPruning(cluster, store), cluster.stats().backups?.lastFailure]).toEqual([24, undefined])
    await (await nodes.add('b')).join(NS, { preset: 'local', bootstrap: { mode: 'join' }, backups: { ...backups, keep: 24 } })
    await expect.poll(async () => await rulesOf(store, NS, idOf(cluster)), POLL).toHaveLength(1)
    await cluster.set('key', '3')
    await expect.poll(async () => await store.list(), POLL).toHaveLength(24)
  })

  it('fails a backup that would use up the reserve of the disk, and prunes to make room', async () => {
    using warning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    await using nodes = await LocalNodes.start([])
    const [to, apart] = ['backups', 'other-disk'].map(name => join(nodes.directory, name))
    let freeBytes = 1e12
    const diskSize = async (path: string): Promise<object> => ({ freeBytes: path.startsWith(apart) ? 1e11 : freeBytes, totalBytes: 1e12 })
    const node = await nodes.add('a', { diskReserve: 1e9, ...{ [SPACE_OVERRIDES]: { diskSize } } })
    const cluster = await node.join(NS, { ...FOUND, backups: { to, every: '1s', keep: 2 } })
    const store = openBackupStore(to)
    await expect.poll(() => cluster.stats().backups?.state, POLL).toBe('current')
    // The first bytes of a file still fit.
    freeBytes = 1.25e9 + 40
    await addOldBackups(store, NS, idOf(cluster), 5)
    const { revision } = await cluster.set('key', 'value')
    const other = await node.join('/raft/other', { ...FOUND, backups: { to: apart, every: '1s' } })
    await expect.poll(() => [cluster, other].map(each => each.stats().backups?.state), POLL).toEqual(['failing', 'current'])
    expect(warning.mock.calls.join()).toMatch(/backup of \/raft\/orders has failed.*needs for its reserve/)
    await expect.poll(async () => (await readdir(to, { recursive: true })).filter(name => /\.(backup|part)$/.test(name)), POLL)
      .toEqual([expect.stringMatching(/backup$/), expect.stringMatching(/backup$/)])
    expect((await store.newest(NS))?.revision).toBeLessThan(revision)
    freeBytes = 1.3e9
    await expect.poll(async () => (await store.newest(NS))?.revision, POLL).toBe(revision)
  })

  it('begins anew in a restored group, which leaves the backups and the rule of the old one', async () => {
    await using nodes = await LocalNodes.start(['a'])
    const to = join(nodes.directory, 'backups')
    const store = openBackupStore(to)
    const cluster = await nodes.all[0].join(NS, { ...FOUND, backups: { to, every: '1s', keep: '30d' } })
    await expect.poll(() => cluster.stats().backups?.state, POLL).toBe('current')
    const [newest] = await store.list()
    await nodes.all.pop()?.stop()
    await addOldBackups(store, NS, newest.clusterId, 5)

    await restoreGroup(store.read(newest), { dataDir: join(nodes.directory, 'b'), namespace: NS })
    const restored = await (await nodes.add('b')).join(NS, { preset: 'local', backups: { to, every: '1s', keep: 1 } })
    expect(await oldAfterPruning(restored, store)).toBe(5)
    expect([await rulesOf(store, NS, newest.clusterId), await rulesOf(store, NS, idOf(restored))]).toEqual([MONTH, ['keep-1-c1.rule']])
  })

  it('is stored for the group into which a member has merged', async () => {
    await using nodes = await LocalNodes.start([])
    const to = join(nodes.directory, 'backups')
    const store = openBackupStore(to)
    const groups = await Promise.all([30, 40].map(async keep => {
      const node = await nodes.add(`keeps-${keep}`, { bootstrap: [] })
      const cluster = await node.join(NS, { ...FOUND, onSplit: 'keep-both', backups: { to, every: '1s', keep } })
      await expect.poll(async () => await rulesOf(store, NS, idOf(cluster)), POLL).toEqual([`keep-1-c${keep}.rule`])
      return { cluster, keep, id: idOf(cluster) }
    }))
    await using link = nodes.all[0].client(NS, { peers: nodes.all[1].addresses() })
    await link.get('key')
    await expect.poll(() => groups.map(({ cluster }) => cluster.members().length), POLL).toEqual([2, 2])
    const [stays, gives] = groups[0].id === groups[0].cluster.clusterId ? groups : groups.toReversed()
    await expect.poll(async () => await rulesOf(store, NS, stays.id), POLL).toEqual([`keep-1-c${stays.keep}.rule`, `keep-2-c${gives.keep}.rule`])
  })

  it('makes backups while the rule cannot be stored, says so, and stores it later', async () => {
    using warning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    const bucket = await openBucket()
    bucket.guard = ({ key }, response) => key.endsWith('.rule') && refuse(response, 403, 'AccessDenied')
    await using nodes = await LocalNodes.start(['a'])
    const cluster = await nodes.all[0].join(NS, { ...FOUND, backups: { to: bucket.url, every: '1s', keep: '30d' } })
    await expect.poll(() => cluster.stats().backups?.last, POLL).toBeDefined()
    await expect.poll(() => warning.mock.calls.join(), POLL).toContain('its rule of retention was not stored')
    bucket.guard = () => false
    await expect.poll(async () => await rulesOf(openBackupStore(bucket.url), NS, idOf(cluster)), POLL).toEqual(MONTH)
  })
})

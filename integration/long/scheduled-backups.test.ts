import { mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { SPACE_OVERRIDES } from '../../src/api/options.js'
import { openBackupStore } from '../../src/backup/store/index.js'
import { BackupError, createNode } from '../../src/index.js'
import { POOL, PoolNodes } from '../../test/support/pool-nodes.js'
import type { BackupStore } from '../../src/backup/store/index.js'
import type { BackupOptions, Cluster, JoinOptions, PoolBackupProgress, RaftNode, StateMachine } from '../../src/index.js'

const NS = '/raft/orders'
const until = async (check: () => unknown): Promise<void> => { await vi.waitFor(check, { timeout: 40_000, interval: 50 }) }

let root: string
let to: string
let store: BackupStore
let backups: BackupOptions
const nodes = new Map<string, RaftNode>()
const warnings: string[] = []

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'raftmesh-schedule-'))
  to = join(root, 'backups')
  store = openBackupStore(to)
  backups = { to, every: '1s', keep: 100 }
  warnings.length = 0
})

afterEach(async () => {
  await Promise.all([...nodes.keys()].map(stop))
  await rm(root, { recursive: true, force: true })
})

async function startNode (name: string, more: object = {}): Promise<RaftNode> {
  const logger = { debug: () => {}, info: () => {}, error: () => {}, warn: (line: string) => { warnings.push(line) } }
  const bootstrap = [...nodes.values()].flatMap(node => node.addresses())
  const node = await createNode({ name, dataDir: join(root, name), bootstrap, logger, ...more })
  nodes.set(name, node)
  return node
}

async function stop (name: string): Promise<void> {
  const node = nodes.get(name)
  nodes.delete(name)
  await node?.stop()
}

async function single (options: JoinOptions = {}, more?: object): Promise<Cluster> {
  return await (await startNode('a', more)).join(NS, { preset: 'local', bootstrap: { mode: 'force' }, backups, ...options })
}

async function three (optionsOf: (index: number) => JoinOptions): Promise<Cluster[]> {
  for (const name of ['a', 'b', 'c']) await startNode(name)
  return await Promise.all([...nodes.values()].map(async (node, index) => {
    return await node.join(NS, { preset: 'local', bootstrap: { mode: 'expect', expect: 3, waitForAddresses: false }, ...optionsOf(index) })
  }))
}

async function allCurrent (clusters: readonly Cluster[]): Promise<void> {
  await Promise.all(clusters.map(async cluster => await cluster.barrier()))
  await until(() => { expect(clusters.map(cluster => cluster.stats().backups?.state)).toEqual(clusters.map(() => 'current')) })
}

const countOf = async (namespace = NS): Promise<number> => (await store.list({ namespace })).length

describe('scheduled backups of a namespace', { timeout: 120_000 }, () => {
  it('follow each kind of change, skip an idle group with a lease, and survive the loss of their maker', async () => {
    const encryptionKey = new Uint8Array(32).fill(7)
    const clusters = await three(() => ({ backups, encryptionKey }))
    const [first] = clusters
    await first.set('plan', 'pro', { lease: (await first.lease()).id })
    await allCurrent(clusters)
    const changes = [async () => { await first.setQuota({ keys: 50 }) }, async () => { await first.setRole(nodes.get('b')?.peerId ?? '', 'admin') }]
    for (const change of changes) {
      const before = await countOf()
      await change()
      await allCurrent(clusters)
      expect(await countOf()).toBeGreaterThan(before)
    }
    const count = await countOf()
    await first.transferLeadership()
    await pause(4_000)
    await allCurrent(clusters)
    expect(await countOf()).toBe(count)

    const position = [...nodes.values()].findIndex(node => node.peerId.toString() === first.stats().backups?.last?.peer)
    await stop([...nodes.keys()][position])
    const others = clusters.toSpliced(position, 1)
    const { revision } = await others[0].set('plan', 'free')
    await allCurrent(others)
    expect((await store.newest(NS))?.revision).toBeGreaterThanOrEqual(revision)
  })

  it('are made by the only member with the option, leave the group quiescent, and are pruned', async () => {
    const clusters = await three(index => index === 2 ? { backups: { ...backups, keep: 2 } } : {})
    for (const value of ['1', '2', '3', '4']) {
      await clusters[0].set('key', value)
      await allCurrent(clusters)
    }
    await until(async () => { expect(await countOf()).toBe(2) })
    await until(() => { expect(clusters.every(cluster => cluster.stats().quiesced)).toBe(true) })
    for (let look = 0; look < 30; look++) {
      await pause(100)
      expect(clusters.every(cluster => cluster.stats().quiesced)).toBe(true)
    }
  })

  it("skip an unchanged state machine of the program's own, also after a restart", async () => {
    const machine = (): StateMachine => ({
      apply: commands => commands.map(() => new Uint8Array(0)),
      snapshot: async function * () { yield Uint8Array.of(1) },
      restore: async source => { for await (const piece of source) expect(piece).toHaveLength(1) }
    })
    const cluster = await single({ machine: machine() })
    await allCurrent([cluster])
    await cluster.apply(Uint8Array.of(1))
    await allCurrent([cluster])
    const count = await countOf()
    expect(count).toBe(2)
    await stop('a')
    await allCurrent([await single({ machine: machine() })])
    expect(await countOf()).toBe(count)
  })

  it('warn once of a broken target, and deliver the marker of a deletion after a restart', async () => {
    await writeFile(to, 'not a directory')
    const cluster = await single()
    await until(() => { expect(cluster.stats().backups).toMatchObject({ state: 'failing', lastFailure: { message: expect.stringContaining(to) as string } }) })
    await cluster.set('key', 'value')
    await pause(2_500)
    expect(warnings.filter(line => line.includes('The backup of'))).toHaveLength(1)
    await rm(to)
    await allCurrent([cluster])

    await rename(to, `${to}.away`)
    await writeFile(to, 'not a directory')
    await cluster.destroy()
    await stop('a')
    await rm(to)
    await rename(`${to}.away`, to)
    expect(await store.isDeleted(NS)).toBe(false)
    await startNode('a')
    await until(async () => { expect(await store.isDeleted(NS)).toBe(true) })
  })

  it('are made on a node whose disk has no room for a snapshot', async () => {
    let freeBytes = 1e12
    const diskSize = async (path: string): Promise<object> => ({ freeBytes: path.startsWith(to) ? 1e12 : freeBytes, totalBytes: 1e12 })
    const cluster = await single({ backups: { ...backups, every: '8s' } }, { diskReserve: 1e9, [SPACE_OVERRIDES]: { diskSize } })
    await allCurrent([cluster])
    const { revision } = await cluster.set('key', 'value')
    freeBytes = 1e6
    await until(() => { expect(cluster.stats().disk?.state).toBe('full') })
    expect(cluster.stats().backups?.state).toBe('pending')
    await allCurrent([cluster])
    expect((await store.newest(NS))?.revision).toBe(revision)
  })
})

it('a backup by hand has the settings of a tenant, also in a pool without scheduled backups', { timeout: 180_000 }, async () => {
  await using pools = await PoolNodes.start(['a', 'b', 'c'], {})
  const tenant = await pools.get('a').pool.open('anna', { preset: 'local' })
  expect(await store.verify(await store.add(tenant.backup()))).toMatchObject({ poolSettings: { preset: 'local' } })
})

describe('scheduled backups of a pool', { timeout: 180_000 }, () => {
  it('cover all names on request, carry their settings, mark deletions, and report a broken target', async () => {
    await using pools = await PoolNodes.start(['a', 'b', 'c', 'd'], { backups: { to, every: '1h' } })
    const { pool } = pools.get('a')
    const names = Array.from({ length: 12 }, (_, index) => `tenant-${index}`)
    const handles = await Promise.all(names.map(async name => await pool.open(name, { preset: 'local', quota: { keys: 9 } })))
    await until(async () => { expect(await store.namespaces({ pool: POOL })).toHaveLength(names.length) })
    await pools.settled()
    const written = await Promise.all(handles.map(async handle => await handle.set('key', 'value')))
    const steps: PoolBackupProgress[] = []
    expect(await pool.backup({ onProgress: step => steps.push(step) })).toEqual({ total: 12, done: 12, failed: 0 })
    expect(steps.length).toBeGreaterThan(1)
    const newest = await Promise.all(names.map(async name => await store.newest(`${POOL}/${name}`)))
    expect(newest.map(backup => backup?.revision)).toEqual(written.map(({ revision }) => revision))
    const header: unknown = JSON.parse((await readFile(join(to, newest[0]?.path ?? ''), 'latin1')).split('\n')[0])
    expect(header).toMatchObject({ poolSettings: { preset: 'local', quota: { keys: 9 } } })
    const count = (await store.list()).length
    await Promise.all([pool.backup(), pools.get('b').pool.backup()])
    expect([(await store.list()).length, await countOf(POOL)]).toEqual([count, 0])
    expect((await pool.status()).backups).toEqual({ behind: [], behindCount: 0 })

    const damaged = join(to, newest[5]?.path ?? '')
    await writeFile(damaged, (await readFile(damaged)).fill(0, 400, 420))
    await pool.backup()
    expect((await store.newest(`${POOL}/tenant-5`))?.path).not.toBe(newest[5]?.path)

    await pool.delete('tenant-0')
    await pool.delete('tenant-1', { force: true })
    for (const name of names.slice(0, 2)) await until(async () => { expect(await store.isDeleted(`${POOL}/${name}`)).toBe(true) })
    await pool.open('tenant-1')
    await until(async () => { expect(await store.isDeleted(`${POOL}/tenant-1`)).toBe(false) })

    await rm(to, { recursive: true })
    await writeFile(to, 'not a directory')
    await handles[2].set('key', 'other')
    await expect(pool.backup()).rejects.toThrow(BackupError)
    const { alarms } = await pools.until(status => status.backups?.behind.includes('tenant-2') === true)
    expect(alarms.join()).toMatch(/The backups of .* are overdue or failing: Cannot/)
    await rm(to)
    await pool.backup()
    expect(await store.namespaces({ pool: POOL })).toHaveLength(11)
    await pools.until(status => status.backups?.behindCount === 0)
  })

  it('mark a name that is deleted with force while its only node is down, and name it in an alarm until then', async () => {
    await using pools = await PoolNodes.start(['a', 'b', 'c'], { backups: { to }, replicas: 1 })
    await pools.get('a').pool.open('anna')
    await pools.get('a').pool.backup()
    const [host] = (await pools.get('a').pool.find('anna'))?.nodes ?? []
    await pools.stop([...pools.running.values()].find(({ peer }) => peer === host)?.name ?? '')
    const [{ pool }] = pools.running.values()
    const { alarms } = await pools.until(status => status.backups?.behindCount === 1)
    expect(alarms.join()).toContain('No node that is up makes backups of anna')
    await expect(pool.backup()).rejects.toThrow(/1 of 1 namespaces .* anna: none of its nodes/)
    await pool.delete('anna', { force: true })
    await until(async () => { expect(await store.isDeleted(`${POOL}/anna`)).toBe(true) })
  })

  it('are refused on request if no node makes any', async () => {
    await using pools = await PoolNodes.start(['a', 'b', 'c'])
    await expect(pools.get('a').pool.backup()).rejects.toThrow(/No node of \/raft\/tenants that is up makes backups/)
    expect((await pools.get('a').pool.status()).backups).toBeUndefined()
  })
})

it('refuses a place for backups within the data directory', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-backups-'))
  onTestFinished(async () => { await rm(dataDir, { recursive: true }) })
  await using node = await createNode({ dataDir })
  const backups = { to: join(dataDir, 'backups') }
  await expect(node.join('/raft/orders', { backups })).rejects.toThrow(/within the data directory/)
  await expect(node.pool('/raft/tenants', { backups })).rejects.toThrow(/within the data directory/)
})

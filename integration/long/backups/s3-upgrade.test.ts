import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { openBackupStore } from '../../../src/backup/store/index.js'
import { BackupError, BackupStoreError } from '../../../src/errors.js'
import { A, sampleBackup } from '../../../test/backup/store/sample-backups.js'
import { builtCheckout, hasCheckout, importBuilt, SET_7_RELEASE } from '../../../test/compatibility/old-version.js'
import { LocalNodes } from '../../support/local-nodes.js'
import { missingSeaweed, Seaweed } from '../../support/seaweed.js'
import { Bucket, env, refuse, TWO_PARTS } from './bucket.js'
import { FaultyProxy } from './faulty-proxy.js'
import type { Raftmesh } from '../../../test/compatibility/old-version.js'

const NS = '/raft/app'
const hasRelease = await hasCheckout(SET_7_RELEASE)
const missing = hasRelease ? missingSeaweed() : `it needs git, and a clone that has ${SET_7_RELEASE}`

describe.skipIf(missing !== undefined)(`a bucket shared with ${SET_7_RELEASE}${missing === undefined ? '' : ` (skipped: ${missing})`}`, () => {
  let directory: string
  let server: Seaweed
  let old: Raftmesh
  let openOldStore: typeof openBackupStore

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'raftmesh-shared-bucket-'))
    const checkout = await builtCheckout(SET_7_RELEASE)
    old = await importBuilt(checkout, 'index.js')
    openOldStore = (await importBuilt<{ openBackupStore: typeof openBackupStore }>(checkout, 'backup/store/index.js')).openBackupStore
    server = await Seaweed.start()
    for (const [name, value] of Object.entries(server.env)) vi.stubEnv(name, value)
  }, 15 * 60_000)
  afterAll(async () => {
    vi.unstubAllEnvs()
    await server?.[Symbol.asyncDispose]()
    await rm(directory, { recursive: true })
  })

  it('has backups of an old and a new member, which both releases list and the old one restores', async () => {
    const to = server.url('nodes')
    const [store, oldStore] = [openBackupStore(to), openOldStore(to)]
    const listen = ['/ip4/127.0.0.1/tcp/0']
    await using nodes = await LocalNodes.start([])
    const oldNode = await old.createNode({ dataDir: join(nodes.directory, 'old'), listen })
    nodes.all.push(oldNode)
    const oldGroup = await oldNode.join(NS, { backups: { to, every: '1s', keep: 2 } })
    await oldGroup.ready()
    const group = await (await nodes.add('new')).join(NS)
    await group.ready()
    await group.set('key', 'first')
    const ofNew = await store.add(group.backup())

    await group.set('key', 'second')
    await vi.waitFor(async () => {
      const listed = await store.list()
      expect(listed).toHaveLength(2)
      expect(listed[0].index).toBeGreaterThan(ofNew.index)
      expect(oldGroup.stats().backups).toMatchObject({ state: 'current', last: { path: store.locate(listed[0]) } })
      expect(listed).toMatchObject(await oldStore.list())
    }, { timeout: 60_000 })

    const newest = await store.add(group.backup())
    await oldStore.prune(NS, newest.clusterId, 1)
    for (const reader of [store, oldStore]) expect(await reader.list()).toMatchObject([{ path: newest.path }])
    const dataDir = join(nodes.directory, 'restored')
    await old.restoreGroup(oldStore.read(newest), { dataDir, namespace: NS })
    const restoredNode = await old.createNode({ dataDir, listen })
    nodes.all.push(restoredNode)
    const restored = await restoredNode.join(NS)
    await restored.ready()
    expect(await restored.get('key')).toEqual(await group.get('key'))
  })

  it('keeps the backup of a dead writer for which the old release has pruned all others', async () => {
    const proxy = await FaultyProxy.open(server.port)
    onTestFinished(async () => { await proxy[Symbol.asyncDispose]() })
    const [store, oldStore] = [openBackupStore(server.url('dead', proxy.port)), openOldStore(server.url('dead'))]
    const first = await oldStore.add(sampleBackup({ index: 1 }))
    proxy.faultOf = request => /^GET .*backup$/.test(request) ? 'reset' : undefined
    await expect(store.add(sampleBackup({ index: 2 }))).rejects.toThrow(BackupStoreError)
    expect(await store.list()).toMatchObject([first])
    expect(await oldStore.prune(NS, A, 1)).toEqual([first])
    expect(await store.list()).toMatchObject([{ index: 2 }])
  })

  it('shows the old release only the good backups of a locked bucket, and loses none to its cleaning', async () => {
    const bucket = new Bucket()
    const store = await bucket.open()
    const oldStore = openOldStore(bucket.url, { env })
    bucket.guard = ({ exists }, response) => exists && refuse(response, 403, 'AccessDenied')
    await store.add(sampleBackup({ index: 1, chunks: TWO_PARTS }))
    bucket.intercept = (request, response) => /^GET .*-i2-.*backup$/.test(request) && response.end('damaged').writableEnded
    await expect(store.add(sampleBackup({ index: 2 }))).rejects.toThrow(BackupError)
    expect(await oldStore.list()).toMatchObject([{ index: 1 }])

    bucket.guard = () => false
    bucket.age()
    await oldStore.add(sampleBackup({ index: 3 }))
    await oldStore.prune(NS, A, 5)
    for (const reader of [store, oldStore]) expect(await reader.list()).toMatchObject([{ index: 3 }, { index: 1 }])
  })
})

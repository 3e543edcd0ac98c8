import { readdirSync } from 'node:fs'
import { mkdtemp, readdir, readFile, rm, stat, truncate, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { openBackupStore, resolveKeep } from '../../../src/backup/store/index.js'
import { rivalOn } from '../../../src/backup/store/rivalry.js'
import { KeyRing } from '../../../src/crypto/index.js'
import { BackupError, BackupStoreError, ConflictError, EncryptionKeyError, InvalidArgumentError } from '../../../src/errors.js'
import { A, B, C, sampleBackup } from './sample-backups.js'
import type { BackupStore, StoredBackup } from '../../../src/backup/store/index.js'
import type { Sample } from './sample-backups.js'

const NS = '/raft/app'
const DAY = 86_400_000
const RESTORED = 6e13

let root: string
let store: BackupStore
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'raftmesh-store-'))
  store = openBackupStore(join(root, 'backups'))
})
afterEach(async () => { await rm(root, { recursive: true }) })

const add = async (sample: Sample = {}): Promise<StoredBackup> => await store.add(sampleBackup(sample), { keys: sample.keys })
const indexes = async (): Promise<number[]> => (await store.list({ namespace: NS })).map(({ index }) => index)
const files = async (): Promise<string[]> => (await readdir(root, { recursive: true })).filter(path => /\.(backup|part)$/.test(path))
const daysAgo = (days: number): number => Date.now() - days * DAY
const touch = async (path: string, time: number): Promise<void> => { await utimes(path, time / 1_000, time / 1_000) }

describe('a backup store in a directory', () => {
  it('stores a sealed backup for its owner alone, and verifies it with its key', async () => {
    const keys = new KeyRing(new Uint8Array(32).fill(1))
    const backup = await add({ index: 7, keys })
    expect(await store.list()).toEqual([{ ...backup, standing: 'current' }])
    expect(backup.path).toMatch(new RegExp(`^raft/app/@${A}/\\d{8}T\\d{6}\\.\\d{3}Z-i7-r7-[0-9a-f]{8}\\.backup$`))
    expect(await stat(store.locate(backup))).toMatchObject({ size: backup.bytes, mode: 0o100600 })
    expect((await stat(dirname(store.locate(backup)))).mode & 0o777).toBe(0o700)
    expect(await store.verify(backup, keys)).toMatchObject({ namespace: NS, revision: 7 })
    await expect(store.verify(backup)).rejects.toThrow(EncryptionKeyError)
  })

  it('keeps every namespace apart and inside the directory, also where case is ignored', async () => {
    const long = `/raft/${'X'.repeat(249)}`
    const names = ['/raft/..', '/raft/.', '/raft/../../..', '/raft/a', '/raft/A', '/raft/a.', '/raft/a/b', '/raft/a/deleted', '/raft/nul', long]
    const added = await Promise.all(names.map(async namespace => await add({ namespace })))
    expect(new Set(added.map(({ path }) => dirname(path).toLowerCase())).size).toBe(names.length)
    expect((await files()).filter(path => path.startsWith('backups/raft/'))).toHaveLength(names.length)
    for (const backup of added) expect(await store.list({ namespace: backup.namespace })).toMatchObject([backup])
    expect((await store.list({ pool: '/raft/a' })).map(({ namespace }) => namespace)).toEqual(['/raft/a/b', '/raft/a/deleted'])
    expect(await store.list({ pool: long.slice(0, 106) })).toEqual([])
    expect(() => store.read({ ...added[0], path: `../${added[0].path}` })).toThrow(InvalidArgumentError)
  })

  it('lists a backup only after it was read back, and leaves nothing of one that is incomplete', async () => {
    const short = async function * (): AsyncGenerator<Uint8Array> {
      let count = 0
      for await (const piece of sampleBackup()) if (++count <= 2) yield piece
      expect(await files()).toHaveLength(1)
      expect(await store.list()).toEqual([])
    }
    await expect(store.add(short())).rejects.toThrow(BackupError)
    expect(await files()).toEqual([])
  })

  it('closes the stream and says what to do if the directory cannot be written', async () => {
    await writeFile(join(root, 'backups'), '')
    const stream = sampleBackup()
    await expect(store.add(stream)).rejects.toThrow(/Name a directory, not a file/)
    expect(await stream.next()).toMatchObject({ done: true })
    await expect(store.list()).rejects.toThrow(BackupStoreError)
  })

  it('no longer has a backup that was cut short', async () => {
    const backup = await add()
    const file = { path: store.locate(backup), bytes: backup.bytes }
    expect(await store.has(NS, file)).toBe(true)
    await truncate(file.path, 10)
    expect(await store.has(NS, file)).toBe(false)
  })

  it('notices a backup that was copied into the place of another', async () => {
    const [own, other] = [await add(), await add({ namespace: '/raft/other' })]
    await writeFile(store.locate(own), await readFile(store.locate(other)))
    await expect(store.verify(own)).rejects.toThrow(/is a backup of \/raft\/other/)
  })
})

describe('the newest backup of a namespace', () => {
  it('has the highest log index of its group, whatever the clocks say', async () => {
    await add({ index: 9, createdAt: daysAgo(-5) })
    const newest = await add({ index: 10, createdAt: daysAgo(5) })
    expect(await store.newest(NS)).toMatchObject(newest)
  })

  it.each([1, 500])('must be chosen if a new group with index %i has backups too', async index => {
    const real = await add({ index: 100, createdAt: daysAgo(1) })
    await add({ clusterId: B, index })
    await expect(store.newest(NS)).rejects.toThrow(ConflictError)
    expect(await store.newest(NS, { clusterId: 'aaaa' })).toEqual({ ...real, standing: 'rival' })
    await store.markDeleted(NS, B)
    expect(await store.newest(NS)).toEqual({ ...real, standing: 'current' })
  })

  it('is of a restored group, unless the old one goes on', async () => {
    await add({ index: 100, createdAt: daysAgo(1) + 60_000 })
    const restored = await add({ clusterId: B, index: RESTORED, createdAt: daysAgo(1) })
    expect(await store.newest(NS)).toMatchObject(restored)
    await add({ index: 101 })
    await expect(store.newest(NS)).rejects.toThrow(ConflictError)
  })

  it('is of a restored group if the old one has disputed that, and has then retired into it', async () => {
    await add({ index: 100, createdAt: daysAgo(1) })
    const restored = await add({ clusterId: B, index: RESTORED, createdAt: daysAgo(1) })
    await store.markAlive(NS, await store.groups(NS), A)
    await add({ index: 101 })
    for (const retiredInto of [undefined, C]) {
      await store.markDeleted(NS, A, { retiredInto })
      await expect(store.newest(NS)).rejects.toThrow(ConflictError)
    }
    await store.markDeleted(NS, A, { retiredInto: B })
    expect(await store.newest(NS)).toMatchObject({ ...restored, standing: 'current' })
  })

  it('must still be chosen after a restored group without an origin has pruned its first backup', async () => {
    await add({ clusterId: B, index: RESTORED, createdAt: daysAgo(3) })
    await add({ index: 100, createdAt: daysAgo(2) })
    await add({ clusterId: B, index: RESTORED + 1 })
    await store.prune(NS, B, 1)
    await expect(store.newest(NS)).rejects.toThrow(ConflictError)
    await store.markChosen((await store.namespaces())[0], A)
    await store.markDeleted(NS, A)
    const created = await add({ clusterId: C })
    expect(await store.newest(NS)).toEqual({ ...created, standing: 'current' })
  })

  it('is not of an earlier successor whose old file is added by hand', async () => {
    const origin = { kind: 'restore', from: A, at: 0, predecessors: [{ clusterId: A, index: 1 }] } as const
    await add({ clusterId: C, index: RESTORED + 1, origin })
    await store.add(sampleBackup({ clusterId: B, index: RESTORED, createdAt: daysAgo(1), origin }), { isManual: true })
    await expect(store.newest(NS)).rejects.toThrow(ConflictError)
  })

  it('is not of the original group by that word, once a restore has followed its loss', async () => {
    const origin = { kind: 'restore', from: A, at: 0, predecessors: [{ clusterId: A, index: 1 }] } as const
    const sides = async (): Promise<unknown[]> => {
      const groups = await store.groups(NS)
      return [rivalOn('original', groups)?.clusterId, rivalOn('restored', groups)?.clusterId]
    }
    await add()
    await add({ clusterId: B, index: RESTORED, origin })
    await store.markAlive(NS, await store.groups(NS), A)
    expect(await sides()).toEqual([A, B])
    await add({ clusterId: C, index: RESTORED, origin })
    expect(await sides()).toEqual([undefined, C])
  })

  it('is of a recovered group, whose index has not jumped', async () => {
    await add({ index: 100, createdAt: daysAgo(1) })
    const recovered = await add({ clusterId: B, index: 90, revision: RESTORED })
    expect(await store.newest(NS)).toMatchObject({ ...recovered, standing: 'current' })
  })

  it('is not of a group that was replaced before its successor was deleted', async () => {
    await add({ index: 100, createdAt: Date.now() - 2_000 })
    await add({ clusterId: B, index: RESTORED, createdAt: Date.now() - 1_000 })
    expect(await store.isDeleted(NS)).toBe(false)
    await store.markDeleted(NS, B)
    expect(await store.isDeleted(NS)).toBe(true)
    expect(await store.newest(NS)).toMatchObject({ clusterId: B, standing: 'deleted' })
    await add({ clusterId: C })
    expect(await store.isDeleted(NS)).toBe(false)
    expect(await store.newest(NS)).toMatchObject({ clusterId: C, standing: 'current' })
  })

  it('is of the last group if the deletion has marked the earlier ones too', async () => {
    await add({ index: 100, createdAt: Date.now() - 2_000 })
    await add({ clusterId: B, index: RESTORED, createdAt: Date.now() - 1_000 })
    for (const clusterId of [A, B]) await store.markDeleted(NS, clusterId)
    expect(await store.newest(NS)).toMatchObject({ clusterId: B, standing: 'deleted' })
  })

  it('is of a group that has outlived a restored one, however briefly', async () => {
    await add({ index: 100, createdAt: Date.now() - 2_000 })
    await add({ clusterId: B, index: RESTORED, createdAt: Date.now() - 1_000 })
    await store.markDeleted(NS, B)
    const newest = await add({ index: 101 })
    expect(await store.newest(NS)).toEqual({ ...newest, standing: 'current' })
  })
})

describe('retention', () => {
  it('deletes only backups of its own group', async () => {
    for (const index of [100, 101]) await add({ index, createdAt: daysAgo(1) })
    for (const index of [1, 2, 3]) await add({ clusterId: B, index })
    expect(await store.prune(NS, B, 2)).toMatchObject([{ index: 1 }])
    expect(await indexes()).toEqual([3, 2, 101, 100])
  })

  it('keeps a backup that the count or the age keeps, and always the newest', async () => {
    for (const index of [1, 2, 3, 4]) await touch(store.locate(await add({ index, createdAt: daysAgo(10 - index) })), daysAgo(10 - index))
    store = openBackupStore(store.location)
    await store.prune(NS, A, { count: 1, age: '7.5d' })
    expect(await indexes()).toEqual([4, 3, 2])
    await store.prune(NS, A, { count: 2, age: '1d' })
    expect(await indexes()).toEqual([4, 3])
    await store.prune(NS, A, '1d')
    expect(await indexes()).toEqual([4])
  })

  it('keeps the last backup of a long rest for the whole age after the next one', async () => {
    for (const index of [1, 2]) await touch(store.locate(await add({ index, createdAt: daysAgo(100 - index) })), daysAgo(100 - index))
    await add({ index: 3 })
    await store.prune(NS, A, '30d')
    expect(await indexes()).toEqual([3, 2])
  })

  it('refuses an age that lacks its unit', () => {
    for (const age of [30, '30', 2_592_000, 31_536_000]) expect(() => resolveKeep({ age })).toThrow(`'${age}s' for seconds`)
    expect(['30ms', 1_800_000, 30 * DAY].map(age => resolveKeep({ age }).age)).toEqual([30, 1_800_000, 30 * DAY])
  })

  it('does not take a backup for old because the clock of its maker is behind', async () => {
    await add({ index: 1, createdAt: daysAgo(400) })
    await add({ index: 2 })
    expect(await store.prune(NS, A, '30d')).toEqual([])
  })

  it('keeps the newest good backup if newer ones are damaged, and everything if none is good', async () => {
    const added = [await add({ index: 1 }), await add({ index: 2 }), await add({ index: 3 })]
    store = openBackupStore(store.location)
    await truncate(store.locate(added[2]), added[2].bytes - 1)
    await store.prune(NS, A, 1)
    expect(await indexes()).toEqual([3, 2])
    await truncate(store.locate(added[1]), 0)
    await expect(store.prune(NS, A, 1)).rejects.toThrow(BackupError)
    expect(await indexes()).toEqual([3, 2])
  })

  it('keeps the backup that was just added, although one of the same state has a later time', async () => {
    await add({ createdAt: daysAgo(-1) })
    const added = await add()
    await store.prune(NS, A, 1)
    expect(await store.list()).toContainEqual({ ...added, standing: 'current' })
  })

  it('shows activity between two deletions, so that a long pruning does not count as a hang', async () => {
    for (const index of [1, 2, 3, 4]) await add({ index })
    const left = new Set<number>()
    await store.prune(NS, A, 1, { onActivity: () => left.add(readdirSync(join(root, `backups/raft/app/@${A}`)).length) })
    expect([...left]).toEqual([4, 3, 2, 1])
  })

  it('removes the leftover of an interrupted write, but not a running write or a foreign file', async () => {
    const path = store.locate(await add())
    const [dead, running, foreign] = [`${path}.00000000.part`, `${path}.11111111.part`, `${path}.txt`]
    for (const file of [dead, running, foreign]) await writeFile(file, 'x')
    for (const file of [dead, foreign]) await touch(file, daysAgo(2))
    await store.prune(NS, A, 1)
    expect((await readdir(dirname(path))).map(name => join(dirname(path), name)).sort()).toEqual([path, running, foreign])
  })

  it('reads digits as a count, and refuses rules that keep nothing', () => {
    expect([resolveKeep('7'), resolveKeep('7d')]).toEqual([{ count: 7 }, { age: 7 * DAY }])
    for (const keep of [0, -1, 1.5, '0', 'long', {}, { count: 0 }, { days: 3 }, null, undefined]) {
      expect(() => resolveKeep(keep as never)).toThrow(InvalidArgumentError)
    }
  })
})

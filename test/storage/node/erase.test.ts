import { Key } from 'interface-datastore'
import { describe, expect, it } from 'vitest'
import { LevelOrderedStore } from '../../../src/storage/node/level-store.js'
import { OrderedDatastore } from '../../../src/storage/node/ordered-datastore.js'
import { bytes, collect, filesWith, openLevel, put, settled, temporaryDirectory } from '../support.js'
import type { RootLevel } from '../../../src/storage/node/level-iterators.js'
import type { StoreOp } from '../../../src/storage/types.js'

/** A text that LevelDB's compression does not change. */
const SECRET = 'q7Xw-tr0ub4dor-93Zk'
const KEYS = Array.from({ length: 50 }, (_, i) => `g/${String(i).padStart(3, '0')}`)
const ALL = { gte: bytes('g/'), lt: bytes('g0') }

interface Database { readonly path: string, readonly level: RootLevel, readonly store: LevelOrderedStore }

async function open (path?: string): Promise<Database> {
  const at = path ?? await temporaryDirectory()
  const level = await openLevel(at, { writeBufferSize: 64 * 1024 })
  return { path: at, level, store: new LevelOrderedStore(level) }
}

/** Opens a database with secrets in a table file, as a start after a crash or a stop finds them. */
async function withSecrets (): Promise<Database> {
  const { path, store } = await open()
  await store.batch(secrets(KEYS), { sync: true })
  await store.close()
  return await open(path)
}

const secrets = (keys: readonly string[]): StoreOp[] => keys.map(key => put(key, `${SECRET} ${key}`))
const replacements = (keys: readonly string[]): StoreOp[] => keys.map(key => put(key, `sealed ${key}`))
const deletions = (keys: readonly string[]): StoreOp[] => keys.map(key => ({ type: 'del', key: bytes(key) }))

/** Files that contain a secret, whether LevelDB still uses them or not. */
const filesWithSecrets = async ({ path }: Database): Promise<string[]> => await filesWith(path, SECRET)

const compact = async ({ store }: Database, range = ALL): Promise<void> => { await store.compact(range, { signal: new AbortController().signal }) }

/** Merges files with LevelDB's own operation. */
const merge = async ({ level }: Database): Promise<void> => {
  await (level as unknown as { compactRange: (gte: Uint8Array, lt: Uint8Array, options: object) => Promise<void> }).compactRange(ALL.gte, ALL.lt, { keyEncoding: 'view' })
}

/** Compacts, and ends a read when LevelDB has had the time to merge everything. */
async function compactDuring (database: Database, endRead: () => Promise<void>): Promise<void> {
  const compacting = compact(database)
  await merge(database)
  await endRead()
  await compacting
}

/** Begins a read of everything, and returns what ends it. */
async function reader ({ store }: Database): Promise<() => Promise<void>> {
  const pages = store.range({ gte: Uint8Array.of(0), lt: Uint8Array.of(0xff) })
  await pages.next()
  return async () => { await pages.return(undefined) }
}

describe('compact removes replaced values from the disk', () => {
  it.each([['replaced', replacements], ['deleted', deletions]])('that were %s before LevelDB wrote a table file', async (_, change) => {
    const database = await open()
    await database.store.batch(secrets(KEYS), { sync: true })
    await database.store.batch(change(KEYS), { sync: true })
    await compact(database)
    expect(await filesWithSecrets(database)).toEqual([])
  })

  it('when a read that began before the values were replaced ends during the compaction', async () => {
    const database = await withSecrets()
    const end = await reader(database)
    await database.store.batch(replacements(KEYS), { sync: true })
    await compactDuring(database, end)
    expect(await filesWithSecrets(database)).toEqual([])
  })

  it('when a read that began after the values were replaced ends during the compaction', async () => {
    const database = await withSecrets()
    await database.store.batch(replacements(KEYS), { sync: true })
    await compactDuring(database, await reader(database))
    expect(await filesWithSecrets(database)).toEqual([])
  })

  it('when a query of libp2p ends during the compaction', async () => {
    const database = await withSecrets()
    const datastore = new OrderedDatastore(database.level, database.store)
    await datastore.open()
    for (const name of ['/peers/a', '/peers/b']) await datastore.put(new Key(name), bytes('1'))
    await database.store.batch(replacements(KEYS), { sync: true })
    const peers = datastore.query({ prefix: '/peers' })
    await peers.next()
    await compactDuring(database, async () => { await peers.return(undefined) })
    expect(await filesWithSecrets(database)).toEqual([])
  })

  it.each([['replaced', replacements], ['deleted', deletions]])('that were %s under a snapshot of an older release, and were merged into the deepest level', async (_, change) => {
    const database = await withSecrets()
    const snapshot = database.level.snapshot()
    await database.store.batch(change(KEYS), { sync: true })
    await merge(database)
    await snapshot.close()
    await merge(database)
    expect(await filesWithSecrets(database)).not.toEqual([])
    await compact(database)
    expect(await filesWithSecrets(database)).toEqual([])
  })

  it('during other writes', async () => {
    const database = await withSecrets()
    let writing = true
    const writes = (async () => {
      for (let i = 0; writing; i++) await database.store.batch(KEYS.slice(0, 20).map(key => put(key, `later ${i} ${'x'.repeat(i % 500)}`)), { sync: false })
    })()
    await database.store.batch(replacements(KEYS), { sync: true })
    await compact(database)
    expect(await filesWithSecrets(database)).toEqual([])
    writing = false
    await writes
  })

  it.each(["g/a' @ 5 : 1", 'g/\\x00', 'g/\\xff', 'g/\\x41', 'g/\0\n', 'g/\0\\x00', 'g/é'])('of the key %j, however LevelDB prints it in its list of files', async key => {
    const database = await open()
    await database.store.batch(secrets([key]), { sync: true })
    await database.store.batch(deletions([key]), { sync: true })
    await compact(database)
    expect(await filesWithSecrets(database)).toEqual([])
  })
})

describe('compact', () => {
  it('handles the longest keys without printable bytes', async () => {
    const database = await open()
    const keys = [`g/${'語'.repeat(21_000)}`]
    await database.store.batch(secrets(keys), { sync: true })
    await database.store.batch(deletions(keys), { sync: true })
    await compact(database)
    expect(await filesWithSecrets(database)).toEqual([])
  })

  it('changes no current value', async () => {
    const database = await withSecrets()
    await database.store.batch([put('a', '1'), put('z', '1'), ...deletions(['g/007'])], { sync: true })
    const range = { gte: Uint8Array.of(0), lt: Uint8Array.of(0xff) }
    const before = await collect(database.store.range(range))
    await compact(database, { gte: bytes('g/003'), lt: bytes('g/020') })
    expect(await collect(database.store.range(range))).toEqual(before)
  })

  it('ends when its signal aborts, even if a read is still open', async () => {
    const database = await withSecrets()
    const end = await reader(database)
    const giveUp = new AbortController()
    const compacting = database.store.compact(ALL, { signal: giveUp.signal })
    await settled()
    giveUp.abort(new Error('enough'))
    await expect(compacting).rejects.toThrow('enough')
    await end()
  })
})

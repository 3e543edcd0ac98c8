import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { openBackupStore } from '../../../src/backup/store/index.js'
import { newPathOf } from '../../../src/backup/store/layout.js'
import { parseBucketUrl } from '../../../src/backup/store/s3-address.js'
import { S3Target } from '../../../src/backup/store/s3-target.js'
import { elementsOf, textOf } from '../../../src/backup/store/s3-xml.js'
import { KeyRing } from '../../../src/crypto/index.js'
import { BackupError, BackupStoreError } from '../../../src/errors.js'
import { A, B, sampleBackup } from '../../../test/backup/store/sample-backups.js'
import { missingSeaweed, Seaweed } from '../../support/seaweed.js'
import { objectsOf } from './bucket.js'
import { FaultyProxy } from './faulty-proxy.js'
import type { BackupStore } from '../../../src/backup/store/index.js'

const NS = '/raft/app'
const MIB = 1024 * 1024
/** Chunks of a backup that needs three parts. */
const THREE_PARTS = 80
const missing = missingSeaweed()

describe.skipIf(missing !== undefined)(`a backup store in S3${missing === undefined ? '' : ` (skipped: ${missing})`}`, () => {
  let server: Seaweed
  let proxy: FaultyProxy
  let store: BackupStore
  let prefix: string
  let count = 0

  const open = (settings = '', env: Record<string, string> = server.env): BackupStore => {
    return openBackupStore(server.url(prefix, proxy.port) + settings, { env })
  }
  const keysOf = async (query: Record<string, string>, name: string): Promise<string[]> => {
    const { text } = await server.client().call({ method: 'GET', query })
    return [...elementsOf(text, name)].map(entry => textOf(entry, 'Key') ?? '').filter(key => key.startsWith(`${prefix}/`))
  }
  const objects = async (): Promise<string[]> => await keysOf({ 'list-type': '2', 'prefix': `${prefix}/` }, 'Contents')
  const uploads = async (): Promise<string[]> => await keysOf({ uploads: '' }, 'Upload')
  const seen = (pattern: RegExp): number => proxy.requests.filter(request => pattern.test(request)).length

  beforeAll(async () => { server = await Seaweed.start() })
  afterAll(async () => { await server?.[Symbol.asyncDispose]() })
  beforeEach(async () => {
    proxy = await FaultyProxy.open(server.port)
    prefix = `test-${++count}`
    store = open()
  })
  afterEach(async () => { await proxy[Symbol.asyncDispose]() })

  it('adds, lists, verifies, prunes and marks backups, for every name and under any prefix', async () => {
    prefix = "odd (a+b) & ü's 100%"
    store = open()
    const keys = new KeyRing(new Uint8Array(32).fill(1))
    const names = ['/raft/p/.', '/raft/p/..', '/raft/p/A', `/raft/p/${'X'.repeat(247)}`, '/raft/p/a']
    for (const namespace of [...names, '/raft/p', '/raft/p2']) await store.add(sampleBackup({ namespace, keys }), { keys })
    const listed = await store.list({ pool: '/raft/p' })
    expect(listed.map(({ namespace }) => namespace)).toEqual(names)
    for (const backup of listed) expect(await store.verify(backup, keys)).toMatchObject({ namespace: backup.namespace })
    expect(await store.list({ namespace: '/raft/p' })).toHaveLength(1)

    const old = await store.add(sampleBackup({ index: 1 }))
    const newest = await store.add(sampleBackup({ index: 2 }))
    expect(await store.prune(NS, A, 1)).toEqual([old])
    await expect(store.verify(old)).rejects.toThrow(BackupError)
    await store.markDeleted(NS, A)
    expect(await store.list({ namespace: NS })).toEqual([{ ...newest, standing: 'deleted' }])
  })

  it('uploads a large backup in parts, and reads no more of it than one part ahead', async () => {
    let mostAhead = 0
    const backup = await store.add(sampleBackup({ chunks: 800 }), {
      onProgress: ({ step, bytes }) => { if (step === 'write') mostAhead = Math.max(mostAhead, bytes - seen(/partNumber/) * 8 * MIB) }
    })
    expect(backup.bytes).toBeGreaterThan(200 * MIB)
    expect(seen(/partNumber/)).toBe(26)
    expect(mostAhead).toBeLessThan(9 * MIB)
    expect(await store.list()).toMatchObject([backup])
    const path = `${prefix}/${backup.path}`
    expect([await objects(), await uploads()]).toEqual([[...objectsOf(path), `${path}.progress-1`].sort(), []])
  })

  it.each([1, THREE_PARTS])('keeps a backup of %i chunks if each object loses its first response', async chunks => {
    proxy.faultOf = request => {
      return /^PUT [^?]*$|^POST .*uploadId/.test(request) && proxy.requests.indexOf(request) === proxy.requests.length - 1 ? 'lose' : undefined
    }
    const backup = await store.add(sampleBackup({ chunks }))
    expect([await store.list(), await uploads(), seen(/^PUT .*checked$/)]).toMatchObject([[backup], [], 2])
  })

  it('keeps the first of two small files that are written under one name at once', async () => {
    const target = new S3Target(parseBucketUrl(server.url(prefix), {}), server.env)
    const overtaken = async function * (): AsyncGenerator<Uint8Array> {
      await target.write('a/deleted', [Buffer.from('first')], {})
      yield Buffer.from('second')
    }
    await target.write('a/deleted', overtaken(), {})
    expect(await server.client(prefix).call({ method: 'GET', path: 'a/deleted' })).toMatchObject({ text: 'first' })
  })

  it('lists more backups than one page holds', async () => {
    const client = server.client(prefix)
    const createdAt = new Date().toISOString()
    const paths = Array.from({ length: 2_100 }, (_, index) => newPathOf({ namespace: `/raft/p/t${index % 300}`, clusterId: A, createdAt, index }))
    for (let at = 0; at < paths.length; at += 10) {
      await Promise.all(paths.slice(at, at + 10).map(async path => await client.call({ method: 'PUT', path })))
    }
    expect((await store.list({ pool: '/raft/p' })).map(({ path }) => path).sort()).toEqual(paths.sort())
    expect(seen(/list-type/)).toBe(3)
  })

  it('says what to do about wrong credentials and a missing bucket, and shows no credential', async () => {
    const wrong = 'WRONG0123456789'
    const cases: Array<[BackupStore, RegExp]> = [
      [open('', { ...server.env, AWS_SECRET_ACCESS_KEY: wrong }), /403 SignatureDoesNotMatch. Check the credentials in the environment/],
      [open('', { ...server.env, AWS_ACCESS_KEY_ID: wrong }), /403 InvalidAccessKeyId. Check the credentials in the environment/],
      [open('', { ...server.env, AWS_SESSION_TOKEN: `${wrong}\n${wrong}` }), /AWS_SESSION_TOKEN in the environment has a character/]
    ]
    for (const [refused, advice] of cases) {
      for (const attempt of [async () => await refused.list(), async () => await refused.add(sampleBackup({ chunks: THREE_PARTS }))]) {
        const error = await attempt().catch((thrown: unknown) => thrown)
        expect(error).toMatchObject({ name: 'BackupStoreError', message: expect.stringMatching(advice) as string })
        for (const secret of [wrong, ...Object.values(server.env)]) expect(inspect([error, refused], { depth: 9 })).not.toContain(secret)
      }
    }
    const absent = openBackupStore(server.url('x').replace('backups', 'absent'), { env: server.env })
    await expect(absent.list()).rejects.toThrow(/NoSuchBucket. Create the bucket/)
  })

  it('takes renewed credentials from their file', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'raftmesh-credentials-'))
    onTestFinished(async () => { await rm(directory, { recursive: true }) })
    const file = join(directory, 'credentials')
    const save = async (secret: string): Promise<void> => {
      await writeFile(file, `[ops]\naws_access_key_id = ${server.env.AWS_ACCESS_KEY_ID}\naws_secret_access_key = ${secret}\n`)
    }
    store = open('&profile=ops', { AWS_SHARED_CREDENTIALS_FILE: file })
    await save('old')
    await expect(store.list()).rejects.toThrow(`Check the credentials in the profile "ops" of ${file}`)
    await save(server.env.AWS_SECRET_ACCESS_KEY)
    expect(await store.list()).toEqual([])
  })

  it('repeats a part and continues a download after single failures', async () => {
    store = open('&timeout=5s')
    const faults = { part: ['reset', 'busy'] as const, download: ['cut', 'stall', 'cut', 'cut'] as const }
    proxy.faultOf = request => {
      if (request.includes('partNumber=2')) return faults.part[seen(/partNumber=2/) - 1]
      return /^GET .*backup$/.test(request) ? faults.download[seen(/^GET .*backup$/) - 1] : undefined
    }
    const backup = await store.add(sampleBackup({ chunks: THREE_PARTS }))
    expect([seen(/partNumber=2/), seen(/^GET .*backup$/)]).toEqual([3, 5])
    expect(await store.list()).toMatchObject([backup])
  })

  it('gives up a part that hangs, and aborts the upload', async () => {
    store = open('&timeout=3s')
    proxy.faultOf = request => request.includes('partNumber=2') ? 'hang' : undefined
    await expect(store.add(sampleBackup({ chunks: THREE_PARTS }))).rejects.toThrow(/no progress for 3000 ms\). Check the endpoint/)
    expect([await objects(), await uploads()]).toEqual([[], []])
  })

  it('aborts the upload when its signal aborts', async () => {
    const stop = new AbortController()
    proxy.faultOf = request => {
      if (!request.includes('partNumber=2')) return undefined
      stop.abort(new Error('stopped'))
      return 'hang'
    }
    await expect(store.add(sampleBackup({ chunks: THREE_PARTS }), { signal: stop.signal })).rejects.toThrow('stopped')
    expect([await objects(), await uploads()]).toEqual([[], []])
  })

  it('removes a backup that reads back wrong', async () => {
    proxy.faultOf = request => /^GET .*backup$/.test(request) ? 'flip' : undefined
    await expect(store.add(sampleBackup())).rejects.toThrow(BackupError)
    expect(await objects()).toEqual([])
  })

  it('hides what a dying server was left with, and removes it after a day', async () => {
    for (const [lastWords, chunks] of [[/partNumber=2/, THREE_PARTS], [/^GET .*backup$/, 1]] as const) {
      proxy.requests.length = 0
      proxy.faultOf = () => seen(lastWords) > 0 ? 'reset' : undefined
      await expect(store.add(sampleBackup({ clusterId: B, chunks }))).rejects.toThrow(BackupStoreError)
    }
    proxy.faultOf = () => undefined
    expect(await store.list()).toEqual([])
    const good = await store.add(sampleBackup())
    await store.prune(NS, A, 1)
    expect([(await objects()).length, (await uploads()).length]).toEqual([7, 1])

    // The server's clock cannot be set, so the listing is read as if the leftovers were two days older.
    const parse = Date.parse
    const listing = (await server.client().call({ method: 'GET', query: { 'list-type': '2', 'prefix': `${prefix}/` } })).text
    const ages = [...elementsOf(listing, 'Contents')].map(entry => entry.includes(B) ? 2 * 86_400_000 : 0)
    const spy = vi.spyOn(Date, 'parse').mockImplementation(text => parse(text) - (ages.shift() ?? 0))
    onTestFinished(() => { spy.mockRestore() })
    await new S3Target(parseBucketUrl(server.url(prefix), {}), server.env).removeLeftovers('raft/app/@', {})
    expect([await objects(), await uploads()]).toEqual([objectsOf(`${prefix}/${good.path}`), []])
  })

  it('does not take a backup for damaged because the server dies while it is read', async () => {
    await store.add(sampleBackup({ index: 1 }))
    const backup = await store.add(sampleBackup({ index: 2, chunks: 8 }))
    proxy.requests.length = 0
    proxy.faultOf = request => request.endsWith('backup') ? seen(/backup$/) === 1 ? 'cut' : 'reset' : undefined
    await expect(store.verify(backup)).rejects.toThrow(BackupStoreError)
    await expect(open().prune(NS, A, 1)).rejects.toThrow(BackupStoreError)
    expect(await store.list()).toHaveLength(2)
  })
})

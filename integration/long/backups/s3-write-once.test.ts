import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { parseBucketUrl } from '../../../src/backup/store/s3-address.js'
import { S3Target } from '../../../src/backup/store/s3-target.js'
import { BackupError } from '../../../src/errors.js'
import { A, sampleBackup } from '../../../test/backup/store/sample-backups.js'
import { Bucket, env, objectsOf, refuse, TWO_PARTS } from './bucket.js'

const NS = '/raft/app'

const targetOf = ({ url }: Bucket): S3Target => new S3Target(parseBucketUrl(url, {}), env)
const keysOf = ({ objects }: Bucket): string[] => [...objects.keys()].sort()
const isReadBack = (request: string): boolean => /^GET [^?]*backup$/.test(request)

const locked: Bucket['guard'] = ({ exists }, response) => exists && refuse(response, 403, 'AccessDenied')
const GUARDS: Record<string, Bucket['guard']> = {
  'locks its objects': locked,
  'refuses overwrites with a code of its own': ({ exists }, response) => exists && refuse(response, 409, 'FileImmutable'),
  'requires conditional writes': ({ exists, isConditional }, response) => {
    return isConditional ? exists && refuse(response, 412, 'PreconditionFailed') : refuse(response, 403, 'AccessDenied')
  },
  'has no conditional writes': (change, response) => change.isConditional ? refuse(response, 501, 'NotImplemented') : locked(change, response)
}

describe.each(Object.entries(GUARDS))('a bucket that %s', (_name, guard) => {
  it.each([false, true])('takes small and large backups (each write loses its response: %s)', async losesResponses => {
    const bucket = new Bucket()
    const store = await bucket.open()
    bucket.guard = (change, response) => {
      if (guard(change, response)) return true
      if (losesResponses) response.destroy()
      return false
    }
    const small = await store.add(sampleBackup({ index: 1 }))
    bucket.age()
    const large = await store.add(sampleBackup({ index: 2, chunks: TWO_PARTS }))
    expect(await store.prune(NS, A, 2)).toEqual([])
    expect([await store.list(), bucket.uploads.size]).toMatchObject([[large, small], 0])
  })

  it('takes the same small file from several nodes', async () => {
    const bucket = new Bucket()
    await bucket.open()
    bucket.guard = guard
    const paths = ['a/x.backup.manual', 'a/alive-12', 'a/alive-1', 'a/deleted']
    for (const path of paths) await Promise.all(['1', '2', '3'].map(async text => { await targetOf(bucket).write(path, [Buffer.from(text)], {}) }))
    expect((await targetOf(bucket).list('a/', {})).map(({ path }) => path)).toEqual(paths)
  })
})

describe('writes to a bucket', () => {
  it('change each key once, also if they take hours, so a limit for each key never applies', async () => {
    const bucket = new Bucket()
    const store = await bucket.open()
    const changed: string[] = []
    bucket.guard = ({ key, exists }, response) => changed.push(key) > 0 && exists && refuse(response, 429, 'TooManyRequests')
    for (let index = 1; index <= 10; index++) await store.add(sampleBackup({ index }))
    await store.markDeleted(NS, A)
    await store.markDeleted(NS, A)
    const now = performance.now.bind(performance)
    let hours = 0
    const spy = vi.spyOn(performance, 'now').mockImplementation(() => now() + hours * 3_600_000)
    onTestFinished(() => { spy.mockRestore() })
    await store.add(sampleBackup({ index: 11, chunks: TWO_PARTS }), { onProgress: ({ step }) => { if (step === 'write') hours++ } })
    expect(changed.filter(key => key.includes('.progress-'))).toHaveLength(3)
    expect(changed.sort()).toEqual(keysOf(bucket))
    expect(await store.list()).toHaveLength(11)
  })

  it('do not take a missing right for an object that exists, and leave nothing without the right to read', async () => {
    const bucket = new Bucket()
    const store = await bucket.open()
    bucket.intercept = (request, response) => request.startsWith('PUT') && refuse(response, 403, 'AccessDenied')
    await expect(store.markDeleted(NS, A)).rejects.toThrow(/Cannot write .* 403 AccessDenied/)
    bucket.intercept = (request, response) => isReadBack(request) && refuse(response, 403, 'AccessDenied')
    await expect(store.add(sampleBackup())).rejects.toThrow(/Cannot read .* 403 AccessDenied/)
    expect(keysOf(bucket)).toEqual([])
  })

  it('need no right to list', async () => {
    const bucket = new Bucket()
    const store = await bucket.open()
    bucket.intercept = (request, response) => request.includes('list-type') && refuse(response, 403, 'AccessDenied')
    const { path } = await store.add(sampleBackup())
    await targetOf(bucket).write('small', [], {})
    expect(keysOf(bucket)).toEqual([...objectsOf(path), 'small'])
  })

  it.each([1, TWO_PARTS])('leave a usable place after a crash or a copy at any step (%i chunks)', async chunks => {
    const bucket = new Bucket()
    const store = await bucket.open()
    const first = await store.add(sampleBackup({ index: 1 }))
    const copies: Bucket[] = []
    bucket.intercept = () => copies.push(bucket.copy()) === 0
    const second = await store.add(sampleBackup({ index: 2, chunks }))
    const stepsOfWrite = copies.length
    await store.prune(NS, A, 1)
    let unknownUploads = 0
    for (const [step, copy] of copies.entries()) {
      expect(keysOf(copy).join()).not.toContain('.pending')
      // A later run of a program that copies only new objects.
      const continued = copy.copy()
      continued.objects = new Map([...bucket.objects, ...copy.objects])
      expect(await (await continued.open()).newest(NS)).toMatchObject(second)

      const copied = await copy.open()
      expect(await copied.newest(NS)).toMatchObject(step < stepsOfWrite ? first : second)
      copy.age()
      const third = await copied.add(sampleBackup({ index: 3 }))
      await copied.prune(NS, A, 1)
      expect(keysOf(copy)).toEqual(objectsOf(third.path))
      unknownUploads += copy.uploads.size
    }
    // Only a crash before the marker with its id leaves an upload, which has no parts yet.
    expect(unknownUploads).toBe(chunks === 1 ? 0 : 1)
  })

  it('are no leftovers while they show progress', async () => {
    const bucket = new Bucket()
    await bucket.open()
    for (const key of ['a/x.backup.started', 'a/x.backup']) bucket.put(key, '')
    bucket.age()
    bucket.put('a/x.backup.progress-48', '')
    await targetOf(bucket).removeLeftovers('a/', {})
    expect(keysOf(bucket)).toHaveLength(3)
  })

  it('hide a damaged backup that is locked, which goes when its lock ends', async () => {
    const bucket = new Bucket()
    const store = await bucket.open()
    bucket.guard = locked
    const first = await store.add(sampleBackup({ index: 1 }))
    bucket.intercept = (request, response) => isReadBack(request) && response.end('damaged').writableEnded
    await expect(store.add(sampleBackup({ index: 2 }))).rejects.toThrow(BackupError)
    bucket.intercept = () => false
    bucket.age()
    const third = await store.add(sampleBackup({ index: 3 }))
    expect([await store.prune(NS, A, 2), await store.list()]).toMatchObject([[], [third, first]])
    await expect(store.prune(NS, A, 1)).rejects.toThrow('keep backups for longer than the lock')
    bucket.guard = () => false
    await store.prune(NS, A, 1)
    expect(keysOf(bucket)).toEqual(objectsOf(third.path))
  })

  it('of 264c26f count as they did, and their leftovers go', async () => {
    const bucket = new Bucket()
    await bucket.open()
    const target = targetOf(bucket)
    for (const name of ['done', 'replicated', 'unchecked']) bucket.put(`a/${name}.backup`, 'data')
    for (const [name, text] of [['replicated', '+'], ['unchecked', ''], ['partial', 'its-id']]) bucket.put(`a/${name}.backup.pending`, text)
    bucket.uploads.set('its-id', [])
    expect(await target.list('a/', {})).toMatchObject([{ path: 'a/done.backup' }, { path: 'a/replicated.backup' }])
    bucket.age()
    bucket.put('a/new', '')
    await target.removeLeftovers('a/', {})
    expect([keysOf(bucket), bucket.uploads.size]).toEqual([['a/done.backup', 'a/new', 'a/replicated.backup', 'a/replicated.backup.pending'], 0])
    await target.remove('a/replicated.backup', {})
    expect(keysOf(bucket)).toEqual(['a/done.backup', 'a/new'])
  })
})

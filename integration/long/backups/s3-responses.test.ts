import { readFileSync } from 'node:fs'
import { createServer as createTlsServer } from 'node:https'
import { describe, expect, it } from 'vitest'
import { A, sampleBackup } from '../../../test/backup/store/sample-backups.js'
import { Bucket, objectsOf, refuse, TWO_PARTS } from './bucket.js'
import type { ServerResponse } from 'node:http'

const NS = '/raft/app'

const isCompletion = (request: string): boolean => /^POST .*uploadId/.test(request)

describe('a backup store in a bucket', () => {
  it('lists and keeps the backups of a replica, which gets no deletions', async () => {
    const bucket = new Bucket()
    const store = await bucket.open()
    bucket.intercept = (request, response) => request.startsWith('DELETE') && response.writeHead(204).end().writableEnded
    const first = await store.add(sampleBackup({ index: 1 }))
    expect(await store.list()).toMatchObject([first])

    bucket.intercept = () => false
    bucket.age()
    const second = await store.add(sampleBackup({ index: 2 }))
    await store.prune(NS, A, 5)
    expect([...bucket.objects.keys()].sort()).toEqual([first.path, second.path].flatMap(objectsOf))
  })

  it('keeps an upload whose completion has lost its response', async () => {
    const bucket = new Bucket()
    const store = await bucket.open()
    let completions = 0
    bucket.intercept = (request, response) => {
      if (isCompletion(request) && ++completions === 1) response.destroy()
      return false
    }
    const backup = await store.add(sampleBackup({ chunks: TWO_PARTS }))
    expect([completions, await store.list()]).toMatchObject([2, [backup]])
  })

  it('repeats a completion that fails after the status 200, and shows activity while one takes long', async () => {
    const bucket = new Bucket()
    const store = await bucket.open()
    let held: ServerResponse | undefined
    let spaces = 0
    bucket.intercept = (request, response) => {
      if (!isCompletion(request) || held !== undefined) return false
      held = response
      response.write(' ')
      return true
    }
    // The server goes on only when its last space was noticed.
    const onActivity = (): void => {
      if (held?.writableEnded !== false) return
      if (++spaces < 5) held.write(' ')
      else held.end('<Error><Code>InternalError</Code></Error>')
    }
    const backup = await store.add(sampleBackup({ chunks: TWO_PARTS }), { onActivity, signal: AbortSignal.timeout(20_000) })
    expect([spaces, await store.list()]).toMatchObject([5, [backup]])
  })

  it.each([[503, 'SlowDown'], [503, 'SlowDownWrite'], [429, 'too_many_requests'], [400, 'Throttling']])('waits while the server asks for fewer requests: %i %s', async (status, code) => {
    const bucket = new Bucket()
    const store = await bucket.open()
    let requests = 0
    bucket.intercept = (_request, response) => ++requests <= 4 && refuse(response, status, code)
    expect(await store.list()).toEqual([])
  })

  it('obeys Retry-After, and names the code of any provider', async () => {
    const bucket = new Bucket()
    const store = await bucket.open()
    const times: number[] = []
    bucket.intercept = (_request, response) => times.push(performance.now()) === 1 && refuse(response.setHeader('retry-after', '3'), 503, 'Busy')
    await store.list()
    expect(times[1] - times[0]).toBeGreaterThan(2_900)
    bucket.intercept = (_request, response) => refuse(response, 400, 'XMinioStorageFull')
    await expect(store.list()).rejects.toThrow('400 XMinioStorageFull')
  })

  it('no longer has a backup whose bucket was deleted, but does not know while access is denied', async () => {
    const bucket = new Bucket()
    const store = await bucket.open()
    const backup = await store.add(sampleBackup())
    const file = { path: store.locate(backup), bytes: backup.bytes }
    expect(await store.has(NS, file)).toBe(true)
    bucket.intercept = (_request, response) => refuse(response, 403, 'AccessDenied')
    await expect(store.has(NS, file)).rejects.toThrow(/AccessDenied/)
    bucket.intercept = (_request, response) => refuse(response, 404, 'NoSuchBucket')
    expect(await store.has(NS, file)).toBe(false)
  })

  it('says what to do about another region and an archived object', async () => {
    const bucket = new Bucket()
    const store = await bucket.open()
    const backup = await store.add(sampleBackup())
    bucket.intercept = (_request, response) => refuse(response.setHeader('x-amz-bucket-region', 'eu-west-1'), 301, 'PermanentRedirect')
    await expect(store.list()).rejects.toThrow('set ?region=eu-west-1')
    bucket.intercept = (_request, response) => refuse(response, 403, 'InvalidObjectState')
    await expect(store.verify(backup)).rejects.toThrow(/is archived: restore it/)
  })

  it('refuses a certificate that it does not trust, and says what to do', async () => {
    const [cert, key] = ['node.crt', 'node.key'].map(name => readFileSync(`test/fixtures/certificates/${name}`))
    const store = await new Bucket().open(createTlsServer({ cert, key }), 'https')
    await expect(store.list()).rejects.toThrow(/certificate that is not trusted .* NODE_EXTRA_CA_CERTS/)
  })
})

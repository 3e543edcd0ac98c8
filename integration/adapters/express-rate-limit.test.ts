import { setTimeout as sleep } from 'node:timers/promises'
import express from 'express'
import { rateLimit } from 'express-rate-limit'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { RaftmeshRateLimitStore } from '../../src/addons/express-rate-limit/index.js'
import { InvalidArgumentError } from '../../src/index.js'
import { testMesh } from '../../src/testing/index.js'
import { serve } from './serve.js'
import type { Options } from 'express-rate-limit'
import type { KeyValue } from '../../src/index.js'
import type { TestMesh } from '../../src/testing/index.js'

const HOUR = 3_600_000

let mesh: TestMesh
let handles: KeyValue[]
beforeAll(async () => {
  mesh = await testMesh({ nodes: 3 })
  handles = [mesh.at(0).cluster, mesh.at(1).cluster, await mesh.client()]
})
afterAll(async () => { await mesh[Symbol.asyncDispose]() })

async function replica (handle: KeyValue, prefix: string, options: Partial<Options>): Promise<string> {
  return await serve(express()
    .use(rateLimit({ store: new RaftmeshRateLimitStore(handle, { prefix }), windowMs: HOUR, keyGenerator: () => 'ann', ...options }))
    .use((request, response) => { response.sendStatus(request.path === '/fail' ? 400 : 200) })
    .use(((_error, _request, response, _next) => { response.sendStatus(503) }) as express.ErrorRequestHandler))
}

function open (prefix: string, windowMs = HOUR): RaftmeshRateLimitStore {
  const store = new RaftmeshRateLimitStore(handles[2], { prefix })
  store.init({ windowMs })
  return store
}

it('lets exactly the limit pass three replicas at once, with the headers of one window', async () => {
  const urls = await Promise.all(handles.map(async handle => await replica(handle, 'burst/', { limit: 40, standardHeaders: 'draft-6' })))
  // The window has begun earlier, so only the group knows its end.
  await handles[0].set('burst/ann', '0', { ttl: HOUR / 2 })
  const responses = await Promise.all(Array.from({ length: 120 }, async (_, i) => await fetch(urls[i % 3])))
  const { 200: passed = [], 429: refused = [] } = Object.groupBy(responses, ({ status }) => status)
  const header = (response: Response, name: string): number => Number(response.headers.get(name))
  expect(passed.map(one => header(one, 'ratelimit-remaining')).sort((a, b) => a - b)).toEqual([...Array(40).keys()])
  expect(refused).toHaveLength(80)
  for (const seconds of [...responses.map(one => header(one, 'ratelimit-reset')), ...refused.map(one => header(one, 'retry-after'))]) {
    expect(seconds * 1_000 / HOUR).toBeCloseTo(0.5, 1)
  }
})

it('counts only the requests that are not skipped', async () => {
  const url = await replica(handles[1], 'skip/', { limit: 2, skipSuccessfulRequests: true })
  for (const [path, status, hits] of [['', 200, '0'], ['fail', 400, '1'], ['', 200, '1'], ['fail', 400, '2'], ['', 429, '3']]) {
    expect((await fetch(`${url}/${path}`)).status).toBe(status)
    await expect.poll(async () => await handles[1].getText('skip/ann')).toBe(hits)
  }
})

it('takes no hit of an earlier window back from the next one, however slow the calls are', async () => {
  const client = await mesh.client()
  const store = new RaftmeshRateLimitStore(client, { prefix: 'late/' })
  store.init({ windowMs: HOUR, skipSuccessfulRequests: true })
  const [increment, txn] = [client.increment.bind(client), client.txn.bind(client)]
  let answeredAt = 0
  vi.spyOn(client, 'increment').mockImplementationOnce(async (...call) => {
    const done = await increment(...call)
    answeredAt = Date.now()
    return await sleep(20, done)
  })
  expect(Number((await store.increment('ann')).resetTime)).toBeLessThanOrEqual(answeredAt + HOUR)
  vi.spyOn(client, 'txn').mockImplementationOnce(async (...call) => {
    await store.resetKey('ann')
    await store.increment('ann')
    return await txn(...call)
  })
  await store.decrement('ann')
  expect((await store.get('ann'))?.totalHits).toBe(1)
})

it('fails a request that it cannot count', async () => {
  const client = await mesh.client()
  const url = await replica(client, 'outage/', { limit: 5 })
  await client.close()
  expect((await fetch(url)).status).toBe(503)
})

it('creates no key by a decrement, and keeps the count at 0 or above', async () => {
  const store = open('down/')
  await store.decrement('ann')
  expect([await store.get('ann'), await handles[0].keys({ prefix: 'down/' })]).toEqual([undefined, []])
  const { resetTime } = await store.increment('ann')
  await Promise.all([1, 2, 3].map(async () => { await store.decrement('ann') }))
  const found = await store.get('ann')
  expect(found?.totalHits).toBe(0)
  expect((Number(found?.resetTime) - Number(resetTime)) / HOUR).toBeCloseTo(0, 1)
})

it('begins a new window after the last, and after a reset', async () => {
  const [short, long] = [open('short/', 200), open('long/')]
  await Promise.all([short.increment('ann'), short.increment('ann'), long.increment('ann'), long.increment('bob')])
  await expect.poll(async () => await short.get('ann'), { timeout: 30_000 }).toBeUndefined()
  await long.resetKey('ann')
  const hits = await Promise.all([short.increment('ann'), long.increment('ann'), long.increment('bob')])
  expect(hits.map(({ totalHits }) => totalHits)).toEqual([1, 1, 2])
  await long.resetAll()
  expect(await handles[0].keys({ prefix: 'long/' })).toEqual([])
})

it('refuses a second store without a prefix, and a window that is no time', async () => {
  const client = await mesh.client()
  const store = new RaftmeshRateLimitStore(client)
  expect(() => new RaftmeshRateLimitStore(client)).toThrow('give this one a prefix')
  expect(new RaftmeshRateLimitStore(client, { prefix: store.prefix }).prefix).toBe('rate-limit/')
  await expect(store.increment('ann')).rejects.toThrow('pass it to rateLimit()')
  store.init({ windowMs: NaN })
  await expect(store.increment('ann')).rejects.toThrow(InvalidArgumentError)
})

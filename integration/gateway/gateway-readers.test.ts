import { once } from 'node:events'
import { get } from 'node:http'
import { connect } from 'node:net'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { PAGE_BYTES, STALLED_MS } from '../../src/addons/gateway/delivery.js'
import { endpoints } from '../../src/addons/gateway/endpoints/index.js'
import { gatewayOfServer } from '../../src/addons/gateway/gateway.js'
import { SendBudget } from '../../src/addons/gateway/send-budget.js'
import { ManualClock } from '../../test/formation/clock.js'
import { HttpCaller } from '../support/http-caller.js'
import { listen, mounts } from '../support/mounted-gateway.js'
import { cluster, http, node, SECRET, useOneGateway } from '../support/one-gateway.js'
import type { IncomingMessage } from 'node:http'

useOneGateway('/raft/readers')

const LIMIT = 4 * PAGE_BYTES
const WAIT = { timeout: 30_000, interval: 5 }
/** Together, the values are more than the buffers of a socket take. */
const KEYS = Array.from({ length: 24 }, (_, i) => `key-${String(i).padStart(2, '0')}`)
const VALUE = 'v'.repeat(500_000)
const headers = { authorization: `Bearer ${SECRET}`, accept: 'text/event-stream' }

beforeAll(async () => {
  await Promise.all(KEYS.map(async key => {
    await cluster.config('large').create(key, VALUE)
    await cluster.eventLog('large').append(VALUE)
    await cluster.set(key, VALUE)
  }))
})

/** Starts a gateway with a small budget, whose time stands still. */
async function start (way: keyof typeof mounts, limit = LIMIT) {
  const clock = new ManualClock()
  const budget = new SendBudget(clock, limit)
  const web = gatewayOfServer(node, { secret: SECRET }, () => false, budget)
  const mounted = mounts[way](web, '')
  let cutOff = 0
  const server = await listen((request, response) => {
    response.on('close', () => { if (!response.writableEnded) cutOff++ })
    mounted(request, response)
  })
  return {
    clock,
    budget,
    web,
    url: server.url,
    cutOff: () => cutOff,
    http: new HttpCaller(() => [server.url], SECRET),
    /** Resolves with a response that nobody reads yet. */
    open: async (path: string) => await new Promise<IncomingMessage>(resolve => {
      get(server.url + path, { headers, agent: false }, resolve).on('error', () => { /* the test has ended */ })
    }),
    [Symbol.asyncDispose]: async () => {
      await server[Symbol.asyncDispose]()
      web.close()
    }
  }
}

it('runs the handler of no endpoint without room', async () => {
  await using gateway = await start('listener', 0)
  vi.spyOn(gateway.budget, 'hasRoom').mockReturnValue(false)
  const leaving = new AbortController()
  const statuses = endpoints.map(async ({ method, path }) => {
    const url = gateway.url + path.replaceAll(/\{.*?\}/g, '1')
    return await fetch(url, { method, headers, signal: leaving.signal }).then(({ status }) => status, () => 'waited')
  })
  await expect.poll(() => gateway.budget.waiting, WAIT).toBe(endpoints.length)
  leaving.abort()
  expect(new Set(await Promise.all(statuses))).toEqual(new Set(['waited']))
})

it('counts the pipelined responses of a client without credentials, and cuts it off', async () => {
  await using gateway = await start('listener')
  const socket = connect(Number(new URL(gateway.url).port), '127.0.0.1').on('error', () => { /* it may be reset */ })
  socket.write('GET /openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(300))
  await expect.poll(() => gateway.budget.total, WAIT).toBeGreaterThan(2 * LIMIT)
  expect(await gateway.http.json('/v1/config/large/key-00')).toMatchObject({ value: VALUE })
  await vi.waitFor(async () => {
    await gateway.clock.advance(STALLED_MS.ifFull)
    expect(gateway.budget.total).toBe(0)
  }, WAIT)
  await new Promise(resolve => socket.resume().on('close', resolve))
})

describe.each(['listener', 'fetch'] as const)('a gateway that is mounted with %s', way => {
  const paths = way === 'listener' ? ['/v1/config/large', '/v1/watch?prefix=key-&revision=1'] : ['/v1/events?log=large&after=0']

  it.each(paths)('bounds and cuts off stalled readers of %s, while probes and writes go on', async path => {
    using printed = vi.spyOn(console, 'error')
    await using gateway = await start(way)
    const { budget, clock } = gateway
    const responses = Array.from({ length: 8 }, () => gateway.open(path))
    await expect.poll(() => budget.waiting, WAIT).toBeGreaterThanOrEqual(4)
    const first = await Promise.race(responses)
    expect([await gateway.http.status('/health'), await gateway.http.status('/v1/kv/a', { method: 'PUT', body: '1' })]).toEqual([200, 200])
    // The reserved pages, and a chunk for each.
    expect(budget.total).toBeLessThanOrEqual(3 * LIMIT)
    await vi.waitFor(async () => {
      await clock.advance(STALLED_MS.always / 4)
      expect([gateway.cutOff(), budget.total]).toEqual([responses.length, 0])
    }, WAIT)
    await expect(once(first.resume(), 'end')).rejects.toThrow('aborted')
    expect(printed).not.toHaveBeenCalled()
  })
})

it('keeps the events of stalled watches of different keys within the budget, and loses none', async () => {
  await using gateway = await start('fetch')
  const incoming = { headers: {}, socket: { remoteAddress: '127.0.0.1', localAddress: '127.0.0.1' } } as IncomingMessage
  const resumed = Promise.withResolvers<void>()
  const watched = KEYS.map(key => `own/${key}`)
  const bodies = await Promise.all(watched.map(async key =>
    (await gateway.web.fetch(new Request(`http://localhost/v1/watch?key=${key}`, { headers }), { incoming })).body as ReadableStream))
  let stalled = 0
  const texts = bodies.map(async body => {
    let text = ''
    for await (const slice of body.pipeThrough(new TextDecoderStream())) {
      text += slice
      if (slice.includes('event: change')) stalled++
      if (text.includes('event: change')) await resumed.promise
      if (text.endsWith('\n\n') && text.includes('"last"')) break
    }
    return text
  })
  await vi.waitFor(async () => {
    await gateway.clock.advance(2_000)
    expect(gateway.budget.total).toBe(0)
  }, WAIT)
  for (const value of [VALUE, 'last']) for (const key of watched) await cluster.set(key, value)
  await expect.poll(() => stalled + gateway.budget.waiting, WAIT).toBe(watched.length)
  expect(gateway.budget.total).toBeLessThanOrEqual(LIMIT)
  resumed.resolve()
  for (const text of await Promise.all(texts)) {
    expect([...text.matchAll(/"value":"(\w*)"/g)].map(([, value]) => value.length)).toEqual([VALUE.length, 'last'.length])
  }
})

it('sends a whole list of one revision to readers that wait for room, or pause', async () => {
  await using gateway = await start('listener')
  const { entries, revision } = await cluster.config('large').list()
  const lists = Array.from({ length: 5 }, () => gateway.open('/v1/config/large'))
  await Promise.race(lists)
  await gateway.clock.advance(STALLED_MS.ifFull - 1_000)
  await Promise.all(lists)
  await cluster.config('large').update('key-23', VALUE, { expectedVersion: entries[23].version })
  for (const text of await Promise.all(lists.map(async list => Buffer.concat(await (await list).toArray()).toString()))) {
    expect(JSON.parse(text)).toEqual({ entries: entries.map(entry => ({ ...entry, value: VALUE })), revision })
  }
  await expect.poll(() => gateway.budget.total, WAIT).toBe(0)
})

it('lists cron jobs that fill several pages', async () => {
  const names = Array.from({ length: 40 }, (_, i) => `job-${i + 10}`)
  const job = { schedule: '0 0 1 1 *', delivery: 'at-most-once', data: 'd'.repeat(60_000) } as const
  await Promise.all(names.map(async name => await cluster.cron.add({ ...job, name })))
  const response = await http.call('/v1/cron')
  expect(response.headers.get('transfer-encoding')).toBe('chunked')
  expect(await response.json()).toMatchObject({ jobs: names.map(name => ({ name, data: job.data })) })
})

it.each([
  ['a text, as in Hono', 'Client connection prematurely closed.'], ['an error', undefined]
])('neither throws nor prints if a client leaves a long poll, and the reason is %s', async (_, reason) => {
  using printed = vi.spyOn(console, 'error')
  await using gateway = await start('fetch')
  const held = await cluster.lock('door')
  const leaving = new AbortController()
  const request = new Request('http://localhost/v1/locks/door', { method: 'POST', headers, body: '{"wait":50000}', signal: leaving.signal })
  const contenders = async (): Promise<number> => (await cluster.scan({ prefix: '\0lock/door' })).rows.length
  const socket = { remoteAddress: '127.0.0.1', localAddress: '127.0.0.1' }
  const response = gateway.web.fetch(request, { incoming: { headers: {}, socket } as IncomingMessage })
  await expect.poll(contenders, WAIT).toBe(2)
  leaving.abort(reason)
  expect(await (await response).json()).toMatchObject({ error: { name: 'AbortedError' } })
  expect(printed).not.toHaveBeenCalled()
  await expect.poll(contenders, WAIT).toBe(1)
  await held[Symbol.asyncDispose]()
})

import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { generateSource } from 'oazapfts'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createNode } from '../../src/index.js'
import { serveHttp } from '../../src/addons/gateway/index.js'
import { HttpCaller } from '../support/http-caller.js'
import type { Cluster, RaftNode } from '../../src/index.js'
import type { HttpServer } from '../../src/addons/gateway/index.js'
import type { Events } from '../support/http-caller.js'

const NS = '/raft/web'
const SECRET = 'the secret of the gateway in this test'
const wait = { timeout: 30_000 }
const soon = (): AbortSignal => AbortSignal.timeout(90_000)

let directory: string
let nodes: RaftNode[] = []
let clusters: Cluster[]
/** One server for each node. */
let servers: HttpServer[] = []
const http = new HttpCaller(() => servers.map(({ url }) => url), SECRET)

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-gateway-'))
  const start = async (name: string, known: readonly RaftNode[]): Promise<RaftNode> => {
    return await createNode({ dataDir: join(directory, name), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: known.flatMap(node => node.addresses()) })
  }
  const first = await start('a', [])
  nodes = [first, ...await Promise.all(['b', 'c'].map(async name => await start(name, [first])))]
  // Most tests expect that the leader stays the same, and a busy machine can delay heartbeats.
  clusters = await Promise.all(nodes.map(async node => await node.join(NS, { preset: 'local', timeouts: { election: 2_000 }, bootstrap: { mode: 'expect', expect: 3 } })))
  await Promise.all(clusters.map(async cluster => await cluster.waitForLeader({ signal: soon() })))
  servers = await Promise.all(nodes.map(async node => await serveHttp(node, { secret: SECRET, limits: { body: 2 << 20 } })))
}, 120_000)
afterAll(async () => {
  await Promise.all(servers.map(async server => { await server.close() }))
  await Promise.all(nodes.map(async node => { await node.stop() }))
  await rm(directory, { recursive: true, force: true })
})

describe('keys', () => {
  it('are written at one node and read at another, as the bytes that they are', async () => {
    const value = Uint8Array.from({ length: 256 }, (_, i) => i)
    const key = 'folder/a%2F..%2Fb%FF%C3%A4%3F'
    expect(await http.status(`/v1/kv/${key}`, { method: 'PUT', body: value })).toBe(200)
    const response = await http.call(`/v1/kv/${key}`, { at: 1 })
    expect(new Uint8Array(await response.arrayBuffer())).toEqual(value)
    expect(response.headers.get('content-type')).toBe('application/octet-stream')
    const stored = Buffer.concat([Buffer.from('folder/a/../b'), Buffer.of(0xff), Buffer.from('ä?')])
    expect(await clusters[2]?.get(stored)).toEqual(value)
    expect(await http.status('/v1/kv/folder/none', { at: 2 })).toBe(404)
  })

  it('expire after their ttl', async () => {
    expect(await http.status('/v1/kv/brief/put?ttl=50ms', { method: 'PUT', body: 'v' })).toBe(200)
    await http.json('/v1/kv/brief/count?increment=1&ttl=50', { method: 'POST' })
    await http.json('/v1/txn', { method: 'POST', body: { then: [{ type: 'set', key: 'brief/txn', value: 'v', ttl: 50 }] } })
    await expect.poll(async () => await clusters[0].keys({ prefix: 'brief/' }), wait).toEqual([])
    expect(await http.status('/v1/kv/brief/put?ttl=0', { method: 'PUT', body: 'v' })).toBe(400)
  })

  it('are touched, and an increment tells the time left', async () => {
    const [method, path] = ['PATCH', '/v1/kv/touched?ttl=10h']
    expect([await http.status(path, { method }), await clusters[0].get('touched')]).toEqual([404, undefined])
    expect(await http.json('/v1/kv/touched?increment=1&ttl=1h', { method: 'POST' })).toMatchObject({ value: 1, ttl: 3_600_000 })
    const etag = (await http.call(path, { method, at: 1 })).headers.get('etag') ?? ''
    const statuses = [await http.status(path, { method, headers: { 'if-match': etag } }), await http.status(path, { method, headers: { 'if-match': etag } })]
    expect([...statuses, await http.status('/v1/kv/touched', { method })]).toEqual([200, 412, 400])
    expect((await clusters[0].read('touched', { ttls: true })).row?.ttl).toBeGreaterThan(3_600_000)
    const then = [{ type: 'touch', key: 'touched', ttl: 60_000 }, { type: 'increment', key: 'touched' }]
    expect(await http.json('/v1/txn', { method: 'POST', body: { then } })).toMatchObject({ results: [{ touched: true }, { value: 2, ttl: 60_000 }] })
  })

  it('keep their ttl with keepTtl', async () => {
    const ttlOf = async (): Promise<number | undefined> => (await clusters[0].scan({ key: 'kept', ttls: true })).rows[0].ttl
    await clusters[0].set('kept', 'a', { ttl: '1h' })
    expect(await http.status('/v1/kv/kept?keepTtl=true', { method: 'PUT', body: 'b' })).toBe(200)
    await http.json('/v1/txn', { method: 'POST', body: { then: [{ type: 'set', key: 'kept', value: 'c', keepTtl: true }] } })
    expect(await http.status('/v1/kv/kept?keepTtl=true&ttl=5s', { method: 'PUT', body: 'd' })).toBe(400)
    expect([await clusters[0].getText('kept'), await ttlOf()]).toEqual(['c', expect.any(Number)])
    await http.status('/v1/kv/kept', { method: 'PUT', body: 'e' })
    expect(await ttlOf()).toBeUndefined()
  })

  it('are not written by a body with a number that would be rounded', async () => {
    const body = '{"then":[{"type":"increment","key":"rounded","by":1.0000000000000000001}]}'
    expect(await http.status('/v1/txn', { method: 'POST', body, headers: { 'content-type': 'application/json' } })).toBe(400)
    expect(await http.status('/v1/txn', { method: 'POST', body: body.replace('01}', '}'), headers: { 'content-type': 'application/json' } })).toBe(200)
  })

  it('keep to the bounds of an increment, and are compared as counters', async () => {
    const method = 'POST'
    expect(await http.json('/v1/kv/bounded?increment=-2&min=-2', { method })).toMatchObject({ value: -2 })
    const refused = await http.call('/v1/kv/bounded?increment=-1&min=-2', { method, at: 1 })
    expect([refused.status, await refused.text()]).toEqual([409, expect.stringContaining('OutOfBoundsError')])
    expect(await http.status('/v1/kv/bounded?increment=3&max=0', { method, headers: { 'if-match': '*' } })).toBe(409)
    expect(await http.status('/v1/kv/bounded?increment=-1&min=', { method })).toBe(400)
    const body = { compare: [{ key: 'bounded', counter: -2 }], then: [{ type: 'increment', key: 'bounded', max: -1 }] }
    expect(await http.json('/v1/txn', { method, body })).toMatchObject({ succeeded: true, results: [{ value: -1 }] })
    expect(await http.json('/v1/txn', { method, body })).toMatchObject({ succeeded: false })
    expect(await http.status('/v1/txn', { method, body: { then: body.then } })).toBe(409)
  })

  it('are not changed by a write whose body would be ignored, or whose min has no amount', async () => {
    const [method, path] = ['POST', '/v1/kv/bodiless?increment=-1']
    const refused = await http.call(path, { method, body: { min: 0 } })
    expect([refused.status, await refused.text()]).toEqual([400, expect.stringContaining('query parameters increment, min, max, ttl')])
    expect(await http.status('/v1/txn', { method, body: { then: [{ type: 'increment', key: 'bodiless', min: 0 }] } })).toBe(400)
    for (const body of ['', '{}', '{ }\n']) expect(await http.status(path, { method, body })).toBe(200)
    expect(await http.status('/v1/kv/bodiless', { method: 'DELETE', body: { version: 9 } })).toBe(400)
    expect(await clusters[0].getText('bodiless')).toBe('-3')
  })

  it('are incremented, scanned and counted', async () => {
    expect(await http.json('/v1/kv/sum/a?increment=-2', { method: 'POST' })).toMatchObject({ value: -2 })
    const then = [{ type: 'increment', key: 'sum/b', by: 7 }, { type: 'scan', prefix: 'sum/', limit: 1 }, { type: 'count', prefix: 'sum/' }]
    expect(await http.json('/v1/txn', { method: 'POST', body: { then } })).toMatchObject({
      results: [{ value: 7 }, { rows: [{ key: 'sum/a', value: '-2' }], more: true }, { count: 2 }]
    })
    await clusters[0].set('sum/a', 'two')
    expect(await http.status('/v1/kv/sum/a?increment=1', { method: 'POST' })).toBe(400)
  })

  it('change only if the ETag is current', async () => {
    const created = await http.call('/v1/kv/etag', { method: 'PUT', body: '1', headers: { 'if-none-match': '*' } })
    const etag = created.headers.get('etag') ?? ''
    expect(created.status).toBe(200)
    expect(await http.status('/v1/kv/etag', { method: 'PUT', body: '2', headers: { 'if-none-match': '*' } })).toBe(412)
    expect(await http.status('/v1/kv/etag', { headers: { 'if-none-match': etag } })).toBe(304)
    expect(await http.status('/v1/kv/etag', { method: 'PUT', body: '2', headers: { 'if-match': etag }, at: 1 })).toBe(200)
    const late = await http.call('/v1/kv/etag', { method: 'DELETE', headers: { 'if-match': etag } })
    expect([late.status, late.headers.get('etag')]).toEqual([412, (await http.call('/v1/kv/etag')).headers.get('etag')])
    expect(await http.status('/v1/kv/etag', { method: 'PUT', body: '3', headers: { 'if-match': '1' } })).toBe(400)
  })

  it('are listed in pages', async () => {
    for (const n of [1, 2, 3]) await http.call(`/v1/kv/list/${n}`, { method: 'PUT', body: `v${n}` })
    const first = await http.json('/v1/kv?prefix=list/&limit=2&values=true')
    expect(first).toMatchObject({ rows: [{ key: 'list/1', value: 'v1', version: expect.any(Number) }, { key: 'list/2', value: 'v2' }], next: 'list/2' })
    const last = await http.json(`/v1/kv?prefix=list/&limit=2&after=${String(first['next'])}`)
    expect(last['rows']).toEqual([expect.not.objectContaining({ value: 'v3' })])
    expect(last).not.toHaveProperty('next')
  })

  it('change together in a transaction', async () => {
    const move = { compare: [{ key: 'from', value: 'x' }], then: [{ type: 'delete', key: 'from' }, { type: 'set', key: 'to', valueBase64: 'eA==' }], else: [{ type: 'get', key: 'to' }] }
    await http.call('/v1/kv/from', { method: 'PUT', body: 'x' })
    expect(await http.json('/v1/txn', { method: 'POST', body: move })).toMatchObject({ succeeded: true, results: [{ type: 'delete', deleted: 1 }, { type: 'set' }] })
    expect(await http.json('/v1/txn', { method: 'POST', body: move })).toMatchObject({ succeeded: false, results: [{ type: 'get', row: { key: 'to', value: 'x' } }] })
    expect(await http.status('/v1/txn', { method: 'POST', body: { then: [{ type: 'set', key: 'a', value: '1', valueBase64: '' }] } })).toBe(400)
  })

  it('of locks and queues cannot be changed by hand', async () => {
    for (const path of ['/v1/kv/%00lock/x', '/v1/kv?prefix=%00']) expect(await http.status(path)).toBe(400)
    expect(await http.status('/v1/txn', { method: 'POST', body: { then: [{ type: 'deleteRange', prefix: '\0' }] } })).toBe(400)
    for (const [range, status] of [[{ prefix: '' }, 400], [{ all: true, prefix: '\0' }, 400], [{ all: true }, 200]] as const) {
      expect(await http.status('/v1/txn', { method: 'POST', body: { else: [{ type: 'deleteRange', ...range }] } })).toBe(status)
    }
  })

  it('are watched without gaps, also after the connection has moved to another node', async () => {
    const first = await http.events('/v1/watch?prefix=w/')
    expect(await first.next()).toMatchObject({ event: 'ready' })
    await http.call('/v1/txn', { method: 'POST', body: { then: [{ type: 'set', key: 'w/1', value: 'a' }, { type: 'set', key: 'w/2', value: 'b' }] } })
    const seen = await first.next()
    expect(seen).toMatchObject({ event: 'change', data: { changes: [{ type: 'set', key: 'w/1', value: 'a' }, { type: 'set', key: 'w/2' }] } })
    await first.close()
    await http.call('/v1/kv/w/1', { method: 'DELETE' })
    const second = await http.events('/v1/watch?prefix=w/', { at: 2, headers: { 'last-event-id': seen?.id ?? '' } })
    expect(await second.next()).toMatchObject({ event: 'ready', id: seen?.id })
    expect(await second.next()).toMatchObject({ event: 'change', data: { changes: [{ type: 'delete', key: 'w/1' }] } })
    await second.close()
  })
})

describe('a hundred watchers', () => {
  it('of the same keys get all changes in order', async () => {
    const watchers: Events[] = []
    for (let i = 0; i < 100; i++) watchers.push(await http.events('/v1/watch?prefix=many/'))
    const writes = Array.from({ length: 5 }, (_, i) => `many/${i}`)
    for (const key of writes) await clusters[0]?.set(key, 'x')
    const seen = await Promise.all(watchers.map(async watcher => {
      await watcher.next()
      const keys: unknown[] = []
      while (keys.length < writes.length) keys.push((await watcher.next())?.data['changes'])
      await watcher.close()
      return keys
    }))
    expect(seen.every(keys => writes.every((key, i) => (keys[i] as Array<{ key: string }>)[0]?.key === key))).toBe(true)
  })
})

describe('recipes', () => {
  it('a lock has one holder, and outlives the request and the node that gave it', async () => {
    const { lease, token } = await http.json('/v1/locks/job', { method: 'POST', body: { ttl: 60_000 } })
    expect(await http.status('/v1/locks/job', { method: 'POST', at: 1 })).toBe(409)
    expect(await http.json('/v1/locks/job', { at: 2 })).toMatchObject({ holder: { lease, token }, waiting: 0 })
    const next = http.json('/v1/locks/job', { method: 'POST', body: { wait: 30_000 }, at: 1 })
    await expect.poll(async () => (await http.json('/v1/locks/job'))['waiting'], wait).toBe(1)
    const named = { by: expect.stringMatching(/^12D3/), remaining: expect.any(Number) }
    expect(await http.json('/v1/locks/job?waiters=5', { at: 2 })).toMatchObject({ holder: { lease, ...named }, waiters: [named] })
    expect(await http.json(`/v1/leases/${String(lease)}`, { method: 'PUT', at: 2 })).toEqual({ id: lease, ttl: 60_000 })
    expect(await http.status(`/v1/leases/${String(lease)}`, { method: 'DELETE', at: 2 })).toBe(204)
    expect(Number((await next)['token'])).toBeGreaterThan(Number(token))
    expect(await http.status(`/v1/leases/${String(lease)}`, { method: 'PUT' })).toBe(404)
  })

  it('a queue hands its items out at one node, and takes the acknowledgement at another', async () => {
    await http.call('/v1/queues/mail', { method: 'POST', body: 'one' })
    await http.call('/v1/queues/mail', { method: 'POST', body: 'two', at: 1 })
    const { token, items } = await http.json('/v1/queues/mail/take', { method: 'POST', body: { limit: 2 } }) as { token: number, items: Array<{ sequence: number, value: string }> }
    expect(items.map(({ value }) => value)).toEqual(['one', 'two'])
    const [one, two] = items.map(({ sequence }) => sequence)
    expect(await http.json('/v1/queues/mail/ack', { method: 'POST', body: { token, items: [one] }, at: 1 })).toEqual({ items: 1 })
    expect(await http.status('/v1/queues/mail/ack', { method: 'POST', body: { token, items: [one] } })).toBe(409)
    await http.call('/v1/queues/mail/release', { method: 'POST', body: { token, items: [two] }, at: 2 })
    expect(await http.json('/v1/queues/mail')).toMatchObject({ ready: 1, taken: 0, items: [{ sequence: two, value: 'two', attempts: 1 }] })
    expect(await http.json('/v1/queues')).toEqual({ queues: [{ name: 'mail', ready: 1, delayed: 0, taken: 0, dead: 0, paused: false }] })
  })

  it('dead letters are listed, returned and deleted', async () => {
    await clusters[0]?.queue('bad').configure({ maxAttempts: 1 })
    for (const body of ['x', 'y']) await http.call('/v1/queues/bad', { method: 'POST', body })
    const { token, items } = await http.json('/v1/queues/bad/take', { method: 'POST', body: { limit: 2 } }) as { token: number, items: Array<{ sequence: number }> }
    await http.call('/v1/queues/bad/release', { method: 'POST', body: { token, items: items.map(({ sequence }) => sequence) } })
    expect(await http.json('/v1/queues/bad?dead=true')).toMatchObject({ dead: 2, items: [{ value: 'x' }, { value: 'y' }] })
    expect(await http.status(`/v1/queues/bad/dead/${items[0]?.sequence ?? ''}`, { method: 'DELETE' })).toBe(204)
    expect(await http.json('/v1/queues/bad/redrive', { method: 'POST' })).toEqual({ redriven: 1 })
  })

  it('cron jobs, configuration and events', async () => {
    const job = { schedule: { every: 60_000 }, delivery: 'at-least-once', data: 'input' }
    expect(await http.json('/v1/cron/report', { method: 'PUT', body: job })).toMatchObject({ ...job, name: 'report', paused: false })
    expect(await http.json('/v1/cron/report/pause', { method: 'POST', at: 1 })).toMatchObject({ paused: true })
    expect(await http.json('/v1/cron/report')).toMatchObject({ runs: [], paused: true })
    await http.json('/v1/cron/report', { method: 'PUT', body: { ...job, timeout: '5s', history: 3, retries: { max: 1, backoff: 7 } } })
    const removed = await http.json('/v1/cron/report', { method: 'PUT', body: { ...job, timeout: null, data: null, retries: { max: null } } })
    expect(removed).toMatchObject({ data: '', history: 3, retries: { max: 5, backoff: 7 } })
    expect(removed).not.toHaveProperty('timeout')
    expect(await http.json('/v1/cron/report/rewind', { method: 'POST', at: 1 })).toMatchObject({ name: 'report' })
    expect(await http.status('/v1/cron/report', { method: 'DELETE' })).toBe(204)
    expect(await http.status('/v1/cron/report')).toBe(404)

    expect(await http.json('/v1/config/shop/tax/de', { method: 'PUT', body: '19' })).toMatchObject({ version: 1 })
    expect(await http.status('/v1/config/shop/tax/de', { method: 'PUT', body: '16' })).toBe(409)
    expect(await http.json('/v1/config/shop/tax/de', { method: 'PUT', body: '16', headers: { 'if-match': '"1"' } })).toMatchObject({ version: 2 })
    for (const method of ['PUT', 'DELETE']) expect(await http.status('/v1/config/shop/tax/de', { method, headers: { 'if-match': '"1"' } })).toBe(412)
    expect(await http.json('/v1/config/shop/tax/de?version=1', { at: 2 })).toMatchObject({ value: '19' })

    const live = await http.events('/v1/events', { headers: { accept: 'text/event-stream' }, at: 1 })
    expect(await live.next()).toMatchObject({ event: 'ready' })
    const { index } = await http.json('/v1/events', { method: 'POST', body: 'goal' })
    expect(await live.next()).toMatchObject({ event: 'event', id: String(index), data: { event: 'goal' } })
    expect(await http.json('/v1/events?live=true', { method: 'POST', body: 'cheer' })).toEqual({ listeners: 1 })
    expect(await live.next()).toMatchObject({ event: 'live', data: { event: 'cheer' } })
    await live.close()
    expect(await http.json('/v1/events', { at: 2 })).toEqual({ events: [{ index, event: 'goal' }] })
    await http.json('/v1/events', { method: 'POST', body: 'foul' })
    expect(await http.json('/v1/events?limit=1')).toEqual({ events: [{ index, event: 'goal' }], more: true })
  })
})

describe('members', () => {
  it('hand over the leadership, and change only for the operator of a gateway that allows it', async () => {
    const { members } = await http.json('/v1/members') as { members: Array<{ peer: string, leader: boolean }> }
    expect(members).toHaveLength(3)
    const next = members.find(({ leader }) => !leader)?.peer
    expect(await http.status('/v1/leader', { method: 'POST', body: { peer: next } })).toBe(204)
    await expect.poll(async () => (await http.json('/v1/members') as { members: Array<{ peer: string, leader: boolean }> }).members.find(({ leader }) => leader)?.peer, wait).toBe(next)
    expect(await http.status(`/v1/members/${next ?? ''}`, { method: 'DELETE' })).toBe(409)
    await using plain = await serveHttp(nodes[0] as RaftNode, { secret: false })
    expect((await fetch(`${plain.url}/v1/leader`, { method: 'POST' })).status).toBe(403)
  })
})

describe('an access token', () => {
  it('is valid at all members, and ends its streams there when it is revoked', async () => {
    const { token, id } = await http.json('/v1/tokens', { method: 'POST', body: { label: 'ci' } }) as { token: string, id: string }
    // Another node may hear of the new role a moment later.
    await expect.poll(async () => await http.status('/v1/kv/ci', { method: 'PUT', body: 'x', token, at: 1 }), wait).toBe(200)
    const watch = await http.events('/v1/watch', { token, at: 1 })
    await watch.next()
    expect(await http.status(`/v1/tokens/${id}`, { method: 'DELETE' })).toBe(204)
    expect(await watch.next()).toBeUndefined()
    expect(await http.status('/v1/kv/ci', { token, at: 1 })).toBe(401)
  })
})

/** The functions of a generated client that the test calls. */
interface GeneratedClient {
  readonly defaults: { baseUrl: string, headers: Record<string, string> }
  putKvKey: (key: string, body: Blob, options?: { ifMatch: string }) => Promise<{ status: number, data: { revision: number } }>
  getKvKey: (key: string) => Promise<{ status: number, data: { value: string, modRevision: number } }>
  postQueuesNameTake: (name: string, body: object) => Promise<{ data: { items: Array<{ value: string }> } }>
  postQueuesName: (name: string, body: Blob) => Promise<{ status: number }>
}

describe('a client that is generated from the description of the API', () => {
  it('reads, writes and takes items', async () => {
    const url = servers[0]?.url ?? ''
    // Inside of the repository, so that the client finds its library.
    const folder = fileURLToPath(new URL('../../dist/', import.meta.url))
    await mkdir(folder, { recursive: true })
    const file = join(await mkdtemp(join(folder, 'client-')), 'client.ts')
    await writeFile(file, await generateSource(`${url}/openapi.json`))
    const client = await import(file) as GeneratedClient
    Object.assign(client.defaults, { baseUrl: url, headers: { authorization: `Bearer ${SECRET}` } })

    const { data: { revision } } = await client.putKvKey('a/b c', new Blob(['hello']))
    expect(await client.getKvKey('a/b c')).toMatchObject({ status: 200, data: { value: 'hello', modRevision: revision } })
    expect(await client.putKvKey('a/b c', new Blob(['late']), { ifMatch: '"1"' })).toMatchObject({ status: 412 })
    await client.postQueuesName('letters', new Blob(['Dear Ada']))
    expect(await client.postQueuesNameTake('letters', {})).toMatchObject({ data: { items: [{ value: 'Dear Ada' }] } })
    await rm(join(file, '..'), { recursive: true })
  })
})

/** Calls every route of the gateway on both kinds of node, and compares the responses. */
import { expect, it, vi } from 'vitest'
import { endpoints } from '../../src/addons/gateway/endpoints/index.js'
import { HttpCaller } from '../support/http-caller.js'
import { ALONE, Nodes, SECRET, WAIT } from './kinds.js'
import type { Kind } from '../../test/docs/either-kind.js'
import type { Init } from '../support/http-caller.js'

const NS = '/raft/shop'

/** Keeps the names and types of a value. Ids, times and counts differ from run to run. */
function shapeOf (value: unknown): unknown {
  if (Array.isArray(value)) return [...new Set(value.map(item => JSON.stringify(shapeOf(item))))].sort()
  if (typeof value !== 'object' || value === null) return typeof value === 'boolean' ? value : typeof value
  return Object.fromEntries(Object.keys(value).filter(name => !UNSTEADY.includes(name)).sort().map(name => [name, shapeOf(Reflect.get(value, name))]))
}

/** Fields that depend on the load of the machine, or on the order of two events. */
const UNSTEADY = ['late', 'diskStalled', 'events', 'quiesced']

/** Records the responses of one gateway. */
class Tour {
  readonly responses: unknown[] = []
  readonly requests: string[] = []

  constructor (private readonly http: HttpCaller) {}

  /** `status`: 200 stands for any success. `request`: a method and a path. */
  async call (status: number, request: string, body?: Init['body'], init: Init = {}): Promise<Record<string, never>> {
    const [method, path] = request.split(' ')
    const response = await this.http.call(path, { method, body, ...init })
    const text = await response.text()
    expect(response.ok ? 200 : response.status, `${request}: ${text}`).toBe(status)
    const type = response.headers.get('content-type')
    const json = type?.startsWith('application/json') === true ? JSON.parse(text) : undefined
    this.note(request, { status: response.status, type, etag: response.headers.has('etag'), error: json?.error?.name, body: shapeOf(json) })
    return json
  }

  async firstEvent (path: string, cause?: () => Promise<unknown>): Promise<void> {
    const events = await this.http.events(path, { headers: { accept: 'text/event-stream' } })
    await cause?.()
    const { event, data } = await events.next() ?? expect.unreachable()
    this.note(`GET ${path}`, { event, body: shapeOf(data) })
    await events.close()
  }

  /** Records the names and labels of all time series. */
  async metrics (): Promise<void> {
    const read = async (): Promise<string> => await (await this.http.call('/metrics')).text()
    await vi.waitFor(async () => { expect(await read()).toMatch(/^raft_queue_items\{[^]*^raft_cron_workers\{/m) }, WAIT)
    const series = [...(await read()).matchAll(/^(?!raft_late)(\w+(?:\{.*\})?) \S+$/mg)].map(([, name]) => name.replaceAll(/12D3\w+/g, 'peer'))
    this.note('GET /metrics', [...new Set(series)].sort())
  }

  private note (request: string, response: unknown): void {
    this.requests.push(request.split('?')[0])
    this.responses.push([request.replaceAll(/\/(12D3\w+|\d+|tokens\/.*)/g, '/…'), response])
  }
}

async function useKeys (tour: Tour): Promise<void> {
  await tour.firstEvent('/v1/watch?prefix=a&revision=1', async () => await tour.call(200, 'PUT /v1/kv/a', 'one'))
  await tour.call(200, 'GET /v1/kv/a')
  await tour.call(200, 'GET /v1/kv/a?consistency=stale')
  await tour.call(412, 'PUT /v1/kv/a', 'two', { headers: { 'if-none-match': '*' } })
  await tour.call(413, 'PUT /v1/kv/large', new Uint8Array(3 << 20))
  await tour.call(200, 'POST /v1/kv/count?increment=2')
  await tour.call(200, 'PATCH /v1/kv/count?ttl=1h')
  await tour.call(200, 'GET /v1/kv/count?ttls=true', undefined, { headers: { accept: 'application/json' } })
  await tour.call(200, 'GET /v1/kv?values=true&ttls=true')
  await tour.call(200, 'POST /v1/txn', { compare: [{ key: 'a', exists: true }], then: [{ type: 'get', key: 'a' }, { type: 'delete', key: 'count' }] })
  await tour.call(200, 'DELETE /v1/kv/a')
  await tour.call(404, 'GET /v1/kv/a')
  await tour.call(200, 'PUT /v1/config/web/color', 'red', { headers: { 'if-none-match': '*' } })
  await tour.call(412, 'PUT /v1/config/web/color', 'blue', { headers: { 'if-none-match': '*' } })
  await tour.call(200, 'GET /v1/config/web/color')
  await tour.call(200, 'GET /v1/config/web')
  await tour.call(200, 'GET /v1/config')
  await tour.call(200, 'GET /v1/logs')
  await tour.call(200, 'DELETE /v1/config/web/color', undefined, { headers: { 'if-match': '"1"' } })
  await tour.firstEvent('/v1/events?after=0', async () => await tour.call(200, 'POST /v1/events', 'paid'))
}

async function useLocks (tour: Tour): Promise<void> {
  const { lease } = await tour.call(200, 'POST /v1/locks/backup', { ttl: '60s' })
  expect(await tour.call(409, 'POST /v1/locks/backup', { ttl: '60s' })).toMatchObject({ error: { name: 'LockedError', code: 'NOT_FREE' } })
  await tour.call(200, 'GET /v1/locks')
  await tour.call(200, 'GET /v1/locks/backup')
  await tour.call(200, `PUT /v1/leases/${lease}`)
  await tour.call(200, `DELETE /v1/leases/${lease}`)
  await tour.call(404, `PUT /v1/leases/${lease}`)
  await tour.call(200, 'POST /v1/leases', { ttl: '60s' })
}

async function useWork (tour: Tour): Promise<void> {
  const post = async (path: string, body?: Init['body']) => await tour.call(200, `POST /v1/queues/mail${path}`, body)
  await post('/keep', { count: 10 })
  await post('/limits', { concurrency: 10 })
  await post('?id=first', 'one')
  await post('/batch', { items: ['two', 'three', 'four', 'five'].map(value => ({ value, id: value })) })
  const { token, items } = await post('/take', { limit: 4, visibility: '60s' })
  const [done, released, retried, dead] = (items as Array<{ sequence: number }>).map(({ sequence }) => sequence)
  await post('/progress', { token, item: done, progress: 50 })
  await post('/ack', { token, items: [done], result: 'sent' })
  await post('/release', { token, items: [released] })
  for (const item of [retried, dead]) await post('/fail', { token, item, error: 'no such address', final: true })
  await tour.call(200, 'GET /v1/queues')
  await tour.call(200, 'GET /v1/queues/mail?state=dead')
  await tour.call(200, 'GET /v1/queues/mail/item?id=first')

  await tour.call(200, 'PUT /v1/cron/report', { schedule: '0 0 1 1 *', delivery: 'at-least-once' })
  for (const action of ['trigger', 'pause', 'resume', 'rewind']) await tour.call(200, `POST /v1/cron/report/${action}`)
  await tour.call(200, 'GET /v1/cron')
  await tour.call(200, 'GET /v1/cron/report')
  await tour.metrics()
  await tour.call(200, 'DELETE /v1/cron/report')

  await post(`/dead/${retried}/retry`)
  await tour.call(200, `DELETE /v1/queues/mail/dead/${dead}`)
  await tour.call(200, `DELETE /v1/queues/mail/done/${done}`)
  await post('/remove', { item: 'five' })
  await post('?id=later&delay=1h', 'six')
  await post('/promote', { item: 'later' })
  await post('/keep-dead', { count: 10 })
  await tour.call(200, 'PATCH /v1/queues/mail/keep-dead', { count: { from: 10, to: 20 } })
  await tour.call(200, 'PATCH /v1/queues/mail/keep', { age: { from: null, to: '1d' } })
  await tour.call(200, 'DELETE /v1/queues/mail/keep-dead')
  for (const action of ['redrive', 'promote-all', 'pause', 'resume', 'purge']) await post(`/${action}`)
  await tour.call(200, 'DELETE /v1/queues/mail/keep')
  await tour.call(200, 'DELETE /v1/queues/mail')
}

async function administer (tour: Tour, self: string, stranger: string): Promise<void> {
  for (const path of ['/health', '/ready', '/v1/status', '/v1/members', '/']) await tour.call(200, `GET ${path}`)
  await tour.firstEvent('/v1/mesh')
  await tour.call(503, 'GET /safe-to-stop')
  await tour.call(200, 'POST /v1/session', { secret: SECRET })
  await tour.call(200, 'DELETE /v1/session')
  await tour.call(200, 'POST /v1/compact')
  await tour.call(200, `PUT /v1/members/${self}`, { voter: true })
  await tour.call(409, `DELETE /v1/members/${stranger}`)
  await tour.call(400, 'POST /v1/leader', { peer: self })

  const { token, id } = await tour.call(200, 'POST /v1/tokens', { label: 'billing', roles: [{ role: 'write', prefix: 'bills/' }] })
  await tour.call(200, 'PUT /v1/kv/bills/1', 'x', { token })
  await tour.call(403, 'PUT /v1/kv/other', 'x', { token })
  await tour.call(200, 'GET /v1/tokens')
  await tour.call(200, `DELETE /v1/tokens/${id}`)
  await tour.call(401, 'PUT /v1/kv/bills/1', 'x', { token })

  await tour.call(200, 'PUT /v1/quota', { keys: 1 })
  await tour.call(507, 'PUT /v1/kv/more', 'x')
  await tour.call(200, 'GET /v1/quota')
  await tour.call(200, 'DELETE /v1/quota')

  // This node has no pool. pools.test.ts uses one.
  for (const { method, path } of endpoints.filter(({ path }) => path.startsWith('/v1/pool'))) {
    await tour.call(404, `${method} ${path.replace(/\{\w+\}/, 'anna')}`, path.endsWith('recover') ? { missingStayOff: true } : undefined)
  }
  await tour.call(200, `DELETE /v1/namespace?confirm=${NS}`)
}

async function takeTour (kind: Kind, way: 'mounted' | 'serveHttp'): Promise<Tour> {
  await using nodes = await Nodes.create()
  const node = await nodes.add(kind, 'a')
  await (await node.join(NS, ALONE)).ready()
  const options = { namespaces: [NS], secret: SECRET }
  const server = way === 'mounted' ? undefined : await node.serveHttp(options)
  const http = server === undefined ? await nodes.mount(node, options) : new HttpCaller(() => [server.url], SECRET)
  const tour = new Tour(http)
  for (const part of [useKeys, useLocks, useWork]) await part(tour)
  await administer(tour, node.peerId.toString(), '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA')
  // A namespace that is deleted is not expected any more.
  await vi.waitFor(async () => { expect([await http.status(`/v1/kv/a?ns=${NS}`), await http.status('/ready')]).toEqual([404, 200]) }, WAIT)
  return tour
}

it('answers every route alike for both kinds of node', async () => {
  const [expected, ...others] = await Promise.all([takeTour('createNode', 'serveHttp'), takeTour('spawnNode', 'mounted'), takeTour('spawnNode', 'serveHttp')])
  for (const { responses } of others) expect(responses).toEqual(expected.responses)
  const unvisited = endpoints.map(({ method, path }) => `${method} ${path}`).filter(route => {
    const pattern = new RegExp(`^${route.replaceAll(/\{\w+\*\}/g, '.+').replaceAll(/\{\w+\}/g, '[^/]+')}$`)
    return !expected.requests.some(request => pattern.test(request))
  })
  expect(unvisited).toEqual([])
})

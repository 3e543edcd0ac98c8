import { once } from 'node:events'
import { request as httpRequest } from 'node:http'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { endpoints } from '../../src/addons/gateway/endpoints/index.js'
import { gateway, serveHttp } from '../../src/addons/gateway/index.js'
import { HttpCaller } from '../support/http-caller.js'
import { LocalNodes } from '../support/local-nodes.js'
import { listen, mounts } from '../support/mounted-gateway.js'
import type { Gateway } from '../../src/addons/gateway/index.js'
import type { Cluster, RaftNode } from '../../src/index.js'
import type { TestServer } from '../support/mounted-gateway.js'

const NS = '/raft/rfc'
const SECRET = 'the secret of the gateway in this test'

let nodes: LocalNodes
let node: RaftNode
let cluster: Cluster
let web: Gateway

beforeAll(async () => {
  nodes = await LocalNodes.start(['a'])
  node = nodes.all[0]
  cluster = await node.join(NS, { bootstrap: { mode: 'force' } })
  await cluster.set('1', '1')
  await cluster.config('1').create('1', 'first')
  await cluster.cron.add({ name: '1', schedule: '0 0 1 1 *', delivery: 'at-most-once' })
  web = gateway(node, { secret: SECRET })
})
afterAll(async () => {
  web.close()
  await nodes[Symbol.asyncDispose]()
})

/** The parameters that routes require. */
const queries: Readonly<Record<string, string>> = {
  'POST /v1/kv/{key*}': '?increment=1', 'PATCH /v1/kv/{key*}': '?ttl=1h', 'DELETE /v1/namespace': `?confirm=${NS}`
}
/** The routes that may create their target. */
const creating = ['PUT /v1/cron/{name}', 'PUT /v1/members/{peer}', 'PUT /v1/pool/namespaces/{name}']

/** All routes, so a new one is tested too. Every parameter in a path is 1. */
const routes = [
  ...endpoints,
  ...(['POST', 'DELETE'] as const).map(method => ({ method, path: '/v1/session' })),
  ...['/', '/app.js', '/openapi.json', '/health', '/ready'].map(path => ({ method: 'GET', path }))
].map(({ method, path }) => {
  const name = `${method} ${path}`
  return { name, method, url: path.replace(/\{.+?\}/g, '1') + (queries[name] ?? '') }
})
const writes = routes.filter(({ method }) => method !== 'GET')

it.each([
  ['no login', {}, [401]],
  ['too large a body', { authorization: `Bearer ${SECRET}`, 'content-length': 2 ** 30 }, [413]],
  ['a login', { authorization: `Bearer ${SECRET}` }, [100, 200]]
])('asks for a body only if it will read it: %s', async (_, headers, expected) => {
  await using server = await serveHttp(node, { secret: SECRET })
  const sent = httpRequest(`${server.url}/v1/kv/1`, { method: 'PUT', headers: { expect: '100-continue', 'content-length': 1, ...headers } })
  const statuses: number[] = []
  sent.on('continue', () => {
    statuses.push(100)
    sent.end('1')
  })
  const [{ statusCode }] = await once(sent, 'response') as [{ statusCode: number }]
  sent.destroy()
  expect([...statuses, statusCode]).toEqual(expected)
})

it('accepts a time with a space and a short offset', async () => {
  await using server = await serveHttp(node, { secret: SECRET })
  const year = new Date().getFullYear() + 2
  const at = `${year}-01-01 09:30:00+0100`
  const headers = { authorization: `Bearer ${SECRET}`, 'content-type': 'application/json' }
  await fetch(`${server.url}/v1/cron/timed`, { method: 'PUT', headers, body: JSON.stringify({ schedule: { at }, delivery: 'at-most-once' }) })
  expect((await cluster.cron.get('timed'))?.schedule).toEqual({ at: new Date(`${year}-01-01T08:30:00Z`) })
  await fetch(`${server.url}/v1/queues/timed?at=${encodeURIComponent(at)}`, { method: 'POST', headers, body: '1' })
  expect(await cluster.queue('timed').counts()).toMatchObject({ delayed: 1 })
})

it('does not claim that a push cannot create its queue', async () => {
  await using server = await serveHttp(node, { secret: false })
  const response = await fetch(`${server.url}/v1/queues/new`, { method: 'POST', headers: { 'If-None-Match': '*' }, body: 'item' })
  expect([response.status, await response.text()]).toEqual([412, expect.stringContaining('does not support If-None-Match')])
})

describe.each(Object.entries(mounts))('a gateway that is mounted by its %s', (kind, mount) => {
  let server: TestServer
  const http = new HttpCaller(() => [server.url], SECRET)
  beforeAll(async () => { server = await listen(mount(web, '')) })
  afterAll(async () => { await server[Symbol.asyncDispose]() })

  const message = (line: string, headers = '', body = ''): string => {
    return `${line} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ${SECRET}\r\nContent-Length: ${body.length}\r\n${headers}\r\n${body}`
  }
  const LAST = 'Connection: close\r\n'
  const statusesOf = (text: string): number[] => [...text.matchAll(/HTTP\/1\.1 (\d{3})/g)].map(([, status]) => Number(status))

  it.each([
    ['if-match', '"999999"', 412], ['if-match', 'W/"1"', 412], ['if-none-match', '*', 412], ['if-match', 'no tag', 400], ['if-none-match', 'no tag', 400]
  ])('changes nothing on any route with %s: %s', async (header, value, status) => {
    const before = await cluster.scan()
    for (const { name, method, url } of writes.filter(({ name }) => value !== '*' || !creating.includes(name))) {
      const response = await http.call(url, { method, headers: { [header]: value } })
      const { error } = await response.json() as { error?: { message: string } }
      expect(response.status, `${name}: ${error?.message}`).toBe(status)
      expect(error?.message, name).toMatch(/nothing was|must be \*/)
    }
    expect((await cluster.scan()).rows).toEqual(before.rows)
  })

  it('judges the conditions of every read that succeeds', async () => {
    for (const { name, url } of routes.filter(({ method }) => method === 'GET')) {
      const conditions = [{}, { 'if-match': '*' }, { 'if-none-match': '"999999"' }, { 'if-match': '"999999"' }, { 'if-none-match': '*' }]
      const [plain, ...statuses] = await Promise.all(conditions.map(async headers => {
        return await http.status(url, { method: 'HEAD', headers: headers as Record<string, string> })
      }))
      expect(statuses, name).toEqual(plain === 200 ? [200, 200, 412, 304] : [plain, plain, plain, plain])
    }
  })

  it('carries out a write without an ETag whose conditions hold', async () => {
    const conditions = { 'if-match': '*', 'if-none-match': '"7"', 'if-unmodified-since': 'Sat, 01 Jan 2000 00:00:00 GMT' }
    const { id } = await http.json('/v1/leases', { method: 'POST', body: { ttl: 60_000 }, headers: conditions })
    expect(await http.status(`/v1/leases/${id as number}`, { method: 'PUT', headers: conditions })).toBe(200)
    expect(await http.status(`/v1/leases/${id as number}`, { method: 'DELETE', headers: conditions })).toBe(204)
  })

  it('judges * by whether the target of a PUT exists', async () => {
    const put = async (path: string, header: string, body: object): Promise<number> => await http.status(path, { method: 'PUT', body, headers: { [header]: '*' } })
    const statuses: number[] = []
    for (const header of ['if-match', 'if-none-match', 'if-none-match', 'if-match']) statuses.push(await put(`/v1/cron/${kind}`, header, { schedule: '0 0 1 1 *', delivery: 'at-most-once' }))
    expect(statuses).toEqual([412, 200, 412, 200])
    const self = `/v1/members/${cluster.members()[0].peer.toString()}`
    expect([await put(self, 'if-none-match', {}), await put(self, 'if-match', {})]).toEqual([412, 204])
  })

  it('asks for the secret before it judges a condition', async () => {
    expect(await http.status('/v1/queues/1', { method: 'DELETE', token: '', headers: { 'if-match': '"1"' } })).toBe(401)
  })

  it('lets one of several increments with the same ETag win', async () => {
    const path = `/v1/kv/stock-${kind}`
    const created = await http.call(`${path}?increment=1`, { method: 'POST', headers: { 'if-none-match': '*' } })
    const headers = { 'if-match': created.headers.get('etag') ?? '' }
    const responses = await Promise.all([1, 2, 3].map(async () => await http.call(`${path}?increment=-1`, { method: 'POST', headers })))
    const stock = await http.call(path)
    expect(await stock.text()).toBe('0')
    expect(responses.map(({ status }) => status).sort((a, b) => a - b)).toEqual([200, 412, 412])
    expect(new Set(responses.map(response => response.headers.get('etag')))).toEqual(new Set([stock.headers.get('etag')]))
    expect(await responses.find(({ ok }) => ok)?.json()).toMatchObject({ value: 0 })
  })

  it('refuses a part of a value in every PUT', async () => {
    for (const { name, method, url } of writes.filter(route => route.method === 'PUT')) {
      const response = await http.call(url, { method, body: '{}', headers: { 'content-range': 'bytes 0-1/9' } })
      expect([response.status, await response.text()], name).toEqual([400, expect.stringContaining('Content-Range')])
    }
  })

  it('refuses a compressed body on every route that reads one', async () => {
    const reading = ['POST /v1/session', ...endpoints.filter(({ body }) => body !== undefined).map(({ method, path }) => `${method} ${path}`)]
    for (const { name, method, url } of writes.filter(route => reading.includes(route.name))) {
      const response = await http.call(url, { method, body: gzipSync('{}'), headers: { 'content-encoding': 'gzip' } })
      expect([response.status, response.headers.get('accept-encoding')], name).toEqual([415, 'identity'])
    }
    const chunked = message('PUT /v1/kv/1', LAST).replace('Content-Length: 0', 'Transfer-Encoding: gzip, chunked')
    expect(statusesOf(await http.raw(`${chunked}1\r\nx\r\n0\r\n\r\n`))).toEqual([501])
    expect(await cluster.getText('1')).toBe('1')
    for (const coding of ['identity', 'UTF-8']) {
      expect(await http.status('/v1/kv/plain', { method: 'PUT', body: 'x', headers: { 'content-encoding': coding } })).toBe(200)
    }
  })

  it('carries out pipelined requests in their order', async () => {
    const path = `/v1/kv/piped-${kind}`
    const rounds = ['first', 'second', 'x'.repeat(200_000)].flatMap(value => [message(`PUT ${path}`, '', `<${value}>`), message(`GET ${path}`)])
    const text = await http.raw([...rounds, message('PUT /none'), message(`DELETE ${path}`), message(`GET ${path}`, LAST)].join(''))
    expect(statusesOf(text)).toEqual([200, 200, 200, 200, 200, 200, 404, 200, 404])
    expect(text.match(/<\w+>/g)?.map(value => value.slice(1, 4))).toEqual(['fir', 'sec', 'xxx'])
  })

  it('refuses two Host lines on every route, and believes the host in a whole URL', async () => {
    const text = await http.raw(routes.map(({ method, url }) => message(`${method} ${url}`, 'hOST: localhost\r\n')).join('') + message('GET /health', LAST))
    expect(statusesOf(text)).toEqual([...routes.map(() => 400), 200])
    expect(text.match(/more than one Host/g)).toHaveLength(routes.length)
    await using open = gateway(node, { secret: false })
    await using other = await listen(mount(open, ''))
    const ask = async (host: string): Promise<number[]> => {
      return statusesOf(await new HttpCaller(() => [other.url], '').raw(`GET http://${host}/v1/status HTTP/1.1\r\nHost: localhost\r\n${LAST}\r\n`))
    }
    expect([await ask('localhost'), await ask('other.invalid')]).toEqual([[200], [421]])
  })

  if (kind === 'listener') it('answers a health check of HTTP/1.0, which has no Host', async () => {
    expect(statusesOf(await http.raw('GET /health HTTP/1.0\r\n\r\n'))).toEqual([200])
  })
})

it('takes an empty parameter of a read as absent, and a wrong one as an error', async () => {
  await using server = await serveHttp(node, { secret: false })
  const status = async (query: string): Promise<number> => (await fetch(`${server.url}/v1/events?${query}`)).status
  expect([await status('after='), await status('after=x')]).toEqual([200, 400])
})

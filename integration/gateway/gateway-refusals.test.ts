import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { connect as connectTls } from 'node:tls'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { gateway, serveHttp } from '../../src/addons/gateway/index.js'
import { LINGER } from '../../src/addons/gateway/linger.js'
import { systemClock } from '../../src/base/async/clock.js'
import { LocalNodes } from '../support/local-nodes.js'
import { listen, mounts } from '../support/mounted-gateway.js'
import type { Socket } from 'node:net'

const SECRET = 'the secret of the gateway in this test'
const LOGIN = `Authorization: Bearer ${SECRET}`
const OPTIONS = { secret: SECRET, limits: { body: 1 << 20 } }
/** More than the buffers of a connection hold. */
const BODY = Buffer.alloc(24 << 20)
const SIZED = `Content-Length: ${BODY.length}`
const [ca, cert, key] = ['ca.crt', 'node.crt', 'node.key'].map(name => readFileSync(`test/fixtures/certificates/${name}`))

const stack = new AsyncDisposableStack()
const urls: Record<string, string> = {}

beforeAll(async () => {
  const [node] = stack.use(await LocalNodes.start(['a'])).all
  await (await node.join('/raft/refusals', { bootstrap: { mode: 'force' } })).waitForLeader()
  const web = stack.use(gateway(node, OPTIONS))
  urls.http = stack.use(await serveHttp(node, OPTIONS)).url
  urls.https = stack.use(await serveHttp(node, { ...OPTIONS, tls: { cert, key } })).url
  urls.starting = stack.use(await serveHttp(node, { ...OPTIONS, namespaces: ['/raft/later'] })).url
  urls.strict = stack.use(await serveHttp(node, { ...OPTIONS, admin: false, limits: { failedLogins: 1 } })).url
  urls.metrics = stack.use(await serveHttp(node, { metricsOnly: true })).url
  for (const [name, mount] of Object.entries(mounts)) urls[name] = stack.use(await listen(mount(web, ''))).url
})
afterAll(async () => { await stack.disposeAsync() })

function open (server: string): Socket {
  const to = { host: '127.0.0.1', port: Number(new URL(urls[server]).port) }
  return server === 'https' ? connectTls({ ...to, ca, checkServerIdentity: () => undefined }) : connect(to)
}

const head = (path: string, ...headers: string[]): string => [`PUT ${path} HTTP/1.1`, 'Host: localhost', ...headers, '', ''].join('\r\n')

/** Writes everything before it reads, as Python's clients do. Returns the statuses of the responses. */
async function statusesOf (server: string, ...parts: Array<string | Buffer>): Promise<number[]> {
  const socket = open(server)
  for (const part of parts) {
    await new Promise<void>((resolve, reject) => { socket.once('error', reject).write(part, error => { if (error) reject(error); else resolve() }) })
  }
  return [...(await text(socket)).matchAll(/HTTP\/1.1 (\d+)/g)].map(([, status]) => Number(status))
}

describe.each(['http', 'https', 'listener', 'fetch'])('a client that sends its whole body first (%s)', server => {
  it.each([
    [413, '/v1/kv/k', [LOGIN]], [401, '/v1/kv/k', []], [404, '/none', []], [400, '/v1/kv/k', [LOGIN, 'Content-Range: bytes 0-1/2']]
  ])('gets the status %i', async (status, path, headers) => {
    expect(await statusesOf(server, head(path, ...headers, SIZED, 'Connection: close'), BODY)).toEqual([status])
  })

  it('gets 413 in the middle of a chunked body', async () => {
    const start = `${head('/v1/kv/k', LOGIN, 'Transfer-Encoding: chunked')}${BODY.length.toString(16)}\r\n`
    expect(await statusesOf(server, start, BODY, '\r\n0\r\n\r\n')).toEqual([413])
  })

  it('can use its connection again after 401', async () => {
    const next = `${head('/v1/kv/k', LOGIN, 'Content-Length: 1', 'Connection: close')}v`
    expect(await statusesOf(server, head('/v1/kv/k', SIZED), BODY, next)).toEqual([401, 200])
  })
})

it('a client that does not wait for "100 Continue" gets only the refusal', async () => {
  expect(await statusesOf('http', head('/v1/kv/k', SIZED, 'Expect: 100-continue'), BODY)).toEqual([401])
})

it('a client with a large body learns of a missing right, of a start and of too many wrong secrets', async () => {
  const send = async (server: string, login: string, path = '/v1/kv/k'): Promise<number[]> => {
    return await statusesOf(server, head(path, login, SIZED, 'Connection: close'), BODY)
  }
  expect(await send('strict', LOGIN, '/v1/members/a')).toEqual([403])
  expect(await send('starting', LOGIN)).toEqual([503])
  // The first wrong secret of each minute gets 401.
  await expect.poll(async () => await send('strict', `${LOGIN}!`), { timeout: 30_000 }).toEqual([429])
})

it.each([
  ['InvalidArgumentError', '?ttl=0', {}], ['ConflictError', '', { 'if-match': '"999"' }], ['UnknownNamespaceError', '?ns=/raft/none', {}]
])('a write that fails with %s is known not to have happened', async (name, query, headers) => {
  const init = { method: 'PUT', headers: { authorization: `Bearer ${SECRET}`, ...headers }, body: 'v' }
  expect(await (await fetch(`${urls.http}/v1/kv/k${query}`, init)).json()).toMatchObject({ error: { name, outcome: 'refused' } })
})

it('the port for metrics refuses a large body readably', async () => {
  expect(await statusesOf('metrics', head('/metrics', SIZED), BODY)).toEqual([405])
})

describe('a refused client is cut off', () => {
  const ENDLESS = head('/v1/kv/k', LOGIN, `Content-Length: ${2 ** 50}`)

  it('if it sends nothing more, and has its response before that', async () => {
    expect(await statusesOf('http', ENDLESS)).toEqual([413])
  })

  it('if it sends too much', async () => {
    let sent = 0
    await expect(pipeline(function * () {
      yield ENDLESS
      for (; sent < 2 * LINGER.bytes; sent += BODY.length) yield BODY
    }, open('http'))).rejects.toThrow(/EPIPE|ECONNRESET/)
    expect(sent).toBeGreaterThan(LINGER.bytes / 2)
  })

  it('if it sends for too long', async () => {
    const socket = open('http').on('error', () => { /* the server may reset the connection */ })
    socket.write(ENDLESS)
    await once(socket, 'data')
    const now = systemClock.now.bind(systemClock)
    using faults = new DisposableStack()
    faults.use(vi.spyOn(systemClock, 'now').mockImplementation(() => now() + LINGER.ms))
    faults.use(setInterval(() => socket.write('x'), 10))
    await new Promise(resolve => socket.on('close', resolve))
  })
})

import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { gateway } from '../../src/addons/gateway/index.js'
import { HttpCaller } from '../support/http-caller.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { Cluster, RaftNode } from '../../src/index.js'
import type { Gateway } from '../../src/addons/gateway/index.js'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'

const SECRET = 'the secret of the gateway in this test'

let nodes: LocalNodes
let node: RaftNode
let cluster: Cluster
let web: Gateway
let server: Server
let port: number
/** The server holds requests back until this many have come, and then passes them to the gateway in one turn. */
let together = 1
const http = new HttpCaller(() => [`http://127.0.0.1:${port}`], SECRET)

beforeAll(async () => {
  nodes = await LocalNodes.start(['a'])
  node = nodes.all[0]
  cluster = await node.join('/raft/sharing', { bootstrap: { mode: 'force' } })
  await cluster.waitForLeader()
  web = gateway(node, { secret: SECRET, limits: { body: 1_000 } })
  const held: Array<[IncomingMessage, ServerResponse]> = []
  server = createServer((request, response) => {
    if (held.push([request, response]) < together) return
    together = 1
    for (const pair of held.splice(0)) web.listener(...pair)
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  port = (server.address() as AddressInfo).port
})
afterAll(async () => {
  web.close()
  server.closeAllConnections()
  server.close()
  await nodes[Symbol.asyncDispose]()
})

async function tokenFor (prefix: string): Promise<{ id: string, token: string }> {
  const body = { label: 'writer', roles: [{ role: 'write', prefix }] }
  return await http.json('/v1/tokens', { method: 'POST', body }) as { id: string, token: string }
}

/** Writes each key with its token, all in one turn. Returns the responses and the number of new log entries. */
async function writeTogether (writes: ReadonlyArray<[key: string, token: string]>): Promise<{ responses: Response[], entries: number }> {
  const before = cluster.stats().commitIndex
  together = writes.length
  const responses = await Promise.all(writes.map(async ([key, token]) => await http.call(`/v1/kv/${key}`, { method: 'PUT', body: key, token })))
  return { responses, entries: cluster.stats().commitIndex - before }
}

describe('writes that arrive together', () => {
  it('share log entries, and each is judged by the rights of its own principal', async () => {
    const [a, b] = [(await tokenFor('a/')).token, (await tokenFor('b/')).token]
    const allowed = Array.from({ length: 8 }, (_, i): Array<[string, string]> => [[`a/${i}`, a], [`b/${i}`, b], [`c/${i}`, SECRET]]).flat()
    const { responses, entries } = await writeTogether([...allowed.slice(0, 12), ['b/foreign', a], ...allowed.slice(12)])
    expect(responses.splice(12, 1)[0].status).toBe(403)
    expect(await cluster.get('b/foreign')).toBeUndefined()
    for (const [i, [key]] of allowed.entries()) {
      const { row } = await cluster.read(key)
      expect([await responses[i].json(), Buffer.from(row?.value ?? []).toString()]).toEqual([{ revision: row?.modRevision }, key])
    }
    // Three principals have written.
    expect(entries).toBeLessThan(3)
  })

  it('fail alone if their lease does not exist', async () => {
    const { responses } = await writeTogether([['one', SECRET], ['two?lease=999999', SECRET], ['three', SECRET]])
    expect(responses.map(({ status }) => status)).toEqual([200, 404, 200])
  })
})

describe('a connection', () => {
  const head = (method: string, path: string, token: string, more: string): string => {
    return `${method} ${path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ${token}\r\n${more}\r\n\r\n`
  }
  const open = (): Socket => connect(port, '127.0.0.1')

  it('keeps no rights: each request has its own principal, and a revoked token stops at once', async () => {
    const { id, token } = await tokenFor('d/')
    const socket = open()
    const put = async (key: string, credential: string): Promise<string> => {
      socket.write(`${head('PUT', `/v1/kv/${key}`, credential, 'Content-Length: 1')}v`)
      return String((await once(socket, 'data'))[0]).split(' ')[1]
    }
    expect([await put('e', SECRET), await put('e', token), await put('d/1', token)]).toEqual(['200', '403', '200'])
    expect(await http.status(`/v1/tokens/${id}`, { method: 'DELETE' })).toBe(204)
    expect([await put('d/1', token), await put('d/1', SECRET)]).toEqual(['401', '200'])
    socket.destroy()
  })

  it('that ends within a body writes nothing', async () => {
    const socket = open()
    socket.write(`${head('PUT', '/v1/kv/half', SECRET, 'Content-Length: 10')}12345`)
    const [, response] = await once(server, 'request') as [IncomingMessage, ServerResponse]
    socket.destroy()
    await vi.waitFor(() => { expect(response.statusCode).toBe(400) }, { timeout: 30_000 })
    expect(await cluster.get('half')).toBeUndefined()
  })

  it('may send a body in parts, up to the limit', async () => {
    const chunked = async (parts: readonly string[]): Promise<string> => {
      const body = [...parts, ''].map(part => `${part.length.toString(16)}\r\n${part}\r\n`).join('')
      return await http.raw(head('PUT', '/v1/kv/parts', SECRET, 'Transfer-Encoding: chunked\r\nConnection: close') + body)
    }
    expect(await chunked(['ab', 'cd'])).toMatch(/^HTTP\/1.1 200/)
    expect(await chunked(['x'.repeat(600), 'x'.repeat(600)])).toMatch(/^HTTP\/1.1 413/)
    expect(await cluster.getText('parts')).toBe('abcd')
  })

  it('that closes gives up its wait for a lock, and logs nothing', async () => {
    using logged = vi.spyOn(console, 'error')
    const held = await cluster.lock('door')
    const waiters = async (count: number): Promise<void> => {
      await vi.waitFor(async () => { expect(await cluster.keys({ prefix: '\0lock/door' })).toHaveLength(1 + count) }, { timeout: 30_000 })
    }
    const socket = open()
    const body = '{"wait":55000,"ttl":600000}'
    socket.write(head('POST', '/v1/locks/door', SECRET, `Content-Length: ${body.length}`) + body)
    await waiters(1)
    socket.destroy()
    await waiters(0)
    expect(logged).not.toHaveBeenCalled()
    await held.release()
  })
})

describe('fetch and listener', () => {
  it.each([
    ['PUT', '/v1/kv/same?ttl=x'], ['GET', '/v1/kv/same'], ['HEAD', '/v1/kv/same'], ['GET', '/v1/kv/empty'], ['GET', '/v1/kv/missing'],
    ['PATCH', '/v1/kv/same'], ['GET', '/nowhere'], ['GET', '/style.css'], ['GET', '/health']
  ])('give the same response to %s %s', async (method, path) => {
    await cluster.batch([{ type: 'set', key: 'same', value: 'ü' }, { type: 'set', key: 'empty', value: '' }])
    const arriving = once(server, 'request')
    const listened = await http.call(path, { method })
    const [incoming] = await arriving as [IncomingMessage]
    const fetched = await web.fetch(new Request(`http://localhost${path}`, { method, headers: { authorization: `Bearer ${SECRET}` } }), { incoming })
    const summary = async (response: Response): Promise<unknown[]> => {
      const headers = [...response.headers].filter(([name]) => !['connection', 'content-length', 'date', 'keep-alive'].includes(name))
      return [response.status, headers, await response.text()]
    }
    expect(await summary(fetched)).toEqual(await summary(listened))
  })
})

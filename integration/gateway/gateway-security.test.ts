import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import { get } from 'node:https'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createNode, generateEncryptionKey } from '../../src/index.js'
import { gateway, serveHttp } from '../../src/addons/gateway/index.js'
import { HttpCaller } from '../support/http-caller.js'
import type { IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Cluster, JoinOptions, RaftNode } from '../../src/index.js'
import type { HttpServer } from '../../src/addons/gateway/index.js'
import type { Init } from '../support/http-caller.js'

const NS = '/raft/web'
const SECRET = 'the secret of the gateway in this test'
const wait = { timeout: 30_000 }

let directory: string
/** The only member of its groups, because no test here needs more. */
let node: RaftNode
/** One server with a secret. */
let server: HttpServer
/** Another one without. */
let open: HttpServer
const http = new HttpCaller(() => [server.url], SECRET)
const openHttp = new HttpCaller(() => [open.url], '')

async function joinAlone (namespace: string, options: JoinOptions = {}): Promise<Cluster> {
  const cluster = await node.join(namespace, { preset: 'local', bootstrap: { mode: 'force' }, ...options })
  await cluster.waitForLeader({ signal: AbortSignal.timeout(60_000) })
  return cluster
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-gateway-'))
  node = await createNode({ dataDir: join(directory, 'a'), listen: ['/ip4/127.0.0.1/tcp/0'] })
  await joinAlone(NS)
  server = await serveHttp(node, { secret: SECRET, limits: { body: 2 << 20 } })
  open = await serveHttp(node, { secret: false, limits: { body: 1_000 } })
})
afterAll(async () => {
  await server.close()
  await open.close()
  await node.stop()
  await rm(directory, { recursive: true, force: true })
})

describe('health checks', () => {
  it('need no login, look at all groups of the node, and name reasons only to the operator', async () => {
    for (const path of ['/health', '/ready']) expect(await http.json(path, { token: '' })).toEqual({ ok: true })
    await using lonely = await serveHttp(node, { secret: SECRET, namespaces: ['/raft/missing'] })
    const ask = async (path: string, headers: Record<string, string> = { authorization: `Bearer ${SECRET}` }): Promise<unknown> => {
      const response = await fetch(`${lonely.url}${path}`, { headers })
      return [response.status, await response.json()]
    }
    expect(await ask('/ready', {})).toEqual([503, { ok: false }])
    expect(await ask('/ready')).toEqual([503, { ok: false, reasons: { '/raft/missing': 'this node has not joined it yet' } }])
    // The group needs this node, whether the gateway serves its namespace or not.
    // A new leader needs a moment to count the voters.
    await expect.poll(async () => await ask('/safe-to-stop'), wait).toEqual([
      503, { ok: false, reasons: { 'a namespace that is not served here': 'no voter may fail now', '/raft/missing': 'this node has not joined it yet' } }
    ])
    const { status } = await http.call('/safe-to-stop')
    expect(status).toBe(503)
  })
})

describe('access tokens', () => {
  it('may do what their roles say, and nothing else', async () => {
    const { token, id } = await http.json('/v1/tokens', {
      method: 'POST', body: { label: 'ci', roles: [{ role: 'write', prefix: 'ci/' }, { role: 'read', queue: 'mail' }] }
    }) as { token: string, id: string }
    expect(await http.status('/v1/kv/ci/1', { method: 'PUT', body: 'x', token })).toBe(200)
    expect(await http.status('/v1/kv/ci/1', { token })).toBe(200)
    expect(await http.status('/v1/kv/secret', { token })).toBe(403)
    expect(await http.status('/v1/kv?prefix=', { token })).toBe(403)
    expect(await http.status('/v1/queues/mail', { token })).toBe(200)
    expect(await http.status('/v1/queues/mail', { method: 'POST', body: 'x', token })).toBe(403)
    expect(await http.status('/v1/txn', { method: 'POST', body: { compare: [{ key: 'secret', exists: false }], then: [{ type: 'set', key: 'ci/2', value: '' }] }, token })).toBe(403)
    for (const path of ['/v1/tokens', '/v1/leader']) expect(await http.status(path, { method: 'POST', body: {}, token })).toBe(403)
    expect(await http.json('/v1/tokens')).toMatchObject({ tokens: [{ id, label: 'ci', roles: [{ role: 'read' }, { role: 'write', prefix: 'ci/' }] }] })

    const watch = await http.events('/v1/watch?prefix=ci/', { token })
    await watch.next()
    expect(await http.status(`/v1/tokens/${id}`, { method: 'DELETE' })).toBe(204)
    expect(await watch.next()).toBeUndefined()
    expect(await http.status('/v1/kv/ci/1', { token })).toBe(401)
  })

  it('see nothing more on an open stream when only the role for it is withdrawn', async () => {
    const roles = [{ role: 'read', prefix: 'a/' }, { role: 'read', prefix: 'b/' }]
    const { token, id } = await http.json('/v1/tokens', { method: 'POST', body: { label: 'two', roles } }) as { token: string, id: string }
    const watch = await http.events('/v1/watch?prefix=a/', { token })
    await watch.next()
    const cluster = node.raft.joined(NS) as Cluster
    await cluster.setRole(`token:${id}`, 'default', { prefix: 'a/' })
    await cluster.set('a/1', 'not for this token')
    expect(await watch.next()).toBeUndefined()
    expect(await http.status('/v1/kv/b/1', { token })).toBe(404)
  })

  it('with the role admin may change members and tokens', async () => {
    expect(await http.status('/v1/tokens', { method: 'POST', body: { label: 'boss', roles: [{ role: 'admin', prefix: 'ci/' }] } })).toBe(400)
    const { token } = await http.json('/v1/tokens', { method: 'POST', body: { label: 'boss', roles: [{ role: 'admin' }] } }) as { token: string }
    expect(await http.json('/v1/status', { token })).toMatchObject({ admin: true })
    const { id } = await http.json('/v1/tokens', { method: 'POST', body: { label: 'ci' }, token }) as { id: string }
    expect(await http.status(`/v1/tokens/${id}`, { method: 'DELETE', token })).toBe(204)
    expect(await http.status('/v1/members/12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq', { method: 'DELETE', token })).toBe(409)
  })

  it('see a namespace without a role for them as if it did not exist', async () => {
    const other = await joinAlone('/raft/other')
    const { token } = await http.json(`/v1/tokens?ns=${NS}`, { method: 'POST', body: { label: 'one' } }) as { token: string }
    const answers = await Promise.all(['/raft/other', '/raft/none'].map(async ns => {
      const response = await http.call(`/v1/kv/k?ns=${ns}`, { token })
      return [response.status, (await response.text()).replace(ns, '')]
    }))
    expect(answers[0]).toEqual(answers[1])
    expect(answers[0]?.[0]).toBe(404)
    const names = async (init: Init): Promise<unknown> => (await http.json('/v1/status', init) as { namespaces: Array<{ namespace: string }> }).namespaces.map(({ namespace }) => namespace)
    expect(await names({ token })).toEqual([NS])
    expect(await names({})).toEqual(['/raft/other', NS])
    expect(await (await http.call('/metrics', { token })).text()).not.toContain('/raft/other')
    await other.close()
  })
})

describe('a namespace with a key', () => {
  it('is served only if the gateway names it', async () => {
    const namespace = '/raft/sealed'
    const cluster = await joinAlone(namespace, { encryptionKey: generateEncryptionKey() })
    expect(await http.status(`/v1/status?ns=${namespace}`)).toBe(404)
    await using named = await serveHttp(node, { secret: SECRET, namespaces: [namespace] })
    const response = await fetch(`${named.url}/v1/kv/k`, { method: 'PUT', body: 'v', headers: { authorization: `Bearer ${SECRET}` } })
    expect(response.status).toBe(200)
    await cluster.close()
  })
})

describe('hostile requests', () => {
  it('without a valid login are refused before their body is read', async () => {
    const head = 'POST /v1/txn HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000000\r\nConnection: close\r\n'
    expect(await http.raw(`${head}\r\n`)).toMatch(/^HTTP\/1.1 401/)
    expect(await http.raw(`${head}Authorization: Bearer wrong\r\n\r\n`)).toMatch(/^HTTP\/1.1 401/)
  })

  it('with too large a body are refused, whether they name its size or not', async () => {
    const auth = `Authorization: Bearer ${SECRET}\r\nConnection: close\r\n`
    expect(await http.raw(`PUT /v1/kv/big HTTP/1.1\r\nHost: localhost\r\n${auth}Content-Length: 99999999\r\n\r\n`)).toMatch(/^HTTP\/1.1 413/)
    const chunk = `${(1 << 20).toString(16)}\r\n${'x'.repeat(1 << 20)}\r\n`
    expect(await http.raw(`PUT /v1/kv/big HTTP/1.1\r\nHost: localhost\r\n${auth}Transfer-Encoding: chunked\r\n\r\n${chunk.repeat(3)}`)).toMatch(/^HTTP\/1.1 413/)
    expect(await http.status('/v1/kv/big')).toBe(404)
  })

  it('cannot fill the memory with many bodies that never end', async () => {
    const answers: string[] = []
    const sockets = Array.from({ length: 40 }, () => {
      const socket = connect(Number(new URL(open.url).port), '127.0.0.1')
      socket.on('data', data => { answers.push(data.toString().slice(0, 12)) })
      socket.on('error', () => { /* the server may reset the connection */ })
      socket.write(`PUT /v1/kv/x HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000\r\n\r\n${'x'.repeat(999)}`)
      return socket
    })
    // The limit is 32 times that of one body.
    await expect.poll(() => answers, wait).toEqual(Array.from({ length: 8 }, () => 'HTTP/1.1 503'))
    for (const socket of sockets) socket.destroy()
    await expect.poll(async () => await openHttp.status('/v1/kv/x', { method: 'PUT', body: 'x'.repeat(1_000) }), wait).toBe(200)
  })

  it('that send their headers very slowly are cut off', async () => {
    expect(await http.raw('GET /health HTTP/1.1\r\nHost: local')).toMatch(/^HTTP\/1.1 408/)
  })

  it('cannot reach files or other endpoints by tricks in the path', async () => {
    for (const path of ['/../../package.json', '/..%2f..%2fpackage.json', '/%2e%2e/package.json', '//etc/passwd', '/app.js/../../server.ts', '/.env']) {
      expect(await http.raw(`GET ${path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n`)).toMatch(/^HTTP\/1.1 (400|404)/)
    }
    expect(await http.raw('GET /health/../v1/status HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n')).toMatch(/^HTTP\/1.1 (401|404)/)
  })

  it('of other websites are refused, with and without a secret', async () => {
    const login = await http.call('/v1/session', { method: 'POST', body: { secret: SECRET }, token: '', headers: { 'sec-fetch-site': 'same-origin' } })
    const [cookie = ''] = (login.headers.get('set-cookie') ?? '').split(';')
    expect(await http.status('/v1/status', { token: '', headers: { cookie } })).toBe(200)
    expect(await http.status('/v1/kv/x', { method: 'PUT', body: '', token: '', headers: { cookie, 'sec-fetch-site': 'cross-site' } })).toBe(403)
    expect(await http.status('/v1/session', { method: 'POST', body: { secret: 'wrong' }, token: '' })).toBe(401)
    expect(await openHttp.status('/v1/status', { headers: { origin: 'http://evil.example' } })).toBe(403)
    const response = await openHttp.call('/v1/status')
    expect([response.status, response.headers.get('access-control-allow-origin')]).toEqual([200, null])
  })

  it('with a host name that somebody else has given to this machine are refused', async () => {
    for (const host of ['evil.example', '127.0.0.1.evil.example', 'localhost.evil.example:80']) {
      expect(await openHttp.raw(`GET /v1/status HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n\r\n`)).toMatch(/^HTTP\/1.1 421/)
    }
  })

  it('with a secret or token in the address are refused', async () => {
    for (const name of ['token', 'secret', 'access_token']) expect(await http.status(`/v1/status?${name}=${encodeURIComponent(SECRET)}`, { token: '' })).toBe(401)
  })

  it('get a clear answer if a parameter is unknown, wrong or there twice', async () => {
    for (const path of ['/v1/kv?limit=x', '/v1/kv?limt=1', '/v1/kv?limit=1&limit=2', '/v1/kv/k?consistency=fast', '/v1/leases/x']) {
      const response = await http.call(path, path.includes('leases') ? { method: 'PUT' } : {})
      expect([response.status, (await response.json() as { error: { name: string } }).error.name]).toEqual([400, 'InvalidArgumentError'])
    }
  })
})

describe('a server on an address that others can reach', () => {
  it('needs a secret, and TLS here or at a named proxy', async () => {
    await expect(serveHttp(node, { host: '0.0.0.0' })).rejects.toThrow(/set a secret/)
    await expect(serveHttp(node, { host: '0.0.0.0', secret: SECRET })).rejects.toThrow(/TLS/)
  })

  it('speaks HTTPS with its own certificate', async () => {
    const [cert, key] = ['cert.pem', 'key.pem'].map(name => join(directory, name)) as [string, string]
    const subject = ['-subj', '/CN=localhost', '-addext', 'subjectAltName=DNS:localhost,IP:127.0.0.1']
    await promisify(execFile)('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', ...subject, '-keyout', key, '-out', cert])
    const ca = await readFile(cert)
    await using secure = await serveHttp(node, { host: '0.0.0.0', secret: SECRET, tls: { cert: ca, key: await readFile(key) } })
    const url = `https://127.0.0.1:${new URL(secure.url).port}/v1/status`
    const [response] = await once(get(url, { ca, agent: false, headers: { authorization: `Bearer ${SECRET}` } }), 'response') as [IncomingMessage]
    expect(response.statusCode).toBe(200)
    response.destroy()
  })

  it('names all options of serveHttp, and says what tlsFiles needs', async () => {
    await expect(serveHttp(node, { hostname: 'localhost' } as object)).rejects.toThrow(/Known options: host, port, tls, tlsFiles, metricsOnly, secret/)
    await expect(serveHttp(node, { tlsFiles: { cert: '-----BEGIN secret', key: '' } })).rejects.toThrow(/^tlsFiles.cert must be the path of a file/)
    await expect(serveHttp(node, { tlsFiles: { cert: join(directory, 'none'), key: '' } })).rejects.toThrow(/^Cannot read tlsFiles.cert \(--http-cert\): ENOENT/)
  })

  it('behind a proxy accepts only what the proxy got over HTTPS', async () => {
    await using proxied = await serveHttp(node, { secret: SECRET, proxies: ['127.0.0.1'] })
    const through = async (proto: string): Promise<number> => {
      return (await fetch(`${proxied.url}/v1/status`, { headers: { 'authorization': `Bearer ${SECRET}`, 'x-forwarded-proto': proto } })).status
    }
    expect([await through('https'), await through('http')]).toEqual([200, 403])
  })
})

describe('the handler', () => {
  it('mounts in a server of the program', async () => {
    await using web = gateway(node, { secret: false })
    const own = createServer((request, response) => {
      if (request.url?.startsWith('/raft') === true) {
        // As Express does it.
        Object.assign(request, { originalUrl: request.url, url: request.url.slice('/raft'.length) || '/' })
        web.listener(request, response)
      } else response.end('mine')
    })
    own.listen(0, '127.0.0.1')
    await once(own, 'listening')
    const url = `http://127.0.0.1:${(own.address() as AddressInfo).port}`
    expect(await (await fetch(url)).text()).toBe('mine')
    expect((await fetch(`${url}/raft/v1/status`)).status).toBe(200)
    expect((await fetch(`${url}/raft`)).url).toBe(`${url}/raft/`)
    own.closeAllConnections()
    own.close()
  })
})

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ALONE, Nodes, SECRET } from './kinds.js'
import type { AnyNode } from './kinds.js'
import type { Client, Cluster } from '../../src/index.js'

const NS = '/raft/absent'
const PEER = '12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq'
const WRITE = { type: 'set', key: 'k', value: 'new' } as const

describe.each(['createNode', 'spawnNode'] as const)('%s', kind => {
  let nodes: Nodes
  let node: AnyNode
  let cluster: Cluster
  let client: Client

  beforeAll(async () => {
    nodes = await Nodes.create()
    node = await nodes.add(kind, 'a')
    cluster = await node.join(NS, ALONE)
    client = node.client(NS)
    await cluster.set('k', 'old')
    await cluster.config('app').create('k', 'old')
    await cluster.cron.add({ name: 'job', schedule: { every: '1d' }, delivery: 'at-most-once' })
  }, 60_000)

  afterAll(async () => { await nodes[Symbol.asyncDispose]() })

  const calls: Record<string, (handle: Cluster | Client) => Promise<unknown>> = {
    'set': async handle => await handle.set('k', 'new', { version: undefined }),
    'delete': async handle => await handle.delete('k', { version: undefined }),
    'purge': async handle => await handle.queue('jobs').purge({ states: undefined }),
    'deleteRange to': async handle => await handle.deleteRange({ from: 'a', to: undefined }),
    'deleteRange from': async handle => await handle.txn({ then: [{ type: 'deleteRange', from: undefined, to: 'z' }] }),
    'compare': async handle => await handle.txn({ compare: undefined, then: [WRITE] }),
    'a comparison': async handle => await handle.txn({ compare: [{ key: 'k', exists: true, version: undefined }], then: [WRITE] }),
    'set of JSON': async handle => await handle.json().set('k', 1, { version: undefined }),
    'delete of JSON': async handle => await handle.json().delete('k', { version: undefined }),
    'compare of JSON': async handle => await handle.json().txn({ compare: undefined, then: [WRITE] }),
    'a value of JSON': async handle => await handle.json().txn({ compare: [{ key: 'k', exists: true, value: undefined }], then: [WRITE] }),
    'delete of config': async handle => await handle.config('app').delete('k', { expectedVersion: undefined }),
    'batch of config': async handle => await handle.config('app').batch([{ type: 'delete', key: 'k', expectedVersion: undefined }]),
    'update of a job': async handle => await handle.cron.update('job', { paused: true }, { version: undefined }),
    'pause of a job': async handle => await handle.cron.pause('job', { version: undefined }),
    'removal of a job': async handle => { await handle.cron.remove('job', { version: undefined }) },
    'setRole': async handle => { await handle.setRole(PEER, 'admin', { expectedIndex: undefined }) },
    'authorize': async handle => { await handle.authorize(PEER, { expectedIndex: undefined }) },
    'removeServer': async handle => { await handle.removeServer(PEER, { expectedIndex: undefined }) }
  }

  it.each(Object.entries(calls))('refuses an undefined condition: %s', async (_, call) => {
    for (const handle of [cluster, client]) {
      await expect(call(handle)).rejects.toMatchObject({ name: 'InvalidArgumentError', message: expect.stringContaining('is undefined') })
    }
  })

  it('takes an undefined ttl or lease as none', async () => {
    await cluster.set('other', 'v', { ttl: undefined, lease: undefined })
    expect(await cluster.deleteRange({ prefix: 'other', from: undefined, to: undefined })).toMatchObject({ deleted: 1 })
  })

  it('takes undefined options of a mirror as their defaults', async () => {
    await using mirror = await client.mirror({ prefix: 'k', maxBytes: undefined, confirmEvery: undefined, consistency: undefined })
    expect([mirror.getText('k'), mirror.age < Infinity]).toEqual(['old', true])
  })

  it.each([undefined, '', ' '.repeat(40)])('refuses the secret %j', async secret => {
    await expect(node.serveHttp({ secret })).rejects.toThrow('The secret of the gateway')
    await expect(node.serveHttp({ secret, metricsOnly: true })).rejects.toThrow('The secret for metrics')
    await expect(nodes.mount(node, { secret })).rejects.toThrow('The secret of the gateway')
  })

  it('serves only the probes without a secret', async () => {
    await using server = await node.serveHttp()
    const status = async (path: string): Promise<number> => (await fetch(server.url + path)).status
    expect(await Promise.all(['/health', '/ready', '/v1/kv/k', '/v1/status', '/metrics'].map(status))).toEqual([200, 200, 401, 401, 401])
    const response = await fetch(`${server.url}/v1/kv/k`, { method: 'PUT', body: 'new' })
    expect([response.status, await response.text()]).toEqual([401, expect.stringContaining('secret: false or --no-secret')])
    await expect(node.serveHttp({ admin: true })).rejects.toThrow('needs a secret, or secret: false')
  })

  it('serves this machine with secret: false, and no other', async () => {
    await using server = await node.serveHttp({ secret: false })
    expect(await (await fetch(`${server.url}/v1/kv/k`)).text()).toBe('old')
    expect((await fetch(`${server.url}/v1/tokens`)).status).toBe(403)
    expect((await fetch(`${server.url}/v1/kv/k`, { headers: { 'x-forwarded-for': '192.0.2.1' } })).status).toBe(401)
    await expect(node.serveHttp({ secret: false, host: '0.0.0.0' })).rejects.toThrow('set a secret')
  })

  it('refuses a token with an empty prefix, and deletes over HTTP without a condition', async () => {
    const http = await nodes.mount(node, { secret: SECRET })
    expect(await http.status('/v1/tokens', { method: 'POST', body: { label: 'a', roles: [{ role: 'read', prefix: '' }] } })).toBe(400)
    expect(await http.json('/v1/tokens')).toEqual({ tokens: [] })
    expect(await http.status('/v1/config/app/k', { method: 'DELETE' })).toBe(200)
  })
})

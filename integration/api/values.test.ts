import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { serveHttp } from '../../src/addons/gateway/index.js'
import { createNode } from '../../src/index.js'
import { inspectNode } from '../../src/recovery/offline/inspect.js'
import { HttpCaller } from '../support/http-caller.js'
import { IS_SPAWNED } from '../support/node-kind.js'
import type { HttpServer } from '../../src/addons/gateway/index.js'
import type { Cluster, RaftNode } from '../../src/index.js'

const NS = '/raft/values'

let directory: string
let warnings: string[]

beforeAll(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-values-')) })
afterAll(async () => { await rm(directory, { recursive: true, force: true }) })
beforeEach(() => {
  warnings = []
  vi.spyOn(process, 'emitWarning').mockImplementation(warning => { warnings.push(String(warning)) })
})
afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
})

describe('dataDir', () => {
  let home: string
  let cwd: string

  beforeEach(async () => {
    const root = await mkdtemp(join(directory, 'user-'))
    home = join(root, 'home')
    cwd = join(root, 'cwd')
    await Promise.all([home, cwd].map(async path => await mkdir(path, { mode: 0o700 })))
    vi.stubEnv('HOME', home)
    vi.stubEnv('USERPROFILE', home)
    vi.spyOn(process, 'cwd').mockReturnValue(cwd)
  })

  const peerOf = async (dataDir: string): Promise<string> => {
    await using node = await createNode({ dataDir })
    return node.peerId.toString()
  }

  it('is refused if it is empty, and nothing is written', async () => {
    await expect(createNode({ dataDir: '' })).rejects.toThrow('The path of the data directory is empty')
    expect(await readdir(cwd)).toEqual([])
  })

  it('is in the home directory if it begins with ~, also for the offline functions', async () => {
    const peer = await peerOf('~/raft')
    expect([await readdir(home), await readdir(cwd)]).toEqual([['raft'], []])
    expect(await inspectNode({ dataDir: '~/raft' })).toMatchObject({ peer })
    expect(warnings).toEqual([])
  })

  it.skipIf(IS_SPAWNED).each(['~/raft', ''])('stays the literal path %j if that holds a store, with a warning', async dataDir => {
    const peer = await peerOf(join(cwd, dataDir))
    expect(await peerOf(dataDir)).toBe(peer)
    expect(await readdir(home)).toEqual([])
    expect(warnings).toEqual([expect.stringContaining(`is ${join(cwd, dataDir)}, because that holds a store already`)])
  })
})

describe('a running node', () => {
  let node: RaftNode
  let cluster: Cluster
  let server: HttpServer
  let address: string
  const http = new HttpCaller(() => [server.url], '')

  beforeAll(async () => {
    node = await createNode({ dataDir: join(directory, 'a'), listen: ['127.0.0.1:0'] })
    address = `127.0.0.1:${node.addresses()[0]?.getComponents()[1]?.value}`
    cluster = await node.join(NS, { bootstrap: { mode: 'force' }, timeouts: { request: '1m' } })
    await cluster.set('key', 'value')
    server = await serveHttp(node, { secret: false })
  })
  afterAll(async () => {
    await server.close()
    await node.stop()
  })

  it('is reached at host:port, as a bootstrap address and as a peer of a client', async () => {
    await using first = await createNode({ bootstrap: [address, ''] })
    await using second = await createNode()
    expect(await first.client(NS).getText('key')).toBe('value')
    expect(await second.client(NS, { peers: [`${address}/p2p/${node.peerId.toString()}`] }).getText('key')).toBe('value')
  })

  it.skipIf(IS_SPAWNED)('listens on localhost:port, and announces host:port', async () => {
    await using local = await createNode({ listen: ['localhost:0'] })
    expect((await node.libp2p.dial(local.addresses())).remotePeer.toString()).toBe(local.peerId.toString())
    await using announcing = await createNode({ listen: ['127.0.0.1:0'], announce: ['[::1]:4001'] })
    expect(announcing.addresses().map(String)).toEqual([`/ip6/::1/tcp/4001/p2p/${announcing.peerId.toString()}`])
  })

  it('takes durations in calls, and returns numbers', async () => {
    await using lease = await cluster.lease({ ttl: '1m' })
    expect(lease.ttl).toBe(60_000)
    expect((await cluster.leases.grant({ ttl: '2m' })).ttl).toBe(120_000)
    expect(await cluster.getText('key', { consistency: 'bounded', maxAge: '1m' })).toBe('value')
    await using lock = await cluster.lock('lock', { ttl: '1m' })
    await expect(cluster.lock(lock.name, { wait: '0.01s' })).rejects.toThrow('not free within 10 ms')

    const queue = cluster.queue('queue')
    await queue.push('first')
    const [item] = await queue.pop({ visibility: '5m', wait: '1s' })
    expect(await cluster.leases.timeToLive(item?.token ?? 0)).toMatchObject({ ttl: 300_000 })
    await queue.push('second')
    const stop = new AbortController()
    let ttl = 0
    await queue.consume(async ({ token }) => {
      ttl = (await cluster.leases.timeToLive(token)).ttl
      stop.abort()
    }, { visibility: '4m', backoff: '1s', signal: stop.signal })
    expect(ttl).toBe(240_000)
  })

  it('refuses options for a recipe that takes none, and says where they belong', () => {
    const call = (method: keyof Cluster, ...args: unknown[]) => (): unknown => (cluster[method] as (...args: unknown[]) => unknown)(...args)
    expect(call('queue', 'q', { maxAttempts: 1 })).toThrow(/^queue\(\) takes no options, got "maxAttempts".* configure\(\)/)
    expect(call('semaphore', 's', 2, { ttl: 1_000 })).toThrow(/"ttl".* acquire\(\)/)
    expect(call('election', 'e', { ttl: 1_000 })).toThrow(/"ttl".* campaign\(\)/)
    expect(call('doubleBarrier', 'd', 2, { ttl: 1_000 })).toThrow(/"ttl".* enter\(\)/)
    expect(call('namedBarrier', 'b', { ttl: 1_000 })).toThrow(/"ttl".* hold\(\)/)
    expect(call('queue', 'q', { maxAttempts: undefined })).not.toThrow()
    expect(call('queue', 'q', 5)).toThrow(/^queue\(\) takes no options, got 5/)
  })

  it('refuses an option that a call would ignore', async () => {
    const options = { signal: AbortSignal.timeout(60_000), timeout: 5 }
    await expect(cluster.waitForLeader(options)).rejects.toThrow(/"timeout" in the options of waitForLeader.*AbortSignal.timeout/)
    await expect(cluster.cron.list(options)).rejects.toThrow('"timeout" in the options of cron.list')
    await expect(cluster.barrier(options)).rejects.toThrow('"timeout" in the options of barrier')
    await expect(cluster.json().mirror(options)).rejects.toThrow('"timeout" in the options of mirror')
    await expect(cluster.close(options)).rejects.toThrow('"timeout" in the options of close')
    await cluster.barrier({ signal: options.signal })
  })

  it('refuses an age without a unit over HTTP', async () => {
    const post = async (age: unknown): Promise<number> => await http.status('/v1/queues/aged/keep-dead', { method: 'POST', body: { age } })
    expect([await post(30), await post('30'), (await cluster.queue('aged').settings()).keepDead]).toEqual([400, 400, undefined])
    expect([await post(60_000), await post('30ms'), (await cluster.queue('aged').settings()).keepDead]).toEqual([204, 204, { age: 30 }])
  })

  it('takes durations and switches over HTTP', async () => {
    expect(await http.json('/v1/leases', { method: 'POST', body: { ttl: '90s' } })).toMatchObject({ ttl: 90_000 })
    expect(await http.json('/v1/locks/web', { method: 'POST', body: { ttl: '1m', wait: '1s' } })).toMatchObject({ ttl: 60_000 })
    expect(await http.status('/v1/locks/web', { method: 'POST', body: { wait: '1h' } })).toBe(400)
    expect(await http.json('/v1/cron/job', { method: 'PUT', body: { schedule: { every: '5m' }, grace: '1m', delivery: 'at-most-once' } }))
      .toMatchObject({ schedule: { every: 300_000 }, grace: 60_000 })
    expect(await http.json('/v1/kv?prefix=key&values=YES&consistency=bounded&maxAge=1m')).toMatchObject({ rows: [{ value: 'value' }] })
  })

  it.each(['limit=0x10', 'limit=1,000', 'limit=1e999', 'values=perhaps'])('refuses %s over HTTP', async query => {
    const response = await http.call(`/v1/kv?${query}`)
    expect([response.status, await response.text()]).toEqual([400, expect.stringContaining(': must be ')])
  })

  it('refuses a number in a path and a day that cannot be meant', async () => {
    expect(await http.status('/v1/leases/0x10', { method: 'DELETE' })).toBe(400)
    expect(await http.status('/v1/cron/day', { method: 'PUT', body: { schedule: { at: '2030-02-31T00:00:00Z' }, delivery: 'at-most-once' } })).toBe(400)
  })
})

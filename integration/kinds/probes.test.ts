/** The signals "ready", "alive" and "safe to stop" through the life of a node, in the program and through a mounted gateway. */
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { StoreInUseError, UnavailableError } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes, WAIT } from './kinds.js'
import type { AnyNode } from './kinds.js'
import type { Raft } from '../../src/index.js'
import type { SpawnedNode } from '../../src/spawn/index.js'
import type { HttpCaller } from '../support/http-caller.js'

const NS = '/raft/shop'
const reasonsOf = async (http: HttpCaller, path: string): Promise<unknown> => (await (await http.call(path)).json() as { reasons?: object }).reasons

describe.each(KINDS)('a node of %s', kind => {
  it('gives one answer from its start to its stop, except as a hub', async () => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a')
    const [hub, named, ofPool] = [await nodes.mount(node), await nodes.mount(node, { namespaces: [NS] }), await nodes.mount(node, { pools: ['/raft/pool'] })]
    const answers = async (): Promise<unknown[]> => [node.isReady(), await hub.status('/ready'), await named.status('/ready')]
    expect(await answers()).toEqual([false, 200, 503])
    expect(await reasonsOf(ofPool, '/ready')).toEqual({ '/raft/pool': 'this node has not opened the pool yet' })
    expect(await reasonsOf(named, '/safe-to-stop')).toEqual({ node: 'it has not opened its groups yet', [NS]: 'this node has not joined it yet' })

    await (await node.join(NS, ALONE)).set('a', '1')
    expect(await answers()).toEqual([true, 200, 200])

    // This namespace never finds a group.
    const joining = node.join('/raft/other', { bootstrap: { mode: 'join' } })
    expect(await answers()).toEqual([false, 503, 503])
    const other = await joining
    expect(await answers()).toEqual([false, 503, 503])
    expect(Object.keys(await reasonsOf(named, '/ready') as object)).toEqual(['a namespace that is not served here'])
    await other.close()
    expect(await answers()).toEqual([true, 200, 200])

    await expect(node.join('no namespace')).rejects.toThrow()
    expect(await answers()).toEqual([true, 200, 200])

    const stopping = node.stop()
    expect(await answers()).toEqual([false, 503, 503])
    await stopping
    expect(await answers()).toEqual([false, 503, 503])
    expect(await node.safeToStop()).toEqual({ ok: true, reasons: {} })
  })

  it('has the last acknowledged write when it first passes /ready after a restart, and knows when its group needs it', async () => {
    await using nodes = await Nodes.create()
    const peers = [await nodes.add('createNode', 'a'), await nodes.add('createNode', 'b'), await nodes.add(kind, 'c')]
    const clusters = await Promise.all(peers.map(async peer => await peer.join(NS, { bootstrap: { mode: 'expect', expect: 3 } })))
    await clusters[0].ready()
    await peers[2].stop()
    for (let i = 0; i < 40; i++) await clusters[0].batch(Array.from({ length: 500 }, (_, k) => ({ type: 'set', key: `${i}/${k}`, value: 'x'.repeat(100) })))
    await clusters[0].set('last', 'written')

    const node = await nodes.add(kind, 'c')
    const http = await nodes.mount(node)
    const joining = node.join(NS)
    await vi.waitFor(async () => { expect(await http.status('/ready')).toBe(200) }, { ...WAIT, interval: 1 })
    expect(node.isReady()).toBe(true)
    expect(await (await joining).getText('last', { consistency: 'stale' })).toBe('written')

    await vi.waitFor(async () => { expect(await http.status('/safe-to-stop')).toBe(200) }, WAIT)
    await peers[1].stop()
    await vi.waitFor(async () => { expect((await node.safeToStop()).ok).toBe(false) }, WAIT)
    expect(await http.status('/safe-to-stop')).toBe(503)
  })

  it('is not ready from the event that reports the loss of its leader, also while large results keep the application busy', { tags: 'release' }, async () => {
    await using nodes = await Nodes.create()
    const [other, node] = [await nodes.add('spawnNode', 'a') as SpawnedNode, await nodes.add(kind, 'b')]
    await (await other.join(NS, ALONE)).set('large', new Uint8Array(100_000))
    const cluster = await node.join(NS, { role: 'learner' })
    await cluster.ready()
    const answers: boolean[] = []
    cluster.addEventListener('leader', ({ detail }) => { if (detail.leader === undefined) answers.push(node.isReady()) })
    const readers = Array.from({ length: 32 }, async () => {
      while (answers.length === 0) await Promise.all([cluster.get('large', { consistency: 'stale' }), setImmediate()])
    })
    other.addEventListener('failed', () => {})
    process.kill(other.pid, 'SIGKILL')
    await Promise.all(readers)
    expect([answers[0], node.isReady()]).toEqual([false, false])
  })

  it('is ready as a relay without a join only if its directory has no group', { tags: 'release' }, async () => {
    await using nodes = await Nodes.create()
    const signals = async (node: AnyNode): Promise<boolean[]> => [node.isReady(), (await node.safeToStop()).ok]
    const relay = await nodes.add(kind, 'a', { relay: true })
    expect(await signals(relay)).toEqual([true, true])
    await (await relay.join(NS, ALONE)).set('a', '1')
    await relay.stop()
    expect(await signals(await nodes.add(kind, 'a', { relay: true, bootstrap: [] }))).toEqual([false, false])
  })

  it('stays alive, but not ready, after the loss of its directory', { tags: 'release' }, async () => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a')
    await (await node.join(NS, ALONE)).set('a', '1')
    const [http, failed] = [await nodes.mount(node), once(node, 'failed')]
    await rm(join(nodes.directory, 'a'), { recursive: true })
    await failed
    expect([node.isReady(), await http.status('/ready'), await http.status('/health')]).toEqual([false, 503, 200])
    if (kind === 'createNode') return
    // The last copy ends with the child, so nothing speaks against a restart any more.
    const died = once(node, 'failed')
    process.kill((node as SpawnedNode).pid, 'SIGKILL')
    await died
    expect([await http.status('/health'), await http.status('/metrics'), await http.status('/safe-to-stop')]).toEqual([503, 200, 200])
  })

  it('ends its HTTP server when it stops, and starts none afterwards', async () => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a')
    const server = await node.serveHttp()
    expect((await fetch(`${server.url}/health`)).status).toBe(200)
    await node.shutdown()
    await expect(fetch(`${server.url}/health`)).rejects.toThrow('fetch failed')
    await server.close()
    await expect(node.serveHttp()).rejects.toThrow(UnavailableError)
  })

  it('waits for a running owner of its directory only with waitForDataDir', async () => {
    await using nodes = await Nodes.create()
    const owner = await nodes.add('createNode', 'a')
    await (await owner.join(NS, ALONE)).set('a', '1')
    const add = async (options: object): Promise<AnyNode> => await nodes.add(kind, 'a', { bootstrap: [], ...options })
    const next = add({ waitForDataDir: '2m' })
    await Promise.all([
      expect(add({})).rejects.toThrow(StoreInUseError),
      expect(add({ waitForDataDir: '500ms' })).rejects.toThrow(StoreInUseError),
      expect(add({ waitForDataDir: '2m', signal: AbortSignal.timeout(500) })).rejects.toThrow(/timeout/),
      expect(add({ waitForDataDir: 'long' })).rejects.toThrow(/waitForDataDir/)
    ])
    await owner.stop()
    expect(await (await (await next).join(NS)).getText('a')).toBe('1')
  })
})

describe('a child with a backlog of upkeep in other namespaces', () => {
  const BACKLOG = 1_000
  const backlogOf = (node: AnyNode): Array<Promise<void>> => Array.from({ length: BACKLOG }, async (_, n) => { await node.raft.dropData(`/raft/gone-${n}`) })

  it.each(['isReady', 'safeToStop'] as const)('serves a call that follows %s without a wait for the backlog', { tags: 'release' }, async probe => {
    await using nodes = await Nodes.create()
    const node = await nodes.add('spawnNode', 'a')
    const cluster = await node.join(NS, ALONE)
    await cluster.set('a', '1')
    const delivered: string[] = []
    const backlog = backlogOf(node).map(async call => { delivered.push(await call.then(() => 'upkeep')) })
    const answer = node[probe]()
    await cluster.get('a', { consistency: 'stale' })
    expect(delivered.length).toBeLessThan(BACKLOG / 2)
    await Promise.all([answer, ...backlog])
  })

  it('judges safeToStop with a join that waits behind the backlog', { tags: 'release' }, async () => {
    await using nodes = await Nodes.create()
    const node = await nodes.add('spawnNode', 'a')
    const first = await node.join(NS, ALONE)
    await first.set('a', '1')
    await first.close()
    expect((await node.safeToStop()).ok).toBe(true)
    const calls = [...backlogOf(node), node.join(NS)]
    expect(Object.keys((await node.safeToStop()).reasons)).toEqual([NS])
    await Promise.all(calls)
  })
})

it('a mounted gateway says that a frozen child is neither ready, nor safe to stop, nor the leader', { tags: 'release' }, async () => {
  await using nodes = await Nodes.create()
  const node = await nodes.add('spawnNode', 'a') as SpawnedNode
  await (await node.join(NS, ALONE)).set('a', '1')
  const http = await nodes.mount(node)
  const client = node.client(NS, { timeouts: { request: 1_000 } })
  process.kill(node.pid, 'SIGSTOP')
  try {
    const silent = { node: 'its process does not respond' }
    // The gateway does not await the close of its clients, so a rejection would end the application.
    expect(await Promise.all([reasonsOf(http, '/safe-to-stop'), http.status('/metrics'), client.close()])).toEqual([silent, 200, undefined])
    const metrics = await (await http.call('/metrics')).text()
    for (const name of ['raft_is_leader', 'raft_has_leader']) expect(metrics).toContain(`${name}{namespace="${NS}"} 0`)
    expect(await reasonsOf(http, '/ready')).toEqual(silent)
  } finally {
    process.kill(node.pid, 'SIGCONT')
  }
  await vi.waitFor(async () => { expect(await http.status('/ready')).toBe(200) }, WAIT)
})

it("a gateway judges a program's own implementation of Raft by its public methods", async () => {
  await using nodes = await Nodes.create()
  const node = await nodes.add('createNode', 'a')
  const real = node.raft
  const raft = {
    get isDraining () { return real.isDraining },
    ...Object.fromEntries((['namespaces', 'joined', 'isDeleted', 'stats', 'clientFor'] as const).map(name => [name, real[name].bind(real)]))
  } as Raft
  const http = await nodes.mount({ raft, peerId: node.peerId, addresses: () => [] } as object as AnyNode, { namespaces: [NS] })
  expect([await http.status('/ready'), await http.status('/safe-to-stop')]).toEqual([503, 503])
  await (await node.join(NS, ALONE)).set('a', '1')
  expect([await http.status('/ready'), await http.status('/safe-to-stop')]).toEqual([200, 503])
  await real.drain()
  expect(await reasonsOf(http, '/ready')).toEqual({ node: 'it is shutting down' })
})

import { existsSync } from 'node:fs'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { generateEncryptionKey } from '../../../src/index.js'
import { testMesh } from '../../../src/testing/index.js'
import type { Command, StateMachine } from '../../../src/index.js'
import type { TestMeshOptions, TestNode } from '../../../src/testing/index.js'

class Counter implements StateMachine {
  count = 0
  apply (commands: readonly Command[]): Uint8Array[] { return commands.map(() => Uint8Array.of(++this.count)) }
  snapshot (): AsyncIterable<Uint8Array> {
    const state = Uint8Array.of(this.count)
    return (async function * () { yield state })()
  }

  async restore (source: AsyncIterable<Uint8Array>): Promise<void> { for await (const [count] of source) this.count = count }
}

afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllEnvs()
})

describe('a test mesh', () => {
  it.each([1, 3])('starts %i nodes and a client without a warning about the DHT', async nodes => {
    using warnings = vi.spyOn(process, 'emitWarning')
    await using mesh = await testMesh({ nodes })
    await (await mesh.client()).set('key', 'value')
    await mesh.at(0).restart()
    expect(JSON.stringify(warnings.mock.calls)).not.toContain('RAFTMESH_DHT')
  })

  it('delays every link, except that of a client beside a node', async () => {
    const delay = 60
    await using mesh = await testMesh({ nodes: 2, delay })
    const leader = await mesh.leader()
    const client = await mesh.client({ beside: mesh.at(0) })
    const fastest = async (call: () => Promise<unknown>): Promise<number> => {
      const times: number[] = []
      while (times.length < 5) {
        const start = performance.now()
        await call()
        times.push(performance.now() - start)
      }
      return Math.min(...times)
    }
    const readAt = (index: number) => async () => await client.get('key', { consistency: 'stale', peer: mesh.at(index).node.peerId })
    // A timer may fire a little early.
    expect(await fastest(async () => await leader.cluster.set('key', 'value'))).toBeGreaterThan(1.9 * delay)
    expect(await fastest(readAt(1))).toBeGreaterThan(1.9 * delay)
    expect(await fastest(readAt(0))).toBeLessThan(delay)
    await expect(mesh.client({ beside: 0 as unknown as TestNode })).rejects.toThrow('beside must be a node of this mesh')
    await expect(testMesh({ delay: -1 })).rejects.toThrow('delay')
  })

  it('cuts off the clients that a partition names, and no others', async () => {
    await using mesh = await testMesh({ nodes: 1 })
    const [cut, other] = [await mesh.client(), await mesh.client()]
    await cut.set('key', 'old')
    await mesh.partition([cut])
    await other.set('key', 'new')
    await expect(cut.get('key', { barrier: 500 })).rejects.toMatchObject({ name: 'UnavailableError' })
    await expect(mesh.partition([cut], [cut])).rejects.toThrow('names a client twice')
    await mesh.heal()
    expect(await cut.getText('key')).toBe('new')
  })

  it('has nodes with a leader and clients, and leaves nothing behind', async () => {
    const mesh = await testMesh({ nodes: 3 })
    onTestFinished(async () => { await mesh.close() })
    expect(mesh.nodes.map(({ cluster }) => cluster.state()).sort()).toEqual(['follower', 'follower', 'leader'])
    const client = await mesh.client()
    await client.set('key', 'value')
    for (const { cluster } of mesh.nodes) expect(await cluster.getText('key')).toBe('value')
    const nodes = mesh.nodes.map(({ node }) => node)
    // A node that is just starting must not survive.
    const restarted = expect(mesh.at(0).restart()).rejects.toThrow('The test mesh is closed')
    await mesh.close()
    await restarted
    expect(nodes.map(({ libp2p }) => libp2p.status)).toEqual(['stopped', 'stopped', 'stopped'])
    expect(existsSync(mesh.directory)).toBe(false)
    await expect(client.get('key')).rejects.toMatchObject({ name: 'ClosedError' })
    await expect(mesh.client()).rejects.toThrow('The test mesh is closed')
  })

  it.each([1, 3, 5])('has %i ready nodes after its start, and after each further namespace', async nodes => {
    await using mesh = await testMesh({ nodes })
    const unready = (): number[] => mesh.nodes.filter(({ node }) => !node.isReady()).map(({ index }) => index)
    expect(unready()).toEqual([])
    for (const name of ['a', 'b', 'c']) {
      await mesh.join(`/raft/${name}`, index => ({ role: index === 2 ? 'learner' : 'voter' }))
      expect(unready()).toEqual([])
    }
  })

  it('waits for no vote to move when it closes, but does when one node stops', async () => {
    await using mesh = await testMesh({ nodes: 4 })
    await mesh.join('/raft/other')
    const open: string[][] = []
    for (const { node } of mesh.nodes) {
      const stop = node.stop.bind(node)
      vi.spyOn(node, 'stop').mockImplementation(async () => {
        open.push(node.raft.namespaces())
        await stop()
      })
    }
    await mesh.at(0).stop()
    await mesh.close()
    expect(open.map(({ length }) => length)).toEqual([2, 0, 0, 0])
  })

  it('does not wait for a learner that a partition keeps from a new namespace', async () => {
    await using mesh = await testMesh()
    await mesh.partition([mesh.at(2)])
    const clusters = await mesh.join('/raft/other', index => ({ role: index === 2 ? 'learner' : 'voter' }))
    expect(clusters.map(cluster => cluster.leader() !== undefined)).toEqual([true, true, false])
  })

  it('keeps data and clients across a restart of all nodes, with an encryption key', async () => {
    await using mesh = await testMesh({ join: { encryptionKey: generateEncryptionKey() } })
    const client = await mesh.client()
    await client.set('key', 'value')
    await Promise.all(mesh.nodes.map(async node => { await node.stop() }))
    expect(() => mesh.at(1).cluster).toThrow('Node 1 of the test mesh is stopped')
    await expect(mesh.leader({ timeout: 0 })).rejects.toThrow('node 0: stopped, node 1: stopped, node 2: stopped')
    await Promise.all(mesh.nodes.map(async node => { await node.start() }))
    expect((await mesh.leader()).cluster.isEncrypted).toBe(true)
    expect(await client.getText('key')).toBe('value')
  })

  it('cuts a leader off, also across its restart, until it is healed', async () => {
    await using mesh = await testMesh()
    const old = await mesh.leader()
    await old.cluster.set('key', 'old')
    await mesh.partition([old])
    const next = await mesh.leader()
    expect(next.index).not.toBe(old.index)
    await next.cluster.set('key', 'new')
    await old.restart()
    await expect(old.node.libp2p.dial(next.node.addresses())).rejects.toThrow()
    expect(old.node.libp2p.getConnections()).toEqual([])
    await mesh.heal()
    expect(await old.cluster.getText('key')).toBe('new')
  })

  it('gives each start of a node its own state machine, in a second namespace with a learner', async () => {
    await using mesh = await testMesh({ nodes: 2, namespace: '/raft/app' })
    const counters: Counter[] = []
    const [first] = await mesh.join('/raft/count', index => {
      return { machine: counters[index] = new Counter(), role: index === 1 ? 'learner' : 'voter' }
    })
    expect(first.members().map(({ voter }) => voter).sort()).toEqual([false, true])
    await (await mesh.client({ namespace: '/raft/count' })).apply(Uint8Array.of(1))
    const before = counters[1]
    await mesh.at(1).restart()
    await mesh.at(1).joined('/raft/count').barrier()
    expect(counters[1]).not.toBe(before)
    expect(counters.map(({ count }) => count)).toEqual([1, 1])
    await expect(mesh.join('/raft/count')).rejects.toThrow('already')
    expect((await mesh.leader({ namespace: '/raft/count' })).index).toBe(0)
    await expect(mesh.client({ namespace: '/raft/other' })).rejects.toThrow('has not joined "/raft/other"')
    await expect(mesh.partition(mesh.at(0) as unknown as TestNode[])).rejects.toThrow('must be an array of nodes')
    await expect(mesh.partition([mesh.at(0)], [mesh.at(0)])).rejects.toThrow('names node 0 twice')
    expect(() => mesh.at(2)).toThrow('use an index from 0 to 1')
  })

  it.each<[unknown, string]>([
    [3, 'the options of testMesh must be an object'],
    [{ nodse: 3 }, 'Unknown option "nodse"'],
    [{ nodes: 0 }, 'nodes must be an integer from 1 to 9'],
    [{ node: 3 }, 'The number of nodes is the option "nodes"'],
    [{ node: { dataDir: 'data' } }, 'testMesh sets node.dataDir itself'],
    [{ node: { limit: {} } }, 'Unknown option "limit"'],
    [{ namespace: 'orders' }, '/raft/'],
    [{ nodes: 1, join: { perset: 'local' } }, 'Unknown option "perset"'],
    [{ nodes: 1, join: { machine: new Counter() } }, 'a state machine of its own'],
    [{ nodes: 1, join: () => {} }, 'returned nothing'],
    [{ nodes: 1, join: { role: 'learner' } }, 'make at least one a voter'],
    [{ nodes: 2, join: (index: number) => { if (index === 1) throw new Error('no machine'); return {} } }, 'no machine'],
    [{ signal: AbortSignal.abort(new Error('given up')) }, 'given up']
  ])('refuses %j and leaves no file', async (options, message) => {
    const directory = await mkdtemp(join(tmpdir(), 'raftmesh-failed-mesh-'))
    onTestFinished(async () => { await rm(directory, { recursive: true }) })
    for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, directory)
    await expect(testMesh(options as TestMeshOptions)).rejects.toThrow(message)
    expect(await readdir(directory)).toEqual([])
  })

  it('reports fake timers that stand still, and closes under them', async () => {
    const mesh = await testMesh()
    vi.useFakeTimers()
    await expect(mesh.runDueJobs()).rejects.toThrow('shouldAdvanceTime')
    await mesh.close()
    expect(existsSync(mesh.directory)).toBe(false)
    await expect(testMesh()).rejects.toThrow('shouldAdvanceTime')
  })

  it.each(['before', 'after'])('works with fake timers that are installed %s its start', async when => {
    const fake = (): void => { vi.useFakeTimers({ shouldAdvanceTime: true, now: new Date('2031-03-03T07:00Z') }) }
    if (when === 'before') fake()
    await using mesh = await testMesh()
    if (when === 'after') fake()
    const client = await mesh.client()
    await using lock = await client.lock('held')
    const ticks: string[] = []
    await client.cron.add({ name: 'daily', schedule: '30 7 * * *', delivery: 'at-most-once' })
    await client.cron.run('daily', ({ tick }) => { ticks.push(tick.toISOString()) })
    await mesh.runDueJobs()
    expect(ticks).toEqual([])
    await vi.advanceTimersByTimeAsync(30 * 60_000)
    await mesh.runDueJobs()
    expect(ticks).toEqual(['2031-03-03T07:30:00.000Z'])
    await (await mesh.leader()).restart()
    vi.setSystemTime('2031-03-04T07:30Z')
    await mesh.runDueJobs()
    expect(ticks).toEqual(['2031-03-03T07:30:00.000Z', '2031-03-04T07:30:00.000Z'])
    expect(lock.signal.aborted).toBe(false)
  })
})

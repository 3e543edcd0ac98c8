import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { createNode } from '../../../src/index.js'
import { DelayingProxy } from '../../support/delaying-proxy.js'
import type { Client, Cluster, CreateNodeOptions, RaftNode } from '../../../src/index.js'

const NAMESPACE = '/raft/far'
const MIB = 1 << 20
const VALUES = 128
const value = new Uint8Array(randomBytes(MIB / 4))
/** Long enough that the windows are the limit, and not the speed of a busy machine. */
const ROUND_TRIP_MS = 400

describe('over a long distance', { timeout: 120_000 }, () => {
  const proxy = new DelayingProxy(ROUND_TRIP_MS)
  const nodes: RaftNode[] = []
  let directory: string
  let firstPort: number
  let leader: Cluster
  let client: Client

  async function start (options: CreateNodeOptions = {}): Promise<RaftNode> {
    const port = firstPort + nodes.length
    const [listen, announce] = [port, await proxy.forward(() => port)].map(each => [`/ip4/127.0.0.1/tcp/${each}`])
    const bootstrap = nodes.slice(0, 1).flatMap(node => node.addresses())
    const node = await createNode({ dataDir: join(directory, String(port)), listen, announce, bootstrap, ...options })
    nodes.push(node)
    return node
  }

  /** Returns the most MiB that were on their way in one connection. */
  async function mostInFlight (action: () => Promise<unknown>): Promise<number> {
    proxy.mostInFlight = 0
    await action()
    return proxy.mostInFlight / MIB
  }

  async function addLearner (): Promise<RaftNode> {
    const node = await start()
    const learner = await node.join(NAMESPACE, { preset: 'global', role: 'learner', bootstrap: { mode: 'join' } })
    const { commitIndex } = leader.stats()
    await vi.waitFor(() => { expect(learner.stats().appliedIndex).toBeGreaterThanOrEqual(commitIndex) }, { timeout: 100_000 })
    expect(Buffer.compare(await learner.get(`key/${VALUES - 1}`, { consistency: 'stale' }) as Uint8Array, value)).toBe(0)
    await learner.close()
    return node
  }

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'raftmesh-distance-'))
    firstPort = await findFreePorts()
    const node = await start({ relay: { open: true } })
    leader = await node.join(NAMESPACE, { preset: 'global', bootstrap: { mode: 'force' }, snapshots: { trailing: 1 }, history: { revisions: 1 } })
    client = (await start()).client(NAMESPACE, { preset: 'global', peers: node.addresses() })
    await client.barrier()
  }, 60_000)

  afterAll(async () => {
    await Promise.all(nodes.map(async node => { await node.stop() }))
    await proxy[Symbol.asyncDispose]()
    await rm(directory, { recursive: true, force: true })
  }, 60_000)

  const write = async (to: Client, count: number): Promise<unknown> =>
    await Promise.all(Array.from({ length: count }, async (_, i) => await to.set(`key/${i}`, i === VALUES - 1 ? value : randomBytes(MIB / 4))))

  it('a client has several MiB of writes in flight', async () => {
    expect(await mostInFlight(async () => await write(client, VALUES))).toBeGreaterThan(3)
  })

  it('a new member gets several MiB of the log at a time', async () => {
    expect(await mostInFlight(addLearner)).toBeGreaterThan(3)
    expect(nodes.at(-1)?.raft.stats().links.snapshotsIn).toBe(0)
  })

  it('a client reads several MiB of a backup at a time, and gets the same data as a member', async () => {
    const sizeOf = async (from: Client | Cluster): Promise<number> => {
      let bytes = 0
      for await (const { length } of from.backup()) bytes += length
      return bytes
    }
    await leader.setRole(nodes[1].peerId, 'admin')
    // A backup contains the history, which the leader would otherwise compact at any time, also between the two.
    const { revision } = await leader.set('last', '')
    await leader.compact(revision)
    const expected = await sizeOf(leader)
    expect(await mostInFlight(async () => { expect(await sizeOf(client)).toBe(expected) })).toBeGreaterThan(3)
  })

  it('a new member gets several MiB of a snapshot at a time', async () => {
    expect(await mostInFlight(addLearner)).toBeGreaterThan(3)
    expect(nodes.at(-1)?.raft.stats().links.snapshotsIn).toBe(1)
  })

  it('a connection through a relay has several MiB in flight', async () => {
    const hidden = await createNode({ dataDir: join(directory, 'hidden'), listen: [], bootstrap: nodes[0].addresses() })
    const visitor = await createNode({ bootstrap: nodes[0].addresses() })
    nodes.push(hidden, visitor)
    await hidden.join(`${NAMESPACE}/hidden`, { admission: 'open', preset: 'global', bootstrap: { mode: 'force' } })
    await vi.waitFor(() => { expect(hidden.addresses().join()).toContain('/p2p-circuit') }, { timeout: 30_000 })
    const relayed = visitor.client(`${NAMESPACE}/hidden`, { peers: hidden.addresses(), timeouts: { request: 90_000 } })
    await relayed.barrier()
    expect(await mostInFlight(async () => await write(relayed, VALUES * 1.5))).toBeGreaterThan(2)
    expect(nodes[0].raft.stats().relay?.bytes).toBeGreaterThan(VALUES * value.length)
  })

  it('a node without the patches keeps its window of 1 MiB', async () => {
    const unpatched = (await start({ patchLibp2p: false })).client(NAMESPACE, { preset: 'global', peers: nodes[0].addresses() })
    const read = async (): Promise<unknown> => await Promise.all(Array.from({ length: 24 }, async (_, i) => await unpatched.get(`key/${i}`)))
    expect(await mostInFlight(read)).toBeLessThan(1.1)
  })
})

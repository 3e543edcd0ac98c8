/** Scenes with real nodes in which a group claims to have taken over that of some clients. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { expect, vi } from 'vitest'
import { createNode } from '../../../src/index.js'
import { recoverGroup } from '../../../src/recovery/offline/recover.js'
import { resolveClientOptions } from '../../../src/api/options.js'
import { Network } from '../../../src/testing/network.js'
import { keyOption } from '../../../src/api/protections.js'
import type { Client, ClientOptions, Cluster, JoinOptions, RaftNode } from '../../../src/index.js'
import type { PeerId, PrivateKey } from '@libp2p/interface'

export const NS = '/raft/orders'
export const SOON = { timeout: 60_000, interval: 50 }

export interface SceneOptions { readonly encryptionKey?: string }

export class Scene implements AsyncDisposable {
  readonly network = new Network()
  readonly #nodes = new Map<string, RaftNode>()
  readonly #keys = new Map<string, PrivateKey>()
  readonly #clusters = new Map<string, Cluster>()

  static async open (options: SceneOptions = {}): Promise<Scene> {
    return new Scene(await mkdtemp(join(tmpdir(), 'raftmesh-claimed-')), options)
  }

  private constructor (private readonly directory: string, private readonly options: SceneOptions) {}

  node (name: string): RaftNode { return this.#nodes.get(name) as RaftNode }
  cluster (name: string): Cluster { return this.#clusters.get(name) as Cluster }
  id (name: string): PeerId { return peerIdFromPrivateKey(this.#keys.get(name) as PrivateKey) }

  async join (name: string, options: JoinOptions = { bootstrap: { mode: 'expect', expect: 3 } }): Promise<Cluster> {
    const node = await this.#start(name, join(this.directory, name))
    await this.network.add(node)
    this.#clusters.set(name, await node.join(NS, { ...keyOption(this.options.encryptionKey), ...options }))
    return this.cluster(name)
  }

  /** Starts the members a, b and c. */
  async found (): Promise<void> {
    const clusters = await Promise.all(['a', 'b', 'c'].map(async name => await this.join(name)))
    await Promise.all(clusters.map(async cluster => { await cluster.ready({ timeout: SOON.timeout }) }))
  }

  /** Makes a client on a node of its own, whose options name only the member `via`. */
  async client (name: string, via: string, options: ClientOptions = {}): Promise<Client> {
    const node = await this.#start(name)
    const client = node.client(NS, { ...keyOption(this.options.encryptionKey), peers: this.node(via).addresses(), ...options })
    await client.barrier()
    await this.network.add(node)
    return client
  }

  async stop (name: string): Promise<void> {
    const node = this.node(name)
    this.network.remove(node)
    this.#nodes.delete(name)
    await this.#clusters.get(name)?.close()
    this.#clusters.delete(name)
    await node.stop()
  }

  /** Cuts these members off from all other nodes. */
  async cutOff (...names: string[]): Promise<void> {
    for (const name of names) await this.#keyOf(name)
    const rest = [...this.#keys.keys()].filter(name => !names.includes(name))
    await this.network.partition([...names.map(name => [this.id(name)]), rest.map(name => this.id(name))])
  }

  /** Recovers a member that is cut off, and starts it. The other members restart before, and get new handles. */
  async recover (name: string): Promise<Cluster> {
    await this.stop(name)
    // `recover` asks from a node of its own, which the partition does not cut off. But it does not know the new ports.
    for (const other of [...this.#clusters.keys()]) {
      await this.stop(other)
      await this.join(other)
    }
    if (this.#clusters.size > 1) for (const cluster of this.#clusters.values()) await vi.waitFor(async () => { await cluster.barrier() }, SOON)
    const { keys } = resolveClientOptions({ ...keyOption(this.options.encryptionKey) })
    await recoverGroup({ dataDir: join(this.directory, name), namespace: NS, keys, confirm: async () => true })
    const cluster = await this.join(name)
    await vi.waitFor(async () => { await cluster.barrier() }, SOON)
    return cluster
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    await Promise.all([...this.#nodes.keys()].map(async name => { await this.stop(name) }))
    await rm(this.directory, { recursive: true, force: true })
  }

  async #keyOf (name: string): Promise<PrivateKey> {
    const key = this.#keys.get(name) ?? await generateKeyPair('Ed25519')
    this.#keys.set(name, key)
    return key
  }

  async #start (name: string, dataDir?: string): Promise<RaftNode> {
    const privateKey = await this.#keyOf(name)
    const connectionGater = this.network.gaterOf(this.id(name))
    const node = await createNode({ dataDir, privateKey, libp2p: { connectionGater } })
    this.#nodes.set(name, node)
    return node
  }
}

/** Six clients write, watch, consume and lock, while c is recovered needlessly and returns. */
export async function needlessRecovery (options: SceneOptions): Promise<void> {
  await using scene = await Scene.open(options)
  await scene.found()
  const { clusterId } = scene.cluster('a')
  // Half of them trust only c and the members that it names.
  const clients = await Promise.all([0, 1, 2, 3, 4, 5].map(async i => await scene.client(`client ${i}`, 'c', i % 2 === 0 ? {} : { trust: 'any' })))
  await scene.cutOff('c')
  const recovered = await scene.recover('c')
  const working = scene.cluster('a')
  // The recovered disk has neither this lock nor the writes below.
  await using held = await working.lock('backup', { ttl: 600_000 })

  const done = new AbortController()
  const acknowledged: string[] = []
  const watched = [new Set<string>(), new Set<string>()]
  const consumed = new Set<string>()
  const holders: number[] = []
  const rounds = clients.map(() => 0)
  const failures: unknown[] = []
  const watches = await Promise.all(clients.slice(0, 2).map(async client => await client.json<string>().watch({ prefix: 'order/' })))
  const work = [
    ...watches.map(async (watch, i) => { for await (const { key } of watch) watched[i].add(key) }),
    ...clients.slice(2, 4).map(async client => {
      await client.json<string>().queue('orders').consume(async ({ value }) => { consumed.add(value) }, { signal: done.signal })
    }),
    ...clients.map(async (client, i) => {
      for (; !done.signal.aborted; rounds[i]++) {
        const key = `order/${i}/${rounds[i]}`
        await client.json<string>().set(key, key)
        await client.json<string>().queue('orders').push(key)
        acknowledged.push(key)
        if (await client.tryLock('backup') !== undefined) holders.push(i)
      }
    })
  ].map(async task => { await task.catch((error: unknown) => { if (!done.signal.aborted) failures.push(error) }) })

  await scene.network.partition([])
  // Each client meets the claim for certain, besides those that its watch or its tracking of the members takes there.
  const answers = await Promise.all(clients.map(async client => {
    return await client.stats({ member: scene.id('c'), signal: AbortSignal.timeout(4_000) }).then(() => 'served', () => 'refused')
  }))
  await vi.waitFor(() => { expect(working.stats().otherGroups.map(other => other.clusterId)).toEqual([recovered.clusterId]) }, SOON)
  const before = [...rounds]
  await vi.waitFor(() => { expect(failures.length > 0 || rounds.every((count, i) => count > before[i] + 10)).toBe(true) }, SOON)
  expect(clients.map(client => client.clusterId)).toEqual(clients.map(() => clusterId))
  const written = [...acknowledged]
  await vi.waitFor(() => { expect(written.filter(key => ![...watched, consumed].every(seen => seen.has(key)))).toEqual([]) }, SOON)
  done.abort()
  await Promise.all(watches.map(async watch => { await watch[Symbol.asyncDispose]() }))
  await Promise.all(work)

  expect({ failures, holders, answers }).toEqual({ failures: [], holders: [], answers: clients.map(() => 'refused') })
  const stored = new Set(await working.keys({ prefix: 'order/' }))
  expect(acknowledged.filter(key => !stored.has(key))).toEqual([])
  await vi.waitFor(() => { expect(recovered.stats().waitsFor).toBe(clusterId) }, SOON)
  expect(await recovered.keys({ prefix: 'order/', consistency: 'stale' })).toEqual([])
  expect([working.clusterId, held.signal.aborted]).toEqual([clusterId, false])
}

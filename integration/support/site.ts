import { createReadStream, createWriteStream } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { expect, vi } from 'vitest'
import { createNode, KeyRing, restoreGroup } from '../../src/index.js'
import { recoverGroup } from '../../src/recovery/offline/recover.js'
import type { Cluster, JoinOptions, RaftNode } from '../../src/index.js'

export const NS = '/raft/orders'
const ORDERS = 167
export const soon = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(60_000) })
export const eventually = async (check: () => unknown): Promise<void> => { await vi.waitFor(check, { timeout: 90_000, interval: 100 }) }

/** Nodes with data directories by name. Each start takes a new port, so nodes meet only if the test introduces them. */
export class Site implements AsyncDisposable {
  readonly #running = new Map<string, RaftNode>()
  /** The addresses on which nodes listen at their next start, in place of a new port. */
  readonly listen = new Map<string, string[]>()

  private constructor (readonly directory: string, readonly options: JoinOptions) {}

  static async open (options: JoinOptions = {}): Promise<Site> { return new Site(await mkdtemp(join(tmpdir(), 'raftmesh-running-')), options) }

  node (name: string): RaftNode { return this.#running.get(name) as RaftNode }

  async start (name: string, known: readonly string[] = [], create = createNode): Promise<RaftNode> {
    await this.stop(name)
    const bootstrap = known.flatMap(other => this.node(other).addresses().map(String))
    const node = await create({ dataDir: join(this.directory, name), listen: this.listen.get(name), bootstrap })
    this.#running.set(name, node)
    return node
  }

  async join (name: string, known: readonly string[] = [], options: JoinOptions = {}, create = createNode): Promise<Cluster> {
    return await (await this.start(name, known, create)).join(NS, { bootstrap: { mode: 'join' }, ...this.options, ...options })
  }

  /** Starts nodes that know the first one, and waits until their group has a leader. */
  async group (names: readonly string[], options: JoinOptions = {}): Promise<Cluster[]> {
    for (const [i, name] of names.entries()) await this.start(name, names.slice(0, Math.min(i, 1)))
    const all = { bootstrap: { mode: 'expect', expect: names.length }, ...this.options, ...options } as const
    const clusters = await Promise.all(names.map(async name => await this.node(name).join(NS, all)))
    await Promise.all(clusters.map(async cluster => await cluster.waitForLeader(soon())))
    return clusters
  }

  /** Founds a group of a, b and c, stops it, and recovers c. Returns both cluster ids. */
  async outage (): Promise<{ old: string, recovered: string }> {
    const clusters = await this.group(['a', 'b', 'c'])
    await clusters[2].set('before', 'kept')
    for (const cluster of clusters) await cluster.ready({ timeout: 60_000 })
    const old = clusters[0].clusterId as string
    await this.stop('a', 'b', 'c')
    return { old, recovered: await this.recover('c') }
  }

  async recover (name: string, namespace = NS): Promise<string> {
    const keys = this.options.encryptionKey === undefined ? undefined : new KeyRing(this.options.encryptionKey as Uint8Array)
    return (await recoverGroup({ dataDir: join(this.directory, name), namespace, keys, confirm: async () => true }))?.clusterId as string
  }

  async backup (cluster: Cluster, file: string): Promise<void> { await pipeline(cluster.backup(), createWriteStream(join(this.directory, file))) }

  async restore (file: string, name: string, namespace = NS): Promise<void> {
    await restoreGroup(createReadStream(join(this.directory, file)), { dataDir: join(this.directory, name), namespace })
  }

  async introduce (one: string, other: string): Promise<void> { await this.node(one).libp2p.dial(this.node(other).libp2p.getMultiaddrs()) }

  async stop (...names: string[]): Promise<void> {
    await Promise.all(names.map(async name => { await this.#running.get(name)?.stop() }))
    for (const name of names) this.#running.delete(name)
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    await this.stop(...this.#running.keys())
    await rm(this.directory, { recursive: true, force: true })
  }
}

export async function takeOrders (handle: Pick<Cluster, 'set'>): Promise<void> {
  await Promise.all(Array.from({ length: ORDERS }, async (_, i) => await handle.set(`order/${i}`, 'paid')))
}

export async function expectOrders (handle: Pick<Cluster, 'clusterId' | 'keys'>, clusterId: string): Promise<void> {
  expect([(await handle.keys({ prefix: 'order/' })).length, handle.clusterId]).toEqual([ORDERS, clusterId])
}

/** Checks that a group waits for another one, and has kept its orders. */
export async function expectOrdersWaiting (cluster: Cluster, clusterId: string): Promise<void> {
  await eventually(() => { expect(cluster.stats().waitsFor).toBeDefined() })
  expect([(await cluster.keys({ prefix: 'order/', consistency: 'stale' })).length, cluster.clusterId]).toEqual([ORDERS, clusterId])
}

/** Collects what a member says about other groups. */
export function listen (cluster: Cluster): () => string {
  const said: string[] = []
  cluster.addEventListener('formation', ({ detail }) => { said.push(detail.detail) })
  return () => said.join('\n')
}

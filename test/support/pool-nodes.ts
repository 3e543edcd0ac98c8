import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { createNode } from '../../src/index.js'
import { isTransient } from '../../src/base/failures.js'
import type { Pool, PoolOptions, PoolStatus, RaftNode } from '../../src/index.js'

export const POOL = '/raft/tenants'

export interface PoolNode { readonly name: string, readonly peer: string, readonly node: RaftNode, readonly pool: Pool }

/** The nodes of a pool in this process. The first three found the directory. */
export class PoolNodes implements AsyncDisposable {
  readonly running = new Map<string, PoolNode>()

  private constructor (private readonly directory: string, private readonly options: PoolOptions, private readonly others: readonly string[] = []) {}

  /** Returns no nodes yet. Those that are added join a pool in other processes, at these addresses. */
  static async join (addresses: readonly string[], options: PoolOptions = {}): Promise<PoolNodes> {
    return new PoolNodes(await mkdtemp(join(tmpdir(), 'raftmesh-pool-')), options, addresses)
  }

  static async start (names: readonly string[], options: PoolOptions = {}): Promise<PoolNodes> {
    const nodes = new PoolNodes(await mkdtemp(join(tmpdir(), 'raftmesh-pool-')), options)
    const first = await nodes.#create(names[0])
    nodes.running.set(names[0], { name: names[0], peer: first.peerId.toString(), node: first } as PoolNode)
    await Promise.all([nodes.#open(names[0], first), ...names.slice(1, 3).map(async name => await nodes.add(name))])
    await nodes.until(status => status.nodes.length === Math.min(3, names.length))
    for (const name of names.slice(3)) await nodes.add(name)
    await nodes.until(status => status.nodes.length === names.length)
    return nodes
  }

  get (name: string): PoolNode { return this.running.get(name) as PoolNode }

  dataDir (name: string): string { return join(this.directory, name) }

  /** Returns the running nodes that the pool has chosen for a name. */
  async hostsOf (name: string): Promise<PoolNode[]> {
    const running = [...this.running.values()]
    const placement = await running[0].pool.find(name)
    return running.filter(({ peer }) => placement?.nodes.includes(peer))
  }

  /** Starts a new node, or one that was stopped. It opens the pool when `beforeOpening` has resolved. */
  async add (name: string, options?: PoolOptions, beforeOpening?: (node: RaftNode) => Promise<void>): Promise<PoolNode> {
    const node = await this.#create(name)
    await beforeOpening?.(node)
    return await this.#open(name, node, options)
  }

  async stop (name: string): Promise<void> {
    const { node } = this.get(name)
    this.running.delete(name)
    await node.stop()
  }

  /** Resolves with the first status that `isDone` accepts. The test's timeout ends the wait. */
  async until (isDone: (status: PoolStatus) => boolean): Promise<PoolStatus> {
    for (;; await pause(50)) {
      // On a busy machine, the directory may need longer than a request to elect its first leader.
      const status = await [...this.running.values()][0].pool.status().catch((error: unknown) => { if (!isTransient(error)) throw error })
      if (status !== undefined && isDone(status)) return status
    }
  }

  /** Waits until each namespace has its copies, and no node that is up has any other. */
  async settled (): Promise<PoolStatus> {
    return await this.until(({ nodes, lackingCount, moveCount, namespaces, replicas }) => {
      return lackingCount + moveCount === 0 && nodes.reduce((sum, { copies }) => sum + copies, 0) === namespaces * replicas
    })
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    await Promise.all([...this.running.keys()].map(async name => { await this.stop(name) }))
    await rm(this.directory, { recursive: true, force: true })
  }

  async #create (name: string): Promise<RaftNode> {
    const bootstrap = [...this.others, ...[...this.running.values()].slice(0, 2).flatMap(({ node }) => node.addresses())]
    return await createNode({ name, dataDir: this.dataDir(name), bootstrap })
  }

  async #open (name: string, node: RaftNode, own?: PoolOptions): Promise<PoolNode> {
    const directory = { preset: 'local', bootstrap: { mode: 'expect', expect: 3, waitForAddresses: false } } as const
    const pool = await node.pool(POOL, { directory, namespaces: { preset: 'local' }, ...this.options, ...own })
    const running = { name, peer: node.peerId.toString(), node, pool }
    this.running.set(name, running)
    return running
  }
}

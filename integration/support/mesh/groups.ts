import { MINUTE } from './clock.js'
import type { BootstrapOptions, Cluster, Lock } from '../../../src/index.js'
import type { MeshNode } from './mesh-node.js'
import type { Mesh } from './mesh.js'

/** The result of a look-up that has found the right group. Any other result says what went wrong. */
export const FOUND = 'found'
/** A key that only the first group of a namespace has. */
const MARK = 'mark'
const LOCK = 'lock'
/** Calls have no time limit of their own while a group forms. */
const LIMIT_MS = 3 * MINUTE

/** A namespace and its first group, which later clients and members must find. */
export class Group {
  private constructor (
    private readonly mesh: Mesh, readonly namespace: string, private readonly options: { encryptionKey?: string }, readonly clusterId: string
  ) {}

  /** Lets nodes join a new namespace at the same time. Throws unless they form one group. */
  static async found (mesh: Mesh, namespace: string, founders: readonly MeshNode[], options: { encryptionKey?: string } = {}): Promise<Group> {
    const clusters = await Promise.all(founders.map(async ({ node }) => await node.join(namespace, options)))
    const signal = AbortSignal.timeout(LIMIT_MS)
    await Promise.all(clusters.map(async cluster => await cluster.set(MARK, namespace, { signal }))).catch((cause: unknown) => {
      throw new Error(`${founders.map(({ name }) => name).join(', ')} could not found ${namespace}`, { cause })
    })
    const ids = new Set(clusters.map(({ clusterId }) => clusterId))
    if (ids.size > 1) throw new Error(`The founders of ${namespace} have formed ${ids.size} groups`)
    return new Group(mesh, namespace, options, clusters[0].clusterId as string)
  }

  /** Returns the handle of a node that has joined. */
  on ({ node }: MeshNode): Cluster { return node.raft.joined(this.namespace) as Cluster }

  /** Lets a node join, and read from the group that it ends up in. */
  async join ({ node }: MeshNode): Promise<string> {
    return await outcomeOf(async signal => {
      const cluster = node.raft.joined(this.namespace) ?? await node.join(this.namespace, this.options)
      const mark = await cluster.get(MARK, { signal })
      return cluster.clusterId === this.clusterId ? mark : undefined
    })
  }

  /** Lets nodes join at the same time, read from the group that they end up in, and try to take its lock. A member must hold that. */
  async joinWhileLocked (nodes: readonly MeshNode[], bootstrap: BootstrapOptions): Promise<string> {
    const outcomes = await Promise.all(nodes.map(async member => {
      try {
        const cluster = await member.node.join(this.namespace, { ...this.options, bootstrap })
        const lock = await cluster.tryLock(LOCK, { signal: AbortSignal.timeout(LIMIT_MS) })
        return lock === undefined ? await this.join(member) : 'a second holder of the lock'
      } catch (error) {
        return String(error)
      }
    }))
    return [...new Set(outcomes)].join('; ')
  }

  /** Takes the lock of the group on a member. */
  async lock (member: MeshNode): Promise<Lock> { return await this.on(member).lock(LOCK, { signal: AbortSignal.timeout(LIMIT_MS) }) }

  /** Reads from the group with a new client on a node that runs already. */
  async readOn ({ node }: MeshNode): Promise<string> {
    const client = node.client(this.namespace, this.options)
    const outcome = await outcomeOf(async signal => await client.get(MARK, { signal }))
    await client.close()
    return outcome
  }

  /** Reads from the group with a new process that knows only `entry`, and that ends afterwards. */
  async readThrough (entry: MeshNode): Promise<string> {
    const client = await this.mesh.addClient(`client-${this.mesh.nodes.length}`, [entry])
    const outcome = await this.readOn(client)
    await client.stop()
    return outcome
  }
}

async function outcomeOf (readMark: (signal: AbortSignal) => Promise<Uint8Array | undefined>): Promise<string> {
  try {
    return await readMark(AbortSignal.timeout(LIMIT_MS)) === undefined ? 'a second group' : FOUND
  } catch (error) {
    return String(error)
  }
}

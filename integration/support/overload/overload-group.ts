import { join } from 'node:path'
import { Child } from '../../../test/support/child.js'
import { Mesh } from '../../../test/support/mesh.js'
import { programPath } from '../../../test/support/program.js'
import type { RemoteJoinOptions } from '../../../test/support/node-api.js'
import type { BystanderOptions, BystanderReport } from './bystander.js'
import type { ConnectOptions, OverloadProcessMethods } from './overload-api.js'

export type OverloadProcess = Child<OverloadProcessMethods>

export interface Observation extends BystanderReport {
  /** Number of new terms in all namespaces. */
  readonly elections: number
}

/** Three member processes with the default options, and client processes that flood them or stand by. */
export class OverloadGroup implements AsyncDisposable {
  readonly namespace = '/raft/overload'
  readonly #namespaces: string[] = []
  readonly #clients: OverloadProcess[] = []

  private constructor (readonly mesh: Mesh, private readonly program: string) {}

  /** @param options - `root`: directory with the compiled programs of another version. The others are options of `join` */
  static async start ({ root = programPath(''), ...options }: RemoteJoinOptions & { root?: string } = {}): Promise<OverloadGroup> {
    const program = join(root, 'integration/support/overload/overload-process.js')
    const group = new OverloadGroup(await Mesh.create({ prefix: 'raftmesh-overload-', program }), program)
    try {
      await group.mesh.startAll(['a', 'b', 'c'])
      await group.join(group.namespace, options)
      return group
    } catch (error) {
      await group[Symbol.asyncDispose]()
      throw error
    }
  }

  get addresses (): string[] { return this.mesh.nodes.map(node => node.address) }

  /** Forms a namespace on the same nodes. */
  async join (namespace: string, options?: RemoteJoinOptions): Promise<void> {
    await this.mesh.joinAll(namespace, { bootstrap: { mode: 'expect', expect: 3 }, ...options })
    await this.mesh.leader(namespace)
    this.#namespaces.push(namespace)
  }

  async member (role: 'leader' | 'follower', namespace = this.namespace): Promise<OverloadProcess> {
    const leader = await this.mesh.leader(namespace)
    return (role === 'leader' ? leader : this.mesh.followers(leader)[0]) as OverloadProcess
  }

  /** Starts a process with a client. It ends with the group. */
  async client (options: Partial<ConnectOptions> = {}): Promise<OverloadProcess> {
    const client: OverloadProcess = new Child({ name: `client-${this.#clients.length}`, script: this.program })
    this.#clients.push(client)
    await client.call('connect', { namespace: this.namespace, addresses: this.addresses, ...options })
    return client
  }

  /** Starts a bystander in a process of its own, and counts elections. Call the returned function to end both and get the results. */
  async observe (options: Omit<BystanderOptions, 'name'> = {}): Promise<() => Promise<Observation>> {
    const bystander = await this.client()
    await bystander.call('startBystander', { namespace: this.namespace, name: bystander.name, ...options })
    const before = await this.#sumOfTerms()
    return async () => {
      const report = await bystander.call('endBystander', null)
      await bystander.kill()
      return { ...report, elections: await this.#sumOfTerms() - before }
    }
  }

  async #sumOfTerms (): Promise<number> {
    let sum = 0
    for (const namespace of this.#namespaces) {
      sum += Math.max(...await Promise.all(this.mesh.nodes.map(async node => (await node.call('stats', { namespace })).term)))
    }
    return sum
  }

  /** Kills the processes, because a later test that reused one would measure its memory. */
  async [Symbol.asyncDispose] (): Promise<void> {
    await Promise.all([...this.#clients, ...this.mesh.nodes].map(async child => await child.kill()))
    await this.mesh[Symbol.asyncDispose]()
  }
}

import { join } from 'node:path'
import { createNode } from '../../src/index.js'
import { closeAfterTest, temporaryDirectory } from '../../test/storage/support.js'
import type { Cluster, JoinOptions, RaftNode } from '../../src/index.js'

/** Members of one namespace in this process, which a test stops and starts one at a time. */
export class RestartableGroup {
  readonly #nodes = new Map<string, RaftNode>()
  readonly #clusters = new Map<string, Cluster>()

  private constructor (readonly namespace: string, readonly names: readonly string[], private readonly directory: string) {}

  /** Starts all members, and waits until they are ready. They are stopped after the test. */
  static async form (namespace: string, names: readonly string[], options: JoinOptions): Promise<RestartableGroup> {
    const group = new RestartableGroup(namespace, names, await temporaryDirectory())
    closeAfterTest(async () => { await Promise.all(names.map(async name => { await group.stop(name) })) })
    for (const [i, name] of names.entries()) await group.start(name, { ...options, bootstrap: { mode: i === 0 ? 'force' : 'join' } })
    for (const name of names) await group.cluster(name).ready()
    return group
  }

  dataDir (name: string): string { return join(this.directory, name) }

  cluster (name: string): Cluster {
    const cluster = this.#clusters.get(name)
    if (cluster === undefined) throw new Error(`${name} is not running`)
    return cluster
  }

  /** Starts a member with the addresses of those that are running. If that fails, call `stop`. */
  async start (name: string, options: JoinOptions): Promise<Cluster> {
    const bootstrap = [...this.#nodes.values()].flatMap(node => node.addresses().map(String))
    const node = await createNode({ dataDir: this.dataDir(name), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap })
    this.#nodes.set(name, node)
    const cluster = await node.join(this.namespace, { preset: 'local', bootstrap: { mode: 'join' }, ...options })
    this.#clusters.set(name, cluster)
    return cluster
  }

  async stop (name: string): Promise<void> {
    const node = this.#nodes.get(name)
    this.#nodes.delete(name)
    this.#clusters.delete(name)
    await node?.stop()
  }
}

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode } from '../../src/index.js'
import type { CreateNodeOptions, RaftNode } from '../../src/index.js'

/** Nodes in this process that know each other. Disposing stops them and deletes their data. */
export class LocalNodes implements AsyncDisposable {
  readonly all: RaftNode[] = []

  private constructor (readonly directory: string) {}

  static async start (names: readonly string[]): Promise<LocalNodes> {
    const nodes = new LocalNodes(await mkdtemp(join(tmpdir(), 'raftmesh-local-nodes-')))
    for (const name of names) await nodes.add(name)
    return nodes
  }

  /** Starts a node whose data directory is `name` in {@link directory}. */
  async add (name: string, options: CreateNodeOptions = {}): Promise<RaftNode> {
    const bootstrap = this.all.flatMap(node => node.addresses())
    const node = await createNode({ dataDir: join(this.directory, name), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap, ...options })
    this.all.push(node)
    return node
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    await Promise.all(this.all.map(async node => { await node.stop() }))
    await rm(this.directory, { recursive: true, force: true })
  }
}

import { createHash } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import { loadRaftmesh } from './checkout.js'
import { SECOND, TestClock } from './clock.js'
import { MeshNode } from './mesh-node.js'
import { MemoryNetwork } from './network.js'
import type { CreateNodeOptions } from '../../../src/index.js'
import type { Raftmesh } from './checkout.js'
import type { ClockOptions } from './clock.js'
import type { Host } from './network.js'

const PING_MS = 10 * SECOND

export interface MeshOptions extends ClockOptions {
  /**
   * How the nodes are connected: in memory without encryption, in memory with noise, or by real TCP on loopback. TCP has no faults and
   * no counters.
   *
   * @default 'memory'
   */
  readonly transport?: 'memory' | 'memory-noise' | 'tcp'
  /**
   * Decides the peer ids, and so the places of the nodes in the DHT.
   *
   * @default 1
   */
  readonly seed?: number
  /**
   * Whether libp2p pings each connection from both ends every ten seconds. That takes most of the real time of a large mesh. Without
   * them, the mesh calls `imitatePings`.
   *
   * @default true
   */
  readonly pings?: boolean
}

/** Real nodes in one process, under a test clock. A process can have one mesh, and must end by `process.exit`. */
export class Mesh {
  readonly network = new MemoryNetwork()
  /** All nodes that were added, also those that have stopped. */
  readonly nodes: MeshNode[] = []
  /** A temporary directory, which is deleted when the process ends. */
  readonly directory = mkdtempSync(join(tmpdir(), 'raftmesh-mesh-'))

  private constructor (readonly clock: TestClock, readonly raftmesh: Raftmesh, private readonly options: MeshOptions) {
    process.on('exit', () => { rmSync(this.directory, { recursive: true, force: true, maxRetries: 3 }) })
    if (options.pings === false) this.imitatePings()
  }

  /** Installs the clock, and then loads raftmesh: this checkout, or the built one in the variable `RAFTMESH_CHECKOUT`. */
  static async create (options: MeshOptions = {}): Promise<Mesh> {
    const clock = new TestClock(options)
    return new Mesh(clock, await loadRaftmesh(), options)
  }

  get running (): MeshNode[] { return this.nodes.filter(node => node.isRunning) }

  /** Lets each connection that works count as heard from, as its pings would. Otherwise raftmesh would probe it. */
  imitatePings (): void {
    setInterval(() => {
      for (const { host } of this.running) for (const connection of host.connections) connection.imitatePing()
    }, PING_MS)
  }

  /** Starts a node that has a disk and listens. Its name must be new. */
  async addNode (name: string, bootstrap: readonly MeshNode[] = [], options: CreateNodeOptions = {}, host?: Host): Promise<MeshNode> {
    return await this.addClient(name, bootstrap, { dataDir: join(this.directory, name), ...options }, host)
  }

  /** Starts a node that has no disk and does not listen, as the process of a client does. Its name must be new. */
  async addClient (name: string, bootstrap: readonly MeshNode[], options: CreateNodeOptions = {}, host?: Host): Promise<MeshNode> {
    const { transport = 'memory', seed = 1, pings = true } = this.options
    if (transport !== 'tcp') host ??= this.network.addHost()
    const privateKey = await generateKeyPairFromSeed('Ed25519', createHash('sha256').update(`${seed}/${name}`).digest())
    const node = new MeshNode({
      raftmesh: this.raftmesh,
      name,
      bootstrap,
      host,
      encrypts: transport === 'memory-noise',
      options: { privateKey, bootstrap: bootstrap.map(({ address }) => address), ...options, libp2p: { connectionMonitor: { enabled: pings }, ...options.libp2p } }
    })
    await node.start()
    this.nodes.push(node)
    return node
  }
}

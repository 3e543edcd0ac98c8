import { rm } from 'node:fs/promises'
import { inClosedNetwork } from '../closed-network.js'
import { memoryTransport, PORT } from './memory-transport.js'
import type { CreateNodeOptions, RaftNode } from '../../../src/index.js'
import type { Raftmesh } from './checkout.js'
import type { Host } from './network.js'

/** Returns the option `listen` for a node on this host. */
export function listenOn ({ ownIp }: Host): string[] { return [`/ip4/${ownIp}/tcp/${PORT}`] }

export interface MeshNodeInit {
  readonly raftmesh: Raftmesh
  readonly name: string
  readonly bootstrap: readonly MeshNode[]
  /** Absent with real TCP. */
  readonly host: Host | undefined
  readonly encrypts: boolean
  readonly options: CreateNodeOptions
}

/** A node from `createNode` with its machine. It keeps its identity and its disk when it starts again, and in memory also its address. */
export class MeshNode {
  /** The peer id. */
  id = ''
  /** The address for the option `bootstrap` of other nodes. Empty for a client, which does not listen. */
  address = ''
  /** Test time at which the node last stopped. Infinite while it runs. */
  stoppedAt = Infinity
  #node: RaftNode | undefined
  #host: Host | undefined

  constructor (private readonly init: MeshNodeInit) { this.#host = init.host }

  get name (): string { return this.init.name }
  get bootstrap (): readonly MeshNode[] { return this.init.bootstrap }
  get dataDir (): string | undefined { return this.init.options.dataDir }
  get isRunning (): boolean { return this.#node !== undefined }

  get node (): RaftNode {
    if (this.#node === undefined) throw new Error(`The node ${this.name} is not running`)
    return this.#node
  }

  /** The machine, which counts the traffic, and can go offline. */
  get host (): Host {
    if (this.#host === undefined) throw new Error('Faults and counters need the memory network, and this mesh uses TCP')
    return this.#host
  }

  /** Starts the node. `changes` replace options for this run. */
  async start (changes: CreateNodeOptions = {}): Promise<void> {
    const { raftmesh, encrypts } = this.init
    const host = this.#host
    const options = { ...this.init.options, ...changes }
    if (host !== undefined) {
      host.isKilled = false
      if (options.dataDir !== undefined) options.listen ??= listenOn(host)
      options.libp2p = { transports: [memoryTransport(host, encrypts)], ...options.libp2p }
    }
    this.#node = inClosedNetwork(await raftmesh.createNode(options))
    this.stoppedAt = Infinity
    this.id = this.#node.peerId.toString()
    this.address = this.#node.addresses().at(0)?.toString() ?? ''
    if (host !== undefined) this.address = this.address.replace(`/${host.ownIp}/`, `/${host.ip}/`)
  }

  /** Gives a stopped node another machine, and so another address. */
  moveTo (host: Host): void { this.#host = host }

  /** Stops the node in order. Its address then refuses dials. */
  async stop (options?: Parameters<RaftNode['stop']>[0]): Promise<void> {
    const { node } = this
    this.#node = undefined
    await node.stop(options)
    this.stoppedAt = performance.now()
  }

  /** Resets all connections without notice. Only the peers see a crash: the node still closes its disk in order. */
  async crash (): Promise<void> {
    this.host.kill()
    await this.stop()
  }

  /** Ends the node as if its container were deleted: its peers notice nothing, and their dials hang. */
  async fallSilent (): Promise<void> {
    this.host.goOffline()
    await this.crash()
  }

  /** Deletes the disk of a node that will not start again. */
  async deleteDisk (): Promise<void> {
    if (this.dataDir !== undefined) await rm(this.dataDir, { recursive: true, force: true })
  }
}

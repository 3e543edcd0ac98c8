import { multiaddr } from '@multiformats/multiaddr'
import { createNode, InvalidArgumentError } from 'raftmesh'
import { toMultiaddr } from '../support/address.js'
import { bootstrapOf } from './bootstrap.js'
import { raftMetrics } from './metrics.js'
import type { Registry } from 'prom-client'
import type { Cluster, RaftNode, StateMachine } from 'raftmesh'
import type { BootstrapSettings } from './bootstrap.js'
import type { Mutation } from './tenants.js'

export interface NodeOptions extends BootstrapSettings {
  /** `host:port` for the other nodes. */
  readonly raftAddr: string
  /** Directory for the log, the snapshots and the key of this node. */
  readonly raftDir: string
  readonly fsm: StateMachine
}

export interface Server { readonly id: string, readonly addresses: string[], readonly voter: boolean }

/**
 * A node of the control plane. It replicates mutations to all other nodes.
 *
 * The id of a node is its public key, and connections prove it in both directions. Only nodes on the cluster's list are accepted: those in
 * `peers`, and those that somebody has added.
 */
export class Node implements AsyncDisposable {
  readonly metrics: Registry
  readonly #observeLatency: (ms: number) => void

  private constructor (private readonly node: RaftNode, readonly cluster: Cluster) {
    const { registry, observeLatency } = raftMetrics(cluster)
    this.metrics = registry
    this.#observeLatency = observeLatency
  }

  static async start (options: NodeOptions): Promise<Node> {
    const { raftAddr, raftDir, fsm, peers } = options
    const node = await createNode({
      dataDir: raftDir,
      listen: [toMultiaddr(raftAddr)],
      bootstrap: Object.entries(peers).map(([id, address]) => `${toMultiaddr(address)}/p2p/${id}`)
    })
    const cluster = await node.join('/raft/control-plane', {
      machine: fsm,
      bootstrap: bootstrapOf(node.peerId.toString(), options),
      admission: 'allow-list',
      snapshots: { retain: 2 }
    })
    return new Node(node, cluster)
  }

  nodeId (): string { return this.node.peerId.toString() }
  isLeader (): boolean { return this.cluster.isLeader() }
  leaderId (): string | undefined { return this.cluster.leader()?.toString() }

  /** Resolves with the log index of the mutation, when a majority has it on disk. Every node accepts mutations. */
  async apply (mutation: Mutation): Promise<number> { return await this.applyBytes(new TextEncoder().encode(JSON.stringify(mutation))) }

  async applyBytes (data: Uint8Array): Promise<number> {
    const start = performance.now()
    const { index, result } = await this.cluster.apply(data)
    this.#observeLatency(performance.now() - start)
    if (result.length > 0) throw new InvalidArgumentError(new TextDecoder().decode(result))
    return index
  }

  /** Adds a node, or one that was removed. It must run. `address`: its `host:port`, if it does not know the address of another node. */
  async addVoter (id: string, address?: string): Promise<void> {
    await this.cluster.authorize(id)
    if (address !== undefined) await this.node.libp2p.dial(multiaddr(`${toMultiaddr(address)}/p2p/${id}`))
    await this.cluster.addVoter(id)
  }

  /** Removes a node. Without `force`, this is refused if no other node could fail afterwards. */
  async removeServer (id: string, options?: { force?: boolean }): Promise<void> { await this.cluster.removeServer(id, options) }

  async getConfiguration (): Promise<Server[]> {
    // Afterwards, this node knows every change that was made before the call.
    await this.cluster.barrier()
    return this.cluster.members().map(({ peer, addresses, voter }) => ({ id: peer.toString(), addresses: addresses.map(String), voter }))
  }

  stats (): Record<string, string> {
    const { state, term, lastIndex, commitIndex, appliedIndex } = this.cluster.stats()
    const stats = { state, term, last_log_index: lastIndex, commit_index: commitIndex, applied_index: appliedIndex }
    return Object.fromEntries(Object.entries(stats).map(([name, value]) => [name, String(value)]))
  }

  async close (): Promise<void> { await this.node.stop() }
  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }
}

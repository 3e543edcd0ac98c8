import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { createNode, InvalidArgumentError, MembershipError, NotFoundError, UnavailableError } from 'raftmesh'
import { toMultiaddr } from '../shared/address.js'
import { keepTrying } from '../shared/keep-trying.js'
import { decidePart, isCandidate, isPeerId, ownName } from './bootstrap.js'
import { Certificates } from './certificates.js'
import { raftMetrics } from './metrics.js'
import { Roster } from './roster.js'
import type { Registry } from 'prom-client'
import type { Cluster, RaftNode, StateMachine } from 'raftmesh'
import type { BootstrapSettings } from './bootstrap.js'
import type { TlsSettings } from './certificates.js'
import type { Mutation } from './tenants.js'

export interface NodeOptions extends BootstrapSettings, TlsSettings {
  /** Directory for the log, the snapshots and the key of this node. */
  readonly raftDir: string
  readonly fsm: StateMachine
}

export interface Server { readonly id: string, readonly peerId: string, readonly addresses: string[], readonly voter: boolean }

/** Pause between two looks for nodes that have connected, in ms. */
const POLL_MS = 200
/** How long a call waits for the first peers to join a cluster that exists, in ms. */
const JOIN_MS = 10_000

/**
 * A node of the control plane. It replicates mutations to all other nodes.
 *
 * Only nodes on the cluster's list are accepted: those in `peers`, and those that somebody has added. The list holds their peer ids, which
 * every connection proves in both directions.
 */
export class Node implements AsyncDisposable {
  readonly metrics: Registry
  readonly #observeLatency: (ms: number) => void
  readonly #closing = new AbortController()
  readonly #following: Promise<void>
  /** True from the first start of a static peer until it is a member of a cluster with two voters. */
  #isForming: boolean

  private constructor (
    private readonly node: RaftNode, readonly cluster: Cluster, private readonly roster: Roster, private readonly peers: NodeOptions['peers']
  ) {
    const { registry, observeLatency } = raftMetrics(cluster)
    this.metrics = registry
    this.#observeLatency = observeLatency
    const isStatic = Object.keys(peers).length > 1 && [roster.own.id, node.peerId.toString()].some(id => Object.hasOwn(peers, id))
    this.#isForming = isStatic && cluster.members().length === 0
    this.#following = keepTrying('admit the peers', async () => { await this.#followPeers() }, this.#closing.signal)
  }

  static async start (options: NodeOptions): Promise<Node> {
    const { raftAddr, raftDir, fsm, peers } = options
    const name = ownName(options)
    const certificates = options.raftTlsEnable === true ? await Certificates.load(options) : undefined
    const others = Object.entries(peers).filter(([id]) => id !== name)
    const node = await createNode({
      name,
      dataDir: raftDir,
      listen: [toMultiaddr(raftAddr)],
      bootstrap: others.map(([id, address]) => toMultiaddr(address) + (isPeerId(id) ? `/p2p/${id}` : '')),
      libp2p: certificates === undefined ? {} : { connectionEncrypters: [components => certificates.encrypter(components)] }
    })
    try {
      const self = node.peerId.toString()
      const id = name ?? self
      const roster = await Roster.start(node, { id, part: isCandidate([id, self], options) ? 'candidate' : 'joiner' }, join(raftDir, 'ids.json'))
      if (roster.own.part === 'candidate') {
        // A peer that is not running yet will greet this node when it starts.
        await Promise.allSettled(others.filter(([other]) => other !== self).map(async ([other, address]) => await roster.reach(other, address)))
        const listed = [...roster.greetings].filter(([peer, greeting]) => Object.hasOwn(peers, peer) || Object.hasOwn(peers, greeting.id))
        roster.own.part = decidePart(options.bootstrapPreferred === true, listed.map(([, { part }]) => part))
      }
      const cluster = await node.join('/raft/control-plane', {
        machine: fsm,
        // raftmesh founds a group only after a majority of the `bootstrap` addresses has answered, and none of them knows a group.
        bootstrap: roster.own.part === 'founder' ? { mode: 'founders', founders: [self], timeout: 1_000 } : { mode: 'join' },
        admission: 'allow-list',
        snapshots: { retain: 2 }
      })
      return new Node(node, cluster, roster, peers)
    } catch (error) {
      await node.stop()
      throw error
    }
  }

  nodeId (): string { return this.roster.own.id }
  isLeader (): boolean { return this.cluster.isLeader() }

  leaderId (): string | undefined {
    const leader = this.cluster.leader()
    return leader === undefined ? undefined : this.roster.idOf(leader.toString())
  }

  /** Resolves with the log index of the mutation, when a majority has it on disk. Every node accepts mutations. */
  async apply (mutation: Mutation): Promise<number> { return await this.applyBytes(new TextEncoder().encode(JSON.stringify(mutation))) }

  async applyBytes (data: Uint8Array): Promise<number> {
    const start = performance.now()
    await this.#untilFormed()
    const { index, result } = await this.cluster.apply(data)
    this.#observeLatency(performance.now() - start)
    if (result.length > 0) throw new InvalidArgumentError(new TextDecoder().decode(result))
    return index
  }

  /** Resolves when this node's own state contains everything that was acknowledged before the call. */
  async barrier (): Promise<void> {
    await this.#untilFormed()
    await this.cluster.barrier()
  }

  /** Adds a node as a voter, or one that was removed. It must run. `address`: its `host:port`, if it is not connected and not in `peers`. */
  async addVoter (id: string, address?: string): Promise<void> {
    const peer = await this.#findRunning(id, address)
    await this.cluster.authorize(peer)
    const { voter, reason } = await this.cluster.addVoter(peer)
    if (!voter) throw new MembershipError(`${id} has joined, but has no vote yet (${reason}): add it again`)
  }

  /** Removes a node. Without `force`, this is refused if no other node could fail afterwards. */
  async removeServer (id: string, options?: { force?: boolean }): Promise<void> {
    const named = (await this.getConfiguration()).filter(server => server.id === id).map(({ peerId }) => peerId)
    const peer = isPeerId(id) ? id : onlyOne(id, named)
    if (peer === undefined) throw new NotFoundError(`No server has the id ${id}: take one from the list of servers`)
    await this.cluster.removeServer(peer, options)
  }

  async getConfiguration (): Promise<Server[]> {
    await this.barrier()
    await this.#refreshIds()
    return this.cluster.members().map(({ peer, addresses, voter }) => {
      return { id: this.roster.idOf(peer.toString()), peerId: peer.toString(), addresses: addresses.map(String), voter }
    })
  }

  stats (): Record<string, string> {
    const { state, term, lastIndex, commitIndex, appliedIndex } = this.cluster.stats()
    const stats = { state, term, last_log_index: lastIndex, commit_index: commitIndex, applied_index: appliedIndex }
    return Object.fromEntries(Object.entries(stats).map(([name, value]) => [name, String(value)]))
  }

  async close (): Promise<void> {
    this.#closing.abort()
    await this.node.stop()
    await this.#following
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }

  #noteFormed (): void {
    const members = this.cluster.members()
    const hasJoined = members.some(({ self }) => self) && members.filter(({ voter }) => voter).length > 1
    if (hasJoined || ['removed', 'failed'].includes(this.cluster.state())) this.#isForming = false
  }

  /** Until then, the founder would store a mutation on one disk only, and the other peers would have no right to make one. */
  async #untilFormed (): Promise<void> {
    let late: AbortSignal | undefined
    for (this.#noteFormed(); this.#isForming; this.#noteFormed()) {
      if (this.cluster.clusterId !== undefined) late ??= AbortSignal.timeout(JOIN_MS)
      if (late?.aborted === true) throw new UnavailableError('The peers have not joined the cluster yet: check that all have the same PEERS')
      await pause(POLL_MS / 10, undefined, { signal: this.#closing.signal })
    }
  }

  async #refreshIds (): Promise<void> { await this.roster.refresh(this.cluster.members().map(({ peer }) => peer.toString())) }

  /** Returns the peer id of a node. The address decides if there is one, because any node can claim any name. */
  async #findRunning (id: string, given: string | undefined): Promise<string> {
    if (id === this.nodeId()) return this.node.peerId.toString()
    if (isPeerId(id)) return given === undefined ? id : await this.roster.reach(id, given)
    const address = given ?? (Object.hasOwn(this.peers, id) ? this.peers[id] : undefined)
    if (address !== undefined) {
      const peer = await this.roster.reach(id, address)
      const actual = this.roster.idOf(peer)
      if (actual !== id) throw new InvalidArgumentError(`The node at ${address} has the id ${actual}, not ${id}: correct the id or the address`)
      return peer
    }
    await this.#refreshIds()
    const { authorized } = this.cluster.policy()
    const peer = onlyOne(id, this.roster.connected(id).filter(peer => authorized.includes(peer)))
    if (peer === undefined) throw new NotFoundError(`The address of ${id} is not known: give it, as in ?addr=10.0.0.4:7000`)
    return peer
  }

  /** Learns the ids of nodes that connect. The leader puts those in `peers` on the cluster's list, and they then join by themselves. */
  async #followPeers (): Promise<void> {
    const { signal } = this.#closing
    for (;;) {
      await this.#refreshIds()
      this.#noteFormed()
      // A new leader creates the list first.
      if (this.isLeader() && this.cluster.policy().admission === 'allow-list') {
        const { authorized } = this.cluster.policy()
        const isNew = (id: string): boolean => (isPeerId(id) ? [id] : this.roster.connected(id)).some(peer => !authorized.includes(peer))
        const results = await Promise.allSettled(Object.keys(this.peers).filter(isNew).map(async id => {
          const peer = await this.#findRunning(id, undefined)
          if (!authorized.includes(peer)) await this.cluster.authorize(peer, { signal })
        }))
        for (const result of results) if (result.status === 'rejected') throw result.reason
      }
      await pause(POLL_MS, undefined, { signal })
    }
  }
}

function onlyOne (id: string, peers: readonly string[]): string | undefined {
  if (peers.length > 1) throw new MembershipError(`Several nodes have the id ${id}: use one of their peer ids (${peers.join(', ')})`)
  return peers.at(0)
}

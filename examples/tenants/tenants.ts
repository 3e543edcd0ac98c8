import { createHash } from 'node:crypto'
import type { PeerId } from '@libp2p/interface'
import type { Client, Cluster, RaftNode, Watch } from 'raftmesh'

/** Number of nodes that host each tenant. With three, one may fail. */
const COPIES = 3
const LIST = '/raft/tenants'
/** How long a new group may take to form, in ms. On a busy machine, forming can take longer than the timeout of a write. */
const FORMING_MS = 60_000

/**
 * Gives each tenant a namespace of its own on three of the nodes, when it is first used.
 *
 * The list of tenants is a namespace too. All nodes are members of it and watch it, and each one joins the tenants that belong to it.
 */
export class Tenants implements AsyncDisposable {
  readonly #hosted = new Map<string, Promise<Cluster>>()
  readonly #clients = new Map<string, Client>()
  readonly #stopping = new AbortController()

  private constructor (private readonly node: RaftNode, private readonly list: Cluster, private readonly peers: readonly PeerId[]) {}

  /** `peers`: all nodes, the same on each of them. */
  static async start (node: RaftNode, peers: readonly PeerId[]): Promise<Tenants> {
    const list = await node.join(LIST, { bootstrap: { mode: 'founders', founders: [...peers] } })
    await list.waitForLeader({ signal: AbortSignal.timeout(FORMING_MS) })
    const tenants = new Tenants(node, list, peers)
    // Start the watch before reading the list. Otherwise, this node could miss a tenant that is created between the two calls.
    const changes = await list.watch({ signal: tenants.#stopping.signal })
    for (const tenant of await list.keys()) tenants.#hostOwn(tenant)
    void tenants.#follow(changes)
    return tenants
  }

  /** Number of tenants on this node. */
  get hosted (): number { return this.#hosted.size }

  /** Returns the data of a tenant. The first call on any node creates the tenant, and waits until its group has formed. */
  async open (tenant: string): Promise<Cluster | Client> {
    if (await this.list.get(tenant) === undefined) await this.list.set(tenant, new Date().toISOString())
    const hosts = this.#hostsOf(tenant)
    if (this.#isAmong(hosts)) {
      const cluster = await this.#host(tenant)
      await cluster.waitForLeader({ signal: AbortSignal.timeout(FORMING_MS) })
      return cluster
    }
    let client = this.#clients.get(tenant)
    if (client === undefined) {
      client = this.node.client(namespaceOf(tenant), { peers: hosts })
      this.#clients.set(tenant, client)
    }
    await client.ready({ timeout: FORMING_MS })
    return client
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    this.#stopping.abort()
    await Promise.all([...this.#clients.values()].map(async client => { await client.close() }))
  }

  /** Joins the new tenants that belong to this node. */
  async #follow (changes: Watch): Promise<void> {
    try {
      for await (const change of changes) if (change.type === 'set') this.#hostOwn(new TextDecoder().decode(change.key))
    } catch (error) {
      if (!this.#stopping.signal.aborted) console.error('The list of tenants cannot be watched any more:', error)
    }
  }

  #hostOwn (tenant: string): void {
    if (this.#isAmong(this.#hostsOf(tenant))) void this.#host(tenant)
  }

  async #host (tenant: string): Promise<Cluster> {
    let cluster = this.#hosted.get(tenant)
    if (cluster === undefined) {
      cluster = this.node.join(namespaceOf(tenant), { bootstrap: { mode: 'founders', founders: this.#hostsOf(tenant) } })
      this.#hosted.set(tenant, cluster)
    }
    return await cluster
  }

  #isAmong (peers: readonly PeerId[]): boolean { return peers.some(peer => peer.equals(this.node.peerId)) }

  /** Every node computes the same three peers. They are different for each tenant, so that all nodes have about the same number. */
  #hostsOf (tenant: string): PeerId[] {
    const rank = (peer: PeerId): string => createHash('sha256').update(`${tenant} ${peer.toString()}`).digest('hex')
    return [...this.peers].sort((a, b) => rank(a) < rank(b) ? -1 : 1).slice(0, COPIES)
  }
}

function namespaceOf (tenant: string): string { return `/raft/tenant/${tenant}` }

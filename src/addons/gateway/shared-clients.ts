import type { Client, Cluster, Raft } from '../../api/api.js'

/** A client that several requests use. */
export interface SharedClient {
  readonly client: Client
  /** Ends one use. */
  release: () => void
}

class CountedClient implements SharedClient {
  users = 0
  /** Whether a request has taken the client since the last sweep. */
  isRecent = true
  #isRetired = false

  constructor (readonly client: Client, readonly cluster: Cluster, readonly clusterId: string | undefined) {}

  get isClosed (): boolean { return this.#isRetired && this.users === 0 }

  take (): void {
    this.users++
    this.isRecent = true
    this.#isRetired = false
  }

  release (): void {
    if (--this.users === 0 && this.#isRetired) void this.client.close()
  }

  /** Closes the client as soon as no request uses it. */
  retire (): void {
    if (this.#isRetired) return
    this.#isRetired = true
    if (this.users === 0) void this.client.close()
  }
}

/**
 * Keeps one client for each principal and namespace, so that their requests of one turn share a bundle or a read index. A client holds no
 * rights: the member judges each command by the policy of that moment.
 */
export class SharedClients {
  /** By namespace, then by principal. */
  readonly #entries = new Map<string, Map<string, CountedClient>>()
  #isClosed = false

  constructor (private readonly raft: Pick<Raft, 'clientFor'>) {}

  /** Returns the client of a principal. The caller must release it. */
  take (principal: string, cluster: Cluster): SharedClient {
    const found = this.#entries.get(cluster.namespace)?.get(principal)
    // A client belongs to one group, and the node may have joined another one of this name.
    const isUsable = found?.cluster === cluster && found.clusterId === cluster.clusterId && !found.isClosed
    const entry = isUsable ? found : this.#add(principal, cluster)
    entry.take()
    if (this.#isClosed) this.close()
    return entry
  }

  /** Closes the clients that no request has taken since the last call. */
  sweep (): void {
    for (const [namespace, entries] of this.#entries) {
      for (const [principal, entry] of entries) {
        if (!entry.isRecent) entry.retire()
        // A client with open streams stays, so that later streams share its requests.
        if (entry.isClosed) entries.delete(principal)
        entry.isRecent = false
      }
      if (entries.size === 0) this.#entries.delete(namespace)
    }
  }

  /** Closes each client when its requests have ended. Later requests get a client each. */
  close (): void {
    this.#isClosed = true
    for (const entries of this.#entries.values()) for (const entry of entries.values()) entry.retire()
    this.#entries.clear()
  }

  #add (principal: string, cluster: Cluster): CountedClient {
    const { namespace, clusterId } = cluster
    const entry = new CountedClient(this.raft.clientFor(principal, namespace), cluster, clusterId)
    const entries = this.#entries.get(namespace) ?? new Map<string, CountedClient>()
    entries.get(principal)?.retire()
    this.#entries.set(namespace, entries.set(principal, entry))
    return entry
  }
}

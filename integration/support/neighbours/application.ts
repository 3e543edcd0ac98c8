import { setTimeout as pause } from 'node:timers/promises'
import type { Client, Cluster, JoinOptions, KeyRing, Pool, RaftNode } from '../../../src/index.js'
import type { SpawnedNode } from '../../../src/spawn/index.js'

export type NodeKind = 'spawnNode' | 'createNode'

/** Counts the calls that the neighbouring namespaces made during an event. */
export interface Work {
  readonly calls: number
  /** Number of failed calls of a flood, by the name of the error. */
  readonly errors: Record<string, number>
}

export interface ApplicationSettings {
  /** 0 to 2 are the members, and {@link CLIENT} is the client. */
  readonly index: number
  /** Directory that all applications share. */
  readonly directory: string
  /** Addresses of the nodes that have started before this one. */
  readonly bootstrap: string[]
  /** The key of all namespaces, and the one that neighbours can change to. */
  readonly keys: readonly [string, string]
  /** Length of a flood. */
  readonly seconds: number
}

export const CLIENT = 3
export const THREE_FOUNDERS = { mode: 'expect', expect: 3 } as const
/** Keeps a flood whose calls fail at once from taking the whole event loop. */
const PAUSE_AFTER_ERROR_MS = 50

export const times = <T>(count: number, make: (n: number) => T): T[] => Array.from({ length: count }, (_, n) => make(n))

/** The part of an application that uses the neighbours of the bystander. The rows of the matrix are written against it. */
export class Application {
  /** Handles of the neighbours, by their number. */
  readonly clusters: Cluster[] = []
  readonly work = { calls: 0, errors: {} as Record<string, number> }
  #client: Client | undefined
  #pool: Pool | undefined

  /** @param ring - the keys of the neighbours */
  constructor (readonly node: RaftNode | SpawnedNode, readonly ring: KeyRing, readonly settings: ApplicationSettings) {}

  /** The handle of the first neighbour. */
  get handle (): Cluster | Client {
    if (this.settings.index !== CLIENT) return this.clusters[0]
    return this.#client ??= this.node.client(namespaceOf(0), { encryptionKey: this.ring, peers: this.settings.bootstrap })
  }

  /** Joins `count` neighbours at once, and waits until each has a leader. */
  async join (count: number, options: JoinOptions = {}): Promise<void> {
    await Promise.all(times(count, async n => {
      const cluster = await this.node.join(namespaceOf(n), { encryptionKey: this.ring, optional: true, bootstrap: THREE_FOUNDERS, ...options })
      this.clusters[n] = cluster
      await cluster.waitForLeader()
    }))
  }

  /** Makes this node the leader, always by a handover, because the balancer then leaves the group alone for ten minutes. */
  async lead (cluster: Cluster): Promise<void> {
    await cluster.ready()
    if (cluster.isLeader()) await cluster.transferLeadership()
    await cluster.transferLeadership(this.node.peerId)
  }

  async pool (): Promise<Pool> {
    if (this.#pool !== undefined) return this.#pool
    this.#pool = await this.node.pool('/raft/pool', { encryptionKey: this.ring, optional: true, directory: { bootstrap: THREE_FOUNDERS } })
    await this.#pool.ready()
    return this.#pool
  }

  /** Keeps `concurrency` calls in flight for the length of a flood. A flood may be refused, so errors are only counted. */
  async flood (concurrency: number, call: (n: number) => Promise<unknown>): Promise<void> {
    const endsAt = performance.now() + 1_000 * this.settings.seconds
    let next = 0
    await Promise.all(times(concurrency, async () => {
      while (performance.now() < endsAt) {
        await call(next++).then(() => { this.work.calls++ }, async ({ name }: Error) => {
          this.work.errors[name] = (this.work.errors[name] ?? 0) + 1
          await pause(PAUSE_AFTER_ERROR_MS)
        })
      }
    }))
  }
}

export const namespaceOf = (n: number): string => `/raft/neighbour/${n}`

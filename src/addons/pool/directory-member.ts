import { ConflictError, NamespaceDeletedError, RaftMeshError } from '../../errors.js'
import { withHooks } from '../../api/pool-hooks.js'
import { isBookkeeping } from './bookkeeping.js'
import { RULES } from './rules.js'
import { timeLimit } from '../../base/async/signals.js'
import { ROLE } from './identity.js'
import { loop } from './loop.js'
import { DIRECTORY_SIZE } from './options.js'
import { keyOption } from '../../api/protections.js'
import type { DirectoryRole } from './directory.js'
import type { DirectoryIdentity } from './identity.js'
import type { PoolMemory, PoolPorts } from './ports.js'
import type { Client, Cluster, JoinOptions } from '../../api/api.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { Repeater } from '../../base/async/repeater.js'

/** How long a new node looks for a directory that has enough members, in ms. */
const PROBE_MS = 1_000

/** This node's part in the directory: a member, or only a client. The planner decides, and a new node begins as a member. */
export class DirectoryMember {
  readonly #steps: Repeater
  #cluster: Cluster | undefined
  /** Whether {@link #cluster} is of another directory than the operator has chosen. */
  #isForeign = false
  #wished: DirectoryRole | undefined
  #onJoin: ((cluster: Cluster) => void) | undefined
  #mustRestart = false
  #hasServed = false

  constructor (
    private readonly ports: PoolPorts, private readonly memory: PoolMemory, private readonly pool: string,
    private readonly options: JoinOptions, private readonly identity: DirectoryIdentity
  ) {
    this.#steps = loop(ports, `the membership in the directory ${pool}`, async signal => await this.#step(signal))
  }

  /** Whether this node is a member of the directory, or asks to become one. */
  get takesPart (): boolean { return this.#cluster !== undefined && !['removed', 'closed', 'failed'].includes(this.#cluster.state()) }

  /** @throws the errors of `join` */
  async start ({ signal }: AbortOptions): Promise<void> {
    const remembered = await this.memory.get(ROLE)
    if (remembered === 'client' || (remembered === undefined && await this.#isFull())) await this.memory.set(ROLE, 'client')
    else {
      await this.#join({ signal }, remembered ?? 'founder').catch((error: unknown) => {
        // The directory was recovered here without need, and the operator has chosen the one that works.
        if (error instanceof ConflictError && this.identity.hasOption) this.wish('member')
        else throw error
      })
    }
  }

  /** Lets the calls of an optional pool wait for its directory, like those of an optional namespace. A client's calls would time out. */
  async whenStarted ({ signal }: AbortOptions): Promise<void> {
    const cluster = this.#cluster
    if (this.#hasServed || cluster === undefined || !this.takesPart) return
    if (cluster.leader() === undefined) await cluster.barrier({ signal })
    this.#hasServed = true
  }

  /** Calls `listener` with the directory's group if this node has joined it, and whenever it joins it again. */
  onJoin (listener: (cluster: Cluster) => void): void {
    this.#onJoin = listener
    if (this.#cluster !== undefined) listener(this.#cluster)
  }

  wish (role: DirectoryRole): void {
    this.#wished = role
    this.#steps.kick()
  }

  /** Begins again as a newcomer, because the directory was destroyed while this node was away. */
  restart (): void {
    this.#mustRestart = true
    this.#steps.kick()
  }

  async stop (): Promise<void> { await this.#steps.stop() }

  async close (): Promise<void> { await this.#cluster?.close() }

  #client (): Client {
    return this.ports.raft.client(this.pool, { ...keyOption(this.options.encryptionKey), ...withHooks({ binding: this.identity }) })
  }

  async #isFull (): Promise<boolean> {
    const { clock, log, self } = this.ports
    await using client = this.#client()
    const signal = timeLimit(clock, PROBE_MS)
    try {
      const { members } = await client.members({ signal })
      return members.length >= DIRECTORY_SIZE && !members.some(({ peer }) => peer.toString() === self)
    } catch (error) {
      if (!signal.aborted && !(error instanceof RaftMeshError)) throw error
      log('no directory %s has responded: %s', this.pool, (error as Error).message)
      return false
    }
  }

  async #join (how: JoinOptions, role: string): Promise<void> {
    const { ports: { raft }, identity } = this
    await this.memory.set(ROLE, role)
    const hooks = withHooks({ binding: identity, keepsVotes: true, isBookkeeping, derivedKey: RULES })
    const cluster = this.#cluster = await raft.join(this.pool, { ...this.options, ...how, ...hooks })
    let seen: string | undefined
    const look = (): void => {
      const { clusterId } = cluster
      if (clusterId === undefined || clusterId === seen) return
      seen = clusterId
      if (identity.joined(clusterId)) return
      this.#isForeign = true
      this.wish('member')
    }
    const onDeleted = (): void => { if (cluster.clusterId !== undefined && !identity.deleted(cluster.clusterId)) this.restart() }
    look()
    cluster.addEventListener('state', look)
    cluster.addEventListener('deleted', onDeleted)
    cluster.addEventListener('failed', ({ detail }) => { if (detail instanceof NamespaceDeletedError) onDeleted() })
    this.#onJoin?.(cluster)
  }

  async #step (signal: AbortSignal): Promise<number> {
    if (this.#isForeign) await this.#release()
    const cluster = this.#cluster
    if (this.#mustRestart) {
      this.#mustRestart = false
      await this.#release()
      await this.start({ signal }).catch((error: unknown) => {
        this.#mustRestart = true
        throw error
      })
    } else if (this.#wished === 'member') {
      if (cluster === undefined) await this.#joinDirectory(signal)
      else if (cluster.state() === 'removed') await cluster.joinVoter({ signal })
    } else if (this.#wished === 'client' && cluster !== undefined) {
      if (cluster.state() !== 'removed' && cluster.state() !== 'closed') await cluster.leave({ signal })
      await this.memory.set(ROLE, 'client')
      await this.ports.discardData(this.pool)
      this.#cluster = undefined
    }
    return Infinity
  }

  /** Data of another directory is set aside, so the directory must respond first. Its id may come from an operator, with a mistake. */
  async #joinDirectory (signal: AbortSignal): Promise<void> {
    await using client = this.#client()
    const { clusterId } = await client.members({ signal })
    await this.#join({ bootstrap: { mode: 'join' }, clusterId, signal }, 'member')
  }

  async #release (): Promise<void> {
    await this.close()
    this.#cluster = undefined
    this.#isForeign = false
  }
}

import { RaftMeshError } from '../errors.js'
import { timeLimit } from '../base/async/signals.js'
import { loop } from './loop.js'
import { SEATS } from './options.js'
import type { Seat } from './directory.js'
import type { PoolMemory, PoolPorts } from './ports.js'
import type { Cluster, JoinOptions } from '../api/api.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { Repeater } from '../base/async/repeater.js'

const SEAT = 'seat'
/** How long a new node looks for a directory that has enough members, in ms. */
const PROBE_MS = 1_000

/** This node's part in the directory: a member, or only a client. The planner decides, and a new node begins as a member. */
export class DirectorySeat {
  readonly #steps: Repeater
  #cluster: Cluster | undefined
  #wished: Seat | undefined
  #onJoin: ((cluster: Cluster) => void) | undefined

  constructor (
    private readonly ports: PoolPorts, private readonly memory: PoolMemory, private readonly pool: string,
    private readonly options: JoinOptions
  ) {
    this.#steps = loop(ports, `the membership in the directory ${pool}`, async signal => await this.#step(signal))
  }

  /** @throws the errors of `join` */
  async start ({ signal }: AbortOptions): Promise<void> {
    const remembered = await this.memory.get(SEAT)
    if (remembered === 'client' || (remembered === undefined && await this.#isFull())) await this.memory.set(SEAT, 'client')
    // A node that has been a client knows that there is a directory, so it must never found one.
    else await this.#join(remembered === 'member' ? { bootstrap: { mode: 'join' }, signal } : { signal }, remembered ?? 'founder')
  }

  /** Calls `listener` with the directory's group if this node has joined it, and whenever it joins it again. */
  onJoin (listener: (cluster: Cluster) => void): void {
    this.#onJoin = listener
    if (this.#cluster !== undefined) listener(this.#cluster)
  }

  wish (seat: Seat): void {
    this.#wished = seat
    this.#steps.kick()
  }

  async stop (): Promise<void> { await this.#steps.stop() }

  async close (): Promise<void> { await this.#cluster?.close() }

  async #isFull (): Promise<boolean> {
    const { raft, clock, log, self } = this.ports
    await using client = raft.client(this.pool, { encryptionKey: this.options.encryptionKey })
    const signal = timeLimit(clock, PROBE_MS)
    try {
      const { members } = await client.members({ signal })
      return members.length >= SEATS && !members.some(({ peer }) => peer.toString() === self)
    } catch (error) {
      if (!signal.aborted && !(error instanceof RaftMeshError)) throw error
      log('no directory %s has responded: %s', this.pool, (error as Error).message)
      return false
    }
  }

  async #join (how: JoinOptions, seat: string): Promise<void> {
    await this.memory.set(SEAT, seat)
    this.#cluster = await this.ports.raft.join(this.pool, { ...this.options, ...how })
    this.#onJoin?.(this.#cluster)
  }

  async #step (signal: AbortSignal): Promise<number> {
    const cluster = this.#cluster
    if (this.#wished === 'member') {
      if (cluster === undefined) await this.#join({ bootstrap: { mode: 'join' }, signal }, 'member')
      else if (cluster.state() === 'removed') await cluster.joinVoter({ signal })
    } else if (cluster !== undefined) {
      if (cluster.state() !== 'removed' && cluster.state() !== 'closed') await cluster.leave({ signal })
      await this.memory.set(SEAT, 'client')
      await this.ports.raft.dropData(this.pool)
      this.#cluster = undefined
    }
    return Infinity
  }
}

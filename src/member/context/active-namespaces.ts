import { MAX_WEIGHT } from '../../scheduling/step-queue.js'
import { BackgroundWrites } from '../../mesh/peers/node-rows.js'
import { nodeKey } from '../../storage/index.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { Log } from '../../base/log.js'
import type { OrderedStore } from '../../storage/index.js'

/** Key of the hint. Its value is a list of {@link StoredUse} in JSON. Versions before 0.7.0 ignore it. */
const KEY = nodeKey('active')
/** Maximum number of namespaces in the hint. */
const MAX_NAMESPACES = 256
/** Delay between a use and the write of the hint, and the least time between two writes, in ms. */
const STORE = { delayMs: 2_000, spacingMs: 30_000 }
/** A namespace with leases or cron jobs ranks as if it were used this much later, in ms. */
const TIMED_BONUS_MS = 365 * 24 * 3_600_000
/** The uses of a namespace are sampled at most once in this time, in ms. */
const SAMPLE_MS = 1_000
/** A namespace loses its weight after a pause of this length, in ms. A job that runs every minute keeps it. */
const IDLE_MS = 150_000

/** The work of a namespace that depends on time, and so suffers most from an outage. */
export interface TimedWork {
  readonly hasLeases: boolean
  /** Resolves with undefined if the state cannot be read now. */
  hasCronJobs: () => Promise<boolean | undefined>
}

interface Use {
  /** Wall time of the last call, in ms. */
  at: number
  /** Whether the namespace has leases or cron jobs. */
  isTimed: boolean
  /** Set from a call until `isTimed` has been checked again. */
  work?: TimedWork | undefined
  /** The last sample: its wall time, its number among the samples of all namespaces, and the weight since then. */
  sample?: { readonly at: number, readonly number: number, readonly weight: number }
}
type StoredUse = [namespace: string, at: number, isTimed: boolean]

export interface ActiveNamespacesInit {
  readonly store: OrderedStore | undefined
  readonly clock: Clock
  readonly share: Share
  readonly log: Log
}

/**
 * Records the use of namespaces. This decides only orders:
 *
 * - A start opens those with leases, cron jobs or recent calls first, and a stop closes them last. That hint is stored without a sync, and
 *   may be lost or outdated. An idle node has no timer for it, and writes nothing.
 * - A namespace in regular use has a weight in the scheduler. An equal share is too small for it when hundreds of others get work.
 */
export class ActiveNamespaces {
  readonly #uses = new Map<string, Use>()
  readonly #writes: BackgroundWrites
  #timer: Timer | undefined
  #storedAt = -Infinity
  #isStopped = false
  #samples = 0
  /** The run of namespaces that have begun their use with a lease, each soon after the one before. */
  #leaseStarts = { count: 0, at: -Infinity }

  constructor (private readonly init: ActiveNamespacesInit) {
    this.#writes = new BackgroundWrites(init.store, ({ message }) => { init.log('the active namespaces were not stored: %s', message) })
  }

  async load (): Promise<void> {
    try {
      const stored = await this.init.store?.get(KEY)
      for (const [namespace, at, isTimed] of stored === undefined ? [] : JSON.parse(Buffer.from(stored).toString()) as StoredUse[]) {
        if (Number.isFinite(at)) this.#uses.set(namespace, { at, isTimed })
      }
    } catch (error) {
      this.init.log('the active namespaces cannot be read, so all open in the order of their joins: %e', error)
    }
  }

  /** Returns a number that is higher for a namespace that is more in use. 0 if no use is known. */
  rankOf (namespace: string): number {
    const use = this.#uses.get(namespace)
    return use === undefined ? 0 : rankOf(use)
  }

  /** See `Scheduler.weightOf`. */
  weightOf (namespace: string): number {
    const sample = this.#uses.get(namespace)?.sample
    return sample === undefined || this.init.clock.wall() - sample.at >= IDLE_MS ? 0 : sample.weight
  }

  /** Call it when a namespace has served a read or applied a new command. */
  noteUse (namespace: string, work: TimedWork): void {
    const at = this.init.clock.wall()
    const { hasLeases } = work
    let use = this.#uses.get(namespace)
    if (use === undefined) this.#uses.set(namespace, use = { at, isTimed: false })
    use.at = at
    use.isTimed ||= hasLeases
    use.work = work
    const last = use.sample !== undefined && Math.abs(at - use.sample.at) < IDLE_MS ? use.sample : undefined
    if (hasLeases && (last?.weight ?? 0) === 0) {
      // A holder cannot wait for its second sample.
      const count = Math.abs(at - this.#leaseStarts.at) < SAMPLE_MS ? this.#leaseStarts.count + 1 : 1
      this.#leaseStarts = { count, at }
      use.sample = { at, number: ++this.#samples, weight: Math.ceil(MAX_WEIGHT / count) }
    } else if (last === undefined || Math.abs(at - last.at) >= SAMPLE_MS) {
      // The weight is the largest part of the node's use that the namespace has had. So a later crowd does not lower it.
      const number = ++this.#samples
      use.sample = { at, number, weight: last === undefined ? 0 : Math.max(last.weight, Math.ceil(MAX_WEIGHT / (number - last.number))) }
    }
    this.#storeSoon()
  }

  /** Call it when the data of a namespace is erased. */
  forget (namespace: string): void { if (this.#uses.delete(namespace)) this.#storeSoon() }

  /** Stores what has changed. */
  async stop (): Promise<void> {
    this.#isStopped = true
    if (this.#timer !== undefined) this.#store()
    await this.#writes.ended
  }

  #storeSoon (): void {
    if (this.#timer !== undefined || this.#isStopped) return
    const { clock } = this.init
    this.#timer = clock.setTimer(Math.max(STORE.delayMs, this.#storedAt + STORE.spacingMs - clock.now()), () => { this.#store() })
  }

  #store (): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#storedAt = this.init.clock.now()
    this.#writes.add(async () => {
      for (const [, use] of this.#keepFirst()) await this.#check(use)
      const uses = this.#keepFirst().map(([namespace, { at, isTimed }]): StoredUse => [namespace, at, isTimed])
      return [{ type: 'put', key: KEY, value: Buffer.from(JSON.stringify(uses)) }]
    })
  }

  /** Returns the namespaces with the highest ranks, and forgets those of the others that are idle. */
  #keepFirst (): Array<[string, Use]> {
    const uses = [...this.#uses].sort(([, a], [, b]) => rankOf(b) - rankOf(a))
    for (const [namespace, use] of uses.splice(MAX_NAMESPACES)) {
      use.work = undefined
      if (this.init.clock.wall() - use.at >= IDLE_MS) this.#uses.delete(namespace)
    }
    return uses
  }

  async #check (use: Use): Promise<void> {
    const { work } = use
    use.work = undefined
    if (work === undefined || this.#isStopped) return
    if (this.init.share.isOver) await this.init.share.turn()
    use.isTimed = work.hasLeases || (await work.hasCronJobs() ?? use.isTimed)
  }
}

const rankOf = ({ at, isTimed }: Use): number => Math.max(1, at) + (isTimed ? TIMED_BONUS_MS : 0)

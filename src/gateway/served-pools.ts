import { isNamespace } from '../api/validate.js'
import type { Clock } from '../base/async/clock.js'
import type { Pool, PoolStatus } from '../api/api.js'
import type { GatewayNode, ResolvedGatewayOptions } from './options.js'

/** A namespace by its name in a pool. It need not exist. */
export interface Pooled { readonly pool: Pool, readonly name: string }

interface KnownStatus { readonly status: Promise<PoolStatus>, freshUntil: number }

/** A status reads the whole directory. So it is used for at least this long, in ms, and for this multiple of the time that it took. */
const FRESH_MS = 1_000
const FRESH_FACTOR = 10

/** The pools of a node that a gateway serves. */
export class ServedPools {
  readonly #statuses = new WeakMap<Pool, KnownStatus>()

  constructor (
    private readonly node: Pick<GatewayNode, 'pools'>, private readonly options: Pick<ResolvedGatewayOptions, 'pools'>,
    private readonly clock: Clock
  ) {}

  /** Returns the served pools that are open. */
  all (): Pool[] {
    const wanted = this.options.pools
    return (this.node.pools?.() ?? []).filter(pool => wanted === undefined ? !pool.isEncrypted() : wanted.includes(pool.name))
  }

  /** Returns the names of the pools that the gateway should serve, but the node has not opened yet. */
  missing (): string[] {
    return (this.options.pools ?? []).filter(name => !this.all().some(pool => pool.name === name))
  }

  /** Returns the served pool that a namespace would belong to. It does not read the directory. */
  locate (namespace: string): Pooled | undefined {
    const end = namespace.lastIndexOf('/')
    const pool = this.all().find(({ name }) => name.length === end && namespace.startsWith(name))
    const name = namespace.slice(end + 1)
    // The program's function for the options of a name must get only valid ones.
    if (pool === undefined || !isNamespace(namespace)) return undefined
    return this.options.pools === undefined && pool.isEncrypted(name) ? undefined : { pool, name }
  }

  /** Returns whether a namespace is the directory of a served pool, or one of its namespaces. */
  contains (namespace: string): boolean { return this.locate(namespace) !== undefined || this.all().some(({ name }) => name === namespace) }

  /** Returns a recent status of a pool. Dashboards and scrapes share it. */
  async status (pool: Pool): Promise<PoolStatus> {
    const { clock } = this
    const startedAt = clock.now()
    const found = this.#statuses.get(pool)
    if (found !== undefined && startedAt < found.freshUntil) return await found.status
    const known: KnownStatus = { status: pool.status(), freshUntil: Infinity }
    this.#statuses.set(pool, known)
    try {
      const status = await known.status
      known.freshUntil = clock.now() + Math.max(FRESH_MS, FRESH_FACTOR * (clock.now() - startedAt))
      return status
    } catch (error) {
      known.freshUntil = 0
      throw error
    }
  }

  /** Makes the next status show a change that was made through this gateway. */
  changed (pool: Pool): void { this.#statuses.delete(pool) }
}

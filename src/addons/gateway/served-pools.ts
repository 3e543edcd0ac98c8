import { isNamespace } from '../../api/validate.js'
import type { Clock } from '../../base/async/clock.js'
import type { Pool, PoolStatus } from '../../api/api.js'
import type { GatewayNode, ResolvedGatewayOptions } from './options.js'

/** A namespace by its name in a pool. It need not exist. */
export interface Pooled { readonly pool: Pool, readonly name: string }

/** A status with its age: the time since the directory was asked for it, in ms. */
export type DatedStatus = PoolStatus & { readonly ageMs: number }

interface Reading { readonly status: PoolStatus, readonly askedAt: number, readonly tookMs: number }
interface Known { last?: Reading | undefined, pending?: Promise<Reading> | undefined }

/** A status reads the whole directory. So it is used again for this multiple of the time that it took, within these limits in ms. */
const REUSE = { factor: 10, minMs: 1_000, maxMs: 5_000 }

/** The pools of a node that a gateway serves. */
export class ServedPools {
  readonly #statuses = new WeakMap<Pool, Known>()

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
  async status (pool: Pool): Promise<DatedStatus> {
    const known = this.#statuses.get(pool) ?? {}
    this.#statuses.set(pool, known)
    const { last } = known
    if (last !== undefined) {
      const reuseMs = Math.min(REUSE.maxMs, Math.max(REUSE.minMs, REUSE.factor * last.tookMs))
      if (this.clock.now() < last.askedAt + last.tookMs + reuseMs) return this.#dated(last)
    }
    return this.#dated(await (known.pending ??= this.#read(pool, known).finally(() => { known.pending = undefined })))
  }

  /** Returns the last status of a pool whose directory takes longer than `ms` to read. Undefined if the last attempt has failed. */
  lastSlowStatus (pool: Pool, ms: number): DatedStatus | undefined {
    const last = this.#statuses.get(pool)?.last
    return last !== undefined && last.tookMs >= ms ? this.#dated(last) : undefined
  }

  async #read (pool: Pool, known: Known): Promise<Reading> {
    const askedAt = this.clock.now()
    try {
      const status = await pool.status()
      return known.last = { status, askedAt, tookMs: this.clock.now() - askedAt }
    } catch (error) {
      known.last = undefined
      throw error
    }
  }

  #dated ({ status, askedAt }: Reading): DatedStatus { return { ...status, ageMs: Math.round(this.clock.now() - askedAt) } }

  /** Makes the next status show a change that was made through this gateway. */
  changed (pool: Pool): void { this.#statuses.delete(pool) }
}

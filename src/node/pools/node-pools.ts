import { InvalidArgumentError, MembershipError } from '../../errors.js'
import { RefusedOpens } from './refused-opens.js'
import { shell } from '../../base/shell.js'
import { checkNoPoolNames } from '../../addons/pool/destruction.js'
import type { MemberPools } from '../../member/context/node-context.js'
import type { WhenReadyOptions } from '../../api/ready-options.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { Pool } from '../../addons/pool/pool.js'

/** The part of a pool that both kinds of node know. */
export type KnownPool = Pick<Pool, 'name' | 'isClosed' | 'lacksDirectory' | 'close'>

/** The pools of a node by their names, with those that are being opened or are closed. */
export class KnownPools<P extends KnownPool = KnownPool> {
  /** Undefined while a pool is being opened. */
  readonly byName = new Map<string, P | undefined>()
  readonly refused = new RefusedOpens()
  readonly #optional = new Set<string>()

  /**
   * Opens a pool with `create`, after an earlier one of this name has closed.
   *
   * @throws InvalidArgumentError if the pool is open, or is being opened
   */
  async open (name: string, isOptional: boolean, create: () => Promise<P>): Promise<P> {
    const earlier = this.byName.get(name)
    if (this.byName.has(name) && earlier?.isClosed !== true) {
      throw new InvalidArgumentError(`The pool ${name} is open on this node already: use the first one, or close it`)
    }
    this.byName.set(name, undefined)
    this.refused.forget(name)
    if (isOptional) this.#optional.add(name)
    else this.#optional.delete(name)
    try {
      if (earlier !== undefined) await earlier.close()
      const pool = await create()
      this.byName.set(name, pool)
      return pool
    } catch (error) {
      this.byName.delete(name)
      this.refused.note(name, isOptional, error)
      throw error
    }
  }

  hasOptional (namespace: string): boolean { return this.#optional.size > 0 && this.#optional.has(this.poolOf(namespace) ?? '') }

  /** Returns the pools that are open. */
  all (): P[] { return [...this.byName.values()].filter((pool): pool is P => pool?.isClosed === false) }

  /** Returns the names of the pools that are being opened. */
  opening (): string[] { return [...this.byName].flatMap(([name, pool]) => pool === undefined ? [name] : []) }

  find (name: string): P | undefined { return this.all().find(pool => pool.name === name) }

  /** Returns whether a namespace is the directory of one of the pools, or one of its namespaces. */
  contains (namespace: string): boolean { return this.byName.has(namespace) || this.byName.has(parentOf(namespace)) }

  /** Like {@link contains}, but without the pools that are closed. */
  manages (namespace: string): boolean { return this.poolOf(namespace) !== undefined }

  /** Returns the name of the pool that {@link manages} a namespace. */
  poolOf (namespace: string): string | undefined {
    return [namespace, parentOf(namespace)].find(name => this.byName.has(name) && this.byName.get(name)?.isClosed !== true)
  }
}

/** The pools that run in this process. */
export class NodePools extends KnownPools<Pool> implements MemberPools {
  readonly beforeDestroy = checkNoPoolNames

  has (name: string): boolean { return this.byName.has(name) }

  runs (name: string): boolean { return this.poolOf(name) === name }

  /** Returns the peer ids of the nodes of these pools. Undefined if one of them is not open. */
  async peersOf (names: readonly string[], options: AbortOptions): Promise<string[] | undefined> {
    const pools = names.flatMap(name => this.find(name) ?? [])
    return pools.length < names.length ? undefined : (await Promise.all(pools.map(async pool => await pool.peers(options)))).flat()
  }

  async beforeRemoval (namespace: string, peer: string, isLeaving: boolean, options: WhenReadyOptions): Promise<boolean> {
    const owner = isLeaving ? this.find(parentOf(namespace)) : undefined
    if (owner !== undefined) {
      throw new MembershipError(
        shell`${namespace} belongs to a pool, which chooses its nodes: run "raftmesh leave ${owner.name}" to leave that`)
    }
    return await this.find(namespace)?.departures.beforeRemoval(peer, options) ?? false
  }

  readonly outstanding: MemberPools['outstanding'] = async (name, { leave, drain }) => {
    const pool = this.find(name)
    if (pool === undefined) return undefined
    const { missing, ...progress } = leave !== undefined
      ? await pool.departures.step(leave, {})
      : drain === undefined ? { missing: await pool.whyNotReady({}) } : await pool.departures.progress(drain, {})
    return { ...progress, missing: missing === undefined ? [] : [missing] }
  }
}

const parentOf = (namespace: string): string => namespace.slice(0, namespace.lastIndexOf('/'))

import { InvalidArgumentError, InvalidNamespaceError, InvalidValueError, withKey } from '../../errors.js'
import { quote } from '../../base/arguments.js'
import { COMMAND_SET } from '../../base/command-set.js'
import { checkNamespace } from '../../api/validate.js'
import { deletionTasks } from './backup-rows.js'
import type { BackupPresence } from './backup-rows.js'
import type { Adopted, Adoption } from './adoption.js'
import type { Comparison, DiskStats, KeyValue, PoolNamespaceSettings, Row, TxnOperation } from '../../api/api.js'
import type { AbortOptions } from '../../base/async/signals.js'

/** Prefix of all rows that the planner reads. */
export const PLANNED = 'pool/'
export const SETTINGS = 'pool/settings'
export const PLACEMENTS = 'pool/ns/'
export const NODES = 'pool/node/'
export const PRESENCE = 'pool/up/'
/** Prefix of the deleted names that rest. Each key expires with the longest lease of the deleted group. */
export const RESTS = 'pool/rest/'
/** Prefix of the rows of workers. */
export const WORK = 'work/'
/** Name of the election of the planner. */
export const PLANNER = 'pool-planner'
/** Version of the directory's rows that this node knows. A node that names none has version 1. */
export const POOL_VERSION = 2
/** The fields in which this node records its release. */
export const OWN_RELEASE: Release = { version: POOL_VERSION, commandSet: COMMAND_SET }

/** Returns the prefix of a node's assignments: a copy of each placement that names it. The key of the prefix itself has its role. */
export const assignmentsOf = (peer: string): string => `at/${peer}/`

/** The directory's wish for one name. The group's own log decides who its members are. */
export interface Placement {
  /** A `deleted` placement stays until all nodes have dropped their copies. `restoring`: the name waits for an adopted group. */
  readonly state: 'creating' | 'restoring' | 'ready' | 'deleting' | 'deleted'
  /** Cluster id of the group. Until it is recorded, the first of `nodes` is to found the group. */
  readonly id?: string
  readonly nodes: readonly string[]
  /** The part of `nodes` that the group's leader has not confirmed yet. */
  readonly arriving: readonly string[]
  /** Nodes that may have data of this name, and are to drop it. They get no new copy until then. */
  readonly leaving: readonly string[]
  /** Those of `leaving` that were the target of a move that was given up, or have a replaced group. They do not count as voters. */
  readonly abandoned?: readonly string[] | undefined
  readonly settings?: PoolNamespaceSettings | undefined
  readonly adoption?: Adoption | undefined
  readonly adopted?: Adopted | undefined
  /** Nodes that should have a copy, but have another group of this name. They keep it closed. */
  readonly strays?: readonly string[] | undefined
  /** Nodes that have left the placement with data that is set aside. A deletion erases that too. */
  readonly keepers?: readonly string[] | undefined
  /** Cluster ids of the groups whose backups a name without a group waits for. A deletion marks them. */
  readonly reservedFor?: readonly string[] | undefined
  /** The group has not committed its deletion. So each node reports the leases in its own copy before it leaves. */
  readonly forced?: true | undefined
}

/** Returns the adoption that is under way. A deletion ends it. */
export const adoptionOf = (placement: Placement | undefined): Adoption | undefined => {
  return placement?.state === 'deleting' ? undefined : placement?.adoption
}

/** Returns the nodes that get an assignment for a placement. A survivor must report its end, also if a move has taken its copy since. */
export function namedIn ({ nodes, leaving, adoption }: Placement): string[] {
  return [...new Set([...nodes, ...leaving, ...adoption?.nodes.slice(0, 1) ?? [], ...adoption?.survivors ?? []])]
}

/** A value with the revision of its row, for compare-and-set. */
export interface Versioned<T> { readonly value: T, readonly revision: number }

/** The directory's record of a node. It stays while the node is down. */
export interface NodeRecord {
  readonly name?: string
  readonly zone?: string
  readonly addresses: readonly string[]
  readonly draining?: boolean
  readonly lost?: boolean
  /** Why the node has given up its presence although its program runs. */
  readonly failure?: string
  /** Whether the node had the option `backups` at its last start. */
  readonly backups?: true | undefined
  /** The node's {@link POOL_VERSION} at its last start. */
  readonly version?: number
  /** Its command set at that start. Releases up to set 7 name none, and drop the field after a rollback. */
  readonly commandSet?: number
}

type Release = Pick<NodeRecord, 'version' | 'commandSet'>

/** A row that lasts as long as its node keeps a lease alive. */
export interface Presence {
  readonly copies: number
  readonly diskStalled?: true | undefined
  readonly disk?: { readonly state: DiskStats['state'], readonly freeBytes: number, readonly reserveBytes: number } | undefined
  /** The first names whose copy on this node does not work, the number of all, and the cause for the first one. */
  readonly failed?: readonly string[] | undefined
  readonly failedCount?: number | undefined
  readonly failure?: string | undefined
  /** The first names whose copy has failed or is arriving, and makes no progress. */
  readonly stuck?: readonly string[] | undefined
  /** The node has little room, or has had trouble lately. It gets a copy only if no other node can take it. */
  readonly avoided?: true | undefined
  /** Absent if the node makes no backups. */
  readonly backups?: BackupPresence | undefined
  readonly version?: number
}

/** Sorts older releases first. A group begins with the command set of its founder, and refuses older nodes. */
export const compareReleases = (a: Release, b: Release): number =>
  (a.version ?? 1) - (b.version ?? 1) || (a.commandSet ?? 0) - (b.commandSet ?? 0)

export interface Settings { readonly replicas: number }
/** How a node takes part in the directory. */
export type DirectoryRole = 'member' | 'client'

export const without = (peers: readonly string[], others: readonly string[]): string[] => peers.filter(peer => !others.includes(peer))

const decoder = new TextDecoder()

/** Returns the rest of a key after its prefix. */
export const nameIn = (key: Uint8Array, prefix: string): string => decoder.decode(key).slice(prefix.length)

/** @throws InvalidValueError if another program has written the row */
export function versioned<T> ({ key, value, modRevision }: Row): Versioned<T> {
  try {
    return { value: JSON.parse(decoder.decode(value)) as T, revision: modRevision }
  } catch (cause) {
    const name = decoder.decode(key)
    throw withKey(new InvalidValueError(`The key "${name}" in the directory of a pool is not JSON: delete it, ` +
      "and keep a program's own keys in other namespaces", { cause }), name)
  }
}

export interface ChangeOptions extends AbortOptions {
  readonly fence?: Comparison
  /** The name ends without a marker among its backups, because no user has deleted it. */
  readonly keepsBackups?: boolean
}

/** The settings of a pool, and the rows of its nodes by peer id. */
export interface NodeRows {
  readonly settings: Settings | undefined
  readonly records: ReadonlyMap<string, Versioned<NodeRecord>>
  readonly presence: ReadonlyMap<string, Versioned<Presence>>
}

/** The rows of a directory, by peer id or by name. */
export interface Contents extends NodeRows {
  readonly placements: ReadonlyMap<string, Versioned<Placement>>
}

/** Reads and changes the rows of a pool's directory. */
export class Directory {
  constructor (readonly kv: KeyValue) {}

  get pool (): string { return this.kv.namespace }

  /** @throws InvalidNamespaceError */
  namespaceOf (name: unknown): string {
    if (typeof name !== 'string' || name.includes('/')) {
      throw new InvalidNamespaceError(`A name in the pool ${this.pool} is one segment, such as "anna", got ${quote(name)}`)
    }
    const namespace = `${this.pool}/${name}`
    checkNamespace(namespace)
    return namespace
  }

  async read<T> (key: string, { signal }: AbortOptions): Promise<Versioned<T> | undefined> {
    const { row } = await this.kv.read(key, { signal })
    return row === undefined ? undefined : versioned(row)
  }

  /** Returns all rows with a prefix, by the rest of their keys. */
  async readAll<T> (prefix: string, { signal }: AbortOptions): Promise<Map<string, Versioned<T>>> {
    const found = new Map<string, Versioned<T>>()
    for await (const row of this.kv.rows({ prefix, signal })) found.set(nameIn(row.key, prefix), versioned(row))
    return found
  }

  async nodes (options: AbortOptions): Promise<NodeRows> {
    const [settings, records, presence] = await Promise.all([
      this.read<Settings>(SETTINGS, options), this.readAll<NodeRecord>(NODES, options), this.readAll<Presence>(PRESENCE, options)
    ])
    return { settings: settings?.value, records, presence }
  }

  /** Returns those of the peers that run an older release than this node, the oldest first. */
  async oldNodes (peers: readonly string[], options: AbortOptions): Promise<string[]> {
    const records = await Promise.all(peers.map(async peer => await this.read<NodeRecord>(NODES + peer, options)))
    return peers.map((peer, i) => ({ peer, ...records[i]?.value ?? OWN_RELEASE }))
      .filter(node => compareReleases(node, OWN_RELEASE) < 0).sort(compareReleases).map(({ peer }) => peer)
  }

  async placement (name: string, options: AbortOptions): Promise<Versioned<Placement> | undefined> {
    return await this.read(PLACEMENTS + name, options)
  }

  /**
   * Replaces a placement and the assignments of its nodes in one step. Resolves with undefined if the placement has changed since
   * `before`, or `fence` does not hold.
   */
  async change (
    name: string, before: Versioned<Placement> | undefined, after: Placement, options: ChangeOptions
  ): Promise<Versioned<Placement> | undefined> {
    const [key, value] = [PLACEMENTS + name, JSON.stringify(after)]
    const named = namedIn(after)
    const dismissed = before === undefined ? [] : without(namedIn(before.value), named)
    const then: TxnOperation[] = [
      named.length === 0 && after.state !== 'restoring' ? { type: 'delete', key } : { type: 'set', key, value },
      ...named.map(peer => ({ type: 'set' as const, key: assignmentsOf(peer) + name, value })),
      ...dismissed.map(peer => ({ type: 'delete' as const, key: assignmentsOf(peer) + name }))
    ]
    if (after.state === 'deleted' && before !== undefined && options.keepsBackups !== true) {
      then.push(...await this.#deletionTasks(name, before.value, options))
    }
    const compare = [unchanged(key, before), ...options.fence === undefined ? [] : [options.fence]]
    const { succeeded, revision } = await this.kv.txn({ compare, then }, { signal: options.signal })
    return succeeded ? { value: after, revision } : undefined
  }

  /** These are written with the deletion, so no crash loses them, and they do not depend on the nodes of the deleted group. */
  async #deletionTasks (name: string, { id, adopted, reservedFor }: Placement, options: AbortOptions): Promise<TxnOperation[]> {
    if (id === undefined && reservedFor === undefined) return []
    const records = await this.readAll<NodeRecord>(NODES, options)
    // The tasks of a lost node would pile up.
    const peers = [...records].flatMap(([peer, { value }]) => value.backups === true && value.lost !== true ? peer : [])
    // An adopted group may have no backup yet. The backups of the groups before it would then bring the name back.
    const origin = adopted?.origin?.namespace === this.namespaceOf(name) ? adopted.origin.clusterId : undefined
    const groups = [...new Set([id, origin, ...adopted?.replaced ?? [], ...reservedFor ?? []])].filter(each => each !== undefined)
    return groups.flatMap(clusterId => deletionTasks(peers, name, clusterId))
  }

  /** Returns how long a deleted name still rests, in ms. It is at least 1 until the key is gone. */
  async restOf (name: string, options: AbortOptions): Promise<number> { return (await this.#readRest(name, options)).leftMs }

  /** Makes a deleted name rest for at least `ms` from now. */
  async extendRest (name: string, ms: number, { signal }: AbortOptions): Promise<void> {
    for (let isDone = ms === 0; !isDone;) {
      const { leftMs, compare } = await this.#readRest(name, { signal })
      if (leftMs >= ms) return
      const set = { type: 'set', key: RESTS + name, value: '{}', ttl: Math.ceil(ms) } as const
      isDone = (await this.kv.txn({ compare: [compare], then: [set] }, { signal })).succeeded
    }
  }

  async endRest (name: string, { signal }: AbortOptions): Promise<void> { await this.kv.delete(RESTS + name, { signal }) }

  async #readRest (name: string, { signal }: AbortOptions): Promise<{ leftMs: number, compare: Comparison }> {
    const key = RESTS + name
    const row = (await this.kv.scan({ key, keysOnly: true, ttls: true, signal })).rows.at(0)
    if (row === undefined) return { leftMs: 0, compare: notResting(name) }
    return { leftMs: Math.max(1, row.ttl ?? 0), compare: { key, modRevision: row.modRevision } }
  }

  /** Changes the record of a node, and tries again if another change comes first. `also`: more operations of the same step. */
  async changeNode (
    peer: string, change: (before: NodeRecord | undefined) => NodeRecord, { signal, also = [] }: AbortOptions & { also?: TxnOperation[] }
  ): Promise<void> {
    const key = NODES + peer
    for (;;) {
      const before = await this.read<NodeRecord>(key, { signal })
      const then: TxnOperation[] = [{ type: 'set', key, value: JSON.stringify(change(before?.value)) }, ...also]
      if ((await this.kv.txn({ compare: [unchanged(key, before)], then }, { signal })).succeeded) return
    }
  }
}

/** Returns a comparison that holds while a row is as it was read. */
export function unchanged (key: string, before: Versioned<unknown> | undefined): Comparison {
  return before === undefined ? { key, exists: false } : { key, modRevision: before.revision }
}

/** Returns a comparison that holds unless a name rests. */
export const notResting = (name: string): Comparison => ({ key: RESTS + name, exists: false })

/** Returns the placement of a group that has ended. All its nodes drop their copies. */
export function deleted ({ nodes, leaving, keepers = [] }: Placement): Placement {
  return { state: 'deleted', nodes: [], arriving: [], leaving: [...new Set([...leaving, ...nodes, ...keepers])] }
}

/**
 * Finds a node by its peer id or its name.
 *
 * @throws InvalidArgumentError if several nodes have that name
 */
export function findNode<T extends { peer: string, name?: string | undefined }> (
  pool: string, nodes: readonly T[], given: string
): T | undefined {
  const own = nodes.find(({ peer }) => peer === given)
  const named = own === undefined ? nodes.filter(({ name }) => name === given) : [own]
  if (named.length <= 1) return named.at(0)
  throw new InvalidArgumentError(`${named.length} nodes of ${pool} are named "${given}": use the peer id, one of ` +
    `${named.map(({ peer }) => peer).join(', ')}. "raftmesh pool status" shows which of them is up`)
}

/**
 * Returns how many members the directory keeps, even if they are draining. With fewer than three, it survives no failure. But in a pool
 * with single copies and one node that stays, a member that is going to stop would only take the majority with it.
 */
export const leastMembers = (staying: number, replicas = 3): number => staying === 1 && replicas === 1 ? 1 : 3

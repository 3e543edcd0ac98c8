import type { BackupOptions, PoolBackupOptions, PoolBackupProgress } from './backup.js'
import type { Client, ClientOptions } from './client.js'
import type { DiskStats } from './disk.js'
import type { JoinOptions, Preset } from './join-options.js'
import type { ReadyOptions } from './membership.js'
import type { PoolRestoreOperations } from './pool-restore.js'
import type { QuotaOptions } from './quota.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { Duration } from '../base/values.js'
import type { PeerId } from '@libp2p/interface'

/** Settings that a namespace of a pool gets when it is created. They are stored in the directory. */
export interface PoolNamespaceSettings {
  /** Its first quota. Change it later with `setQuota` of its handle. Default: none. */
  quota?: QuotaOptions | undefined
  /** Set of timeouts, by the distance between the nodes. Default `regional`. */
  preset?: Preset | undefined
}

/** Options of the namespaces of a pool. Set them alike on all nodes. They never enter the directory, except as first settings. */
export interface PoolNamespaceOptions extends PoolNamespaceSettings,
  Pick<JoinOptions, 'timeouts' | 'snapshots' | 'limits' | 'history' | 'leaseReads' | 'encryptionKey' | 'encryptAtRest'> {}

/** Options of `join` for the directory of a pool. */
export interface PoolDirectoryOptions extends Pick<JoinOptions, 'bootstrap' | 'preset' | 'timeouts'> {
  /**
   * With `allow-list`, only peers that the directory has authorized can host, create or use namespaces. Default: as for `join`, so a pool
   * without a key serves only this machine. Its namespaces inherit that.
   */
  admission?: 'open' | 'key' | 'allow-list' | undefined
  /**
   * Makes this node use the directory with this cluster id, in place of the one that it knows. Set it after a restore of the pool. Once
   * that directory has responded, the node stores the id, and sets its data of the old directory aside. Default: none.
   */
  clusterId?: string | undefined
}

/** Options of `pool`. The signal aborts only the call itself. */
export interface PoolOptions extends AbortOptions {
  /** Number of copies of each namespace: 1, 3, 5, 7 or 9. The first node decides, and `ready` fails on a node with another. Default 3. */
  replicas?: number | undefined
  /** Rack, room or region of this node. The copies of a namespace are spread over as many zones as possible. Default: none. */
  zone?: string | undefined
  /** How long a node may be down before its copies are made again elsewhere, in ms. Set it alike on all nodes. Default 300,000. */
  repairAfter?: Duration | undefined
  /** Whether this node hosts namespaces. If not, it only uses them. Default: true if the node has a `dataDir`. */
  hosts?: boolean | undefined
  /** Whether a node may be ready while too few nodes run this pool: see `optional` of `join`. Default false. */
  optional?: boolean | undefined
  /** Secret of the directory and of all namespaces: see `encryptionKey` of `join`. Only nodes that have it can take part. Default: none. */
  encryptionKey?: JoinOptions['encryptionKey']
  /** Options of `join` for the directory, which is the namespace with the pool's name. */
  directory?: PoolDirectoryOptions | undefined
  /** Backs up each namespace regularly: see `backups` of `join`. Set it alike on all nodes that host. Default: none. */
  backups?: BackupOptions | undefined
  /** Options of all namespaces, or a function that returns those of a name. */
  namespaces?: PoolNamespaceOptions | ((name: string) => PoolNamespaceOptions) | undefined
}

export interface PoolOpenOptions extends PoolNamespaceSettings, AbortOptions {
  /** Whether a new name is created. If this is false, it throws UnknownNamespaceError. Default true. */
  create?: boolean | undefined
}

export interface PoolClientOptions extends Pick<ClientOptions, 'preset' | 'timeouts' | 'accessToken'>, AbortOptions {}

export interface PoolListOptions extends AbortOptions {
  /** Lists only the names after this one. */
  after?: string | undefined
  /** Maximum number of names. Default and at most 1,000. */
  limit?: number | undefined
}

export interface PoolDeleteOptions extends AbortOptions {
  /**
   * If the group does not respond within five seconds, makes the nodes drop their copies without it. Use it for a group that has lost its
   * majority. Stop the holders of its locks first, because the nodes that are left may not know all of them. Default false.
   */
  force?: boolean | undefined
}

export interface PoolDrainOptions extends AbortOptions {
  /** Ends the draining, so that the node gets namespaces again. Default false. */
  cancel?: boolean | undefined
}

/**
 * The function of {@link Pool.work}. `tenant` is a handle on the namespace `name`, which the pool closes after the function has ended.
 * `signal` aborts when the function must end. A function that returns earlier keeps the name and its handle until then.
 */
export type PoolWorkFunction = (tenant: Client, name: string, signal: AbortSignal) => unknown

/** Options of `work`. The signal closes the worker. */
export interface PoolWorkOptions extends AbortOptions {
  /** Called if the function throws, or overruns `grace`. Default: the error is logged. */
  onError?: ((error: Error, name: string) => unknown) | undefined
  /** Time in ms after which other nodes take over if this one dies or cannot reach the directory. Default 10,000. */
  ttl?: Duration | undefined
  /** Time in ms that a function has to return after its signal has aborted. Then its handle is closed. Default 10,000. */
  grace?: Duration | undefined
}

/** This node's part in a work of a pool. From {@link Pool.work}. */
export interface PoolWorker extends AsyncDisposable {
  /** Returns the names that this node has now, sorted. */
  names: () => string[]
  /** Aborts the signals of all its functions, waits for them for at most `grace`, and leaves their names to the other nodes. */
  close: () => Promise<void>
}

/** Where a namespace of a pool lives. */
export interface PoolPlacement {
  /** Its name in the pool, such as `anna`. */
  readonly name: string
  /** Its full name, such as `/raft/tenants/anna`. */
  readonly namespace: string
  /** Only a namespace that is `ready` can be used. */
  readonly state: 'creating' | 'ready' | 'deleting'
  /** Identifies its group. Absent until that is founded. */
  readonly clusterId?: string | undefined
  /** Peer ids of the nodes that should have a copy. */
  readonly nodes: readonly string[]
  /** Peer ids of the nodes that may still have a copy, and will give it up. */
  readonly leaving: readonly string[]
  /** Whether some of `nodes` are still getting their copy. */
  readonly moving: boolean
  /** Set while a restore or a recovery of this name is under way, or has failed. Without a usable group, its state is `creating`. */
  readonly restoring?: boolean | undefined
}

/** A node that hosts namespaces of a pool. */
export interface PoolNode {
  /** Its peer id. */
  readonly peer: string
  /** Its name, for people. */
  readonly name?: string | undefined
  /** Its option `zone`. */
  readonly zone?: string | undefined
  /** A node is `lost` once it has been down for `repairAfter`. */
  readonly state: 'up' | 'down' | 'lost'
  /** Whether its namespaces are being moved away. */
  readonly draining: boolean
  /** Number of copies that it has or is getting. For a node that is up, this includes those that it has yet to give up. */
  readonly copies: number
  /** Its disk. `freeBytes` is exact to about a tenth. Absent if the node is not up, or cannot measure its disk. */
  readonly disk?: { readonly state: DiskStats['state'], readonly freeBytes: number, readonly reserveBytes: number } | undefined
  /** True while a write to its disk is overdue. Otherwise absent. */
  readonly diskStalled?: boolean | undefined
  /** Number of its copies that have failed, are damaged, or have lost touch with their group. Absent if there are none. */
  readonly failedCopies?: number | undefined
  /** Why its store has failed. The node is not up then, although its program may run. Otherwise absent. */
  readonly failure?: string | undefined
}

/** The state of a pool, as its directory has it. */
export interface PoolStatus {
  /** Name of the pool, such as `/raft/tenants`. */
  readonly name: string
  /** Number of copies that each namespace should have. */
  readonly replicas: number
  /** Peer id of the node that plans the moves. Absent while none is elected. */
  readonly planner?: string | undefined
  /** All nodes, sorted by peer id. */
  readonly nodes: readonly PoolNode[]
  /** Number of namespaces. */
  readonly namespaces: number
  /**
   * The first 100 namespaces that have too few copies that work. A copy does not count if it has failed, or if its node is down, has a
   * stalled disk or is short of space. Without a majority, a namespace serves nobody. Copies that only lack space count for the majority.
   */
  readonly lacking: ReadonlyArray<{ readonly name: string, readonly copies: number, readonly hasMajority: boolean }>
  /** Number of all such namespaces. */
  readonly lackingCount: number
  /** The first 100 moves that are under way, with the peer ids that give up a copy and that get one. */
  readonly moves: ReadonlyArray<{ readonly name: string, readonly from: readonly string[], readonly to: readonly string[] }>
  /** Number of all moves that are under way. */
  readonly moveCount: number
  /** The first 100 namespaces whose backups are overdue, failing or made by no node, and the number of all. Absent without backups. */
  readonly backups?: { readonly behind: readonly string[], readonly behindCount: number } | undefined
  /** Trouble that a person should look at, in words. */
  readonly alarms: readonly string[]
}

/** A set of nodes that place, repair and balance namespaces by themselves. From `node.pool()`. */
export interface Pool extends AsyncDisposable, PoolRestoreOperations {
  /** Name of the pool and of its directory, such as `/raft/tenants`. */
  readonly name: string
  /**
   * Returns a handle on a namespace of the pool, wherever it lives. Creates it if it is new. The handle follows the namespace when it
   * moves. All calls with one name return the same handle, until it is closed.
   *
   * @param name - letters, digits, ".", "_" and "-"
   * @throws InvalidNamespaceError; UnknownNamespaceError if the name is new and `create` is false; UnavailableError if the pool has too
   * few nodes, or its directory has no majority and this node has never opened the name; ConflictError if the name exists with another
   * `preset`, or if `quota` is neither its first nor its present one
   *
   * @example
   *
   * ```ts
   * const anna = await pool.open('anna')
   * await anna.set('plan', 'pro')
   * ```
   */
  open: (name: string, options?: PoolOpenOptions) => Promise<Client>
  /**
   * Returns a new handle on a namespace that exists. Unlike that of `open`, it is yours alone, so close it to end its watches and leases.
   *
   * @throws UnknownNamespaceError if there is no such name
   */
  client: (name: string, options?: PoolClientOptions) => Promise<Client>
  /**
   * Runs a function for each namespace of the pool, on one of the nodes that make this call with the same `work`. It starts for new
   * namespaces, moves when nodes come and go, and is called again after a pause if it throws. The call does not wait for the directory.
   *
   * Two calls for one name overlap only if the first one goes on after its signal has aborted, or its process is paused for about `ttl`.
   *
   * @param work - names the function, so that a pool can have several
   * @throws InvalidArgumentError, also if this node runs a work of this name already
   *
   * @example
   *
   * ```ts
   * await pool.work('mail', async (tenant, name, signal) => {
   *   await tenant.queue('mail').consume(item => { console.log(name, item.id) }, { signal })
   * })
   * ```
   */
  work: (work: string, run: PoolWorkFunction, options?: PoolWorkOptions) => Promise<PoolWorker>
  /** Returns whether a name has an `encryptionKey` on this node. Without a name: whether the directory has one. */
  isEncrypted: (name?: string) => boolean
  /** Returns where a namespace lives, or undefined if there is none of this name. */
  find: (name: string, options?: AbortOptions) => Promise<PoolPlacement | undefined>
  /** Lists namespaces in the order of their names. */
  list: (options?: PoolListOptions) => Promise<PoolPlacement[]>
  /**
   * Deletes a namespace with all its data. Resolves with false if there is none of this name. If it has leases, such as those of
   * locks, `open` and `restore` of the name wait for their longest `ttl`. `open` throws UnavailableError if that is more than two minutes.
   *
   * @throws UnavailableError if its group does not respond. The deletion then goes on as soon as it does
   */
  delete: (name: string, options?: PoolDeleteOptions) => Promise<boolean>
  /**
   * Begins to move all namespaces away from a node. It can be switched off once `drained` has resolved. A node that is lost is then
   * forgotten.
   *
   * @param node - its peer id or its name
   * @throws NotFoundError if the pool has no such node
   */
  drain: (node: PeerId | string, options?: PoolDrainOptions) => Promise<void>
  /**
   * Waits until the drain of a node has ended: other nodes have its copies, and replace it in the directory if enough others are up. In a
   * smaller pool, ask `safeToStop` on the node. It also resolves if the pool does not know the node any more.
   *
   * @param node - its peer id or its name
   * @throws NotFoundError if the pool has no such node at the call; ConflictError if it is not draining; UnavailableError after the timeout
   */
  drained: (node: PeerId | string, options?: ReadyOptions) => Promise<void>
  /**
   * Drains this node, and waits until it is a member of no group of the pool. Its disk may be deleted then. The node can still use the
   * pool, and `drain` with `cancel` makes it a host again.
   *
   * @throws MembershipError if no node can take its copies, and nothing has changed; UnavailableError after the timeout, while the drain
   * goes on; ConflictError if somebody cancels the drain
   */
  leave: (options?: ReadyOptions) => Promise<void>
  /**
   * Waits until this node has joined the pool and caught up, and every group of the pool can lose a node: the directory and all namespaces,
   * also those without a copy here. Then the next node may be stopped. With `replicas: 1`, it is enough that all groups respond.
   *
   * Each look asks the leader of every group, so call it for a deploy, and not as a probe.
   *
   * @throws UnavailableError with what is missing, after the timeout
   */
  ready: (options?: ReadyOptions) => Promise<void>
  /**
   * Resolves once each namespace has a backup of everything that was written before the call. An unchanged one gets no new backup. The
   * nodes that have the option `backups` do the work.
   *
   * @throws BackupError if no node has that option, or if some namespaces got no backup. The others have theirs then
   */
  backup: (options?: PoolBackupOptions) => Promise<PoolBackupProgress>
  /** Returns the nodes with their load, and what is wrong or under way. It reads the whole directory. */
  status: (options?: AbortOptions) => Promise<PoolStatus>
  /** Closes all workers and handles, and stops hosting. The node keeps its data, and counts as down until it opens the pool again. */
  close: () => Promise<void>
}

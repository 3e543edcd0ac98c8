import type { AbortOptions } from '../base/async/signals.js'
import type { Duration } from '../base/values.js'

/** Says which backup a namespace was restored from. */
export interface PoolBackupOrigin {
  readonly namespace: string
  /** Cluster id of the group that made the backup. */
  readonly clusterId: string
  /** ISO 8601. */
  readonly createdAt: string
  readonly revision?: number | undefined
}

/** The group that a name of a pool has got by a restore or a recovery. */
export interface PoolAdopted {
  readonly name: string
  readonly clusterId: string
  /** Absent after a recovery. */
  readonly backup?: PoolBackupOrigin | undefined
  /** The time since the state was taken that has counted for ttls and delays, in ms. Absent if an earlier release has founded the group. */
  readonly countedMs?: number | undefined
  /**
   * Whether the new group has its first scheduled backup. Until it has, a restore of the pool takes the state from before this restore.
   * Absent if the call has not waited for one: after a recovery, without backups, and in `restoreAll` without `names` or `replace`.
   */
  readonly backedUp?: boolean | undefined
}

/**
 * The result of `restoreAll` for one name.
 *
 * - `skipped`: an earlier call has restored it, or the backup is of its present group.
 * - `deleted`: it was deleted on purpose, and stays so.
 * - `failed`: an existing namespace goes on as it was. A new name stays reserved, so that `open` does not create it empty.
 */
export type PoolRestoreResult =
  | PoolAdopted & { readonly outcome: 'restored' | 'skipped' }
  | { readonly name: string, readonly outcome: 'deleted' }
  | { readonly name: string, readonly outcome: 'failed', readonly error: Error }

/** Progress of the restore or recovery of one name. */
export interface PoolAdoptProgress {
  readonly name: string
  /**
   * The backup goes to a node, the old group ends, its leases run out, and the new group gets its copies and its first backup. Only
   * `restoreAll` has `done`.
   */
  readonly step: 'sending' | 'closing' | 'leases' | 'copying' | 'backup' | 'done'
  /** For `sending`: the bytes so far, and the size of the file if it is known. */
  readonly bytes?: number | undefined
  readonly total?: number | undefined
  /** For `leases`: how long the wait takes, in ms. */
  readonly waitMs?: number | undefined
  /** For `done`: the result of this name, the number of names that are done, and that of all. */
  readonly result?: PoolRestoreResult | undefined
  readonly done?: number | undefined
  readonly count?: number | undefined
}

/** The signal ends only the call. The nodes go on once they have the backup. */
export interface PoolAdoptOptions extends AbortOptions {
  /**
   * Confirms that the nodes of the old group that are down stay off until this call has ended. Needed if the group has no majority. If
   * they return before, they may go on as a second group for a while, whose writes are lost. Default false.
   */
  missingStayOff?: boolean | undefined
  /**
   * Longest wait for the leases of the old group, in ms. The namespace serves nobody meanwhile. With less than their ttl, a lock may have
   * two holders, and only its fencing token protects you. Default: no limit.
   */
  maxLeaseWait?: Duration | undefined
  /**
   * Whether the time since the backup, or since the last write of a recovered copy, counts for the ttls of keys and the delays of queues.
   * With false, they go on with the time that they had left. Default true.
   */
  countTime?: boolean | undefined
  onProgress?: ((progress: PoolAdoptProgress) => void) | undefined
}

export interface PoolRestoreOptions extends PoolAdoptOptions {
  /** A backup file, as a path or a stream. Or a backup target: a directory or `s3://bucket/prefix`. */
  from: string | AsyncIterable<Uint8Array>
  /** Chooses a stored backup by its `path`, or by the beginning of its file name, such as `20261226`. Default: the newest. */
  backup?: string | undefined
  /** Chooses the newest stored backup of the group with this cluster id, or with one that begins like this. */
  clusterId?: string | undefined
  /** Whether a namespace that exists is set back to the backup. Its data is set aside. Default false. */
  replace?: boolean | undefined
}

export interface PoolRestoreAllOptions extends PoolAdoptOptions, Pick<PoolRestoreOptions, 'replace'> {
  /** The backup target: a directory or `s3://bucket/prefix`. */
  from: string
  /** Restores only these names, also if they were deleted. Default: all that were not deleted. */
  names?: readonly string[] | undefined
}

export interface PoolRecoverOptions extends PoolAdoptOptions {
  /** Recovers the namespace although a majority of its copies seems to be up. Default false. */
  force?: boolean | undefined
}

/** Gives a name of a running pool a new group. These calls need a node that hosts the pool, or the role `admin` in its directory. */
export interface PoolRestoreOperations {
  /**
   * Restores one namespace from a backup, with its quota and tokens, while the others go on. A node checks the whole backup before the
   * old group is touched. Handles on the old group end with an error, and `open` returns the new one. Its revisions are higher.
   *
   * @throws BackupError or EncryptionKeyError: nothing has changed; ConflictError if the name exists and `replace` is not set, or if
   * `missingStayOff` is needed; UnavailableError if a step does not end. The call can be repeated
   *
   * @example
   *
   * ```ts
   * await pool.restore('anna', { from: '/var/backups/raftmesh', replace: true })
   * ```
   */
  restore: (name: string, options: PoolRestoreOptions) => Promise<PoolAdopted>
  /**
   * Restores all namespaces that have stored backups, each from its newest one. `open` waits for these names meanwhile. A name that fails
   * does not stop the others, so check the results. A repeat skips the names that are restored.
   */
  restoreAll: (options: PoolRestoreAllOptions) => Promise<PoolRestoreResult[]>
  /**
   * Continues a namespace that has lost its majority for good, from the most recent copy that is up. Writes that only the missing nodes
   * had are lost.
   *
   * @throws ConflictError if it has a majority, or if `missingStayOff` is needed; NotFoundError if no copy is left
   */
  recover: (name: string, options?: PoolRecoverOptions) => Promise<PoolAdopted>
  /**
   * Gives up the restore or recovery of a name. Its old group goes on, and a name that had none is free again. Resolves with false if
   * there is nothing to give up, also because the new group has the name already.
   */
  cancelRestore: (name: string, options?: AbortOptions) => Promise<boolean>
}

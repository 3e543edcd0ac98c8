import type { BackupKeep } from '../backup/store/index.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { Duration } from '../base/values.js'

/** Backups that happen by themselves. See docs/guide/backups.md. */
export interface BackupOptions {
  /** A directory, or a bucket such as `s3://bucket/prefix`. */
  to: string
  /** Time between two backups of a namespace that changes, in ms. Default 3,600,000 (1 hour). */
  every?: Duration | undefined
  /**
   * The backups of each group that are kept: a number, an age such as `30d`, or both. The newest one always stays. The rule is stored with
   * the backups. Without this option, a node deletes none, unless a rule is stored. It then keeps what that covers, and at least 24.
   */
  keep?: BackupKeep | undefined
}

/** A group's scheduled backups, as one member knows them. Times are in ms since 1970, by this member's clock. */
export interface BackupStats {
  /**
   * - `current`: the last backup has everything that this member has applied, however old it is.
   * - `pending`: there are changes that the next backup will have.
   * - `failing`: the same, but an attempt has failed since the last backup. Also while old backups cannot be deleted, during a
   *   `rivalry`, and for one `every` after a backup was found to be gone.
   * - `overdue`: changes have had no backup for twice `every` and another 30 s.
   * - `unknown`: this member has just started, or has no leader.
   */
  readonly state: 'current' | 'pending' | 'failing' | 'overdue' | 'unknown'
  /** How long changes may have been without a backup, in ms. 0 if there are no changes. */
  readonly lagMs: number
  /** The last backup that was written and read back. `peer` has made it. Absent if this member knows none. */
  readonly last?: {
    readonly at: number
    readonly ageMs: number
    readonly peer: string
    readonly path: string
    readonly bytes: number
    readonly revision?: number | undefined
  } | undefined
  /** The last failure that this member has had or heard of since it started. It stays after a good backup. */
  readonly lastFailure?: { readonly at: number, readonly peer: string, readonly message: string } | undefined
  /** Why a restore would not take this group's backups by itself, with the command that ends that. Absent if it would. */
  readonly rivalry?: string | undefined
}

export interface BackupOperations {
  /**
   * Takes a backup of the namespace while it is in use, and returns it as a stream for a file. It contains everything that was written
   * before the call, as of one revision, and it is compressed and has checksums. If the namespace has an encryption key, the backup is
   * sealed with it, and the key is not in it. `restoreGroup` makes a new group of it.
   *
   * Reading the stream throws NotAuthorizedError if this client does not have the role `admin`; UnavailableError if the member is lost.
   *
   * @example
   *
   * ```ts
   * await writeFile('orders.backup', cluster.backup(), { mode: 0o600 })
   * ```
   */
  backup: (options?: AbortOptions) => AsyncIterable<Uint8Array>
}

/** Options of `pool.backup`. */
export interface PoolBackupOptions extends AbortOptions {
  /** Called whenever one of the numbers changes. */
  onProgress?: ((progress: PoolBackupProgress) => void) | undefined
}

/** Progress of `pool.backup`, in numbers of namespaces. */
export interface PoolBackupProgress {
  /** The namespaces that existed at the call, without those that were deleted since. */
  readonly total: number
  /** Those that have a backup of everything that was written before the call. */
  readonly done: number
  /** Those on which all their nodes have failed. */
  readonly failed: number
}

import type { AbortOptions } from '../base/async/signals.js'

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

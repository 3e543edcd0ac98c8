// The rows of a pool's directory that concern backups. Nodes without the option `backups` neither read nor get them.
import type { TxnOperation } from '../../api/api.js'

/** Prefix of all these rows. */
export const BACKUP_ROWS = 'backup/'
/** Returns the prefix of the tasks of a node that makes backups. */
export const backupTasksOf = (peer: string): string => `${BACKUP_ROWS}at/${peer}/`
/** The task to back up all namespaces now. Its revision is the number of the request, and it ends with the lease of the caller. */
export const BACKUP_REQUEST = 'request'
/** Prefix of the tasks to mark a group as deleted, by cluster id. The value is the name. */
export const BACKUP_DELETED = 'deleted/'
/** Prefix of the results of a request, by `<name>/<peer id>`. */
export const BACKUP_RESULTS = `${BACKUP_ROWS}result/`

/** Without `failure`, the group has a backup of everything that was committed before the request. */
export interface BackupResult { readonly request: number, readonly failure?: string | undefined }

/** The part of its presence in which a node reports on the backups of its copies. */
export interface BackupPresence {
  /** The first names whose backups are overdue or failing, and the number of all. */
  readonly names: readonly string[]
  readonly count: number
  /** The last failure of one of them. */
  readonly failure?: string | undefined
}

/** Returns the writes that tell each node to mark a group as deleted. All get them, because each may have backups on its own disk. */
export function deletionTasks (peers: readonly string[], name: string, clusterId: string): TxnOperation[] {
  return peers.map(peer => ({ type: 'set', key: backupTasksOf(peer) + BACKUP_DELETED + clusterId, value: JSON.stringify(name) }))
}

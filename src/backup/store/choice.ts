import { describe } from '../../base/arguments.js'
import { ConflictError, InvalidArgumentError } from '../../errors.js'
import { isLiving } from './standing.js'
import type { ListedBackup } from './catalog.js'

/**
 * Returns the backups that a restore may use, the newest first, out of those of one namespace. They are of the group with that cluster id,
 * or else of the current group. If the namespace was deleted, they are of the deleted group.
 *
 * @throws ConflictError if several groups are possible, or the only one is a rival
 */
export function chooseGroup (backups: readonly ListedBackup[], clusterId?: string): ListedBackup[] {
  if (clusterId !== undefined && (typeof clusterId !== 'string' || !/^[0-9a-f]+$/.test(clusterId))) {
    throw new InvalidArgumentError(`A cluster id must be in lowercase hex, got ${describe(clusterId)}`)
  }
  const living = backups.filter(isLiving)
  const usual = living.length > 0 ? living : backups.filter(({ standing }) => standing === 'deleted')
  const chosen = clusterId === undefined ? usual : backups.filter(backup => backup.clusterId.startsWith(clusterId))
  const newest = chosen.filter((backup, at) => backup.clusterId !== chosen[at - 1]?.clusterId)
  if (newest.length <= 1 && (clusterId !== undefined || newest.at(0)?.standing !== 'rival')) return chosen
  const groups = newest.map(({ clusterId: id, createdAt, bytes, history }) => {
    return `cluster ${id} (${createdAt}, ${bytes} bytes${history === undefined ? '' : `, ${history}`})`
  })
  const [{ namespace }] = chosen
  const doubt = newest.length > 1 ? `${newest.length} groups have backups of ${namespace}` : `It is not certain that ${namespace} has ended`
  throw new ConflictError(`${doubt}: ${groups.join(', ')}. Choose one by its cluster id (--cluster ID), ` +
    'or store a choice with "raftmesh backup choose"')
}

/** An operator's choice among the backups of a namespace. The beginning of a cluster id or of a file name is enough. */
export interface BackupFilter { readonly clusterId?: string | undefined, readonly name?: string | undefined }

export function matchingBackups (backups: readonly ListedBackup[], { clusterId = '', name = '' }: BackupFilter): ListedBackup[] {
  return backups.filter(({ clusterId: id, path }) => {
    return id.startsWith(clusterId) && (path === name || path.startsWith(name, path.lastIndexOf('/') + 1))
  })
}

/** Returns the newest backup that matches. A choice is not narrowed by the standing of the groups. See {@link chooseGroup}. */
export function chooseBackup (backups: readonly ListedBackup[], filter: BackupFilter): ListedBackup | undefined {
  if (filter.clusterId === undefined && filter.name === undefined) return chooseGroup(backups).at(0)
  return chooseGroup(matchingBackups(backups, filter).map(match => ({ ...match, standing: 'current' }))).at(0)
}

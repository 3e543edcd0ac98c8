import { BackupError, EncryptionKeyError } from '../../errors.js'
import { parsePath } from './layout.js'
import { manualMarkerOf } from './markers.js'
import { historyOf } from './rivalry.js'
import { isLiving, judge } from './standing.js'
import { shell } from '../../base/shell.js'
import type { StoredBackup } from './layout.js'
import type { BackupStanding, GroupFiles, JudgedGroup } from './standing.js'
import type { TargetFile } from './target.js'

/** A stored backup, with the standing of its group. */
export interface ListedBackup extends StoredBackup {
  readonly standing: BackupStanding
  /** For a rival: a few words that tell its group from the others, if the target knows any. */
  readonly history?: string | undefined
}

/** The backups of one namespace. */
export interface NamespaceBackups {
  readonly namespace: string
  /** The backups of all its groups. Those of one group are together, the newest first. */
  readonly backups: readonly ListedBackup[]
  readonly groups: readonly JudgedGroup[]
  /** True if each group was deleted or replaced. */
  readonly deleted: boolean
}

const compareText = (a: string, b: string): number => a < b ? -1 : Number(a > b)

/** Orders the backups of one group. Every node gets the same order, whatever its clock says. */
export const newestFirst = (a: StoredBackup, b: StoredBackup): number => b.index - a.index || compareText(b.path, a.path)

/** Sorts files into namespaces, in the order of their names. A namespace may have only markers. */
export function catalogOf (files: readonly TargetFile[]): NamespaceBackups[] {
  const namespaces = new Map<string, Map<string, FoundGroup>>()
  for (const { path, bytes } of files) {
    const parsed = parsePath(path)
    if (parsed === undefined) continue
    const { namespace, clusterId, backup } = parsed
    const groups = namespaces.get(namespace) ?? new Map<string, FoundGroup>()
    const group = groups.get(clusterId) ?? { clusterId, backups: [], markers: new Set() }
    namespaces.set(namespace, groups.set(clusterId, group))
    if (backup === undefined) group.markers.add(nameOf({ path }))
    else group.backups.push({ ...backup, bytes, path })
  }
  return [...namespaces].sort(([a], [b]) => compareText(a, b)).map(([namespace, groups]) => {
    for (const { backups } of groups.values()) backups.sort(newestFirst)
    return listingOf(namespace, [...groups.values()].sort(latestFirst))
  })
}

interface FoundGroup extends GroupFiles { readonly backups: StoredBackup[], readonly markers: Set<string> }

function latestFirst ({ backups: a }: GroupFiles, { backups: b }: GroupFiles): number {
  return a.length === 0 || b.length === 0 ? b.length - a.length : compareText(b[0].createdAt, a[0].createdAt) || newestFirst(a[0], b[0])
}

/** Returns the backups of these groups, with the standings that they have among each other. */
export function listingOf (namespace: string, files: readonly GroupFiles[]): NamespaceBackups {
  const groups = judge(files)
  const backups = groups.flatMap(group => {
    const { standing } = group
    const history = standing === 'rival' ? historyOf(group) : ''
    return standing === undefined ? [] : group.backups.map(backup => ({ ...backup, standing, ...history === '' ? {} : { history } }))
  })
  return { namespace, backups, groups, deleted: !groups.some(isLiving) }
}

/** Returns the name by which a person chooses a backup. */
export const nameOf = ({ path }: Pick<StoredBackup, 'path'>): string => path.slice(path.lastIndexOf('/') + 1)

/** Returns the backups of a group that were not made by hand, the newest first. */
export function scheduledIn ({ backups, markers }: GroupFiles): StoredBackup[] {
  return backups.filter(backup => !markers.has(manualMarkerOf(nameOf(backup))))
}

/** Returns whether an error is about one backup or its key, and not about the target. */
export const isUnusable = (error: unknown): error is Error => error instanceof BackupError || error instanceof EncryptionKeyError

/** Adds to the error of a damaged backup where that is, and which of `all` came before it. Returns other errors as they are. */
export function withEarlierBackup (error: unknown, where: string, backup: StoredBackup, all: readonly StoredBackup[]): unknown {
  if (!(error instanceof BackupError)) return error
  const own = all.filter(({ clusterId }) => clusterId === backup.clusterId)
  const older = own.at(own.findIndex(({ path }) => path === backup.path) + 1)
  const advice = older === undefined
    ? ''
    : `. To restore the backup before it, of ${older.createdAt}, ` + shell`pass --backup ${nameOf(older)} (option backup)`
  return new BackupError(`Cannot restore ${where}. ${error.message}${advice}`, { cause: error })
}

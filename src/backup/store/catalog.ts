import { BackupError } from '../../errors.js'
import { parsePath } from './layout.js'
import type { BackupName } from './layout.js'
import type { TargetFile } from './target.js'

/**
 * The standing of a group among all that have backups of one namespace.
 *
 * - `current`: a restore takes its backups.
 * - `rival`: it is one of several groups that could be the right one. A restore needs a cluster id.
 * - `replaced`: a restored or recovered group has taken its place.
 * - `deleted`: it was deleted on purpose, or has merged into another group.
 */
export type BackupStanding = 'current' | 'rival' | 'replaced' | 'deleted'

/** A complete backup in a store, which was read back after it was written. */
export interface StoredBackup extends BackupName {
  /** Size of the file. */
  readonly bytes: number
  /** Path of the file, relative to the store. */
  readonly path: string
}

/** A stored backup, with the standing of its group. */
export interface ListedBackup extends StoredBackup { readonly standing: BackupStanding }

/** The backups of one namespace. */
export interface NamespaceBackups {
  readonly namespace: string
  /** The backups of all its groups. Those of one group are together, the newest first. */
  readonly backups: readonly ListedBackup[]
  /** True if each group was deleted or replaced. */
  readonly deleted: boolean
}

/** A restored or recovered group takes its first revision from the clock, which gives more than this. Other groups count from 1. */
const LEAST_SUCCESSOR_POSITION = 1e13
/** The clocks of two nodes may differ by this much before an old group seems to have outlived its successor. */
const CLOCK_TOLERANCE_MS = 5 * 60 * 1_000

const compareText = (a: string, b: string): number => a < b ? -1 : Number(a > b)

/** Orders the backups of one group. Every node gets the same order, whatever its clock says. */
export const newestFirst = (a: StoredBackup, b: StoredBackup): number => b.index - a.index || compareText(b.path, a.path)

/** Returns the backup that a file is, or undefined. */
export function backupOf ({ path, bytes }: Pick<TargetFile, 'path' | 'bytes'>): StoredBackup | undefined {
  const name = parsePath(path)?.backup
  return name === undefined ? undefined : { ...name, bytes, path }
}

interface Group { readonly backups: StoredBackup[], isDeleted: boolean }

/** Sorts files into namespaces, in the order of their names. It leaves out foreign files, and namespaces that have only markers. */
export function catalogOf (files: readonly TargetFile[]): NamespaceBackups[] {
  const namespaces = new Map<string, Map<string, Group>>()
  for (const file of files) {
    const backup = backupOf(file)
    const owner = backup ?? parsePath(file.path)
    if (owner === undefined) continue
    const groups = namespaces.get(owner.namespace) ?? new Map<string, Group>()
    const group = groups.get(owner.clusterId) ?? { backups: [], isDeleted: false }
    namespaces.set(owner.namespace, groups.set(owner.clusterId, group))
    if (backup === undefined) group.isDeleted = true
    else group.backups.push(backup)
  }
  return [...namespaces].sort(([a], [b]) => compareText(a, b))
    .map(([namespace, groups]) => judge(namespace, [...groups.values()].filter(group => group.backups.length > 0)))
    .filter(({ backups }) => backups.length > 0)
}

function judge (namespace: string, groups: Group[]): NamespaceBackups {
  for (const { backups } of groups) backups.sort(newestFirst)
  groups.sort(({ backups: [a] }, { backups: [b] }) => compareText(b.createdAt, a.createdAt) || newestFirst(a, b))
  const isReplaced = (group: Group): boolean => groups.some(other => replaces(other, group))
  const living = groups.filter(group => !group.isDeleted && !isReplaced(group))
  const backups = groups.flatMap(group => {
    // A pool's deletion also marks the earlier groups of the name. A restore of it must still find the last one.
    const ended = isReplaced(group) ? 'replaced' : 'deleted'
    const standing: BackupStanding = living.includes(group) ? living.length === 1 ? 'current' : 'rival' : ended
    return group.backups.map(backup => ({ ...backup, standing }))
  })
  return { namespace, backups, deleted: living.length === 0 }
}

/** Only an operator makes a successor, by a restore or a recovery. It replaces a group that has made no backup since. */
function replaces (successor: Group, old: Group): boolean {
  const first = successor.backups[successor.backups.length - 1]
  const [last] = old.backups
  // No tolerance here: a name that is created again at once, or a group that has absorbed the successor, must not count as deleted.
  if (successor.isDeleted && last.createdAt > successor.backups[0].createdAt) return false
  return positionOf(first) >= LEAST_SUCCESSOR_POSITION && positionOf(first) > positionOf(last) &&
    Date.parse(last.createdAt) <= Date.parse(first.createdAt) + CLOCK_TOLERANCE_MS
}

/** A recovered group goes on with the log of the old one, so only its revision jumps. */
const positionOf = ({ index, revision = 0 }: StoredBackup): number => Math.max(index, revision)

/** Returns the name by which a person chooses a backup. */
export const nameOf = ({ path }: Pick<StoredBackup, 'path'>): string => path.slice(path.lastIndexOf('/') + 1)

/** Adds to the error of a damaged backup where that is, and which of `all` came before it. Returns other errors as they are. */
export function withEarlierBackup (error: unknown, where: string, backup: StoredBackup, all: readonly StoredBackup[]): unknown {
  if (!(error instanceof BackupError)) return error
  const own = all.filter(({ clusterId }) => clusterId === backup.clusterId)
  const older = own.at(own.findIndex(({ path }) => path === backup.path) + 1)
  const advice = older === undefined ? '' : `. To restore the backup before it, of ${older.createdAt}, pass --backup ${nameOf(older)}`
  return new BackupError(`Cannot restore ${where}. ${error.message}${advice}`, { cause: error })
}

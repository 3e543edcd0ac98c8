/**
 * The paths in a backup store:
 *
 *     raft/tenants/acme/@<cluster id>/20261226T210000.000Z-i812-r790-5f3a9c1e.backup
 *     raft/tenants/acme/@<cluster id>/<marker>
 *
 * A file's name has the time of the backup, its log index, its revision if it has one, and a random part. So a listing needs to open no
 * file, and two writers never use the same name. No namespace contains "@", so a group's folder never collides with a longer namespace.
 */
import { randomBytes } from 'node:crypto'
import { describe, quote } from '../../base/arguments.js'
import { isClusterId } from '../../recovery/lineage/origin.js'
import { checkNamespace, isNamespace } from '../../base/namespace.js'
import { InvalidArgumentError } from '../../errors.js'

/** The facts that a backup's path tells. */
export interface BackupName {
  readonly namespace: string
  /** In hex. */
  readonly clusterId: string
  /** ISO 8601, by the clock of the node that made it. */
  readonly createdAt: string
  /** Log index of the last command in the backup. It orders the backups of one group, whatever the clocks say. */
  readonly index: number
  /** The last revision in the backup. Absent for a state machine of the program's own. */
  readonly revision?: number | undefined
}

/** A complete backup in a store, which was read back after it was written. */
export interface StoredBackup extends BackupName {
  /** Size of the file. */
  readonly bytes: number
  /** Path of the file, relative to the store. */
  readonly path: string
}

/** A file in the folder of a group. Without `backup`, it is a marker or a foreign file. */
export interface ParsedPath { readonly namespace: string, readonly clusterId: string, readonly backup?: BackupName }

const PATH = /^([^@]+)\/@([0-9a-f]{1,128})\/([^/]+)$/
const FILE = /^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\d\.\d{3}Z)-i(\d{1,16})(?:-r(\d{1,16}))?-[0-9a-f]{8}\.backup$/
/** Names that a file system or a URL treats specially. */
const SPECIAL = /^\.|\.$|^(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$)/
/** Most characters of a segment in one folder. With its marks, the folder's name stays below 255 bytes. */
const PIECE = /.{1,100}/g

/**
 * Returns the folder of a namespace. "~" precedes each capital letter, for file systems that ignore case. "=" encloses a special name. A
 * long segment continues in a folder that begins with ",".
 */
export function folderOf (namespace: string): string {
  checkNamespace(namespace)
  const escape = (piece: string): string => {
    const marked = piece.replace(/[A-Z]/g, '~$&')
    return SPECIAL.test(marked) ? `=${marked}=` : marked
  }
  return namespace.slice(1).split('/').map(segment => (segment.match(PIECE) ?? []).map(escape).join('/,')).join('/')
}

/** Returns the beginning of the paths of all groups of a namespace. */
export const prefixOf = (namespace: string): string => `${folderOf(namespace)}/@`

/** Returns the beginning of the paths of one group. */
export function groupPrefixOf (namespace: string, clusterId: string): string {
  if (!isClusterId(clusterId)) {
    throw new InvalidArgumentError(`A cluster id must be in lowercase hex, got ${describe(clusterId)}`)
  }
  return `${prefixOf(namespace)}${clusterId}/`
}

/** Returns a path for a new backup. It differs at each call. */
export function newPathOf ({ namespace, clusterId, createdAt, index, revision }: BackupName): string {
  const positions = `i${index}${revision === undefined ? '' : `-r${revision}`}`
  const file = `${createdAt.replace(/[-:]/g, '')}-${positions}-${randomBytes(4).toString('hex')}.backup`
  if (!FILE.test(file)) throw new InvalidArgumentError(`The time of a backup must be ISO 8601 in UTC, got ${quote(createdAt)}`)
  return groupPrefixOf(namespace, clusterId) + file
}

/** Returns undefined for a file that is not in the folder of a group. */
export function parsePath (path: string): ParsedPath | undefined {
  const [, folder, clusterId, file] = PATH.exec(path) ?? []
  if (folder === undefined) return undefined
  const namespace = `/${folder.replace(/\/,|[~=]/g, '')}`
  if (!isNamespace(namespace) || folderOf(namespace) !== folder) return undefined
  const [, year, month, dayAndHour, minute, second, index, revision] = FILE.exec(file) ?? []
  const createdAt = `${year}-${month}-${dayAndHour}:${minute}:${second}`
  if (year === undefined || Number.isNaN(Date.parse(createdAt))) return { namespace, clusterId }
  const last = revision === undefined ? {} : { revision: Number(revision) }
  return { namespace, clusterId, backup: { namespace, clusterId, createdAt, index: Number(index), ...last } }
}

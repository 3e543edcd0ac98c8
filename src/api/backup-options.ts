import { resolve, sep } from 'node:path'
import { checkDuration, checkOptions, describe } from '../base/arguments.js'
import { openBackupStore, resolveKeep } from '../backup/store/index.js'
import { InvalidArgumentError } from '../errors.js'
import type { BackupOptions, BackupStats } from './backup.js'
import type { Retention } from '../backup/store/index.js'

const EVERY = { min: 1_000, max: 365 * 24 * 60 * 60_000 }
const DEFAULT_EVERY_MS = 60 * 60_000

/** Key of an internal field of the option `backups`. Its value is an {@link InPool}. */
export const IN_POOL = Symbol('in pool')
/** Key of an internal property of a member's handle. Its value is a {@link ScheduledBackups}, or undefined. */
export const SCHEDULED_BACKUPS = Symbol('scheduled backups')

/** The facts that a pool gives to the backups of one of its namespaces. */
export interface InPool {
  /** Returns whether the directory names this group. The backups of any other would compete with those of the right one. */
  readonly isNamed: (clusterId: string) => boolean
}

/** The checked option `backups`, with all defaults. */
export interface ResolvedBackupOptions {
  /** A URL or an absolute path. */
  readonly to: string
  readonly everyMs: number
  /** Without it, only the group's stored rule deletes backups. */
  readonly keep: Retention | undefined
  readonly pool?: InPool | undefined
}

/** `failure`: why this member's own attempt has failed. Another member may still succeed. */
export interface BackupOutcome { readonly isDone: boolean, readonly failure?: string | undefined }

/** The part of a member's schedule that its pool uses. */
export interface ScheduledBackups {
  /** Asks for a backup of everything that is committed, and returns how far that is. Repeat it with the same number. Numbers must rise. */
  request: (request: number) => BackupOutcome
  stats: () => BackupStats
}

/** @throws InvalidArgumentError */
export function resolveBackupOptions (options: BackupOptions & { [IN_POOL]?: InPool }): ResolvedBackupOptions {
  if (typeof options !== 'object' || options === null) {
    // The value is not shown, because a URL may contain credentials.
    throw new InvalidArgumentError("backups must be an object, such as { to: '/var/backups/raftmesh' }")
  }
  checkOptions(options, ['to', 'every', 'keep'], 'backups')
  const { to, every, keep } = options
  if (typeof to !== 'string' || to.trim() === '') {
    throw new InvalidArgumentError(`backups.to must be a directory or s3://bucket/prefix, got ${describe(to)}`)
  }
  const { location } = openBackupStore(to)
  return {
    to: /^s3:/i.test(to) ? to : location,
    everyMs: Math.round(checkDuration(every, DEFAULT_EVERY_MS, 'backups.every', EVERY)),
    keep: keep === undefined ? undefined : resolveKeep(keep, 'backups.keep'),
    pool: options[IN_POOL]
  }
}

/** @throws InvalidArgumentError if the backups would be lost together with the data that they are for */
export function checkBackupTarget ({ to }: Pick<ResolvedBackupOptions, 'to'>, dataDir: string): void {
  if (!`${to}${sep}`.startsWith(`${resolve(dataDir)}${sep}`)) return
  throw new InvalidArgumentError(`backups.to is ${to}, within the data directory, and would be lost with it: choose another place`)
}

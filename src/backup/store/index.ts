import { describe } from '../../base/arguments.js'
import { isFileUrl } from '../../base/typed-path.js'
import { InvalidArgumentError } from '../../errors.js'
import { BackupStore } from './backup-store.js'
import { DirectoryTarget } from './directory-target.js'
import { parseBucketUrl } from './s3-address.js'
import { S3Target } from './s3-target.js'

export { BackupStore } from './backup-store.js'
export { chooseBackup, chooseGroup, matchingBackups } from './choice.js'
export { withEarlierBackup } from './catalog.js'
export { resolveKeep } from './retention.js'
export type { BackupChoice, BackupProgress, BackupProgressOptions, BackupSelection } from './backup-store.js'
export type { ListedBackup, NamespaceBackups } from './catalog.js'
export type { BackupFilter } from './choice.js'
export type { StoredBackup } from './layout.js'
export type { BackupStanding } from './standing.js'
export type { BackupKeep, Retention } from './retention.js'

export interface BackupStoreOptions {
  /** The variables that hold S3's credentials and settings. Default: `process.env`. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined
}

/**
 * Returns the store in a directory, or at `s3://bucket/prefix?endpoint=URL&region=NAME`. The URL has all settings of a bucket. This call
 * only checks `to`: it reads and writes nothing, and the store needs no closing. Show `location` to users, and not `to`.
 *
 * @throws InvalidArgumentError
 */
export function openBackupStore (to: string, { env = process.env }: BackupStoreOptions = {}): BackupStore {
  if (typeof to !== 'string' || to.trim() === '' || to.includes('\0')) {
    throw new InvalidArgumentError(`The place of the backups must be a directory or s3://bucket/prefix, got ${describe(to)}`)
  }
  if (isFileUrl(to)) return new BackupStore(new DirectoryTarget(to))
  const scheme = /^\s*([a-z][a-z0-9+.-]+):\//i.exec(to)?.[1]
  if (scheme === undefined) {
    // A mistyped bucket must not become a directory, where backups would succeed on the disk that they are meant to outlive.
    if (!/^[\s"']*(?:s3:|s3\/\/|arn:)|:\/\//i.test(to.replace(/^[a-z]:/i, ''))) return new BackupStore(new DirectoryTarget(to))
    throw new InvalidArgumentError('The place of the backups looks like a bucket: write it as s3://bucket/prefix, without quotation marks')
  }
  if (scheme === 's3') return new BackupStore(new S3Target(parseBucketUrl(to, env), env))
  throw new InvalidArgumentError(`Backups cannot be kept at a URL with "${scheme}:". Name a directory, or s3://bucket/prefix`)
}

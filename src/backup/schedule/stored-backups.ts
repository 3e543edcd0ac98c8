import { withSummary } from '../../base/print-as.js'
import { resolveKeyRing } from '../../api/options.js'
import { openBackupStore } from '../store/index.js'
import { checkObject, checkOptions } from '../../base/arguments.js'
import { checkProtections } from '../../api/protections.js'
import type { JoinOptions } from '../../api/api.js'
import type { BackupHeader } from '../backup-file.js'
import type {
  BackupChoice, BackupKeep, BackupProgressOptions, BackupSelection, BackupStoreOptions, ListedBackup, StoredBackup
} from '../store/index.js'
import type { AbortOptions } from '../../base/async/signals.js'

export interface OpenBackupsOptions extends BackupStoreOptions {
  /** Key of the backups: see the option of `join`. Listing and reading need none. */
  readonly encryptionKey?: JoinOptions['encryptionKey']
}

/** The backups in a directory or an S3 bucket. Each call throws BackupStoreError if it cannot use that target. */
export interface Backups {
  /** The directory or URL, without settings and credentials. */
  readonly location: string
  /** Returns backups in the order of their namespaces. Those of one group are together, the newest first. */
  list: (selection?: BackupSelection) => Promise<ListedBackup[]>
  /**
   * Returns the newest backup of a namespace, without reading it. Undefined if there is none.
   *
   * @throws ConflictError if several groups are possible, and `clusterId` does not choose one
   */
  newest: (namespace: string, options?: BackupChoice) => Promise<ListedBackup | undefined>
  /** Returns the file as a stream, for example for `restoreGroup`. */
  read: (backup: StoredBackup, options?: BackupProgressOptions) => AsyncIterable<Uint8Array>
  /**
   * Reads and checks a whole backup.
   *
   * @throws BackupError if it is damaged or missing; EncryptionKeyError if its key is missing
   */
  verify: (backup: StoredBackup, options?: BackupProgressOptions) => Promise<BackupHeader>
  /** Stores the stream of `cluster.backup()`, and reads it back. Only then is it listed. Scheduled retention leaves it alone. */
  add: (backup: AsyncIterable<Uint8Array>, options?: BackupProgressOptions) => Promise<StoredBackup>
  /** Deletes and returns the backups of one group that `keep` does not keep, also those made by hand. The newest good one stays. */
  prune: (group: Pick<StoredBackup, 'namespace' | 'clusterId'>, keep: BackupKeep, options?: AbortOptions) => Promise<StoredBackup[]>
}

/**
 * Returns the backups in a directory, or at `s3://bucket/prefix`. It needs no node and no closing.
 *
 * @throws InvalidArgumentError
 */
export function openBackups (place: string, options: OpenBackupsOptions = {}): Backups {
  checkOptions(options, ['encryptionKey', 'env'], 'the options of openBackups')
  checkObject(options.env, 'env')
  checkProtections(options)
  const keys = resolveKeyRing(options.encryptionKey)
  const store = openBackupStore(place, options)
  return withSummary('Backups', ['location'], {
    location: store.location,
    list: async selection => await store.list(checked(selection, ['namespace', 'pool'], 'list')),
    newest: async (namespace, choice) => await store.newest(namespace, checked(choice, ['clusterId'], 'newest')),
    read: (backup, given) => store.read(backup, checked(given, ['onProgress'], 'read')),
    verify: async (backup, given) => await store.verify(backup, keys, checked(given, ['onProgress'], 'verify')),
    add: async (backup, given) => await store.add(backup, { ...checked(given, ['onProgress'], 'add'), keys, isManual: true }),
    prune: async (group, keep, given) => {
      return await store.prune(group?.namespace, group?.clusterId, keep, { ...checked(given, [], 'prune'), keys })
    }
  })
}

function checked<T extends AbortOptions> (options: T | undefined, allowed: readonly string[], method: string): T | undefined {
  checkOptions(options, ['signal', ...allowed], `the options of ${method}`)
  return options
}

import { systemClock } from '../../base/async/clock.js'
import { checkBoolean } from '../../base/arguments.js'
import { hex } from '../../base/bytes.js'
import { ConflictError, DiskFullError } from '../../errors.js'
import { openBackup } from '../../backup/backup-file.js'
import { resolveKeyRing } from '../../api/options.js'
import { checkNamespace } from '../../api/validate.js'
import { foundFromBackup } from '../restore/from-backup.js'
import { newIdentity } from '../restore/restored-group.js'
import { diskSize, openGroupStorage, openNodeStore, RoomGuard } from '../../storage/index.js'
import { identityOf } from './node-identity.js'
import { waitOutStoredRest } from './stored-rest.js'
import { checkProtections } from '../../api/protections.js'
import { isWeak, weakKeyError } from '../../crypto/key-ring.js'
import type { BackupHeader } from '../../backup/backup-file.js'
import type { JoinOptions } from '../../api/api.js'
import type { RestOptions } from '../../base/name-rest.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { DiskRoom, NodeStore } from '../../storage/index.js'

export interface RestoreOptions extends AbortOptions {
  /** Data directory of the node that gets the data. It may be new. The node must be stopped. */
  readonly dataDir: string
  /** Name of the new namespace. The node must have no data under this name. */
  readonly namespace: string
  /** Key of the backup, and of the new namespace: see the option of `join`. */
  readonly encryptionKey?: JoinOptions['encryptionKey']
  /**
   * Whether the time since the backup counts for the ttls of keys and the delays of queues, by this machine's time of day. With false,
   * they go on with the time that they had left. Default true.
   */
  readonly countTime?: boolean | undefined
}

/** The group that was made from a backup. `clusterId` is in hex. */
export interface Restored {
  readonly clusterId: string
  readonly header: BackupHeader
  /** The time since the backup that has counted for ttls and delays, in ms. */
  readonly countedMs: number
}

/**
 * Makes a new group from a backup, on a node that is not running. When the node starts and joins the namespace, it is the only member, and
 * others can join. The group has the state of the backup, with all versions and the rules about who may join, read and write. Its next
 * revision is above those of the old group and of earlier restores, so that no fencing token is used twice. That relies on this
 * machine's clock. Keys whose ttl has ended since the backup are gone.
 *
 * @throws BackupError if the backup is damaged or incomplete: nothing was restored; EncryptionKeyError if its key is missing; ConflictError
 * if the node has data of that namespace; StoreInUseError if the node is running; DiskFullError if the data does not fit the disk
 */
export async function restoreGroup (source: AsyncIterable<Uint8Array>, options: RestoreOptions): Promise<Restored> {
  return await restoreAfterRest(source, options, { signal: options.signal })
}

/** Like {@link restoreGroup}. `rest` says how to wait if the node has deleted a group of that name. */
export async function restoreAfterRest (source: AsyncIterable<Uint8Array>, options: RestoreOptions, rest: RestOptions): Promise<Restored> {
  const { dataDir, namespace, signal } = options
  checkNamespace(namespace)
  checkProtections(options)
  const countTime = checkBoolean(options.countTime, true, 'countTime')
  const keys = resolveKeyRing(options.encryptionKey)
  const backup = await openBackup(source, keys)
  if (keys !== undefined && keys.current.id !== backup.header.key?.id && isWeak(keys.current)) {
    throw weakKeyError(keys.current, `restore ${namespace} with another key than that of its backup`)
  }
  await using store = await openNodeStore(dataDir, { signal })
  const storage = await openGroupStorage(store.store, namespace, keys === undefined ? {} : { keys })
  try {
    if (storage.identity !== undefined) {
      throw new ConflictError(`${dataDir} has data of ${namespace} already: choose another namespace, or another data directory`)
    }
    await waitOutStoredRest(store.store, namespace, rest)
    const identity = newIdentity()
    const guard = new RoomGuard(await roomOf(store), systemClock, () => new DiskFullError(
      `The disk of ${dataDir} has no room for the backup, and nothing was restored: free some space, or choose a larger disk`))
    const founding = { store: store.store, self: await identityOf(store), identity, now: Date.now(), countTime }
    const countedMs = await foundFromBackup(founding, storage, backup, signal, guard)
    return { clusterId: hex(identity.clusterId), header: backup.header, countedMs }
  } finally {
    await storage.close()
  }
}

/** Returns the room for the store of a node that is not running. Such a node keeps no reserve. */
async function roomOf ({ dataDir, store }: NodeStore): Promise<DiskRoom> {
  let bytes = Infinity
  const measure = async (): Promise<void> => {
    // As on a running node, a disk that cannot be measured counts as having room.
    bytes = await diskSize(dataDir).then(size => size?.freeBytes ?? Infinity, () => Infinity)
  }
  const reclaim = async (): Promise<void> => {
    const { signal } = new AbortController()
    await store.releaseFiles({ slackBytes: 0, signal })
    const ranges = await store.findGarbage({ thorough: false, random: Math.random, signal })
    for (const range of ranges) await store.compactGarbage(range, { signal })
  }
  await measure()
  return { bytes: () => bytes, measure, reclaim, headroomCheck: () => () => true }
}

import { fromString } from 'uint8arrays/from-string'
import { hex } from '../base/bytes.js'
import { BackupError, ConflictError, MalformedFrameError, messageOf } from '../errors.js'
import { isKvSnapshot } from '../backup/backup.js'
import { invalidBackup, openBackup } from '../backup/backup-file.js'
import { KvMachine } from '../machine/index.js'
import { resolveKeyRing } from '../api/options.js'
import { checkNamespace } from '../api/validate.js'
import { decompress, sha256 } from '../storage/group/chunks.js'
import { CodecError, openGroupStorage, openNodeStore } from '../storage/index.js'
import { identityOf } from './node-identity.js'
import { firstConfiguration, newIdentity, POSITIONS, raiseEntry, startAbove } from './successor.js'
import type { BackupHeader, OpenedBackup } from '../backup/backup-file.js'
import type { JoinOptions } from '../api/api.js'
import type { SnapshotMeta } from '../raft/types.js'
import type { GroupStorage, NodeStore, SnapshotManifest, StoreOp } from '../storage/index.js'
import type { AbortOptions } from '../base/async/signals.js'

export interface RestoreOptions extends AbortOptions {
  /** Data directory of the node that gets the data. It may be new. The node must be stopped. */
  readonly dataDir: string
  /** Name of the new namespace. The node must have no data under this name. */
  readonly namespace: string
  /** Key of the backup, and of the new namespace: see the option of `join`. */
  readonly encryptionKey?: JoinOptions['encryptionKey']
}

/** The group that was made from a backup. `clusterId` is in hex. */
export interface Restored { readonly clusterId: string, readonly header: BackupHeader }

/**
 * Makes a new group from a backup, on a node that is not running. When the node starts and joins the namespace, it is the only member, and
 * others can join. The group has the state of the backup, with all versions and the rules about who may join, read and write. Its next
 * revision is above those of the old group and of earlier restores, so that no fencing token is used twice. That relies on this
 * machine's clock.
 *
 * @throws BackupError if the backup is damaged or incomplete: nothing was restored; EncryptionKeyError if its key is missing; ConflictError
 * if the node has data of that namespace; StoreInUseError if the node is running
 */
export async function restoreGroup (source: AsyncIterable<Uint8Array>, options: RestoreOptions): Promise<Restored> {
  const { dataDir, namespace, signal } = options
  checkNamespace(namespace)
  const keys = resolveKeyRing(options.encryptionKey)
  const backup = await openBackup(source, keys)
  await using store = await openNodeStore(dataDir, { signal })
  const storage = await openGroupStorage(store.store, namespace, keys === undefined ? {} : { keys })
  try {
    if (storage.identity !== undefined) {
      throw new ConflictError(`${dataDir} has data of ${namespace} already: choose another namespace, or another data directory`)
    }
    return { clusterId: await found(store, storage, backup, signal), header: backup.header }
  } finally {
    await storage.close()
  }
}

async function found (store: NodeStore, storage: GroupStorage, backup: OpenedBackup, signal: AbortSignal | undefined): Promise<string> {
  const { term, time, policy } = backup.manifest
  const index = startAbove(backup.manifest.index, time, POSITIONS)
  const identity = newIdentity()
  const configuration = firstConfiguration(await identityOf(store), identity, policy)
  const meta: SnapshotMeta = { index, term, time, configuration, configurationIndex: index }
  const manifest = await stage(storage, backup, meta, signal)
  const { namespace, vault, slot } = storage
  const machine = new KvMachine({ store: store.store, namespace, vault, slot, log: storage })
  await machine.open()
  try {
    const ops: StoreOp[] = []
    const promoted = storage.promoteStaged(ops, manifest)
    const next = { index: index + 1, term, time: Math.max(time, Date.now()) }
    const prepared = await prepareKv(machine, storage, manifest)
    const revision = startAbove(backup.header.revision ?? backup.manifest.index, time, POSITIONS)
    const entries = prepared === undefined ? [] : [raiseEntry(next, revision)]
    storage.refound(ops, identity, { snapshot: meta, entries, hardState: { term, commit: index + entries.length } })
    // Everything or nothing: until this batch is durable, the node has no such group.
    await store.store.batch([...ops, ...prepared?.ops ?? []], { sync: true })
    promoted()
    await prepared?.commit()
  } finally {
    await machine.close()
  }
  return hex(identity.clusterId)
}

/** Stores the snapshot of the backup, and verifies all of it. */
async function stage (
  storage: GroupStorage, { manifest, chunks }: OpenedBackup, meta: SnapshotMeta, signal: AbortSignal | undefined
): Promise<SnapshotManifest> {
  const { id, chunks: count, bytes, storedBytes, digest } = manifest
  const staged: SnapshotManifest = { id, chunks: count, bytes, storedBytes, digest: fromString(digest, 'base16'), meta }
  // An earlier attempt that was interrupted may have left other data under the same id.
  await storage.discardStaged()
  let seq = 0
  let rawBytes = 0
  try {
    const staging = await storage.stage(staged)
    for await (const data of chunks) {
      signal?.throwIfAborted()
      // Checked here, because the store would later report such a chunk as its own damage.
      rawBytes += (await decompress(data).catch((cause: unknown) => { throw invalidBackup(messageOf(cause), cause) })).length
      await staging.write({ seq: seq++, hash: sha256(data), data })
    }
    if (rawBytes !== bytes) throw invalidBackup(`its chunks have ${rawBytes} bytes, and its manifest says ${bytes}`)
    await staging.finish()
  } catch (error) {
    await storage.discardStaged()
    throw error instanceof Error && error.name === 'MalformedFrameError'
      ? new BackupError('The backup is damaged: its parts do not belong together. Use another copy', { cause: error })
      : error
  }
  return staged
}

/** Writes the state of the staged snapshot. Returns undefined if it is of a program's own state machine. */
async function prepareKv (
  machine: KvMachine, storage: GroupStorage, manifest: SnapshotManifest
): Promise<Awaited<ReturnType<KvMachine['prepareRestore']>> | undefined> {
  try {
    if (!await startsAsKv(storage.openStaged(manifest))) return undefined
    return await machine.prepareRestore(storage.openStaged(manifest), manifest.meta)
  } catch (error) {
    if (!(error instanceof MalformedFrameError || error instanceof CodecError)) throw error
    await storage.discardStaged()
    throw invalidBackup(error.message, error)
  }
}

async function startsAsKv (state: AsyncIterable<Uint8Array>): Promise<boolean> {
  for await (const piece of state) return isKvSnapshot(piece)
  return false
}

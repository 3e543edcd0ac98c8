import { encodeBackup } from '../backup-file.js'
import { machineVersionOf } from '../../base/machine-version.js'
import { describeSnapshot } from './describe-snapshot.js'
import { storedPages } from '../../recovery/restore/stored-group.js'
import { ChunkTally, compressChunks, rechunk } from '../../storage/group/chunks.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { BackupManifest } from '../backup-file.js'
import type { KeyRing } from '../../crypto/index.js'
import type { KvMachine } from '../../kv/index.js'
import type { SetAsideGroup } from '../../recovery/restore/set-aside-group.js'
import type { CompressedChunk } from '../../storage/group/chunks.js'
import type { Entry } from '../../raft/types.js'

type Step = 'read' | 'write'

export interface SetAsideBackupOptions extends AbortOptions {
  /** Seal the backup with their current key. */
  readonly keys?: KeyRing | undefined
  /** Called with the bytes of the state that a step has passed. The KV is read once before it is written. */
  readonly onBytes?: ((step: Step, bytes: number) => void) | undefined
}

interface Contents {
  readonly manifest: BackupManifest
  readonly chunks: AsyncIterable<Uint8Array>
  readonly log?: AsyncIterable<Entry[]>
}

/** Returns a backup file of data that was set aside, as a stream. */
export async function * setAsideBackup (
  namespace: string, group: SetAsideGroup, options: SetAsideBackupOptions = {}
): AsyncGenerator<Uint8Array> {
  const { membership: { clusterId, incarnation, at }, committed, committedRevision, end, kv } = group
  const { manifest, chunks, log } = kv === undefined ? ownContents(group, options) : await kvContents(group, kv, options)
  const setAside = { incarnation, index: end.index, committed, committedRevision }
  const header = { namespace, clusterId, createdAt: new Date(at).toISOString(), revision: kv?.revision, setAside }
  for await (const piece of encodeBackup(header, manifest, chunks, options.keys, { log })) {
    options.signal?.throwIfAborted()
    yield piece
  }
}

/** The manifest comes before the chunks, and the state may not fit into memory. So the snapshot is made twice. */
async function kvContents ({ membership, end }: SetAsideGroup, kv: KvMachine, options: SetAsideBackupOptions): Promise<Contents> {
  const tally = new ChunkTally()
  let bytes = 0
  for await (const chunk of kvChunks(kv, 'read', options)) {
    tally.add(chunk)
    bytes += chunk.rawBytes
  }
  const { chunks: count, storedBytes } = tally
  const snapshot = { meta: end, id: membership.incarnation, chunks: count, storedBytes, bytes, digest: tally.digest() }
  const chunks = async function * (): AsyncGenerator<Uint8Array> {
    const again = new ChunkTally()
    for await (const chunk of kvChunks(kv, 'write', options)) {
      again.add(chunk)
      yield chunk.data
    }
    if (!again.matches(snapshot)) throw new Error('The data that is set aside has changed while it was read: check the disk, and try again')
  }
  return { manifest: describeSnapshot(snapshot), chunks: chunks() }
}

async function * kvChunks (kv: KvMachine, step: Step, { signal, onBytes }: SetAsideBackupOptions): AsyncGenerator<CompressedChunk> {
  const { source, close } = await kv.snapshot()
  try {
    let bytes = 0
    for await (const chunk of compressChunks(rechunk(source))) {
      signal?.throwIfAborted()
      bytes += chunk.rawBytes
      onBytes?.(step, bytes)
      yield chunk
    }
  } finally {
    await close()
  }
}

/** Only the program can apply the commands of its own state machine. So the backup has the newest snapshot, and the log after it. */
function ownContents ({ membership, storage, end, configurations }: SetAsideGroup, { onBytes }: SetAsideBackupOptions): Contents {
  const snapshot = storage.snapshots().at(0)
  const none = { id: membership.incarnation, chunks: 0, storedBytes: 0, bytes: 0, digest: new ChunkTally().digest() }
  const { index = 0, term = 0, time = 0 } = snapshot?.meta ?? {}
  const manifest = describeSnapshot({ ...snapshot ?? none, meta: { ...end, index, term, time } })
  const chunks = async function * (): AsyncGenerator<Uint8Array> {
    if (snapshot === undefined) return
    let bytes = 0
    for await (const { data } of storage.chunks(snapshot, 0)) {
      bytes += data.length
      onBytes?.('write', bytes)
      yield data
    }
  }
  if (index === end.index) return { manifest, chunks: chunks() }
  const machineVersions = configurations.map(({ index, configuration }) => [index, machineVersionOf(configuration)] as const)
    .filter(([, version], i, all) => version > (all[i - 1]?.[1] ?? 0))
  const withLog = { ...manifest, lastIndex: end.index, ...machineVersions.length === 0 ? {} : { machineVersions } }
  return { manifest: withLog, chunks: chunks(), log: storedPages(storage, index + 1, end.index) }
}

import { fromString } from 'uint8arrays/from-string'
import { BackupError, DiskFullError, isError, MalformedFrameError } from '../../errors.js'
import { withBuiltIn } from '../../access/built-in-record.js'
import { withMachineVersion } from '../../access/policy.js'
import { isKvSnapshot } from '../../backup/backup.js'
import { decompressChunk, invalidBackup } from '../../backup/backup-file.js'
import { KvMachine } from '../../kv/index.js'
import { NOW_KEY } from '../../kv/rules/clock.js'
import { decodeKvSnapshot } from '../../kv/store/kv-snapshot.js'
import { sha256 } from '../../storage/group/chunks.js'
import { bytesOfRows, isSealed } from '../../storage/index.js'
import { isClusterId, newOrigin } from '../lineage/origin.js'
import { CodecError } from '../../base/codec.js'
import { countedMs, countTime, lastTimeIn, takenAtOf } from './counted-time.js'
import { putRestoreMark } from './restore-mark.js'
import { configurationEntry, firstConfiguration, POSITIONS, raiseEntry, startAbove, TERMS } from './restored-group.js'
import type { LastTime } from './counted-time.js'
import type { Founding } from './restored-group.js'
import type { OpenedBackup } from '../../backup/backup-file.js'
import type { Configuration, Entry, SnapshotMeta } from '../../raft/types.js'
import type { GroupStorage, RoomClaim, RoomGuard, SnapshotManifest, StoreOp } from '../../storage/index.js'

/** Upper limit of what the log adds to the data of an entry. */
const ENTRY_OVERHEAD = 32

/** Returns the least room that the restore of a backup needs: for its snapshot, and for the rows of a key-value store. */
export function bytesToRestore ({ header, manifest }: Pick<OpenedBackup, 'header' | 'manifest'>, sealed: boolean): number {
  return manifest.storedBytes + (header.revision === undefined ? 0 : bytesOfRows(manifest, sealed))
}

/**
 * Fills an empty storage with a new group that has the state of a backup. This node is its only member.
 *
 * @returns the time that is counted since the state was taken, in ms
 * @throws DiskFullError if `guard` finds no room for it. The storage is then empty again
 */
export async function foundFromBackup (
  founding: Founding, storage: GroupStorage, backup: OpenedBackup, signal?: AbortSignal, guard?: RoomGuard
): Promise<number> {
  const claim = guard?.begin(bytesToRestore(backup, isSealed(storage)))
  try {
    await found(founding, storage, backup, { signal, takeRoom: claim?.take })
    return backup.header.revision === undefined ? 0 : countedMs(founding, takenAtOf(backup))
  } finally {
    await claim?.giveBack()
  }
}

interface Limits { readonly signal: AbortSignal | undefined, readonly takeRoom: RoomClaim['take'] | undefined }

async function found (founding: Founding, storage: GroupStorage, backup: OpenedBackup, limits: Limits): Promise<void> {
  const { store, self, identity, now, ended, revision: reached = 0 } = founding
  const { term, time, policy, lastIndex } = backup.manifest
  const { clusterId, namespace: source } = backup.header
  if (!isClusterId(clusterId)) throw invalidBackup('its cluster id is not in hex')
  const from = { ...backup.manifest, clusterId, index: lastIndex ?? backup.manifest.index }
  const origin = newOrigin(founding.kind ?? (source === storage.namespace ? 'restore' : 'copy'), from, now, ended)
  const recorded = backup.header.revision === undefined ? policy : withBuiltIn(policy)
  const configuration = firstConfiguration(self, identity, recorded, undefined, origin)
  if (lastIndex !== undefined) return await foundWithLog(founding, storage, backup, configuration, limits)
  const index = startAbove(backup.manifest.index, time, POSITIONS, now)
  const meta: SnapshotMeta = { index, term, time, configuration, configurationIndex: index }
  const manifest = await stage(storage, backup, meta, limits)
  const { namespace, vault, slot } = storage
  const machine = new KvMachine({ store, namespace, vault, slot, log: storage, scheduler: founding.scheduler })
  await machine.open()
  try {
    const ops: StoreOp[] = []
    const promoted = storage.promoteStaged(ops, manifest)
    const next = { index: index + 1, term, time: Math.max(time, now) }
    const prepared = await prepareKv(machine, storage, manifest, limits)
    const revision = startAbove(Math.max(reached, backup.header.revision ?? backup.manifest.index), time, POSITIONS, now)
    const entries = prepared === undefined ? [] : [raiseEntry(next, revision, { sequences: true })]
    const lastTime = prepared && await readLastTime(storage.openStaged(manifest))
    const count = countTime(founding, lastTime, takenAtOf(backup), { ...next, index: next.index + 1 })
    if (count !== undefined) entries.push(count.entry)
    storage.refound(ops, identity, { snapshot: meta, entries, hardState: { term, commit: index + entries.length } })
    count?.putNote(ops, storage)
    if (prepared === undefined) putRestoreMark(ops, storage, term)
    // Everything or nothing: until this batch is durable, the node has no such group.
    await store.batch([...ops, ...prepared?.ops ?? []], { sync: true })
    promoted()
    await prepared?.commit()
  } finally {
    await machine.close()
  }
}

/**
 * Fills the storage from a backup with a log, which the program's own state machine applies at its start. The machine sees the index and
 * term of each command, and must reach the state that it had. So the entries keep both, and only the term jumps, as in a recovery.
 */
async function foundWithLog (
  { store, identity, now }: Founding, storage: GroupStorage, backup: OpenedBackup, configuration: Configuration, limits: Limits
): Promise<void> {
  const { index, term, time, machineVersions = [] } = backup.manifest
  const configurationAt = (at: number): Configuration =>
    ({ ...configuration, policy: withMachineVersion(configuration.policy, machineVersions.findLast(([from]) => from <= at)?.[1] ?? 0) })
  // Without a snapshot, the first entry has the configuration. Each raise returns to its index, so that old commands keep their rules.
  const changes = new Set([1, ...machineVersions.map(([from]) => from)])
  const meta: SnapshotMeta = { index, term, time, configuration: configurationAt(index), configurationIndex: index }
  const manifest = index === 0 ? undefined : await stage(storage, backup, meta, limits)
  const pages: Entry[][] = []
  try {
    for await (const page of backup.log) {
      limits.signal?.throwIfAborted()
      pages.push(page.map(entry => changes.has(entry.index) ? configurationEntry(entry, configurationAt(entry.index)) : entry))
    }
    await limits.takeRoom?.(pages.flat().reduce((sum, { data }) => sum + data.length + ENTRY_OVERHEAD, 0))
  } catch (error) {
    await storage.discardStaged()
    throw error
  }
  const last = pages.at(-1)?.at(-1) as Entry
  const ops: StoreOp[] = []
  const promoted = manifest === undefined ? undefined : storage.promoteStaged(ops, manifest)
  const hardState = { term: startAbove(last.term, last.time, TERMS, now), commit: last.index }
  storage.refound(ops, identity, { ...manifest === undefined ? {} : { snapshot: meta }, entries: [], hardState })
  putRestoreMark(ops, storage, hardState.term)
  // One record for each page, because a read of the log loads whole records.
  for (const entries of pages) storage.append(ops, { entries, hardState })
  await store.batch(ops, { sync: true })
  promoted?.()
}

/** Stores the snapshot of the backup, and verifies all of it. */
async function stage (
  storage: GroupStorage, { manifest, chunks }: OpenedBackup, meta: SnapshotMeta, { signal, takeRoom }: Limits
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
      rawBytes += (await decompressChunk(data)).length
      await takeRoom?.(data.length)
      await staging.write({ seq: seq++, hash: sha256(data), data })
    }
    if (rawBytes !== bytes) throw invalidBackup(`its chunks have ${rawBytes} bytes, and its manifest says ${bytes}`)
    await staging.finish()
  } catch (error) {
    await storage.discardStaged()
    throw isError(error) && error.name === 'MalformedFrameError'
      ? new BackupError('The backup is damaged: its parts do not belong together. Use another copy', { cause: error })
      : error
  }
  return staged
}

/** Writes the state of the staged snapshot. Returns undefined if it is of a program's own state machine. */
async function prepareKv (
  machine: KvMachine, storage: GroupStorage, manifest: SnapshotManifest, { takeRoom }: Limits
): Promise<Awaited<ReturnType<KvMachine['prepareRestore']>> | undefined> {
  try {
    if (!await startsAsKv(storage.openStaged(manifest))) return undefined
    return await machine.prepareRestore(storage.openStaged(manifest), manifest.meta, { takeRoom })
  } catch (error) {
    const isInvalid = error instanceof MalformedFrameError || error instanceof CodecError
    if (!isInvalid && !(error instanceof DiskFullError)) throw error
    await machine.cleaned()
    await storage.discardStaged()
    throw isInvalid ? invalidBackup(error.message, error) : error
  }
}

/** The rows are the first part of a snapshot, in the order of their keys. */
async function readLastTime (state: AsyncIterable<Uint8Array>): Promise<LastTime | undefined> {
  for await (const items of decodeKvSnapshot(state)) {
    for (const item of items) {
      if (item.type === 'head') continue
      const order = item.type === 'row' ? Buffer.compare(item.row.key, NOW_KEY) : 1
      if (order >= 0) return order === 0 && item.type === 'row' ? lastTimeIn(item.row) : undefined
    }
  }
  return undefined
}

async function startsAsKv (state: AsyncIterable<Uint8Array>): Promise<boolean> {
  for await (const piece of state) return isKvSnapshot(piece)
  return false
}

import { fromString } from 'uint8arrays/from-string'
import { BackupError, isError, MalformedFrameError } from '../../errors.js'
import { withBuiltIn } from '../../access/built-in-record.js'
import { withMachineVersion } from '../../access/policy.js'
import { isKvSnapshot } from '../../backup/backup.js'
import { checkedChunks, invalidBackup } from '../../backup/backup-file.js'
import { KvMachine } from '../../kv/index.js'
import { NOW_KEY } from '../../kv/rules/clock.js'
import { decodeKvSnapshot } from '../../kv/store/kv-snapshot.js'
import { isClusterId, newOrigin } from '../lineage/origin.js'
import { CodecError } from '../../base/codec.js'
import { countedMs, countTime, lastTimeIn, takenAtOf } from './counted-time.js'
import { putRestoreMark } from './restore-mark.js'
import { configurationEntry, firstConfiguration, POSITIONS, raiseEntry, startAbove, TERMS } from './restored-group.js'
import type { LastTime } from './counted-time.js'
import type { Founding } from './restored-group.js'
import type { CheckedChunk, OpenedBackup } from '../../backup/backup-file.js'
import type { KvItem } from '../../kv/store/kv-snapshot.js'
import type { PreparedRestore } from '../../machine/types.js'
import type { Configuration, Entry, SnapshotMeta } from '../../raft/types.js'
import type { GroupStorage, RoomClaim, RoomGuard, SnapshotManifest, StoreOp } from '../../storage/index.js'

/** Upper limit of what the log adds to the data of an entry. */
const ENTRY_OVERHEAD = 32

/**
 * Fills an empty storage with a new group that has the state of a backup. This node is its only member.
 *
 * @returns the time that is counted since the state was taken, in ms
 * @throws DiskFullError if `guard` finds no room for it. The storage is then empty again
 */
export async function foundFromBackup (
  founding: Founding, storage: GroupStorage, backup: OpenedBackup, signal?: AbortSignal, guard?: RoomGuard
): Promise<number> {
  // Rows shrink about as well as the chunks. A streamed backup does not tell their size, but each write checks the room again.
  const claim = guard?.begin(backup.manifest.storedBytes ?? 0)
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
  const { namespace, vault, slot } = storage
  const machine = new KvMachine({ store, namespace, vault, slot, log: storage, scheduler: founding.scheduler })
  await machine.open()
  try {
    const ops: StoreOp[] = []
    const { isKv, chunks } = await peekKind(backup, limits)
    // An interrupted restore of another backup may have left its chunks.
    if (isKv) await storage.discardStaged()
    const { prepared, lastTime } = isKv ? await prepareKv(machine, chunks, meta, limits) : {}
    const staged = isKv ? undefined : await stage(storage, backup, chunks, meta, limits)
    const promoted = staged === undefined ? storage.putCheckpoint(ops, meta) : storage.promoteStaged(ops, staged)
    const next = { index: index + 1, term, time: Math.max(time, now) }
    const revision = startAbove(Math.max(reached, backup.header.revision ?? backup.manifest.index), time, POSITIONS, now)
    const entries = prepared === undefined ? [] : [raiseEntry(next, revision, { sequences: true })]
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
  const manifest = index === 0 ? undefined : await stage(storage, backup, checkedChunks(backup), meta, limits)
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

/** Returns whether the snapshot of a backup is of the built-in KV, and all its chunks. */
async function peekKind (backup: OpenedBackup, { signal }: Limits): Promise<{ isKv: boolean, chunks: AsyncGenerator<CheckedChunk> }> {
  const source = checkedChunks(backup)
  const first = await source.next()
  const chunks = async function * (): AsyncGenerator<CheckedChunk> {
    try {
      for (let next = first; next.done !== true; next = await source.next()) {
        signal?.throwIfAborted()
        yield next.value
      }
    } finally {
      await source.return(undefined)
    }
  }
  return { isKv: first.done !== true && isKvSnapshot(first.value.raw), chunks: chunks() }
}

/** Stores the snapshot of a program's own state machine, which reads it at its start. */
async function stage (
  storage: GroupStorage, { manifest }: OpenedBackup, chunks: AsyncIterable<CheckedChunk>, meta: SnapshotMeta, { signal, takeRoom }: Limits
): Promise<SnapshotManifest> {
  if (manifest.estimatedBytes !== undefined) throw invalidBackup('it has format 3, but no snapshot of the key-value store')
  const { id, chunks: count, bytes, storedBytes, digest } = manifest
  const staged: SnapshotManifest = { id, chunks: count, bytes, storedBytes, digest: fromString(digest, 'base16'), meta }
  // An earlier attempt that was interrupted may have left other data under the same id.
  await storage.discardStaged()
  let seq = 0
  try {
    const staging = await storage.stage(staged)
    for await (const { hash, data } of chunks) {
      signal?.throwIfAborted()
      await takeRoom?.(data.length)
      await staging.write({ seq: seq++, hash, data })
    }
    await staging.finish()
  } catch (error) {
    await storage.discardStaged()
    throw isError(error) && error.name === 'MalformedFrameError'
      ? new BackupError('The backup is damaged: its parts do not belong together. Use another copy', { cause: error })
      : error
  }
  return staged
}

/** Writes the state of a key-value store while its chunks arrive. After an error, the rows are deleted again. */
async function prepareKv (
  machine: KvMachine, chunks: AsyncGenerator<CheckedChunk>, meta: SnapshotMeta, { takeRoom }: Limits
): Promise<{ prepared?: PreparedRestore, lastTime?: LastTime | undefined }> {
  let lastTime: LastTime | undefined
  // The rows are the first part of a snapshot, in the order of their keys.
  const state = searching(chunks, item => {
    if (item.type !== 'row') return item.type !== 'head'
    const order = Buffer.compare(item.row.key, NOW_KEY)
    if (order === 0) lastTime = lastTimeIn(item.row)
    return order >= 0
  })
  try {
    const prepared = await machine.prepareRestore(state, meta, { takeRoom })
    return { prepared, lastTime }
  } catch (error) {
    await machine.cleaned()
    throw error instanceof MalformedFrameError || error instanceof CodecError ? invalidBackup(error.message, error) : error
  }
}

/** Passes the bytes of a snapshot on. Meanwhile, it shows the items to `isFound`, until that returns true. */
async function * searching (source: AsyncGenerator<CheckedChunk>, isFound: (item: KvItem) => boolean): AsyncGenerator<Uint8Array> {
  const seen: Uint8Array[] = []
  const recorded = async function * (): AsyncGenerator<Uint8Array> {
    for (let next = await source.next(); next.done !== true; next = await source.next()) {
      seen.push(next.value.raw)
      yield next.value.raw
    }
  }
  try {
    for await (const items of decodeKvSnapshot(recorded())) {
      if (items.some(isFound)) break
      yield * seen.splice(0)
    }
    yield * seen.splice(0)
    for await (const { raw } of source) yield raw
  } finally {
    await source.return(undefined)
  }
}

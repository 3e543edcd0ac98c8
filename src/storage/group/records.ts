import { decodeConfiguration, encodeConfiguration } from '../../raft/configuration.js'
import { CodecError, Reader, withChecksum, verifyChecksum, Writer } from '../../base/codec.js'
import type { GroupIdentity, SnapshotManifest } from '../types.js'
import type { HardState, SnapshotMeta } from '../../raft/types.js'

/**
 * Format numbers. They are never reused, so that a record of a later format is refused and not misread. The checksums of formats 1 to 4 did
 * not cover the key, so another group's vote or identity could have been read under the wrong key.
 */
const NAMED = 5
const HARD_STATE = 6
const IDENTITY = 7
const LOG_START = 8
const MANIFEST = 9
const CHECKPOINT = 13

/**
 * The hard state, and the last entry of the log when it was written. LevelDB silently drops a damaged part of its own log at open. A log
 * that does not reach `lastIndex` with `lastTerm` has lost entries that may have been acknowledged.
 */
export interface HardStateRecord { readonly hardState: HardState, readonly lastIndex: number, readonly lastTerm: number }

export function encodeHardState (key: Uint8Array, { hardState, lastIndex, lastTerm }: HardStateRecord): Uint8Array {
  const { term, vote, commit } = hardState
  const body = new Writer().u64(term).u64(commit).u64(lastIndex).u64(lastTerm).u8(vote !== undefined ? 1 : 0)
  if (vote !== undefined) body.text(vote)
  return withChecksum(HARD_STATE, key, body.finish())
}

export function decodeHardState (key: Uint8Array, bytes: Uint8Array): HardStateRecord {
  const body = new Reader(verifyChecksum(HARD_STATE, key, bytes))
  const term = body.u64()
  const commit = body.u64()
  const lastIndex = body.u64()
  const lastTerm = body.u64()
  const voted = body.u8()
  // Any other value must not be read as "no vote": this member could then vote a second time.
  if (voted > 1) throw new CodecError(`the mark of a vote is ${voted}, not 0 or 1`)
  const vote = voted === 1 ? body.text() : undefined
  body.end()
  return { hardState: { term, commit, ...(vote !== undefined ? { vote } : {}) }, lastIndex, lastTerm }
}

export function encodeIdentity (key: Uint8Array, { clusterId, incarnation }: GroupIdentity): Uint8Array {
  if (clusterId.length !== 32) throw new TypeError(`a cluster id has 32 bytes, not ${clusterId.length}`)
  if (!isId(incarnation)) throw new TypeError(`an incarnation is 16 hex digits, not '${incarnation}'`)
  return withChecksum(IDENTITY, key, new Writer().bytes(clusterId).text(incarnation).finish())
}

export function decodeIdentity (key: Uint8Array, bytes: Uint8Array): GroupIdentity {
  const body = new Reader(verifyChecksum(IDENTITY, key, bytes))
  const clusterId = new Uint8Array(body.bytes())
  const incarnation = body.text()
  body.end()
  if (clusterId.length !== 32 || !isId(incarnation)) throw new CodecError('the identity is not valid')
  return { clusterId, incarnation }
}

/**
 * Where the log begins, after a compaction or an installed snapshot: index and term of the entry before its first, the first index of the
 * oldest valid log record, and the checksum of the log record before that one. A power cut can undo one compaction and keep the next. Log
 * records before `firstRecord` are leftovers of such a compaction.
 */
export interface LogStart { readonly index: number, readonly term: number, readonly firstRecord: number, readonly previousChecksum: number }

export const encodeLogStart = (
  key: Uint8Array, { index, term, firstRecord, previousChecksum }: LogStart
): Uint8Array => withChecksum(LOG_START, key, new Writer().u64(index).u64(term).u64(firstRecord).u32(previousChecksum).finish())

export function decodeLogStart (key: Uint8Array, bytes: Uint8Array): LogStart {
  const body = new Reader(verifyChecksum(LOG_START, key, bytes))
  const start = { index: body.u64(), term: body.u64(), firstRecord: body.u64(), previousChecksum: body.u32() }
  body.end()
  return start
}

/** Encodes a value that another layer keeps under a name, for example a promise given while a group is formed. */
export const encodeNamed = (key: Uint8Array, value: Uint8Array): Uint8Array => withChecksum(NAMED, key, value)
export const decodeNamed = (key: Uint8Array, bytes: Uint8Array): Uint8Array => verifyChecksum(NAMED, key, bytes)

/** Returns whether `id` has the form of a snapshot id or incarnation. */
export const isId = (id: string): boolean => /^[0-9a-f]{16}$/.test(id)

function writeMeta (body: Writer, { index, term, time, configurationIndex, configuration }: SnapshotMeta): Writer {
  return body.u64(index).u64(term).u64(time).u64(configurationIndex).bytes(encodeConfiguration(configuration))
}

function readMeta (body: Reader): SnapshotMeta {
  const [index, term, time, configurationIndex] = [body.u64(), body.u64(), body.u64(), body.u64()]
  return { index, term, time, configuration: decodeConfiguration(new Uint8Array(body.bytes())), configurationIndex }
}

export function encodeManifest (key: Uint8Array, manifest: SnapshotManifest): Uint8Array {
  const { meta, id, chunks, storedBytes, bytes, digest } = manifest
  return withChecksum(MANIFEST, key, writeMeta(new Writer().text(id).u32(chunks).u64(storedBytes).u64(bytes).bytes(digest), meta).finish())
}

export function decodeManifest (key: Uint8Array, bytes: Uint8Array): SnapshotManifest {
  const body = new Reader(verifyChecksum(MANIFEST, key, bytes))
  const [id, chunks, storedBytes, rawBytes, digest] = [body.text(), body.u32(), body.u64(), body.u64(), new Uint8Array(body.bytes())]
  const meta = readMeta(body)
  body.end()
  if (!isId(id) || digest.length !== 32) throw new CodecError('the snapshot manifest is not valid')
  return { meta, id, chunks, storedBytes, bytes: rawBytes, digest }
}

export function encodeCheckpoint (key: Uint8Array, meta: SnapshotMeta): Uint8Array {
  return withChecksum(CHECKPOINT, key, writeMeta(new Writer(), meta).finish())
}

export function decodeCheckpoint (key: Uint8Array, bytes: Uint8Array): SnapshotMeta {
  const body = new Reader(verifyChecksum(CHECKPOINT, key, bytes))
  const meta = readMeta(body)
  body.end()
  return meta
}

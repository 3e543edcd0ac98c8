import { createHash, randomBytes } from 'node:crypto'
import { describe } from '../base/arguments.js'
import { COMMAND_SET, commandSetOf } from '../base/command-set.js'
import { isGroupOrigin } from '../recovery/lineage/origin.js'
import { BackupError, EncryptionKeyError, messageOf } from '../errors.js'
import { copyOf, equalBytes, hex } from '../base/bytes.js'
import { openAt, sealAt, SealError, TAG_BYTES } from '../crypto/index.js'
import { StreamReader } from '../machine/stream-reader.js'
import { MAX_POLICY_LENGTH } from '../raft/configuration.js'
import { ChunkTally, decompress, MAX_CHUNKS, MAX_STORED_CHUNK } from '../storage/group/chunks.js'
import { u32 } from '../base/codec.js'
import { decodeLogBlock, encodeLog, MAX_LOG_BLOCK } from './backup-log.js'
import { warnOnce } from '../base/warn.js'
import type { GroupOrigin } from '../recovery/lineage/origin.js'
import type { KeyRing } from '../crypto/index.js'
import type { Entry } from '../raft/types.js'

/**
 * A backup file begins with a line of JSON, which `head -1` shows: the {@link BackupHeader}. Records follow: the manifest as
 * JSON, and then each chunk of the snapshot, as the members store it. A record has its length (4 bytes), a hash (32) and the data.
 * In format 2, blocks of log entries follow the chunks. In format 3, the manifest lacks the totals of the chunks, so that the file can be
 * written while the state is read. An empty record follows the chunks, and the last record has the totals as JSON.
 *
 * The hash is SHA-256 of the hash before it and the data, and the first one continues from the header's. So no record can be changed, left
 * out or taken from another file unnoticed. With an encryption key, the data is sealed with AES-256-GCM, and the header is authenticated
 * with each record. The key that seals is derived for this file alone.
 */
export interface BackupHeader {
  readonly raftmesh: 'backup'
  readonly version: number
  readonly namespace: string
  readonly clusterId: string
  /** The last revision in the backup. Absent for a state machine of the program's own. */
  readonly revision?: number | undefined
  /** When the backup began, in ISO 8601. It has every write that was acknowledged before that time. */
  readonly createdAt: string
  /** The settings that a pool's directory has for the namespace. Absent outside a pool, and in backups of early releases. */
  readonly poolSettings?: object | undefined
  /** True if another member contradicted the state of the member that made the backup, so that it may be wrong. Absent otherwise. */
  readonly disputed?: boolean | undefined
  /**
   * Present if the backup has data that a node had set aside. `createdAt` is then the time at which it did so, and the backup has only the
   * writes that had reached that node. It ends at the log index `index`. Writes up to the index `committed`, which has the revision
   * `committedRevision`, are certain. Later ones may or may not have been acknowledged.
   */
  readonly setAside?: {
    readonly incarnation: string, readonly index: number, readonly committed: number, readonly committedRevision?: number | undefined
  } | undefined
  /** Id of the encryption key, and the salt for the key of this file, in hex. Absent if the namespace has no key. */
  readonly key?: { readonly id: string, readonly salt: string } | undefined
}

/** The facts about a snapshot that are known only after its last chunk. The digest is in hex. */
export interface SnapshotTotals {
  readonly chunks: number
  readonly bytes: number
  readonly storedBytes: number
  readonly digest: string
}

/**
 * Describes the snapshot in a backup. In format 3, it has only an estimate of the size of all chunks. That may be far off, so nothing may
 * be refused because of it.
 */
export type BackupManifest = ManifestBase & (
  (SnapshotTotals & { readonly estimatedBytes?: never }) |
  (Partial<Record<keyof SnapshotTotals, never>> & { readonly estimatedBytes: number })
)

/** The fields that the manifests of all formats have. */
export interface ManifestBase {
  readonly id: string
  /** Log index, term and time (ms since 1970) of the last command in the snapshot. */
  readonly index: number
  readonly term: number
  readonly time: number
  /** Rules about who may join, read and write. Absent if the group has none. */
  readonly policy?: string
  /** The command set of the group, which decides what the snapshot may contain. Absent: 1. */
  readonly commandSet?: number
  /** Absent unless the group was restored or recovered. */
  readonly origin?: GroupOrigin | undefined
  /** See {@link BackupHeader.disputed}. */
  readonly disputed?: boolean | undefined
  /** Only in format 2: the log after the snapshot follows, up to this index. If `index` is 0, there is only the log. */
  readonly lastIndex?: number
  /**
   * Only with a log, which has no configurations: each version of the state machine above 0, and the index from which it is in force.
   * `policy` has the last one.
   */
  readonly machineVersions?: ReadonlyArray<readonly [index: number, version: number]>
}

export interface OpenedBackup {
  readonly header: BackupHeader
  readonly manifest: BackupManifest
  /** The chunks as they are stored. Read them once. */
  readonly chunks: AsyncIterable<Uint8Array>
  /** The entries after the snapshot, in pages. Only format 2 has any. Read them once, after the chunks. */
  readonly log: AsyncIterable<Entry[]>
  /** Call it after the last chunk. */
  readonly totals: () => SnapshotTotals
}

/** The parts of a backup that follow its chunks. */
interface BackupEnd {
  /** The entries up to `lastIndex`, if the manifest has that. */
  readonly log?: AsyncIterable<readonly Entry[]> | undefined
  /** Called after the last chunk, if the manifest lacks the totals. */
  readonly totals?: () => SnapshotTotals
}

/** The newest format. A backup has the oldest one that can hold it, so that older versions can read it. */
const VERSION = 3
const WITH_LOG = 2
const WITHOUT_LOG = 1
const LENGTH_BYTES = 4
const HASH_BYTES = 32
const SALT_BYTES = 32
export const MAX_HEADER = 4_096
export const MAX_MANIFEST = 1024 * 1024
const RECORD_HEAD = LENGTH_BYTES + HASH_BYTES

type HeaderFields = Omit<BackupHeader, 'raftmesh' | 'version' | 'key'>

function versionOf ({ estimatedBytes, lastIndex }: BackupManifest): number {
  return estimatedBytes !== undefined ? VERSION : lastIndex === undefined ? WITHOUT_LOG : WITH_LOG
}

/** Encodes a backup. With `keys`, it is sealed with the ring's current key. */
export async function * encodeBackup (
  fields: HeaderFields, manifest: BackupManifest, chunks: AsyncIterable<Uint8Array>, keys: KeyRing | undefined,
  { log, totals }: BackupEnd = {}
): AsyncGenerator<Uint8Array> {
  const salt = randomBytes(SALT_BYTES)
  const sealing = keys === undefined ? {} : { key: { id: keys.current.id, salt: hex(salt) } }
  const version = versionOf(manifest)
  const header: BackupHeader = { raftmesh: 'backup', version, ...fields, ...sealing }
  const line = new TextEncoder().encode(`${JSON.stringify(header)}\n`)
  const key = keys?.current.derive('backup', salt, [fields.namespace])
  let hash = sha256(line)
  let count = 0
  const record = (plain: Uint8Array): Uint8Array => {
    const whole = new Uint8Array(RECORD_HEAD + plain.length + (key === undefined ? 0 : TAG_BYTES))
    const data = whole.subarray(RECORD_HEAD)
    if (key === undefined) data.set(plain)
    else sealAt(key, count, plain, line, () => data)
    hash = sha256(hash, data)
    count++
    whole.set(u32(data.length))
    whole.set(hash, LENGTH_BYTES)
    return whole
  }
  const json = (value: unknown): Uint8Array => record(new TextEncoder().encode(JSON.stringify(value)))
  // A copy, because each record is sealed with the line.
  yield copyOf(line)
  yield json(manifest)
  for await (const chunk of chunks) yield record(chunk)
  if (log !== undefined) for await (const block of encodeLog(log)) yield record(block)
  if (version !== VERSION) return
  if (totals === undefined) throw new Error('A backup needs the totals of its chunks, in its manifest or at its end')
  yield record(new Uint8Array(0))
  yield json(totals())
}

/**
 * Reads the beginning of a backup. The chunks are checked as they are read.
 *
 * @throws BackupError if it is not a backup, damaged or incomplete; EncryptionKeyError if `keys` lacks the key
 */
export async function openBackup (source: AsyncIterable<Uint8Array>, keys: KeyRing | undefined): Promise<OpenedBackup> {
  const input = new StreamReader(source, () => {
    return new BackupError('The backup ends early, so a part of it is missing: copy the file again')
  })
  const line = await readLine(input)
  const header = parseHeader(line)
  const key = keyOf(header, keys)
  let hash = sha256(line)
  let count = 0
  const record = async (most: number, what = `chunk ${count}`): Promise<Uint8Array> => {
    const length = Buffer.from(await input.takeCopy(LENGTH_BYTES)).readUInt32BE()
    if (length > most) throw damaged(what)
    const expected = await input.takeCopy(HASH_BYTES)
    const data = await input.takeCopy(length)
    hash = sha256(hash, data)
    if (!equalBytes(hash, expected)) throw damaged(what)
    const at = count++
    return key === undefined ? data : open(key, at, data, line, what)
  }
  const manifest = parseManifest(await record(MAX_MANIFEST, 'its manifest'))
  if (header.disputed === true) {
    warnOnce('RAFTMESH_DISPUTED_BACKUP', `The members of ${header.namespace} differed when its backup of ${header.createdAt} was made, ` +
      'so some of its values may be wrong. Keep an earlier backup, and make another one once "raftmesh verify" passes')
  }
  const { lastIndex } = manifest
  if (versionOf(manifest) !== header.version) throw invalidBackup('its manifest does not match its format')
  if (lastIndex !== undefined && header.revision !== undefined) throw invalidBackup('it has both a revision and a log')
  if (header.version === VERSION && header.revision === undefined) throw invalidBackup('it has format 3, but no revision')
  let totals = manifest.estimatedBytes === undefined ? manifest : undefined as SnapshotTotals | undefined
  const checkEnd = async (): Promise<void> => {
    if (!await input.ended()) throw new BackupError('Something follows the end of the backup: copy the file again')
  }
  const chunks = async function * (): AsyncGenerator<Uint8Array> {
    let logFollows = false
    try {
      for (let read = 0; read !== totals?.chunks; read++) {
        const chunk = await record(2 * MAX_STORED_CHUNK)
        if (chunk.length === 0 && totals === undefined) break
        checkChunkCount(read + 1)
        yield chunk
      }
      totals ??= checkTotals(parseJson(await record(MAX_MANIFEST, 'its last record'), 'its last record'))
      logFollows = lastIndex !== undefined
      if (!logFollows) await checkEnd()
    } finally {
      if (!logFollows) await input.close()
    }
  }
  const log = async function * (): AsyncGenerator<Entry[]> {
    if (lastIndex === undefined) return
    try {
      for (let last: Pick<Entry, 'index' | 'term'> = manifest; last.index < lastIndex;) {
        const block = await record(MAX_LOG_BLOCK)
        let entries: Entry[]
        try {
          entries = decodeLogBlock(block, last, lastIndex)
        } catch (cause) {
          throw invalidBackup(messageOf(cause), cause)
        }
        last = entries[entries.length - 1]
        yield entries
      }
      await checkEnd()
    } finally {
      await input.close()
    }
  }
  const knownTotals = (): SnapshotTotals => {
    if (totals === undefined) throw new Error('The totals of a backup are known only after its last chunk')
    return totals
  }
  return { header, manifest, chunks: chunks(), log: log(), totals: knownTotals }
}

/** A chunk as it is stored, with its hash and its content. */
export interface CheckedChunk { readonly hash: Uint8Array, readonly data: Uint8Array, readonly raw: Uint8Array }

/**
 * Decompresses the chunks of a backup. It ends only if they are those of the snapshot that the backup describes.
 *
 * @throws BackupError
 */
export async function * checkedChunks ({ chunks, totals }: OpenedBackup): AsyncGenerator<CheckedChunk> {
  const tally = new ChunkTally()
  let bytes = 0
  for await (const data of chunks) {
    const raw = await decompress(data).catch((cause: unknown) => { throw invalidBackup(messageOf(cause), cause) })
    const chunk = { hash: sha256(data), data, raw }
    tally.add(chunk)
    bytes += raw.length
    yield chunk
  }
  const expected = totals()
  if (bytes !== expected.bytes) throw invalidBackup(`its chunks have ${bytes} bytes, and its manifest says ${expected.bytes}`)
  if (tally.chunks !== expected.chunks || tally.storedBytes !== expected.storedBytes || hex(tally.digest()) !== expected.digest) {
    throw invalidBackup('its chunks do not match its manifest')
  }
}

/** Returns the bytes of the snapshot in a backup, with the checks of {@link checkedChunks}. */
export async function * stateIn (backup: OpenedBackup): AsyncGenerator<Uint8Array> {
  for await (const { raw } of checkedChunks(backup)) yield raw
}

/** Returns the first line of a backup that begins with these bytes. It needs no key, and proves nothing. */
export async function readHeader (beginning: Uint8Array): Promise<BackupHeader> {
  const pieces = async function * (): AsyncGenerator<Uint8Array> { yield beginning }
  return parseHeader(await readLine(new StreamReader(pieces(), foreign)))
}

async function readLine (input: StreamReader): Promise<Uint8Array> {
  const bytes: number[] = []
  while (bytes.at(-1) !== 0x0a) {
    if (bytes.length > MAX_HEADER || await input.ended()) throw foreign()
    bytes.push((await input.take(1))[0])
  }
  return Uint8Array.from(bytes)
}

/** @throws BackupError unless `line` is the first line of a backup */
export function parseHeader (line: Uint8Array): BackupHeader {
  let header: Partial<BackupHeader> | null
  try {
    header = JSON.parse(new TextDecoder().decode(line)) as Partial<BackupHeader> | null
  } catch {
    throw foreign()
  }
  if (header?.raftmesh !== 'backup') throw foreign()
  if (header.version !== VERSION && header.version !== WITH_LOG && header.version !== WITHOUT_LOG) {
    throw new BackupError(`The backup has format ${describe(header.version)}, and this version of raftmesh reads formats up to ` +
      `${VERSION}: use the version that made it, or a newer one`)
  }
  const isWhole = typeof header.namespace === 'string' && typeof header.clusterId === 'string' && typeof header.createdAt === 'string' &&
    (header.revision === undefined || isCount(header.revision)) &&
    (header.key === undefined || (typeof header.key?.id === 'string' && typeof header.key.salt === 'string'))
  if (!isWhole) throw damaged('its first line')
  return header as BackupHeader
}

function parseJson (bytes: Uint8Array, what: string): object {
  try {
    return Object(JSON.parse(new TextDecoder().decode(bytes))) as object
  } catch (cause) {
    throw invalidBackup(`${what} is not JSON`, cause)
  }
}

function checkTotals ({ chunks, bytes, storedBytes, digest }: Partial<SnapshotTotals>): SnapshotTotals {
  const isWhole = [chunks, bytes, storedBytes].every(isCount) && typeof digest === 'string' && /^(?:[0-9a-f]{2}){0,32}$/.test(digest)
  if (!isWhole) throw invalidBackup('its manifest has invalid fields')
  return { chunks, bytes, storedBytes, digest } as SnapshotTotals
}

function checkChunkCount (chunks: number): void {
  if (chunks > MAX_CHUNKS) throw invalidBackup(`it has ${chunks} chunks, and at most ${MAX_CHUNKS} are possible`)
}

function parseManifest (bytes: Uint8Array): BackupManifest {
  const manifest = parseJson(bytes, 'its manifest') as BackupManifest
  const { id, estimatedBytes, index, term, time, policy = '', lastIndex } = manifest
  const isStreamed = estimatedBytes !== undefined
  const { chunks = 0 } = isStreamed ? {} : checkTotals(manifest)
  const isWhole = [index, term, time, commandSetOf(manifest)].every(isCount) && [id, policy].every(text => typeof text === 'string') &&
    (!isStreamed || (isCount(estimatedBytes) && manifest.storedBytes === undefined))
  if (!isWhole) throw invalidBackup('its manifest has invalid fields')
  if (lastIndex !== undefined && (isStreamed || !isCount(lastIndex) || lastIndex <= index || (index === 0 && chunks > 0))) {
    throw invalidBackup('its manifest has an invalid log')
  }
  const { machineVersions = [] } = manifest
  if (!Array.isArray(machineVersions) || !machineVersions.every(pair => Array.isArray(pair) && pair.length === 2 && pair.every(isCount))) {
    throw invalidBackup('its manifest has invalid versions of the state machine')
  }
  checkChunkCount(chunks)
  if (policy.length > MAX_POLICY_LENGTH) {
    throw invalidBackup(`its policy has ${policy.length} characters, and at most ${MAX_POLICY_LENGTH} are possible`)
  }
  if (commandSetOf(manifest) > COMMAND_SET) {
    throw new BackupError(`The backup is of a group with command set ${commandSetOf(manifest)}, and this version of raftmesh knows ` +
      `${COMMAND_SET}: restore it with the version that made it`)
  }
  if (manifest.origin !== undefined && !isGroupOrigin(manifest.origin)) throw invalidBackup('its manifest has an invalid origin')
  return manifest
}

function keyOf ({ namespace, key }: BackupHeader, keys: KeyRing | undefined): Uint8Array | undefined {
  if (key === undefined) return undefined
  const found = keys?.get(key.id)
  if (found === undefined) {
    throw new EncryptionKeyError(`The backup of ${namespace} is sealed with key ${key.id}, and ` +
      `${keys === undefined ? 'no key was given' : `the given keys are ${keys.ids}`}: pass that key`)
  }
  return found.derive('backup', Buffer.from(key.salt, 'hex'), [namespace])
}

function open (key: Uint8Array, count: number, data: Uint8Array, line: Uint8Array, what: string): Uint8Array {
  try {
    return openAt(key, count, data, line, true)
  } catch (error) {
    throw error instanceof SealError ? damaged(what) : error
  }
}

const sha256 = (...parts: readonly Uint8Array[]): Uint8Array => {
  const hash = createHash('sha256')
  for (const part of parts) hash.update(part)
  return new Uint8Array(hash.digest())
}

const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0

/** Returns the error for a backup whose checksums are right, but whose content no group can have had. */
export function invalidBackup (problem: string, cause?: unknown): BackupError {
  return new BackupError(`The backup cannot be restored: ${problem}. Use a file that "raftmesh backup" has written`, { cause })
}

const foreign = (): BackupError => new BackupError('This is not a backup of raftmesh: name a file that "raftmesh backup" has written')
const damaged = (what: string): BackupError => {
  return new BackupError(`The backup is damaged: ${what} does not match its checksum. Use another copy`)
}

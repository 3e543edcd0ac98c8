import { readAhead } from '../base/async/read-ahead.js'
import { whenAborted } from '../base/async/signals.js'
import { RecentAmount } from '../base/recent-amount.js'
import { decodeKvSnapshot } from '../kv/store/kv-snapshot.js'
import { decompress } from '../storage/group/chunks.js'
import { encodeBackup } from './backup-file.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { KeyRing } from '../crypto/index.js'
import type { BackupHeader, BackupManifest, SnapshotTotals } from './backup-file.js'

/** A member that has taken a snapshot for a backup. */
export interface SnapshotReader {
  /** Cluster id, in hex. */
  readonly clusterId: string
  readonly manifest: BackupManifest
  readonly poolSettings?: BackupHeader['poolSettings']
  /** Returns a chunk. If the manifest lacks the totals, each position after the last chunk has them. */
  readonly chunk: (position: number) => Promise<Uint8Array | SnapshotTotals>
  /** Round trip to the member in ms. Absent or 0 if it is near. */
  readonly roundTripMs?: number
  /** Lets the member release the snapshot. Call it once. It never rejects. */
  readonly close?: () => void | Promise<void>
}

/** The facts about a snapshot that a member sends before its chunks. */
type SnapshotFacts = Pick<SnapshotReader, 'clusterId' | 'manifest' | 'poolSettings'>

export function encodeSnapshotFacts ({ clusterId, manifest, poolSettings }: SnapshotFacts): string {
  return JSON.stringify({ ...manifest, clusterId, poolSettings })
}

export function decodeSnapshotFacts (text: string): SnapshotFacts {
  const { clusterId, poolSettings, ...manifest } = JSON.parse(text) as BackupManifest & Omit<SnapshotFacts, 'manifest'>
  return { clusterId, manifest, poolSettings }
}

export interface BackupInit extends AbortOptions {
  readonly namespace: string
  readonly keys: KeyRing | undefined
  /** Takes a snapshot that contains everything that was committed before the call. */
  readonly takeSnapshot: () => Promise<SnapshotReader>
  /** When the snapshot was requested, in ms since 1970, if it is taken already. */
  readonly requestedAt?: number
}

/** Takes a backup of a namespace. Returns the file as a stream. */
export async function * backupStream ({ namespace, keys, takeSnapshot, requestedAt, signal }: BackupInit): AsyncGenerator<Uint8Array> {
  // A snapshot can take minutes, and lacks the writes of that time.
  const createdAt = new Date(requestedAt ?? Date.now()).toISOString()
  const reader = await takeSnapshot()
  const { clusterId, manifest, poolSettings } = reader
  let closing: Promise<void> | undefined
  const close = async (): Promise<void> => { await (closing ??= Promise.resolve(reader.close?.())) }
  // A consumer that aborts may never read again.
  const unlink = whenAborted(signal, () => { void close() })
  try {
    let totals: SnapshotTotals | undefined
    // One chunk ahead, so that the member works while the consumer does, and is released before the last chunk is consumed.
    const source = readAhead((async function * () {
      totals = yield * requestChunks(reader)
      void close()
    })())
    const next = async (): Promise<Uint8Array | undefined> => {
      const result = await source.next().finally(() => { signal?.throwIfAborted() })
      return result.done === true ? undefined : result.value
    }
    const first = await next()
    const revision = first === undefined ? undefined : await revisionIn(first)
    const chunks = async function * (): AsyncGenerator<Uint8Array> {
      for (let chunk = first; chunk !== undefined; chunk = await next()) yield chunk
    }
    const header = { namespace, clusterId, createdAt, revision, poolSettings, disputed: manifest.disputed }
    yield * encodeBackup(header, manifest, chunks(), keys, { totals: () => totals as SnapshotTotals })
  } finally {
    unlink()
    await close()
  }
}

/** Number of chunks that are requested at a time from a distant member: at first, and at most. */
const FIRST_AHEAD = 4
const MAX_AHEAD = 24

/**
 * Yields the chunks in order, and returns the totals if they follow. It requests as many more at a time as the caller has taken in the last
 * round trip.
 */
async function * requestChunks (
  { manifest: { chunks: to = Infinity }, chunk, roundTripMs = 0 }: SnapshotReader
): AsyncGenerator<Uint8Array, SnapshotTotals | undefined> {
  const taken = new RecentAmount()
  const requests: Array<ReturnType<typeof chunk>> = []
  for (let position = 0; position < to; position++) {
    const ahead = roundTripMs === 0 ? 1 : Math.min(FIRST_AHEAD + taken.add(1, performance.now(), roundTripMs), MAX_AHEAD)
    while (requests.length < Math.min(ahead, to - position)) {
      const request = chunk(position + requests.length)
      request.catch(() => { /* The error is thrown when it is this chunk's turn. */ })
      requests.push(request)
    }
    const part = await (requests.shift() as ReturnType<typeof chunk>)
    if ('digest' in part) return part
    yield part
  }
  return undefined
}

const KV_MAGIC = 'RMKV'

/** Returns whether a snapshot with these first bytes is of the built-in KV, and not of a program's own state machine. */
export function isKvSnapshot (raw: Uint8Array): boolean {
  return Buffer.from(raw.subarray(0, KV_MAGIC.length)).toString('latin1') === KV_MAGIC
}

/** Returns the last revision of a KV snapshot, whose first chunk has it. Undefined for another state machine. */
async function revisionIn (chunk: Uint8Array): Promise<number | undefined> {
  const raw = await decompress(chunk)
  if (!isKvSnapshot(raw)) return undefined
  const pieces = async function * (): AsyncGenerator<Uint8Array> { yield raw }
  for await (const [head] of decodeKvSnapshot(pieces())) return head.type === 'head' ? head.revision : undefined
  return undefined
}

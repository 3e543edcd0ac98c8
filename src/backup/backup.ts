import { RecentAmount } from '../base/recent-amount.js'
import { decodeKvSnapshot } from '../kv/store/kv-snapshot.js'
import { decompress } from '../storage/group/chunks.js'
import { encodeBackup } from './backup-file.js'
import type { KeyRing } from '../crypto/index.js'
import type { BackupHeader, BackupManifest } from './backup-file.js'

/** A member that has taken a snapshot for a backup. */
export interface SnapshotReader {
  /** Cluster id, in hex. */
  readonly clusterId: string
  readonly manifest: BackupManifest
  readonly poolSettings?: BackupHeader['poolSettings']
  readonly chunk: (position: number) => Promise<Uint8Array>
  /** Round trip to the member in ms. Absent or 0 if it is near. */
  readonly roundTripMs?: number
  readonly close?: () => void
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

export interface BackupInit {
  readonly namespace: string
  readonly keys: KeyRing | undefined
  /** Takes a snapshot that contains everything that was committed before the call. */
  readonly takeSnapshot: () => Promise<SnapshotReader>
  /** When the snapshot was requested, in ms since 1970, if it is taken already. */
  readonly requestedAt?: number
}

/** Takes a backup of a namespace. Returns the file as a stream. */
export async function * backupStream ({ namespace, keys, takeSnapshot, requestedAt }: BackupInit): AsyncGenerator<Uint8Array> {
  // A snapshot can take minutes, and lacks the writes of that time.
  const createdAt = new Date(requestedAt ?? Date.now()).toISOString()
  const { clusterId, manifest, poolSettings, chunk, roundTripMs = 0, close } = await takeSnapshot()
  try {
    const first = manifest.chunks === 0 ? undefined : await chunk(0)
    const revision = first === undefined ? undefined : await revisionIn(first)
    const chunks = async function * (): AsyncGenerator<Uint8Array> {
      if (first !== undefined) yield first
      yield * readAhead(chunk, { from: 1, to: manifest.chunks, roundTripMs })
    }
    yield * encodeBackup({ namespace, clusterId, createdAt, revision, poolSettings, disputed: manifest.disputed }, manifest, chunks(), keys)
  } finally {
    close?.()
  }
}

/** Number of chunks that are requested at a time from a distant member: at first, and at most. */
const FIRST_AHEAD = 4
const MAX_AHEAD = 24

/** Returns chunks in order. It requests as many more at a time as the caller has taken in the last round trip. */
async function * readAhead (
  chunk: SnapshotReader['chunk'], { from, to, roundTripMs }: { from: number, to: number, roundTripMs: number }
): AsyncGenerator<Uint8Array> {
  const taken = new RecentAmount()
  const requests: Array<Promise<Uint8Array>> = []
  for (let position = from; position < to; position++) {
    const ahead = roundTripMs === 0 ? 1 : Math.min(FIRST_AHEAD + taken.add(1, performance.now(), roundTripMs), MAX_AHEAD)
    while (requests.length < Math.min(ahead, to - position)) {
      const request = chunk(position + requests.length)
      request.catch(() => { /* The error is thrown when it is this chunk's turn. */ })
      requests.push(request)
    }
    yield await (requests.shift() as Promise<Uint8Array>)
  }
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

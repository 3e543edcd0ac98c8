import { randomBytes } from 'node:crypto'
import { encodeBackup } from '../../../src/backup/backup-file.js'
import { hex } from '../../../src/base/bytes.js'
import { CHUNK_BYTES, ChunkTally, compress, sha256 } from '../../../src/storage/group/chunks.js'
import type { GroupOrigin } from '../../../src/recovery/lineage/origin.js'
import type { KeyRing } from '../../../src/crypto/index.js'

export const [A, B, C] = ['a', 'b', 'c'].map(digit => digit.repeat(64))

export interface Sample {
  readonly namespace?: string
  readonly clusterId?: string
  readonly index?: number
  /** Default: the index. */
  readonly revision?: number
  readonly createdAt?: number
  /** Number of full chunks of random data. Default: one small chunk. */
  readonly chunks?: number
  readonly keys?: KeyRing
  readonly origin?: GroupOrigin | undefined
}

/** Returns a backup file of a state machine with random content. */
export async function * sampleBackup (sample: Sample = {}): AsyncGenerator<Uint8Array> {
  const { namespace = '/raft/app', clusterId = A, index = 1, createdAt = Date.now(), chunks: count = 1, keys } = sample
  const raw = randomBytes(sample.chunks === undefined ? 100 : CHUNK_BYTES)
  const chunk = await compress(raw)
  const chunks = async function * (): AsyncGenerator<Uint8Array> { for (let i = 0; i < count; i++) yield chunk }
  const tally = new ChunkTally()
  const hash = sha256(chunk)
  for (let i = 0; i < count; i++) tally.add({ hash, data: chunk })
  const sizes = { chunks: count, bytes: count * raw.length, storedBytes: count * chunk.length }
  const fields = { namespace, clusterId, revision: sample.revision ?? index, createdAt: new Date(createdAt).toISOString() }
  yield * encodeBackup(fields, { id: 'sample', ...sizes, digest: hex(tally.digest()), index, term: 1, time: createdAt, origin: sample.origin }, chunks(), keys)
}

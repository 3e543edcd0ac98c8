import { encodeBackup } from '../../src/backup/backup-file.js'
import { hex } from '../../src/base/bytes.js'
import { ChunkTally, compressChunks, rechunk } from '../../src/storage/group/chunks.js'
import { Writer } from '../../src/base/codec.js'
import type { CompressedChunk } from '../../src/storage/group/chunks.js'

/** Pieces of a snapshot. A number stands for that many zero bytes. */
export type Part = Uint8Array | number

const KEY = Uint8Array.of(0x6b)

/** Returns the beginning of a row of the key `k`. Its value must follow. */
export const rowHeader = (valueBytes: number): Uint8Array => new Writer().u8(1).u32(1).u32(valueBytes).u64(1).u64(1).u64(1).u64(0).raw(KEY).finish()

/** Returns the beginning of a change. Its events must follow. */
export const changeHeader = (eventBytes: number, events: number): Uint8Array => new Writer().u8(3).u32(12 + eventBytes).u64(1).u32(events).finish()

/** Returns the beginning of an event that sets the key `k`. Its value must follow. */
export const putHeader = (valueBytes: number): Uint8Array => new Writer().u8(1).u32(1).raw(KEY).u64(1).u64(1).u64(0).u32(valueBytes).finish()

/** Yields a KV snapshot that has the parts of one item after its head. */
export async function * snapshotOf (...item: Part[]): AsyncGenerator<Uint8Array> {
  const zeros = new Uint8Array(64 * 1024)
  yield new Writer().raw(Buffer.from('RMKV')).u8(3).u8(4).u64(0).u64(1).finish()
  for (const part of item) {
    if (typeof part !== 'number') yield part
    else for (let left = part; left > 0; left -= zeros.length) yield zeros.subarray(0, left)
  }
  yield new Writer().u8(0).u64(2).finish()
}

/** Yields a backup with right checksums, whatever its snapshot contains. `fields` replace those of the manifest, and of the totals. */
export async function * backupOf (
  snapshot: AsyncIterable<Uint8Array>, fields: object = {}, { cut = rechunk, version = 1 } = {}
): AsyncGenerator<Uint8Array> {
  const chunks: CompressedChunk[] = []
  const tally = new ChunkTally()
  for await (const chunk of compressChunks(cut(snapshot))) {
    chunks.push(chunk)
    tally.add(chunk)
  }
  const bytes = chunks.reduce((sum, { rawBytes }) => sum + rawBytes, 0)
  const sizes = { chunks: tally.chunks, bytes, storedBytes: tally.storedBytes }
  const manifest = { id: '0123456789abcdef', ...sizes, digest: hex(tally.digest()), index: 9, term: 2, time: 5, ...fields }
  const data = async function * (): AsyncGenerator<Uint8Array> { for (const chunk of chunks) yield chunk.data }
  const header = { namespace: '/raft/a', clusterId: 'ab'.repeat(32), revision: 1, createdAt: '2030-01-01T00:00:00.000Z' }
  const { chunks: count, bytes: rawBytes, storedBytes, digest, ...base } = manifest
  const totals = () => ({ chunks: count, bytes: rawBytes, storedBytes, digest })
  yield * encodeBackup(header, version === 1 ? manifest : { estimatedBytes: 1, ...base }, data(), undefined, { totals })
}

import { DiskFullError } from '../../errors.js'
import { ChunkTally, compressChunks, rechunk } from './chunks.js'
import type { SnapshotManifest } from '../types.js'
import type { SnapshotMeta } from '../../raft/types.js'

/** A snapshot whose compressed chunks are in memory, for a node that has no disk to write them to. */
export class MemorySnapshot {
  private constructor (readonly manifest: SnapshotManifest, readonly chunks: readonly Uint8Array[]) {}

  /** @throws DiskFullError if the chunks have more than `maxBytes` */
  static async of (id: string, meta: SnapshotMeta, source: AsyncIterable<Uint8Array>, maxBytes = Infinity): Promise<MemorySnapshot> {
    const tally = new ChunkTally()
    const chunks: Uint8Array[] = []
    let bytes = 0
    for await (const chunk of compressChunks(rechunk(source))) {
      tally.add(chunk)
      if (tally.storedBytes > maxBytes) {
        throw new DiskFullError('The disk of this node has no room for a snapshot, which is too large for its memory: enlarge the disk')
      }
      chunks.push(chunk.data)
      bytes += chunk.rawBytes
    }
    return new MemorySnapshot({ meta, id, chunks: tally.chunks, storedBytes: tally.storedBytes, bytes, digest: tally.digest() }, chunks)
  }
}

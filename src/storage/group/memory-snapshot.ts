import { ChunkTally, compressChunks, rechunk } from './chunks.js'
import type { SnapshotManifest } from '../types.js'
import type { SnapshotMeta } from '../../raft/types.js'

/** A snapshot whose compressed chunks are in memory, for a node that has no disk to write them to. */
export class MemorySnapshot {
  private constructor (readonly manifest: SnapshotManifest, readonly chunks: readonly Uint8Array[]) {}

  static async of (id: string, meta: SnapshotMeta, source: AsyncIterable<Uint8Array>): Promise<MemorySnapshot> {
    const tally = new ChunkTally()
    const chunks: Uint8Array[] = []
    let bytes = 0
    for await (const chunk of compressChunks(rechunk(source))) {
      tally.add(chunk)
      chunks.push(chunk.data)
      bytes += chunk.rawBytes
    }
    return new MemorySnapshot({ meta, id, chunks: tally.chunks, storedBytes: tally.storedBytes, bytes, digest: tally.digest() }, chunks)
  }
}

import { changeBytes } from '../history/kv-change.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { KvChange } from '../commands/kv-types.js'
import type { EncodedHistoryChunk } from '../history/history-chunk-builder.js'
import type { Overlay } from '../rows/overlay.js'
import type { KvTables } from './kv-tables.js'

/** Bytes of old history that one call reads. Not a number of chunks, because a chunk may have one change or thousands. */
const HISTORY_BYTES = 1024 * 1024

/** Chunks of the history. They have all requested changes before revision `end`. */
export interface HistoryPart { readonly chunks: KvChange[][], readonly end: number }

/** Returns chunks that are not in the store yet, from revision `from` on, up to about {@link HISTORY_BYTES}. */
export function pendingChunks (layers: readonly Overlay[], from: number): EncodedHistoryChunk[] {
  const found: EncodedHistoryChunk[] = []
  let bytes = 0
  for (const { history } of layers) {
    for (const encoded of history.chunks(from)) {
      found.push(encoded)
      bytes += encoded.chunk.bytes
      if (bytes >= HISTORY_BYTES) return found
    }
  }
  return found
}

/** Decodes chunks that are not in the store yet. There must be at least one. */
export async function readPendingChunks (tables: KvTables, pending: readonly EncodedHistoryChunk[], share: Share): Promise<HistoryPart> {
  const chunks: KvChange[][] = []
  for (const encoded of pending) chunks.push(await tables.decodePending(encoded, share))
  return { chunks, end: pending[pending.length - 1].chunk.last + 1 }
}

/** Reads stored chunks from revision `from` to before `end`, up to about {@link HISTORY_BYTES}. */
export async function readStoredChunks (tables: KvTables, from: number, end: number, share: Share): Promise<HistoryPart> {
  const chunks: KvChange[][] = []
  let bytes = 0
  for await (const chunk of tables.chunks(from, share)) {
    chunks.push(chunk)
    const { revision } = chunk[chunk.length - 1]
    for (const change of chunk) bytes += changeBytes(change)
    // More chunks may have landed since the read began.
    if (revision >= end) break
    if (bytes >= HISTORY_BYTES) return { chunks, end: revision + 1 }
  }
  return { chunks, end }
}

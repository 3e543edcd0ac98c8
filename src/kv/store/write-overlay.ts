import { runInTurns } from '../../scheduling/steps.js'
import { newRow } from '../rows/kv-rows.js'
import type { EncodedHistoryChunk } from '../history/history-chunk-builder.js'
import type { HistoryChunk } from '../history/history.js'
import type { NewMeta } from '../rows/kv-rows.js'
import type { KvTables } from './kv-tables.js'
import type { Cell, Overlay } from '../rows/overlay.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { Fingerprint } from '../../base/fingerprint.js'
import type { OrderedStore, StoreOp } from '../../storage/index.js'

export interface OverlayWrite {
  readonly store: OrderedStore
  readonly tables: KvTables
  readonly share: Share
  readonly changes: Overlay
  /** The state after these changes. */
  readonly meta: NewMeta
  readonly fingerprint: Fingerprint | undefined
  /** Stored chunks that `meta.compacted` covers. The write deletes them. */
  readonly compactedChunks: readonly HistoryChunk[]
  /** Approximate size of the batches in which a long history is written, in bytes. */
  readonly historyBatchBytes: number
}

/**
 * Writes pending changes to the store, and deletes compacted history. The list of the new segments and the applied index are one batch,
 * so that a restart finds both or neither.
 *
 * A long history is written before the cells, in small batches. Large batches waste memory, because glibc keeps it for each thread that
 * has written one. A crash between the batches leaves chunks that are newer than the stored revision. The next start deletes them.
 *
 * The changes are synced. Otherwise a power cut could undo a batch and keep a later one, whose applied index would then cover changes that
 * are lost (see LevelOrderedStore).
 */
export async function writeOverlay (write: OverlayWrite): Promise<void> {
  const { store, tables, share, changes, meta, compactedChunks, historyBatchBytes } = write
  const chunks = changes.history.chunks(meta.compacted + 1)
  if (share.isOver) await share.turn()
  for (let left = changes.history.encodedBytes; left > historyBatchBytes;) {
    const { ops, bytes } = takeChunks(tables, chunks, historyBatchBytes)
    if (ops.length === 0) break
    await store.batch(ops, { sync: true })
    left -= bytes
    if (share.isOver) await share.turn()
  }
  const names = await runInTurns(changes.sortedNames(), share)
  const ops = [...takeChunks(tables, chunks, Infinity).ops, ...tables.putMeta(meta, write.fingerprint)]
  await tables.runs.write(names.values().map(name => newRow(changes.get(name) as Cell)), { ops, version: meta.applied }, share)
  // The deletion comes last, because the previous state still needs these chunks. It needs no sync, because the next start repeats it.
  await tables.deleteChunks(compactedChunks, { sync: false })
}

/** Takes chunks until they add up to `minBytes` or none is left. Returns the operations that write them, and their size. */
function takeChunks (tables: KvTables, chunks: Iterator<EncodedHistoryChunk>, minBytes: number): { ops: StoreOp[], bytes: number } {
  const ops: StoreOp[] = []
  let bytes = 0
  while (bytes < minBytes) {
    const { done, value: encoded } = chunks.next()
    if (done === true) break
    ops.push(tables.putChunk(encoded))
    bytes += encoded.body.length
  }
  return { ops, bytes }
}

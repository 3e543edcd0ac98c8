import { readU64 } from '../../base/codec.js'
import { MalformedFrameError } from '../../errors.js'
import { runInTurns } from '../../scheduling/steps.js'
import { ROW_HEADS, segmentKey } from '../rows/kv-rows.js'
import { LeaseTable } from '../rules/lease-table.js'
import { decodeLease, leaseIdOf } from '../rules/leases.js'
import { Tally } from '../rows/tally.js'
import { asMalformed } from './kv-snapshot.js'
import type { RestoreChecks } from '../../machine/types.js'
import type { HistoryChunk } from '../history/history.js'
import type { TallyValue } from '../rows/tally.js'
import type { KvTables } from './kv-tables.js'
import type { EncodedKvItem } from './kv-snapshot.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { RunWriter } from '../../storage/index.js'

/** Bytes of changes that are gathered into one batch. */
const GATHERED_BYTES = 256 * 1024
/** Upper limit of what the key, the checksum, the seal and LevelDB add to a chunk. */
const CHUNK_OVERHEAD = 128

/** The facts about a restored generation that the machine needs. */
export interface Restored {
  readonly compacted: number
  readonly revision: number
  readonly fingerprint: number | undefined
  readonly chunks: HistoryChunk[]
  readonly leases: LeaseTable
  readonly tally: Tally
}

export interface RestoreOptions extends Pick<RestoreChecks, 'takeRoom'> {
  /** The last log index in the snapshot. */
  readonly index: number
  readonly share: Share
  readonly signal: AbortSignal
}

type ItemLists = AsyncIterable<readonly EncodedKvItem[]>

/** Writes the items of a snapshot to the store as a new generation, beside the valid one. */
export async function restoreInto (tables: KvTables, lists: ItemLists, options: RestoreOptions): Promise<Restored> {
  let restored: Restored | undefined
  await tables.runs.fill(options, async writer => {
    restored = await writeItems(tables, writer, lists, options)
    return { ops: [], version: options.index }
  })
  return restored as Restored
}

async function writeItems (tables: KvTables, writer: RunWriter, lists: ItemLists, options: RestoreOptions): Promise<Restored> {
  const { share, signal, takeRoom } = options
  const [chunks, leases, tally] = [Array.of<HistoryChunk>(), new LeaseTable(), new Tally()]
  let head: Pick<Restored, 'compacted' | 'fingerprint' | 'revision'> = { compacted: 0, revision: 0, fingerprint: undefined }
  let [changes, changed] = [Array.of<Uint8Array>(), 0]
  let writing: Promise<void> | undefined
  // The next batch is gathered while the store writes one.
  const writeChanges = async (): Promise<void> => {
    const put = tables.putChanges(changes, chunks.at(-1)?.last ?? 0)
    chunks.push(...put.chunks)
    await writing
    await takeRoom?.(changed + put.ops.length * CHUNK_OVERHEAD)
    if (share.isOver) await share.turn()
    writing = tables.parts.store.batch(put.ops, { sync: true })
    // The error is thrown with the next batch, or at the end.
    writing.catch(() => {})
    ;[changes, changed] = [[], 0]
  }
  try {
    for await (const items of lists) {
      signal.throwIfAborted()
      if (share.isOver) await share.turn()
      for (const item of items) {
        if (item.type === 'row') {
          writer.add(segmentKey('row', item.key), [ROW_HEADS[item.numbers.length], item.numbers, item.value])
          tally.addRow(item.key, readU64(item.numbers, 0))
        } else if (item.type === 'record') {
          writer.add(segmentKey(item.table, item.key), [item.value])
          tally.add(item)
          if (item.table === 'lease') leases.add(leaseIdOf(item.key), decodeLease(item.value))
        } else if (item.type === 'segment') {
          writer.keep(await runInTurns(tally.addSegment(item.segment), share).catch((error: unknown) => { throw asMalformed(error) }))
        } else if (item.type === 'change') {
          changes.push(item.encoded)
          if ((changed += item.encoded.length) >= GATHERED_BYTES) await writeChanges()
        } else head = { compacted: item.compacted, revision: item.revision, fingerprint: item.fingerprint }
        if (writer.mustPause) await writer.pause()
      }
    }
    if (changes.length > 0) await writeChanges()
  } finally {
    // Also after an error, because the deletion of the generation must come after its last batch.
    await writing
  }
  return { ...head, chunks, leases, tally }
}

/** @throws MalformedFrameError if the restored cells are not those that the sender has counted */
export function checkTally ({ tally }: Restored, sent: TallyValue | undefined): void {
  if (tally.count === sent?.count && tally.sum === sent.sum) return
  throw new MalformedFrameError(`The ${tally.count} rows of a snapshot do not match the tally of its sender: send another one`)
}

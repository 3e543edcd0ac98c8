import { readAhead } from '../../base/async/read-ahead.js'
import { mayPauseAt } from '../../scheduling/steps.js'
import { readU64 } from '../../base/codec.js'
import { MalformedFrameError } from '../../errors.js'
import { joinRow } from '../rows/kv-rows.js'
import { LeaseTable } from '../rules/lease-table.js'
import { decodeLease, leaseIdOf } from '../rules/leases.js'
import { Tally } from '../rows/tally.js'
import type { RestoreChecks } from '../../machine/types.js'
import type { HistoryChunk } from '../history/history.js'
import type { TallyValue } from '../rows/tally.js'
import type { KvTables } from './kv-tables.js'
import type { EncodedKvItem } from './kv-snapshot.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { StoreOp } from '../../storage/index.js'

/** Limits of one batch that is written. */
const BATCH_ITEMS = 1000
const BATCH_BYTES = 1024 * 1024
/** Bytes of changes that are gathered into chunks. */
const GATHERED_BYTES = 256 * 1024
/** Upper limit of what the numbers, the checksum, the seal and LevelDB add to an item. */
const ITEM_OVERHEAD = 128

interface Batch { readonly ops: StoreOp[], readonly maxBytes: number }

/** The facts about a restored generation that the machine needs. */
export interface Restored {
  readonly compacted: number
  readonly revision: number
  readonly fingerprint: number | undefined
  readonly chunks: HistoryChunk[]
  readonly leases: LeaseTable
  readonly tally: Tally
}

/** Writes the items of a snapshot to the store as a new generation, beside the valid one. */
export async function restoreInto (
  tables: KvTables, share: Share, lists: AsyncIterable<readonly EncodedKvItem[]>, signal: AbortSignal,
  takeRoom?: RestoreChecks['takeRoom']
): Promise<Restored> {
  const chunks: HistoryChunk[] = []
  const leases = new LeaseTable()
  const tally = new Tally()
  let [compacted, revision] = [0, 0]
  let fingerprint: number | undefined
  let ops: StoreOp[] = []
  let bytes = 0
  let changes: Uint8Array[] = []
  let changed = 0
  const endChunk = (): void => {
    if (changes.length === 0) return
    const put = tables.putChanges(changes, chunks.at(-1)?.last ?? 0)
    ops.push(...put.ops)
    chunks.push(...put.chunks)
    bytes += changed
    changes = []
    changed = 0
  }
  const restore = (item: EncodedKvItem): void => {
    switch (item.type) {
      case 'head':
        compacted = item.compacted
        revision = item.revision
        fingerprint = item.fingerprint
        break
      case 'row':
        ops.push(tables.putEncodedRow(item.key, joinRow(item.key, item.numbers, item.value)))
        tally.addRow(item.key, readU64(item.numbers, 0))
        bytes += item.key.length + item.value.length
        break
      case 'record':
        ops.push(tables.put(item))
        tally.add(item)
        bytes += item.key.length + item.value.length
        if (item.table === 'lease') leases.add(leaseIdOf(item.key), decodeLease(item.value))
        break
      case 'change':
        changes.push(item.encoded)
        changed += item.encoded.length
        if (changed >= GATHERED_BYTES) endChunk()
    }
  }
  // Reading the value of an operation would seal it.
  const batch = (): Batch => ({ ops, maxBytes: ops.reduce((sum, { key }) => sum + key.length + ITEM_OVERHEAD, bytes) })
  async function * batches (): AsyncGenerator<Batch> {
    for await (const items of lists) {
      signal.throwIfAborted()
      let count = 0
      for (const item of items) {
        if (mayPauseAt(count++) && share.isOver) await share.turn()
        restore(item)
        if (ops.length < BATCH_ITEMS && bytes < BATCH_BYTES) continue
        yield batch()
        ops = []
        bytes = 0
      }
    }
    endChunk()
    yield batch()
  }
  // The next batch is encoded while the store writes one.
  for await (const next of readAhead(batches())) {
    await takeRoom?.(next.maxBytes)
    await tables.writeLarge(next.ops, async () => { if (share.isOver) await share.turn() })
  }
  return { compacted, revision, fingerprint, chunks, leases, tally }
}

/** @throws MalformedFrameError if the restored cells are not those that the sender has counted */
export function checkTally ({ tally }: Restored, sent: TallyValue | undefined): void {
  if (tally.count === sent?.count && tally.sum === sent.sum) return
  throw new MalformedFrameError(`The ${tally.count} rows of a snapshot do not match the tally of its sender: send another one`)
}

/** Writes the rows of the key-value machine as versions up to data format 6 did. */
import { concat, prefixRange } from '../../../src/base/bytes.js'
import { withChecksum, Writer } from '../../../src/base/codec.js'
import { CELL_TABLES, decodeRow, encodeRow, KvKeys, segmentKey } from '../../../src/kv/rows/kv-rows.js'
import { KvTables } from '../../../src/kv/store/kv-tables.js'
import { OldRows } from '../../../src/kv/store/old-rows.js'
import { UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { GENERATION_PARTS, GROUPS } from '../../../src/storage/keys.js'
import { plainVault } from '../../../src/storage/vault.js'
import { bytes, collect } from '../../storage/support.js'
import type { KvRow } from '../../../src/kv/commands/kv-types.js'
import type { KvMeta } from '../../../src/kv/rows/kv-rows.js'
import type { OrderedStore, SlotStorage, StoreOp } from '../../../src/storage/index.js'

export function encodeOldRow (row: KvRow): Uint8Array {
  const [head, value] = encodeRow(row)
  return withChecksum(row.modTime === undefined ? 2 : 5, row.key, concat(head.subarray(1), value))
}

export function encodeOldMeta ({ generation, applied, revision, compacted, contents }: Omit<KvMeta, 'hasOldRows'>): Uint8Array {
  const body = new Writer().u64(generation).u64(applied).u64(revision).u64(compacted)
  if (contents !== undefined) body.u64(contents.count).u32(contents.sum).u64(contents.lastChange)
  return withChecksum(contents === undefined ? 6 : 7, bytes('kv-meta'), body.finish())
}

/** Turns the segments of a slot that no machine has open into entries of the store. */
export async function toOldFormat (parts: SlotStorage, { isTallied = true } = {}): Promise<void> {
  const { store, vault, namespace, slot } = parts
  const [rows, keys] = [await store.segments.open(parts), new KvKeys(namespace, slot)]
  const first = new KvTables({ ...parts, rows: () => rows }, 0)
  const meta = await first.readMeta() as KvMeta
  const [tables, prefix] = [await first.open(meta), keys.generation(meta.generation)]
  const ops: StoreOp[] = [vault.put(keys.meta, encodeOldMeta({ ...meta, contents: isTallied ? meta.contents : undefined }))]
  for (const table of CELL_TABLES) {
    for (const { cell: { key, row, value } } of (await collect(tables.pages({ layers: [], share: UNLIMITED_SHARE }, table))).flat()) {
      const at = concat(prefix, segmentKey(table, key))
      ops.push(vault.put(at, row === undefined ? withChecksum(3, at, value as Uint8Array) : encodeOldRow(row)))
    }
  }
  await rows.release()
  await store.segments.deleteFiles(namespace, slot)
  const segments = await collect(store.range({ gte: concat(prefix, GENERATION_PARTS.pages), lt: prefixRange(prefix).lt }))
  await store.batch([...ops, ...segments.flat().map(([key]): StoreOp => ({ type: 'del', key }))], { sync: true })
}

/** Returns the old rows and records of all slots. */
export async function oldEntries (store: OrderedStore): Promise<Array<[Uint8Array, Uint8Array]>> {
  return (await collect(store.range(GROUPS))).flat().filter(([key]) => /\0data\/r.{4}[k-n]/s.test(Buffer.from(key).toString('latin1')))
}

/** Reads one stored row, as the migration does. */
export function decodeOldRow (key: Uint8Array, stored: Uint8Array): KvRow {
  const store = { getNow: () => stored } as unknown as OrderedStore
  const rows = new OldRows({ store, namespace: '/raft/old', slot: 0, vault: plainVault }, 1)
  return decodeRow(key, rows.get(segmentKey('row', key)) as Uint8Array)
}

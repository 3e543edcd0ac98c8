import { hasOldRows, migratedOldRows } from '../../storage/index.js'
import { CELL_TABLES, newRow } from '../rows/kv-rows.js'
import { StateCheck } from '../rows/state-check.js'
import { KvTables } from './kv-tables.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { SlotStorage } from '../../storage/index.js'
import type { KvMeta, NewMeta } from '../rows/kv-rows.js'

export interface MigrationOptions {
  readonly share: Share
  /** Called after each part. `total` is unknown for the oldest formats. The migration is given up if this throws. */
  readonly onProgress?: ((rows: number, total: number | undefined) => void) | undefined
}

/**
 * Moves the rows and records of a generation from LevelDB into segments, and returns its new state. The history stays where it is, because
 * its keys are numbers.
 *
 * One synced batch switches to the segments, and allows the erasure of the old rows. It is written only if all of them were read, and match
 * their tally. After a crash before it, the next call deletes the segments and begins again.
 *
 * @throws StoreCorruptError, DiskFullError
 */
export async function migrateRows (tables: KvTables, old: KvMeta, { share, onProgress }: MigrationOptions): Promise<KvMeta> {
  const { namespace, slot } = tables.parts
  const { revision, compacted, contents } = old
  const check = new StateCheck(namespace, { revision, compacted, lastChange: 0, tally: contents })
  const lastChange = contents?.lastChange ?? (await tables.chunkList()).findLast(({ last }) => last <= revision)?.last ?? 0
  const migrated = (): KvMeta & NewMeta => ({ ...old, hasOldRows: false, contents: { ...check.found.value, lastChange } })
  await tables.runs.fill({ share, takeRoom: async bytes => { await tables.runs.shelf.checkRoom(bytes) } }, async writer => {
    for (const table of CELL_TABLES) {
      for await (const cells of tables.pages({ layers: [], share }, table)) {
        check.cells(cells)
        for (const { cell } of cells) {
          const { key, value } = newRow(cell)
          writer.add(key, value)
          if (writer.mustPause) await writer.pause()
        }
        onProgress?.(check.found.count, contents?.count)
      }
    }
    check.end()
    return { ops: [...tables.putMeta(migrated(), undefined), migratedOldRows(namespace, slot)], version: old.applied }
  })
  return migrated()
}

/** Allows the erasure of old rows that had no record, and so no migration. Call it when the slot has a valid state in segments. */
export async function abandonOldRows ({ store, namespace, slot }: SlotStorage): Promise<void> {
  if (hasOldRows(store, namespace, slot)) await store.batch([migratedOldRows(namespace, slot)], { sync: true })
}

/** Migrates the rows of a slot that no machine has open, unless that is done. */
export async function migrateSlot (parts: SlotStorage, options: MigrationOptions): Promise<void> {
  const rows = await parts.store.segments.open(parts)
  try {
    const tables = new KvTables({ ...parts, rows: () => rows }, 0)
    const meta = await tables.readMeta()
    if (meta?.hasOldRows === true) await migrateRows(await tables.open(meta), meta, options)
  } finally {
    await rows.release()
  }
}

import { byteString, concat, prefixRange } from '../../../src/base/bytes.js'
import { decodeMeta, KvKeys } from '../../../src/kv/rows/kv-rows.js'
import type { SimDisk } from './sim-disk.js'
import type { Random } from '../random.js'
import type { StoreOp } from '../../../src/storage/index.js'

export const rowDamages = ['value changed', 'key changed', 'missing', 'older version'] as const
export type RowDamage = typeof rowDamages[number]

export interface RowChoice {
  readonly namespace: string
  readonly slot: number
  /** The key of the row. Default: any row, lease, session or chunk of the history. */
  readonly key?: string | undefined
}

/** Returns the operations that damage one row of the key-value store on a disk. Returns none if no row can have this damage. */
export function damageRow (disk: SimDisk, { namespace, slot, key }: RowChoice, damage: RowDamage, random: Random): StoreOp[] {
  const keys = new KvKeys(namespace, slot)
  const meta = disk.store.getNow(keys.meta)
  if (meta === undefined) return []
  const { generation } = decodeMeta(namespace, meta)
  const prefix = key === undefined ? keys.generation(generation) : concat(keys.table(generation, 'row'), Buffer.from(key))
  if (damage === 'older version') {
    // This includes rows that were deleted since.
    const older = disk.overwritten.filter(([at]) => byteString(at).startsWith(byteString(prefix)))
    return older.length === 0 ? [] : [put(...random.pick(older))]
  }
  const rows = disk.rows(prefixRange(prefix))
  if (rows.length === 0) return []
  const [at, value] = random.pick(rows)
  switch (damage) {
    case 'value changed': return [put(at, withFlippedBit(value, 0, random))]
    case 'key changed': return [{ type: 'del', key: at }, put(withFlippedBit(at, keys.all.gte.length, random), value)]
    case 'missing': return [{ type: 'del', key: at }]
  }
}

const put = (key: Uint8Array, value: Uint8Array): StoreOp => ({ type: 'put', key, value })

/** Returns a copy in which one bit differs, at the byte `from` or later. */
function withFlippedBit (bytes: Uint8Array, from: number, random: Random): Uint8Array {
  const copy = Uint8Array.from(bytes)
  copy[random.int(from, copy.length - 1)] ^= 1 << random.int(0, 7)
  return copy
}

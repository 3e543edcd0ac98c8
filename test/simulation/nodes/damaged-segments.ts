import { concat, equalBytes, prefixRange } from '../../../src/base/bytes.js'
import { GENERATION_PARTS, machinePrefix } from '../../../src/storage/index.js'
import { folderOf } from '../../../src/storage/segments/segment-files.js'
import { storedSegments } from './stored-segments.js'
import type { SimDisk } from './sim-disk.js'
import type { Slot } from './stored-segments.js'
import type { Random } from '../random.js'
import type { MemoryOrderedStore, StoreOp } from '../../../src/storage/index.js'

/** The kinds of damage that the tests apply to each place. `page` is a page of a small segment, and `record` is the list of runs. */
const HARMS = {
  page: ['flipped bit', 'missing', 'cut', 'key changed'],
  file: ['flipped bit', 'missing', 'cut'],
  record: ['flipped bit', 'missing', 'older version'],
  history: ['flipped bit', 'missing', 'key changed', 'older version']
} as const

type Place = keyof typeof HARMS
type Harm = typeof HARMS[Place][number]
export interface ByteDamage { readonly place: Place, readonly harm: Harm }

export const byteDamages: readonly ByteDamage[] = (Object.keys(HARMS) as Place[]).flatMap(place => HARMS[place].map(harm => ({ place, harm })))

/** Damages a store, whether it is open or not. */
export type Strike = (store: MemoryOrderedStore) => Promise<void>

/** Chooses the bytes of a key-value machine that get a damage. Undefined if the disk has none that can have it. */
export function damageBytes (disk: SimDisk, slot: Slot, { place, harm }: ByteDamage, random: Random): Strike | undefined {
  const stored = storedSegments(disk, slot)
  if (stored === undefined) return undefined
  const harmed = (bytes: Uint8Array): Uint8Array => harm === 'cut' ? bytes.slice(0, random.int(0, bytes.length - 1)) : withFlippedBit(bytes, 0, random)
  if (place === 'file') {
    if (stored.files.length === 0) return undefined
    const path = random.pick(stored.files)
    const bytes = harm === 'missing' ? undefined : harmed(disk.store.files.contents.get(path) as Uint8Array)
    return async ({ files }) => {
      await (bytes === undefined ? files.delete(path) : files.write(path, bytes))
      await files.sync(folderOf(path))
    }
  }
  const prefix = place === 'record' ? stored.record : concat(stored.prefix, GENERATION_PARTS[place === 'page' ? 'pages' : place])
  // The older versions include entries that were deleted since.
  const entries = place === 'page'
    ? stored.pages.map(key => [key, disk.store.getNow(key) as Uint8Array])
    : harm === 'older version' ? disk.overwritten.filter(([key]) => equalBytes(key.subarray(0, prefix.length), prefix)) : disk.rows(prefixRange(prefix))
  if (entries.length === 0) return undefined
  const [key, value] = random.pick(entries)
  const ops: StoreOp[] = []
  if (harm === 'missing' || harm === 'key changed') ops.push({ type: 'del', key })
  else ops.push({ type: 'put', key, value: harm === 'older version' ? value : harmed(value) })
  if (harm === 'key changed') ops.push({ type: 'put', key: withFlippedBit(key, machinePrefix(slot.namespace, slot.slot).length, random), value })
  return async store => { await store.batch(ops, { sync: true }) }
}

/** Returns a copy in which one bit differs, at the byte `from` or later. */
export function withFlippedBit (bytes: Uint8Array, from: number, random: Random): Uint8Array {
  const copy = Uint8Array.from(bytes)
  copy[random.int(from, copy.length - 1)] ^= 1 << random.int(0, 7)
  return copy
}

import type { ByteRange } from '../../base/bytes.js'
import type { RangeOptions, StoreOp } from '../types.js'

type StoreRow = [Uint8Array, Uint8Array]

/** A range whose entries are in memory. Undefined: they are being read. */
interface Preload extends ByteRange { entries: readonly StoreRow[] | undefined }

/**
 * Small ranges of a store that are in memory for a moment. To open a group takes six scans, of which most find nothing, and each costs
 * LevelDB a trip to another thread. With thousands of groups, that was a quarter of the time of a restart.
 *
 * A range is forgotten as soon as anything in it is written.
 */
export class Preloads {
  readonly #all = new Set<Preload>()

  /** Call this before the range is read. Returns a function that takes its entries, and one that forgets them. */
  begin ({ gte, lt }: ByteRange): { loaded: (entries: readonly StoreRow[]) => void, forget: () => void } {
    const preload: Preload = { gte, lt, entries: undefined }
    this.#all.add(preload)
    return { loaded: entries => { preload.entries = entries }, forget: () => { this.#all.delete(preload) } }
  }

  /** Returns the entries of a range as the store would, or undefined if they are not in memory. */
  find ({ gte, lt, reverse, limit }: RangeOptions): StoreRow[] | undefined {
    for (const { entries, gte: first, lt: end } of this.#all) {
      if (entries === undefined || Buffer.compare(first, gte) > 0 || Buffer.compare(lt, end) > 0) continue
      const found = entries.filter(([key]) => isIn(key, { gte, lt }))
      if (reverse === true) found.reverse()
      return found.slice(0, limit)
    }
    return undefined
  }

  /** Forgets the ranges that a write changes. */
  changed (ops: ReadonlyArray<Pick<StoreOp, 'key'>>): void {
    if (this.#all.size === 0) return
    for (const preload of this.#all) if (ops.some(({ key }) => isIn(key, preload))) this.#all.delete(preload)
  }
}

const isIn = (key: Uint8Array, { gte, lt }: ByteRange): boolean => Buffer.compare(key, gte) >= 0 && Buffer.compare(key, lt) < 0

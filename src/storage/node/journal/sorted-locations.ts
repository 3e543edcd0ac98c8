import { binarySearch } from '../../../base/binary-search.js'

/** How many removed entries may stay in front of the others before the arrays are copied. */
const MOST_REMOVED = 16

/**
 * A map from numbers to locations, in ascending order. It takes 16 bytes for each, less than half of a Map. It is made for logs, which grow
 * at the end, and are deleted from the beginning or the end. Changes in the middle are slow.
 */
export class SortedLocations {
  #keys: number[] = []
  #locations: number[] = []
  /** Number of entries at the beginning that are removed. */
  #removed = 0

  constructor (locations: ReadonlyMap<number, number> = new Map()) {
    for (const key of [...locations.keys()].sort((a, b) => a - b)) {
      this.#keys.push(key)
      this.#locations.push(locations.get(key) as number)
    }
  }

  get size (): number { return this.#keys.length - this.#removed }

  get (key: number): number | undefined {
    const at = this.#find(key)
    return this.#keys[at] === key ? this.#locations[at] : undefined
  }

  /** Returns the location that the key had before. */
  set (key: number, location: number): number | undefined {
    const at = this.#find(key)
    if (this.#keys[at] === key) {
      const before = this.#locations[at]
      this.#locations[at] = location
      return before
    }
    if (at === this.#keys.length) {
      this.#keys.push(key)
      this.#locations.push(location)
    } else {
      this.#keys.splice(at, 0, key)
      this.#locations.splice(at, 0, location)
    }
    return undefined
  }

  /** Returns the location that the key had. */
  delete (key: number): number | undefined {
    const at = this.#find(key)
    if (this.#keys[at] !== key) return undefined
    const before = this.#locations[at]
    if (at === this.#removed) this.#removeFirst()
    else {
      this.#keys.splice(at, 1)
      this.#locations.splice(at, 1)
    }
    return before
  }

  /** Returns the keys from `from` on, in order, and at most `limit`. */
  keysFrom (from: number, limit: number): number[] {
    const at = this.#find(from)
    return this.#keys.slice(at, at + limit)
  }

  #removeFirst (): void {
    this.#removed++
    if (this.#removed < MOST_REMOVED || this.#removed < this.#keys.length / 2) return
    this.#keys = this.#keys.slice(this.#removed)
    this.#locations = this.#locations.slice(this.#removed)
    this.#removed = 0
  }

  /** Returns the position of the first key that is at least `key`. */
  #find (key: number): number {
    const low = this.#removed
    const high = this.#keys.length
    // Most calls are for the newest entry, or a newer one.
    if (high > low && this.#keys[high - 1] <= key) return this.#keys[high - 1] === key ? high - 1 : high
    return binarySearch(low, high, at => this.#keys[at] < key)
  }
}

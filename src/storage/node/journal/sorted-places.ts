/** How many removed entries may stay in front of the others before the arrays are copied. */
const MOST_REMOVED = 16

/**
 * A map from numbers to places, in ascending order. It takes 16 bytes for each, less than half of a Map. It is made for logs, which grow at
 * the end, and are deleted from the beginning or the end. Changes in the middle are slow.
 */
export class SortedPlaces {
  #keys: number[] = []
  #places: number[] = []
  /** Number of entries at the beginning that are removed. */
  #removed = 0

  constructor (places: ReadonlyMap<number, number> = new Map()) {
    for (const key of [...places.keys()].sort((a, b) => a - b)) {
      this.#keys.push(key)
      this.#places.push(places.get(key) as number)
    }
  }

  get size (): number { return this.#keys.length - this.#removed }

  get (key: number): number | undefined {
    const at = this.#find(key)
    return this.#keys[at] === key ? this.#places[at] : undefined
  }

  /** Returns the place that the key had before. */
  set (key: number, place: number): number | undefined {
    const at = this.#find(key)
    if (this.#keys[at] === key) {
      const before = this.#places[at]
      this.#places[at] = place
      return before
    }
    if (at === this.#keys.length) {
      this.#keys.push(key)
      this.#places.push(place)
    } else {
      this.#keys.splice(at, 0, key)
      this.#places.splice(at, 0, place)
    }
    return undefined
  }

  /** Returns the place that the key had. */
  delete (key: number): number | undefined {
    const at = this.#find(key)
    if (this.#keys[at] !== key) return undefined
    const before = this.#places[at]
    if (at === this.#removed) this.#removeFirst()
    else {
      this.#keys.splice(at, 1)
      this.#places.splice(at, 1)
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
    this.#places = this.#places.slice(this.#removed)
    this.#removed = 0
  }

  /** Returns the position of the first key that is at least `key`. */
  #find (key: number): number {
    let low = this.#removed
    let high = this.#keys.length
    // Most calls are for the newest entry, or a newer one.
    if (high > low && this.#keys[high - 1] <= key) return this.#keys[high - 1] === key ? high - 1 : high
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#keys[middle] < key) low = middle + 1
      else high = middle
    }
    return low
  }
}

/**
 * A Map that is nearly always empty. An empty Map takes 180 bytes, this takes 20, and a node may have dozens of them for each of thousands
 * of namespaces. Entries that are added while it is iterated over may be left out.
 */
export class LazyMap<K, V> {
  #map: Map<K, V> | undefined

  get size (): number { return this.#map?.size ?? 0 }

  get (key: K): V | undefined { return this.#map?.get(key) }
  has (key: K): boolean { return this.#map?.has(key) ?? false }

  set (key: K, value: V): this {
    this.#map ??= new Map()
    this.#map.set(key, value)
    return this
  }

  delete (key: K): boolean {
    const isDeleted = this.#map?.delete(key) ?? false
    if (this.#map?.size === 0) this.#map = undefined
    return isDeleted
  }

  clear (): void { this.#map = undefined }

  keys (): IterableIterator<K> { return (this.#map ?? NOTHING as Map<K, V>).keys() }
  values (): IterableIterator<V> { return (this.#map ?? NOTHING as Map<K, V>).values() }
  entries (): IterableIterator<[K, V]> { return (this.#map ?? NOTHING as Map<K, V>).entries() }
  [Symbol.iterator] (): IterableIterator<[K, V]> { return this.entries() }
}

/** A Set that is nearly always empty; see {@link LazyMap}. */
export class LazySet<T> {
  #set: Set<T> | undefined

  get size (): number { return this.#set?.size ?? 0 }

  has (value: T): boolean { return this.#set?.has(value) ?? false }

  add (value: T): this {
    this.#set ??= new Set()
    this.#set.add(value)
    return this
  }

  delete (value: T): boolean {
    const isDeleted = this.#set?.delete(value) ?? false
    if (this.#set?.size === 0) this.#set = undefined
    return isDeleted
  }

  clear (): void { this.#set = undefined }

  [Symbol.iterator] (): IterableIterator<T> { return (this.#set ?? NOBODY as Set<T>)[Symbol.iterator]() }
}

const NOTHING: ReadonlyMap<unknown, unknown> = new Map()
const NOBODY: ReadonlySet<unknown> = new Set()

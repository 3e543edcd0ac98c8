import { binarySearch } from '../base/binary-search.js'
import { Fifo } from '../base/async/fifo.js'
import { LazyMap } from '../base/memory/lazy-collections.js'
import type { SharedLimit } from './shared-limit.js'

interface Queued<T> { readonly item: T, readonly bytes: number }

/** The items of one key. It exists only while it has some. */
interface Flow<K, T> {
  readonly key: K
  readonly items: Fifo<Queued<T>>
  bytes: number
  /** The virtual time at which the first item would be complete, if all keys were served at once and equally. */
  due: number
}

/**
 * A queue in which keys, usually namespaces, take turns by bytes. Keys with a backlog get equal numbers of bytes, and a small item of
 * another key passes their large ones. The items of one key keep their order and stay whole. Idleness earns no credit.
 *
 * This is weighted fair queueing with equal weights. Its virtual time is the number of bytes that each key with a backlog has got.
 */
export class FairQueue<K, T> {
  readonly #flows = new LazyMap<K, Flow<K, T>>()
  /** Sorted by `due`, and then by arrival. */
  #order: Array<Flow<K, T>> = []
  #time = 0
  #length = 0
  #bytes = 0

  /** @param limit - counts the queued bytes of each key. Ask it before a `push` */
  constructor (private readonly limit?: SharedLimit<K>) {}

  get length (): number { return this.#length }
  get bytes (): number { return this.#bytes }

  /** Size of the next item. 0 if there is none. */
  get nextBytes (): number { return this.#order.at(0)?.items.first?.bytes ?? 0 }

  has (key: K): boolean { return this.#flows.has(key) }
  bytesOf (key: K): number { return this.#flows.get(key)?.bytes ?? 0 }

  /** `bytes` must include a fixed cost for the item, or empty items would never use up a turn. */
  push (key: K, item: T, bytes: number): void {
    let flow = this.#flows.get(key)
    if (flow === undefined) {
      flow = { key, items: new Fifo(), bytes: 0, due: this.#time + bytes }
      this.#flows.set(key, flow)
      this.#insert(flow)
    }
    flow.items.push({ item, bytes })
    flow.bytes += bytes
    this.#length++
    this.#bytes += bytes
    this.limit?.add(key, bytes)
  }

  /** Removes and returns the next items, as many as fit in the limits. The first one always fits. */
  take (maxBytes: number, maxItems = Infinity): T[] {
    const taken: T[] = []
    let room = maxBytes
    while (this.#length > 0 && taken.length < maxItems) {
      const flow = this.#order[0]
      const { item, bytes } = flow.items.first as Queued<T>
      if (bytes > room && taken.length > 0) break
      room -= bytes
      taken.push(item)
      this.#serve(flow, bytes)
    }
    return taken
  }

  /** Removes and returns the items of a key, in order. With `matches`, only those that match. */
  remove (key: K, matches: (item: T) => boolean = () => true): T[] {
    const flow = this.#flows.get(key)
    if (flow === undefined) return []
    const firstBytes = (flow.items.first as Queued<T>).bytes
    const removed: T[] = []
    for (const queued of flow.items.drain()) {
      if (!matches(queued.item)) {
        flow.items.push(queued)
        continue
      }
      removed.push(queued.item)
      this.#subtract(flow, queued.bytes)
    }
    flow.due -= firstBytes
    this.#requeue(flow, this.#order.indexOf(flow))
    return removed
  }

  /** Removes one item. It is fast for the oldest ones of a key, which are the first to time out. */
  delete (key: K, item: T): void {
    const flow = this.#flows.get(key)
    const first = flow?.items.first
    const queued = flow?.items.remove(other => other.item === item)
    if (flow === undefined || queued === undefined) return
    this.#subtract(flow, queued.bytes)
    if (queued !== first) return
    flow.due -= queued.bytes
    this.#requeue(flow, this.#order.indexOf(flow))
  }

  /** Removes and returns all items, key by key. */
  drain (): T[] {
    const items = this.#order.flatMap(flow => flow.items.drain().map(({ item }) => item))
    for (const { key, bytes } of this.#order) this.limit?.remove(key, bytes)
    this.#flows.clear()
    this.#order = []
    this.#time = this.#length = this.#bytes = 0
    return items
  }

  /** Removes the first item of the first flow, and advances the time. */
  #serve (flow: Flow<K, T>, bytes: number): void {
    flow.items.shift()
    this.#subtract(flow, bytes)
    // The bounds keep the time from drifting away from the flows, which would favour either new keys or old ones.
    this.#time = Math.min(Math.max(this.#time + bytes / this.#order.length, flow.due - bytes), flow.due)
    this.#requeue(flow, 0)
  }

  #subtract (flow: Flow<K, T>, bytes: number): void {
    flow.bytes -= bytes
    this.#length--
    this.#bytes -= bytes
    this.limit?.remove(flow.key, bytes)
  }

  /** Moves the flow at position `at` to the place of its new first item, which begins at `due`. Forgets an empty flow. */
  #requeue (flow: Flow<K, T>, at: number): void {
    const next = flow.items.first
    if (next !== undefined) flow.due += next.bytes
    if (next !== undefined && this.#order.length === 1) return
    if (at === 0) this.#order.shift()
    else this.#order.splice(at, 1)
    if (next !== undefined) this.#insert(flow)
    else this.#flows.delete(flow.key)
    if (this.#length === 0) this.#time = 0
  }

  #insert (flow: Flow<K, T>): void {
    const order = this.#order
    if (order.length === 0 || order[order.length - 1].due <= flow.due) order.push(flow)
    else order.splice(binarySearch(0, order.length, at => order[at].due <= flow.due), 0, flow)
  }
}

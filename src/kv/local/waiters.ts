import { lowerBound } from '../../base/binary-search.js'
import { inSpan } from '../history/history.js'
import { keyOf } from '../history/kv-change.js'
import { byteString } from '../../base/bytes.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import type { KeySpan } from '../../machine/types.js'
import type { KvChange } from '../commands/kv-types.js'

export interface Waiter {
  readonly wake: () => void
  /** Revision of the first change in its span. 0 if a snapshot has replaced the whole state. */
  first: number | undefined
  /** The first revision that the waiter's client has not seen. */
  readonly position: number
}

/** Keys are strings with one character for each byte. These compare fast, and in the order of the bytes. */
interface Range { readonly span: KeySpan, readonly from: string, readonly to: string | undefined }

/** Up to this number of ranges, each is compared with all changed keys. With more, it is faster to sort the keys first. */
const FEW = 4

/**
 * Waits for changes, each within a span of keys.
 *
 * The waits are looked up by the changed keys. Comparing thousands of waits with hundreds of keys would take so long that heartbeats are
 * late.
 */
export class Waiters {
  readonly #byKey = new LazyMap<string, Set<Waiter>>()
  readonly #ranged = new LazyMap<Waiter, Range>()
  /** The waiters for ranges by the prefix that all their keys have, and these by its length. */
  readonly #byPrefix = new LazyMap<number, Map<string, Set<Waiter>>>()
  #size = 0

  get size (): number { return this.#size }

  /** Returns a function that removes the waiter. */
  add (waiter: Waiter, span: KeySpan): () => void {
    const [from, to] = [byteString(span.from), span.to === undefined ? undefined : byteString(span.to)]
    const stop = to === `${from}\0` ? this.#addToKey(waiter, from) : this.#addRanged(waiter, { span, from, to })
    this.#size++
    let over = false
    return () => {
      if (over) return
      over = true
      this.#size--
      stop()
    }
  }

  changed (changes: readonly KvChange[]): void {
    if (this.#size === 0) return
    // On most leaders, only the cron scheduler waits.
    if (this.#byKey.size === 0 && this.#ranged.size <= FEW) {
      for (const [waiter, { span }] of this.#ranged) {
        const revision = waiter.first === undefined ? firstWithin(changes, span) : undefined
        if (revision !== undefined) notify(waiter, revision)
      }
      return
    }
    const revisions = firstRevisions(changes)
    if (this.#byKey.size > 0) {
      for (const [key, revision] of revisions) for (const waiter of this.#byKey.get(key) ?? []) notify(waiter, revision)
    }
    if (this.#ranged.size === 0) return
    let sorted: SortedRevisions | undefined
    for (const waiter of this.#candidates(revisions)) {
      const range = this.#ranged.get(waiter)
      if (range === undefined || waiter.first !== undefined) continue
      sorted ??= new SortedRevisions(revisions, changes[0].revision)
      const revision = sorted.firstWithin(range)
      if (revision !== undefined) notify(waiter, revision)
    }
  }

  /** A snapshot has replaced the whole state. */
  replaced (): void {
    for (const waiter of this.#all()) {
      waiter.first = 0
      waiter.wake()
    }
  }

  /** Wakes the waiters up to a position, although nothing has changed. Default: all. */
  wake (upTo = Infinity): void { for (const waiter of this.#all()) if (waiter.position <= upTo) waiter.wake() }

  * #all (): Generator<Waiter> { for (const waiters of [this.#ranged, ...this.#byKey.values()]) yield * waiters.keys() }

  /** Returns the waiters whose ranges may contain one of the keys. */
  #candidates (changed: ReadonlyMap<string, number>): Iterable<Waiter> {
    if (changed.size * this.#byPrefix.size >= this.#ranged.size) return this.#ranged.keys()
    const found = new Set<Set<Waiter> | undefined>()
    for (const [length, prefixes] of this.#byPrefix) for (const key of changed.keys()) found.add(prefixes.get(key.slice(0, length)))
    return [...found].flatMap(waiters => [...waiters ?? []])
  }

  #addToKey (waiter: Waiter, key: string): () => void {
    const waiters = this.#byKey.get(key) ?? new Set()
    this.#byKey.set(key, waiters.add(waiter))
    return () => {
      waiters.delete(waiter)
      if (waiters.size === 0 && this.#byKey.get(key) === waiters) this.#byKey.delete(key)
    }
  }

  #addRanged (waiter: Waiter, range: Range): () => void {
    this.#ranged.set(waiter, range)
    const prefix = commonPrefix(range)
    const prefixes = this.#byPrefix.get(prefix.length) ?? new Map<string, Set<Waiter>>()
    const waiters = prefixes.get(prefix) ?? new Set()
    this.#byPrefix.set(prefix.length, prefixes.set(prefix, waiters.add(waiter)))
    return () => {
      this.#ranged.delete(waiter)
      waiters.delete(waiter)
      if (waiters.size === 0) prefixes.delete(prefix)
      if (prefixes.size === 0) this.#byPrefix.delete(prefix.length)
    }
  }
}

/** Returns a prefix of all keys in a range. */
function commonPrefix ({ from, to = '' }: Range): string {
  let length = 0
  while (length < from.length && from[length] === to[length]) length++
  // All keys from "ab" to before "ac" begin with "ab".
  const isNext = to.length === length + 1 && to.charCodeAt(length) === from.charCodeAt(length) + 1
  return from.slice(0, isNext ? length + 1 : length)
}

function notify (waiter: Waiter, revision: number): void {
  waiter.first ??= revision
  waiter.wake()
}

/** Returns the revision of the first change in a span. */
function firstWithin (changes: readonly KvChange[], span: KeySpan): number | undefined {
  return changes.find(({ events }) => events.some(event => inSpan(event, span)))?.revision
}

/** Returns the revision at which each key was changed first. */
function firstRevisions (changes: readonly KvChange[]): Map<string, number> {
  const found = new Map<string, number>()
  for (const { revision, events } of changes) {
    for (const event of events) {
      const key = byteString(keyOf(event))
      if (!found.has(key)) found.set(key, revision)
    }
  }
  return found
}

/** The first revisions in the order of their keys, to search them by range. */
class SortedRevisions {
  readonly #keys: readonly string[]
  readonly #revisions: readonly number[]

  constructor (revisions: ReadonlyMap<string, number>, private readonly earliest: number) {
    this.#keys = [...revisions.keys()].sort()
    this.#revisions = this.#keys.map(key => revisions.get(key) as number)
  }

  firstWithin ({ from, to }: Range): number | undefined {
    const end = to === undefined ? this.#keys.length : lowerBound(this.#keys, to)
    let first: number | undefined
    for (let i = lowerBound(this.#keys, from); i < end && first !== this.earliest; i++) {
      if (first === undefined || this.#revisions[i] < first) first = this.#revisions[i]
    }
    return first
  }
}

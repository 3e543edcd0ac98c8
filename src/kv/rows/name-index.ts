import { fromByteString, prefixEnd } from '../../base/bytes.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import { cellName } from './overlay.js'
import { SortedNames } from './sorted-names.js'
import type { TableSpan } from './overlay.js'

/** Maximum number of names in all regions together. */
export const MAX_INDEXED_NAMES = 4_096
/** Maximum number of regions. A program can invent any number of them. */
const MAX_REGIONS = 32
/** Estimated bytes of a name in memory. */
const NAME_BYTES = 96

const ATTACHED = cellName('attached', new Uint8Array(0))

/** A part of a table. The names of all its cells begin with `prefix`. */
export interface Region extends TableSpan { readonly prefix: string }

/**
 * Keeps the names of all cells of some small regions, so that a command can read a range there without a scan of the store. A region is the
 * rows of one kind of recipe, such as `\0lock/`, or the table of attached keys. Each lock reads a range in both.
 *
 * It is only a cache: a range that it cannot answer is read from the store.
 */
export class NameIndex {
  /** By prefix. For a region that was too large: the number of reads until it is tried again. */
  readonly #regions = new LazyMap<string, SortedNames | number>()
  #size = 0

  /** Estimated size in memory. */
  get bytes (): number { return this.#size * NAME_BYTES }

  /** Number of names that can still be added. */
  get room (): number { return MAX_INDEXED_NAMES - this.#size }

  /** Returns the keys of the first `limit` cells of a span, or undefined if they are not known. */
  keys (span: TableSpan, limit: number, reverse = false): Uint8Array[] | undefined {
    const prefix = this.#regions.size === 0 ? undefined : regionOf(span)?.prefix
    const names = prefix === undefined ? undefined : this.#regions.get(prefix)
    if (!(names instanceof SortedNames) || span.to === undefined) return undefined
    const skipped = span.table === 'row' ? 0 : ATTACHED.length
    const keys: Uint8Array[] = []
    for (const name of names.between(cellName(span.table, span.from), cellName(span.table, span.to), reverse)) {
      if (keys.length >= limit) break
      keys.push(fromByteString(name.slice(skipped)))
    }
    return keys
  }

  /** Notes that a span is read from the store. Returns its region if that should be loaded now. */
  missed (span: TableSpan): Region | undefined {
    const region = regionOf(span)
    if (region === undefined) return undefined
    const known = this.#regions.get(region.prefix)
    if (known === undefined) return this.#regions.size < MAX_REGIONS ? region : undefined
    if (typeof known !== 'number') return undefined
    this.#regions.set(region.prefix, known - 1)
    return known > 0 ? undefined : region
  }

  /** Adds a region with all its names. `names` is undefined if it has too many. */
  loaded ({ prefix }: Region, names: readonly string[] | undefined): void {
    // With this pause, the attempts cost about one row for each read.
    this.#regions.set(prefix, names === undefined ? MAX_INDEXED_NAMES : new SortedNames(names))
    this.#size += names?.length ?? 0
  }

  /** Notes that a cell was created, or deleted. */
  changed (name: string, exists: boolean): void {
    const prefix = this.#regions.size === 0 ? undefined : prefixOf(name)
    const names = prefix === undefined ? undefined : this.#regions.get(prefix)
    if (prefix === undefined || !(names instanceof SortedNames)) return
    if (exists) names.add(name)
    else names.delete(name)
    this.#size += exists ? 1 : -1
    if (this.#size > MAX_INDEXED_NAMES) this.#dropLargest()
  }

  clear (): void {
    this.#regions.clear()
    this.#size = 0
  }

  #dropLargest (): void {
    let largest = { prefix: '', size: 0 }
    for (const [prefix, names] of this.#regions) {
      if (names instanceof SortedNames && names.size > largest.size) largest = { prefix, size: names.size }
    }
    this.#regions.set(largest.prefix, MAX_INDEXED_NAMES)
    this.#size -= largest.size
  }
}

/** Returns the prefix of the region that a cell belongs to, if there is one. */
function prefixOf (name: string): string | undefined {
  if (name.charCodeAt(0) !== 0) return name.startsWith(ATTACHED) ? ATTACHED : undefined
  const slash = name.indexOf('/')
  return slash === -1 ? undefined : name.slice(0, slash + 1)
}

/** Returns the region that contains a whole span, if there is one. */
function regionOf ({ table, from, to }: TableSpan): Region | undefined {
  const prefix = prefixOf(cellName(table, from))
  if (prefix === undefined || to === undefined || !cellName(table, to).startsWith(prefix)) return undefined
  if (table !== 'row') return { prefix, table, from: new Uint8Array(0) }
  const first = fromByteString(prefix)
  return { prefix, table, from: first, to: prefixEnd(first) }
}

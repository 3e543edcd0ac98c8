import { Arena } from '../../base/memory/arena.js'
import { hasValue, MAX_PACKED_VALUE, packRow, unpackMetadata, unpackRow } from './packed-row.js'
import type { KvRow } from '../commands/kv-types.js'

/** Maximum number of rows in each of the two halves. */
const HALF_ROWS = 16_384
/** Size at which a half is full, in bytes. With its last row, it stays below 4 MiB. */
const HALF_BYTES = 4 * 1024 * 1024 - 2 * MAX_PACKED_VALUE
/** Estimated bytes of a row's name and its entry in a Map. */
const ROW_OVERHEAD = 80
/** The offset of a row that the store does not have. */
const ABSENT = -1

/** A row that is known without a read from the store. `row` is undefined if the key does not exist. */
export interface KnownRow { readonly row?: KvRow | undefined }

interface Half { readonly offsets: Map<string, number>, readonly arena: Arena }

const sizeOf = (half?: Half): number => half === undefined ? 0 : half.arena.bytes.length + half.offsets.size * ROW_OVERHEAD

/**
 * Caches stored rows. A row that was read is kept whole. For a row that was written, only the metadata is kept, which is all that the next
 * put needs.
 *
 * When the newer half is full, the older half is dropped.
 */
export class RowCache {
  #young: Half | undefined
  #old: Half | undefined

  /** Estimated size in memory. */
  get bytes (): number { return sizeOf(this.#young) + sizeOf(this.#old) }

  /** Returns a row without its key and value, or undefined if it is not cached. */
  metadata (name: string): KnownRow | undefined {
    const young = this.#young?.offsets.get(name)
    const at = young ?? this.#old?.offsets.get(name)
    if (at === undefined) return undefined
    const { arena } = (young === undefined ? this.#old : this.#young) as Half
    return { row: at === ABSENT ? undefined : unpackMetadata(arena, at) }
  }

  /** Returns a whole row, or undefined if it is not cached. */
  whole (name: string, key: Uint8Array): KnownRow | undefined {
    const young = this.#young?.offsets.get(name)
    const at = young ?? this.#old?.offsets.get(name)
    if (at === undefined) return undefined
    const { arena } = (young === undefined ? this.#old : this.#young) as Half
    if (at !== ABSENT && !hasValue(arena, at)) return undefined
    const row = at === ABSENT ? undefined : unpackRow(arena, at, key)
    if (young === undefined) this.read(name, row)
    return { row }
  }

  /** Keeps the metadata of a row that was written, or the fact that it was deleted. */
  written (name: string, row: KvRow | undefined): void { this.#set(name, row, undefined) }

  /** Keeps a row that was read from the store. */
  read (name: string, row: KvRow | undefined): void {
    if (row === undefined || row.value.length <= MAX_PACKED_VALUE) this.#set(name, row, row?.value)
  }

  clear (): void { this.#young = this.#old = undefined }

  #set (name: string, row: KvRow | undefined, value: Uint8Array | undefined): void {
    const young = this.#young ??= { offsets: new Map<string, number>(), arena: new Arena() }
    const { offsets, arena } = young
    const previous = offsets.get(name)
    const at = row === undefined ? ABSENT : packRow(arena, row, value, previous === ABSENT ? undefined : previous)
    if (at !== previous) offsets.set(name, at)
    if (offsets.size < HALF_ROWS && arena.used < HALF_BYTES) return
    this.#young = this.#old
    this.#young?.offsets.clear()
    this.#young?.arena.clear()
    this.#old = young
  }
}

import type { NamedCell, TableSpan } from './overlay.js'

/** Size of a filter. With a million keys, it answers all but one or two of 1,000 lookups of new keys. */
export const FILTER_BYTES = 2 * 1024 * 1024
/** Minimum number of cells, and of reads that find nothing, before a filter is built. */
export const MIN_FILTERED = 16_384
/** Maximum number of cells for which a filter is built. With more, it would let too many lookups through. */
export const MAX_FILTERED = 2_000_000
/** Maximum average size of a row's key and value, in bytes. A scan of larger rows is given up. */
export const MAX_ROW_BYTES = 1_024

/** A key has one bit in each word of one block, so a lookup touches one line of the CPU's cache. */
const BLOCK_WORDS = 8
const BLOCKS = FILTER_BYTES / Int32Array.BYTES_PER_ELEMENT / BLOCK_WORDS
/** The rows of queues and of the clock begin with the byte 0, and are left out. */
const FILTERED_ROWS: TableSpan = { table: 'row', from: Uint8Array.of(1) }
const isFiltered = (name: string): boolean => name.charCodeAt(0) > 0

/** The state that a filter is built from. */
export interface FilteredState {
  /** Returns the number of cells in all tables. */
  readonly count: () => number
  /** Reads the stored cells of a span in the background, until `visit` returns false. Calls `onComplete` if it has visited all. */
  readonly scan: (span: TableSpan, visit: (cell: NamedCell) => boolean, onComplete: () => void) => void
}

/**
 * A Bloom filter of the stored rows. It knows most rows that the store lacks, in whatever order a program creates them.
 *
 * LevelDB has such filters too. But it merges a file into the next level when about a hundred reads have passed it, even if they have
 * found nothing. So looking up each new key makes it rewrite its files again and again.
 *
 * The filter is built by a scan, when enough reads have found nothing to pay for that. It cannot forget deleted rows. If these become too
 * many, reads find nothing again, and the filter is built anew.
 */
export class StoredFilter {
  #words: Int32Array | undefined
  /** Whether the scan has added all rows. */
  #isComplete = false
  /** Number of reads that have found nothing since the last scan began. */
  #misses = 0
  /** Each scan waits for twice as many misses as the last, so that a load which gains nothing from the filter soon pays nothing. */
  #backOff = 1

  constructor (private readonly state: FilteredState) {}

  /** Size in memory. */
  get bytes (): number { return this.#words?.byteLength ?? 0 }

  /** Returns whether the store certainly lacks a row. The answer ignores a write that is still running. */
  lacks (name: string): boolean { return this.#words !== undefined && this.#isComplete && isFiltered(name) && !mayHave(this.#words, name) }

  /** Notes that a read of the store has not found a row. */
  missed (name: string): void {
    if (!isFiltered(name) || ++this.#misses < MIN_FILTERED) return
    const count = this.state.count()
    if (this.#misses < this.#backOff * Math.max(MIN_FILTERED, count / 2)) return
    this.#drop()
    if (count >= MIN_FILTERED && count <= MAX_FILTERED) this.#build(count * MAX_ROW_BYTES)
  }

  /** Notes that a write has stored a row. It counts during the scan too, which does not see later writes. */
  stored (name: string): void { if (this.#words !== undefined && isFiltered(name)) add(this.#words, name) }

  /** Drops the filter, and ends a running scan. */
  clear (): void {
    this.#drop()
    this.#backOff = 1
  }

  #drop (): void {
    this.#words = undefined
    this.#isComplete = false
    this.#misses = 0
  }

  #build (maxBytes: number): void {
    const words = this.#words = new Int32Array(BLOCKS * BLOCK_WORDS)
    this.#backOff *= 2
    let bytes = 0
    const visit = ({ name, cell }: NamedCell): boolean => {
      add(words, name)
      bytes += name.length + (cell.row?.value.length ?? 0)
      if (this.#words === words && bytes > maxBytes) this.#drop()
      return this.#words === words
    }
    this.state.scan(FILTERED_ROWS, visit, () => { if (this.#words === words) this.#isComplete = true })
  }
}

function add (words: Int32Array, name: string): void {
  let hash = hashOf(name)
  const block = blockOf(hash)
  for (let i = block; i < block + BLOCK_WORDS; i++) {
    hash = nextHash(hash)
    words[i] |= bitOf(hash)
  }
}

function mayHave (words: Int32Array, name: string): boolean {
  let hash = hashOf(name)
  const block = blockOf(hash)
  for (let i = block; i < block + BLOCK_WORDS; i++) {
    hash = nextHash(hash)
    if ((words[i] & bitOf(hash)) === 0) return false
  }
  return true
}

/** FNV-1a. */
function hashOf (name: string): number {
  let hash = 0x811c9dc5
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x01000193)
  return nextHash(hash)
}

const nextHash = (hash: number): number => Math.imul(hash ^ (hash >>> 15), 0x9e3779b1)
const blockOf = (hash: number): number => (hash >>> 8) % BLOCKS * BLOCK_WORDS
const bitOf = (hash: number): number => 1 << (hash >>> 27)

import { byteString, fromByteString, prefixEnd } from '../../base/bytes.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import { QUEUE_ROWS } from '../rules/queue-rows.js'
import { cellName } from './overlay.js'
import type { Cell, TableSpan } from './overlay.js'
import type { StoredFilter } from './stored-filter.js'

/** Number of reads that find nothing in a series, before its bound is looked up. An idle queue never gets one. */
export const MISSES_BEFORE_LOOKUP = 256
/** The same for a series that has a bound. That may be too high, because deletions do not lower it. */
export const MISSES_BEFORE_RENEWAL = 16_384
/** Maximum number of series. A program can invent any number of queues. */
export const MAX_SERIES = 1_024
/** Estimated bytes of a series in memory. */
const SERIES_BYTES = 256

const QUEUES = byteString(QUEUE_ROWS)
const NOTHING = new Uint8Array(0)

interface Series {
  /** No stored cell has a greater name. Undefined until the first lookup has ended. */
  bound: string | undefined
  /** The greatest name that was stored since the last lookup began. */
  stored: string
  missesLeft: number
}

/** Looks for the last cell of a span in the store. Calls `found` with its key, or with undefined if the span is empty. */
export type LookUp = (span: TableSpan, found: (key: Uint8Array | undefined) => void) => void

/**
 * Knows which cells the store cannot have, so that a command need not ask for them.
 *
 * Items, leases and attached keys get rising numbers. So nearly every cell that a job creates comes after all stored cells of its series,
 * which is a table of records, or the rows of one queue with one tag. One name for each series is enough, however long a queue is.
 * The keys of a program often rise too, as in an import of sorted data. Those with the same first byte are a series.
 *
 * A bound comes from the store, and not from the counters of a queue, because a program can write any row directly. Rows that come
 * in another order are left to a filter.
 */
export class StoredBounds {
  readonly #series = new LazyMap<string, Series>()
  #isLookingUp = false

  constructor (private readonly lookUp: LookUp, private readonly filter: StoredFilter) {}

  /** Estimated size in memory. */
  get bytes (): number { return this.#series.size * SERIES_BYTES + this.filter.bytes }

  /** Returns whether the store certainly lacks a cell. The answer ignores a write that is still running. */
  lacks (name: string, table: Cell['table']): boolean {
    const id = seriesOf(name, table)
    const bound = id === undefined ? undefined : this.#series.get(id)?.bound
    return (bound !== undefined && name > bound) || (table === 'row' && this.filter.lacks(name))
  }

  /** Notes that a read of the store has found nothing. */
  missed (name: string, table: Cell['table']): void {
    if (table === 'row') this.filter.missed(name)
    const id = seriesOf(name, table)
    if (id === undefined) return
    const series = this.#series.get(id) ?? this.#add(id)
    if (--series.missesLeft > 0 || this.#isLookingUp) return
    series.missesLeft = MISSES_BEFORE_RENEWAL
    series.stored = ''
    this.#isLookingUp = true
    const from = table === 'row' ? fromByteString(id) : NOTHING
    this.lookUp({ table, from, to: table === 'row' ? prefixEnd(from) : undefined }, key => {
      this.#isLookingUp = false
      // The lookup may have missed the writes that ended while it ran.
      series.bound = greater(series.stored, key === undefined ? '' : cellName(table, key))
    })
  }

  /** Notes that a write has stored a cell. */
  stored (name: string, table: Cell['table']): void {
    if (table === 'row') this.filter.stored(name)
    const id = this.#series.size === 0 ? undefined : seriesOf(name, table)
    const series = id === undefined ? undefined : this.#series.get(id)
    if (series === undefined) return
    series.stored = greater(series.stored, name)
    if (series.bound !== undefined) series.bound = greater(series.bound, name)
  }

  /** Forgets all bounds, the filter, and the result of a running lookup. */
  clear (): void {
    this.#series.clear()
    this.filter.clear()
  }

  #add (id: string): Series {
    if (this.#series.size >= MAX_SERIES) this.#series.clear()
    const series = { bound: undefined, stored: '', missesLeft: MISSES_BEFORE_LOOKUP }
    this.#series.set(id, series)
    return series
  }
}

const greater = (a: string, b: string): string => a > b ? a : b

/**
 * Returns the table of a record, the beginning of a queue's row up to its tag, or the first byte of a program's key. Other rows are in no
 * series. The first byte limits the number of series, whatever the keys are, and needs no new string.
 */
function seriesOf (name: string, table: Cell['table']): string | undefined {
  if (table !== 'row') return table
  const first = name.charCodeAt(0)
  // The prefix 0xff has no end.
  if (first > 0 && first < 0xff) return name[0]
  if (!name.startsWith(QUEUES)) return undefined
  const tag = name.indexOf('\0', QUEUES.length) + 1
  return tag === 0 || tag === name.length ? undefined : name.slice(0, tag + 1)
}

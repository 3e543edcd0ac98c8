import { equalBytes } from '../../base/bytes.js'
import { u64 } from '../../base/codec.js'
import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { decodeSequence, MAX_COUNT, sequenceOf } from './queue-rows.js'
import { deleteKey } from './write-row.js'
import type { KvRow } from '../commands/kv-types.js'
import type { QueueAccess, QueueCounters, QueueSettings } from './queue-rows.js'

/** Distance from the sequences of a queue to the places of its finished ids. No queue has so many pushes, and the sum still fits. */
const FINISHED = 2 ** 47

/** The part of a queue's state that ids use. */
interface Rows extends QueueAccess {
  readonly counters: { -readonly [K in keyof QueueCounters]: QueueCounters[K] }
  readonly settings: QueueSettings
  readonly length: number
  /** Returns whether any table has this item. */
  has: (sequence: number) => boolean
}

/**
 * The ids of a queue's items, while one command runs. The caller saves the counters.
 *
 * Each id has a place in the order in which ids are forgotten. That place is first the sequence of its item. From set 15 on, no id of an
 * item in the queue is forgotten, and its place moves to the end of the order when the item is done.
 */
export class QueueIds {
  constructor (private readonly rows: Rows) {}

  /** Whether an id counts as long as its item is in the queue. */
  get areLasting (): boolean { return hasSet(this.rows.context, NEEDED_SETS.lastingIds) }

  /** Number of ids beyond the setting. Lasting ids have no count of the finished ones, so each item is assumed to have an id. */
  get excess (): number {
    const { counters, length } = this.rows
    return counters.ids - (this.areLasting ? length : 0) - this.rows.settings.dedupe
  }

  /** Returns the sequence of the earlier push, if the id counts. With `dedupe` 0, some ids may not be forgotten yet. */
  known (id: Uint8Array): number | undefined {
    const sequence = this.#sequenceOf(id)
    return sequence === undefined || this.rows.settings.dedupe > 0 || this.#isInQueue(sequence) ? sequence : undefined
  }

  /** Remembers the id of a new item. */
  add (id: Uint8Array, sequence: number): void {
    if (this.areLasting || this.rows.settings.dedupe > 0) this.#remember(id, sequence, sequence)
  }

  /** Remembers an id without an item. */
  adopt (id: Uint8Array): boolean {
    const { counters, settings } = this.rows
    if (settings.dedupe === 0 || this.#sequenceOf(id) !== undefined) return false
    const [{ ids }, isFull] = [counters, this.excess >= 0]
    const sequence = counters.next++
    this.#remember(id, sequence, this.areLasting ? this.#lastPlace : sequence)
    // An id beyond the setting is not counted. The queue would otherwise soon forget this group's own ids, a hundred at a time.
    if (isFull) counters.ids = ids
    return true
  }

  /** Call this when an item has left the queue for good. Only one that `isDone` keeps its id, but before set 16 all did. */
  finish (sequence: number, isDone: boolean): void {
    const { view, keys, counters, context } = this.rows
    // A queue without ids reads no row.
    if ((counters.ids === 0 && counters.firstId <= counters.next) || !this.areLasting) return
    const id = view.row(keys.order(sequence))?.value
    if (id === undefined) return
    if (this.rows.settings.dedupe === 0 || (!isDone && hasSet(context, NEEDED_SETS.freedIds))) return this.forget(id, sequence)
    const place = this.#lastPlace
    deleteKey(view, keys.order(sequence))
    this.rows.write(keys.order(place), id)
    counters.firstId = Math.min(counters.firstId, place)
  }

  /** Forgets the id of an item, unless a later item has it by now. */
  forget (id: Uint8Array, sequence: number): void {
    const { view, keys, counters } = this.rows
    if (this.#sequenceOf(id) !== sequence) return
    deleteKey(view, keys.id(id))
    deleteKey(view, keys.order(sequence))
    counters.ids = Math.max(0, counters.ids - 1)
  }

  /** Returns the rows of the first places. The end of the range is fixed, so that a command can load it before its other changes. */
  oldest (limit: number): KvRow[] {
    const { view, keys, counters } = this.rows
    return view.rows({ from: keys.order(counters.firstId), to: keys.order(Number.MAX_SAFE_INTEGER), limit })
  }

  /** Forgets the ids in the first `limit` places, and returns the number of those. Before set 15, the places must be below `to`. */
  forgetOldest (limit: number, to: number): number {
    const { keys, counters } = this.rows
    const { firstId } = counters
    const end = keys.order(to)
    const rows = this.oldest(limit).filter(({ key }) => this.areLasting || Buffer.compare(key, end) < 0)
    for (const row of rows) {
      this.#forgetPlace(row)
      // A program may have written a longer key directly. Only the first bytes are in the range.
      counters.firstId = (sequenceOf(row.key.subarray(0, keys.order(0).length)) ?? firstId) + 1
    }
    return rows.length
  }

  /** Forgets up to `limit` ids of items below the sequence `to` whose rows a program has deleted directly. Returns their number. */
  forgetOrphans (limit: number, to: number): number {
    const { view, keys } = this.rows
    const rows = this.areLasting ? view.rows({ from: keys.order(0), to: keys.order(to), limit }) : []
    return rows.filter(row => this.#forgetPlace(row)).length
  }

  /** Returns false if the place stays, because its item is in the queue. */
  #forgetPlace ({ key, value: id }: KvRow): boolean {
    const { view, keys, counters } = this.rows
    const sequence = this.areLasting ? this.#sequenceOf(id) : undefined
    if (sequence === undefined || !this.#isInQueue(sequence)) deleteKey(view, keys.id(id))
    // Otherwise the id was pushed again while `dedupe` was 0, and has a second place.
    else if (equalBytes(key, keys.order(sequence))) return false
    deleteKey(view, key)
    counters.ids = Math.max(0, counters.ids - 1)
    return true
  }

  #remember (id: Uint8Array, sequence: number, place: number): void {
    const { keys, counters } = this.rows
    // Without finished ids, the search for the oldest need not step over those of waiting items.
    if (this.areLasting && counters.ids === 0 && counters.firstId <= counters.next) counters.firstId = this.#lastPlace
    this.rows.write(keys.id(id), u64(sequence))
    this.rows.write(keys.order(place), id)
    counters.ids++
  }

  /** The place for the item that has left last. A push adds one to both numbers, so their difference rises only when an item leaves. */
  get #lastPlace (): number {
    const { counters, length } = this.rows
    return Math.min(FINISHED + Math.max(0, counters.next - length), MAX_COUNT - 1)
  }

  #isInQueue (sequence: number): boolean { return this.areLasting && this.rows.has(sequence) }

  #sequenceOf (id: Uint8Array): number | undefined {
    const row = this.rows.view.row(this.rows.keys.id(id))
    return row === undefined ? undefined : decodeSequence(row.value)
  }
}

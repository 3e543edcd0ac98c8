import { equalBytes, keyAfter } from '../../base/bytes.js'
import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { ITEM_TABLES } from '../commands/queue-codec.js'
import { DATES, DueKind, schedule, timeOf, unschedule } from './clock.js'
import { attachedKey } from './leases.js'
import { DeadLetterRules } from './queue-dead.js'
import { dateOf, decodeExtras, decodeNotes, encodeExtras, encodeNotes, NO_NOTES } from './queue-extras.js'
import { FinishedItems } from './queue-finished.js'
import { QueueIds } from './queue-ids.js'
import { QueueLinks } from './queue-links.js'
import {
  decodeItem, decodeSettings, encodeCounters, encodeItem, MAX_QUEUE_ITEMS, MAX_TAKE_BYTES, sequenceOf, withoutRowsOfSet4
} from './queue-rows.js'
import { deleteTimeline, saveTimeline, TIMED_VERSION } from './queue-timeline.js'
import { countersAt } from './sequence-floor.js'
import { deleteKey, putKey } from './write-row.js'
import type { CommandContext, KvRow, View } from '../commands/kv-types.js'
import type { ItemTable } from '../commands/queue-codec.js'
import type { DueEntry } from './clock.js'
import type { ItemNotes, QueueExtras } from './queue-extras.js'
import type { QueueCounters, QueueKeys, QueueSettings, StoredItem } from './queue-rows.js'

/** Rows to read at once. Not more, because values may be large. */
const PAGE = 10
const NOTHING = new Uint8Array(0)

export interface Found { readonly sequence: number, readonly row: KvRow }

/** Size of the blocked items that a command has made ready so far, in all queues. */
export interface Unblocked { bytes: number }

/** The time that an item waits for. Both numbers are 0 if there is none. */
export type Wait = Pick<ItemNotes, 'due' | 'dueWall'>

/** The rows of a queue, while one command runs. It keeps the counters and the indexes in step with the items. */
export class QueueState {
  readonly keys: QueueKeys
  readonly counters: { -readonly [K in keyof QueueCounters]: QueueCounters[K] }
  readonly extras: QueueExtras
  readonly links = new QueueLinks(this)
  readonly ids = new QueueIds(this)
  /** The row of the extras, if it could be read. One that a program wrote directly is left alone, as older members leave it. */
  #storedExtras: Uint8Array | undefined
  #settings: QueueSettings | undefined
  #finished: FinishedItems | undefined
  #dead: DeadLetterRules | undefined
  #hasTaken = false

  constructor (
    readonly view: View, keys: QueueKeys, readonly context: CommandContext, private readonly unblocked: Unblocked = { bytes: 0 }
  ) {
    // Before set 4, only a program can have written its rows. Older members ignore them, so this one must too.
    this.keys = hasSet(context, NEEDED_SETS.kvCommands) ? keys : withoutRowsOfSet4(keys)
    this.counters = { ...countersAt(view, keys) }
    const extras = view.row(this.keys.extras)?.value
    this.extras = decodeExtras(extras, hasSet(context, NEEDED_SETS.followedJobs))
    this.#storedExtras = extras === undefined ? undefined : encodeExtras(this.extras)
  }

  /** Read at the first use, because a take and an ack need none. */
  get settings (): QueueSettings { return this.#settings ??= decodeSettings(this.view.row(this.keys.settings)?.value) }

  get finished (): FinishedItems { return this.#finished ??= new FinishedItems(this) }

  get dead (): DeadLetterRules { return this.#dead ??= new DeadLetterRules(this) }

  /** Number of items in all tables. */
  get length (): number { return this.counters.ready + this.counters.taken + this.counters.dead + this.extras.delayed }

  row (table: ItemTable, sequence: number): KvRow | undefined { return this.view.row(this.keys.item(table, sequence)) }

  has (sequence: number): boolean { return ITEM_TABLES.some(table => this.view.rowMetadata(this.keys.item(table, sequence)) !== undefined) }

  /**
   * Returns the first `limit` rows whose keys are `keyOf` a sequence from `from` (inclusive) to `to` (exclusive). It reads single rows up
   * to the first gap, because a range makes the command wait for the store and start again.
   */
  * first (keyOf: (sequence: number) => Uint8Array, from: number, to: number, limit: number): Generator<Found> {
    let [start, left] = [from, limit]
    for (; left > 0 && start < to; start++, left--) {
      const row = this.view.row(keyOf(start))
      if (row === undefined) break
      yield { sequence: start, row }
    }
    for (let next = keyOf(start); left > 0 && start < to;) {
      const pageSize = Math.min(PAGE, left)
      const page = this.view.rows({ from: next, to: keyOf(to), limit: pageSize })
      for (const row of page) {
        const sequence = sequenceOf(row.key)
        // A program wrote this key directly: it is longer than an item's.
        if (sequence === undefined || !equalBytes(row.key, keyOf(sequence))) continue
        left--
        yield { sequence, row }
      }
      if (page.length < pageSize) return
      next = keyAfter(page[page.length - 1].key)
    }
  }

  /** Returns the sequences of this queue's items that the lease holds. A lease that a program granted itself may hold other keys, too. */
  attached (lease: number): number[] {
    const from = attachedKey(lease, this.keys.item('taken', 0))
    const to = attachedKey(lease, this.keys.item('taken', Number.MAX_SAFE_INTEGER))
    const records = this.view.records('attached', { from, to, limit: MAX_QUEUE_ITEMS })
    return records.map(({ key }) => sequenceOf(key)).filter(sequence => sequence !== undefined)
  }

  /** Adds an item to a table. The notes of the item must be written before. */
  put (table: Exclude<ItemTable, 'taken'>, sequence: number, item: StoredItem): void {
    this.#writeItem(table, sequence, item, this.context.time)
    this.#count(table, 1)
    const { priority } = table === 'ready' ? this.notes(sequence) : NO_NOTES
    if (priority > 0) this.#index(priority, sequence)
    if (table === 'delayed') schedule(this.view, this.#dueEntry(sequence), this.context)
    if (table !== 'dead') return
    this.links.died(sequence)
    this.dead.died(sequence)
  }

  /** Adds an item to the taken ones, under the lease that this command has granted. */
  putTaken (sequence: number, item: StoredItem, readyAt: number | undefined): void {
    this.#writeItem('taken', sequence, item, readyAt, this.context.revision)
    this.#count('taken', 1)
    this.links.taken(sequence)
    this.#hasTaken = true
  }

  /** Adds an item that waits only for its key. It is among the delayed items, but has no due time. */
  block (sequence: number, item: StoredItem): void {
    this.#writeItem('delayed', sequence, item, this.context.time)
    this.#count('delayed', 1)
  }

  /**
   * Returns an item to its position among the ready ones.
   *
   * An item that `wasDelayed` may be far below the head, and a scan from there would step over the tombstones of all items in between. So
   * it goes into the index of priority 0, and the head stays. While that index has items, it gets all that are below the head.
   */
  putBack (sequence: number, item: StoredItem, wasDelayed = false): void {
    this.put('ready', sequence, item)
    if (this.notes(sequence).priority > 0) return
    if (sequence < this.counters.head && (wasDelayed || this.extras.levels.at(-1)?.priority === 0)) {
      this.#index(0, sequence)
      return
    }
    this.counters.head = Math.min(this.counters.head, sequence)
  }

  /** Takes an item out of a table. Its notes stay. */
  remove (table: ItemTable, sequence: number): void {
    if (table === 'dead') {
      this.dead.leaves(sequence)
      this.links.leavesDead(sequence)
    }
    deleteKey(this.view, this.keys.item(table, sequence))
    this.#count(table, -1)
    if (table === 'ready' && this.extras.levels.length > 0) this.unindex(this.notes(sequence).priority, sequence)
    if (table === 'taken' && this.extras.isFollowed) this.finished.dropProgress(sequence)
    if (table === 'delayed') unschedule(this.view, this.#dueEntry(sequence))
  }

  /** Deletes an item with its notes. */
  delete (table: ItemTable, sequence: number, isDone = false): void {
    this.remove(table, sequence)
    this.deleteTraces(sequence)
    this.ids.finish(sequence, isDone)
  }

  /** Gives a waiting item a higher priority. Its row stays as it is. */
  raisePriority (sequence: number, priority: number): void {
    const notes = this.notes(sequence)
    this.setNotes(sequence, { ...notes, priority })
    if (this.view.rowMetadata(this.keys.item('ready', sequence)) === undefined) return
    this.unindex(notes.priority, sequence)
    this.#index(priority, sequence)
  }

  /** Replaces the time that a delayed item waits for. Without a time, it waits only for its key. */
  reschedule (sequence: number, wait: Wait): void {
    unschedule(this.view, this.#dueEntry(sequence))
    this.setNotes(sequence, { ...this.notes(sequence), ...wait })
    if (wait.due + wait.dueWall > 0) schedule(this.view, this.#dueEntry(sequence), this.context)
    else if (!this.links.isBlocked(sequence)) this.#unblock(sequence)
  }

  /** Deletes the notes, the expiries, the link and the timeline of an item that has no row any more. */
  deleteTraces (sequence: number): void {
    if (this.extras.notes > 0) this.dead.forgetExpiries(sequence)
    this.setNotes(sequence, NO_NOTES)
    this.links.deleted(sequence)
    deleteTimeline(this, sequence)
  }

  notes (sequence: number): ItemNotes {
    return this.extras.notes === 0 ? NO_NOTES : decodeNotes(this.view.row(this.keys.notes(sequence))?.value)
  }

  setNotes (sequence: number, notes: ItemNotes): void {
    const value = encodeNotes(notes)
    if (value === undefined && this.extras.notes === 0) return
    const key = this.keys.notes(sequence)
    if (value === undefined) {
      if (deleteKey(this.view, key)) this.extras.notes--
      return
    }
    if (this.view.rowMetadata(key) === undefined) this.extras.notes++
    this.write(key, value)
  }

  /** Removes an item from the index of its priority, if it is there. */
  unindex (priority: number, sequence: number): void {
    const level = this.extras.levels.find(level => level.priority === priority)
    if (level === undefined || !deleteKey(this.view, this.keys.priority(priority, sequence))) return
    if (--level.count <= 0) this.dropLevel(priority)
  }

  dropLevel (priority: number): void { this.extras.levels = this.extras.levels.filter(level => level.priority !== priority) }

  /** Writes the counters, even if they are the same: waiting consumers watch their row. */
  save (): void {
    // Only now, so that no item changes its table while a command goes through one.
    this.links.takeUnblocked()?.forEach(sequence => { this.#unblock(sequence) })
    this.links.save()
    this.saveExtras()
    const { view, keys: { counters: key }, context } = this
    const time = this.#hasTaken || !hasSet(context, NEEDED_SETS.itemTimes) ? context.time : view.rowMetadata(key)?.modTime
    putKey(view, { key, value: encodeCounters(this.counters), lease: 0 }, { revision: context.revision, time })
  }

  saveExtras (): void {
    const [extras, stored] = [encodeExtras(this.extras), this.#storedExtras]
    if (extras !== undefined && (stored === undefined || !equalBytes(extras, stored))) this.write(this.keys.extras, extras)
    if (extras === undefined && stored !== undefined) deleteKey(this.view, this.keys.extras)
    this.#storedExtras = extras
  }

  write (key: Uint8Array, value: Uint8Array, lease = 0): void {
    // This is never refused: a row gets a lease only if this command has granted it, or if the row has it already.
    putKey(this.view, { key, value, lease }, this.context)
  }

  /** From set 10 on, the `modTime` of the row is `time`. Older clients could not read a further field in its value. */
  #writeItem (table: ItemTable, sequence: number, item: StoredItem, time: number | undefined, lease = 0): void {
    const { view, keys, context } = this
    const row = { key: keys.item(table, sequence), value: encodeItem(item), lease }
    if (hasSet(context, NEEDED_SETS.itemTimes)) putKey(view, row, { revision: context.revision, time }, TIMED_VERSION)
    else putKey(view, row, context)
  }

  /** Makes the first item of a key ready, unless it waits for a time. Beyond {@link MAX_TAKE_BYTES}, the next tick does that. */
  #unblock (sequence: number): void {
    const notes = this.notes(sequence)
    if (notes.due + notes.dueWall > 0 || this.view.rowMetadata(this.keys.item('delayed', sequence)) === undefined) return
    if (this.unblocked.bytes >= MAX_TAKE_BYTES) {
      this.setNotes(sequence, { ...notes, due: Math.max(1, timeOf(this.view, this.context)) })
      schedule(this.view, this.#dueEntry(sequence), this.context)
      return
    }
    const row = this.row('delayed', sequence) as KvRow
    this.unblocked.bytes += row.value.length
    saveTimeline(this, sequence, { table: 'delayed', row })
    deleteKey(this.view, this.keys.item('delayed', sequence))
    this.#count('delayed', -1)
    this.putBack(sequence, decodeItem(row.value), true)
  }

  /** Never counts below 0, which could not be encoded. Rows that a program wrote directly were not counted. */
  #count (table: ItemTable, change: number): void {
    if (table === 'delayed') this.extras.delayed = Math.max(0, this.extras.delayed + change)
    else this.counters[table] = Math.max(0, this.counters[table] + change)
  }

  #index (priority: number, sequence: number): void {
    this.write(this.keys.priority(priority, sequence), NOTHING)
    const { levels } = this.extras
    const level = levels.find(level => level.priority === priority)
    if (level !== undefined) Object.assign(level, { head: Math.min(level.head, sequence), count: level.count + 1 })
    else this.extras.levels = [...levels, { priority, head: sequence, count: 1 }].sort((a, b) => b.priority - a.priority)
  }

  #dueEntry (sequence: number): DueEntry {
    const notes = this.notes(sequence)
    const date = hasSet(this.context, NEEDED_SETS.dates) ? dateOf(notes) : undefined
    const when = date === undefined ? { due: notes.due } : { due: date, index: DATES }
    return { ...when, kind: DueKind.queue, subject: this.keys.item('delayed', sequence) }
  }
}

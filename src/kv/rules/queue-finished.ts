import { u64 } from '../../base/codec.js'
import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { MAX_VALUE_BYTES } from '../../base/size-limits.js'
import { QUEUE_KEEP } from '../commands/queue-options.js'
import { MAX_RESULT_BYTES } from '../commands/result-codec.js'
import { timeOf } from './clock.js'
import { expiredUntil, firstExpiry, MAX_PRUNED_ITEMS, moveWake, nextMarkAt, PRUNED_BYTES, withMark } from './queue-ages.js'
import {
  decodeFinishedCounters, decodeKeep, encodeFinished, encodeFinishedCounters, encodeKeep, keepsItems
} from './queue-finished-rows.js'
import { decodeSequence, MAX_PURGED_ITEMS } from './queue-rows.js'
import { keysOfRowAt, quotaAt } from './quota-record.js'
import { deleteKey, written } from './write-row.js'
import type { CommandOf, ItemResult, KvResult, KvRow } from '../commands/kv-types.js'
import type { StoredKeep } from '../commands/queue-options.js'
import type { QueueExtras } from './queue-extras.js'
import type { FinishedCounters, StoredFinished } from './queue-finished-rows.js'
import type { QueueAccess } from './queue-rows.js'

/** Maximum bytes of the items that one transaction keeps. Each is written again, and snapshots limit the changes of one revision. */
export const MAX_TXN_KEPT = 32 * 1024 * 1024

/** The part of a queue's state that finished items use. */
interface Rows extends QueueAccess {
  readonly extras: QueueExtras
  saveExtras: () => void
}

/**
 * The finished items of a queue and the progress of its taken ones, while one command runs. The extras say whether the queue uses either,
 * so an ordinary queue reads no row for them. See queue-ages.ts for their ages.
 */
export class FinishedItems {
  /** Size of the timelines that {@link add} has written. */
  timelineBytes = 0
  #keep: StoredKeep
  #loaded: FinishedCounters | undefined

  constructor (private readonly rows: Rows) { this.#keep = rows.extras.isFollowed ? this.#readKeep() : QUEUE_KEEP.defaults }

  get keep (): StoredKeep { return this.#keep }
  get areKept (): boolean { return keepsItems(this.#keep) }

  get #counters (): FinishedCounters {
    const { view, keys } = this.rows
    return this.#loaded ??= decodeFinishedCounters(view.row(keys.finishedCounters)?.value)
  }

  /** The first position that `keep.count` allows. Items with a lower position must be pruned. */
  get #firstByCount (): number {
    const { count } = this.#keep
    return this.#counters.next - (count > 0 ? count : this.areKept ? QUEUE_KEEP.options.count.max : 0)
  }

  configure (changes: Partial<StoredKeep>): KvResult {
    this.#setKeep(QUEUE_KEEP.map((_, name) => changes[name] ?? this.#keep[name]))
    this.#save()
    return written(this.rows.context)
  }

  /** Obeys the setting that a merge has written as a plain row. */
  adoptSetting (): void {
    this.#keep = this.#readKeep()
    this.#save()
  }

  /** Keeps a taken item with its result and its encoded timeline. The caller then deletes the taken item. */
  add (
    sequence: number, taken: KvRow, { worker, result, itemKey }: Omit<StoredFinished, 'time' | 'item'>, timeline: Uint8Array | undefined
  ): void {
    const { view, keys, context } = this.rows
    const position = this.#counters.next++
    const { bytes: freed, keys: freedKeys } = this.#prune(this.#firstByCount, 1)
    const finished = { time: context.time ?? 0, worker, result: this.#fitting(result, taken.value.length, freed), item: taken.value }
    const before = this.#size(keys.finishedCounters)
    this.rows.write(keys.finished(sequence), encodeFinished({ ...finished, itemKey }))
    this.rows.write(keys.position(position), u64(sequence))
    if (timeline !== undefined) this.rows.write(keys.finishedTimeline(sequence), timeline)
    this.timelineBytes += timeline?.length ?? 0
    this.#save()
    if (view.excused === undefined) return
    const added = [...this.#keysOf(sequence), keys.position(position), keys.finishedCounters].reduce((sum, key) => sum + this.#size(key), 0)
    view.excused.bytes += Math.max(0, added - before - freed - this.#size(taken.key))
    const addedKeys = 1 + (timeline === undefined ? 0 : keysOfRowAt(view, keys.finishedTimeline(sequence)))
    view.excused.keys += Math.max(0, addedKeys - freedKeys) + Number(before === 0)
  }

  setProgress ({ lease, sequence, value }: CommandOf<'queue-progress'>): KvResult {
    const { view, keys, context } = this.rows
    if (lease === 0 || view.rowMetadata(keys.item('taken', sequence))?.lease !== lease) return { ok: false, reason: 'not-held' }
    if (view.rowMetadata(keys.progress(sequence)) === undefined) {
      this.#counters.progress++
      this.#save()
    }
    this.rows.write(keys.progress(sequence), value)
    return written(context)
  }

  /** Deletes the progress of an item that is no longer taken. */
  dropProgress (sequence: number): void {
    if (this.#counters.progress === 0 || !deleteKey(this.rows.view, this.rows.keys.progress(sequence))) return
    this.#counters.progress--
    this.#save()
  }

  /** Deletes the first finished items with a position below `to`. The purge goes on if `next` of the result is below `to`. */
  purge (to: number): KvResult {
    const { count, positions } = this.#prune(to, MAX_PURGED_ITEMS)
    if (positions > 0) this.#save()
    const next = positions < MAX_PURGED_ITEMS ? to : this.#counters.first
    return { ok: true, type: 'purged', revision: this.rows.context.revision, count, next }
  }

  /** Deletes one finished item. Its position stays until it is pruned, because positions have no gaps. */
  erase (sequence: number): KvResult {
    const { view, context } = this.rows
    const [count] = this.#keysOf(sequence).map(key => Number(deleteKey(view, key)))
    if (count > 0) {
      this.#counters.erased++
      this.#save()
    }
    return { ok: true, type: 'counted', revision: context.revision, count }
  }

  /** Runs a step of the queue's deletion, and returns the number of positions that it has deleted. After the last step, that is 0. */
  dissolve (): number {
    if (!this.rows.extras.isFollowed) return 0
    // Stop keeping items first. Otherwise consumers could add finished items forever, and the deletion would never end.
    this.#setKeep(QUEUE_KEEP.defaults)
    const { positions } = this.#prune(Infinity, MAX_PURGED_ITEMS)
    this.#save()
    return positions
  }

  /** Handles the queue's entry for pruning. Returns the bytes that count for the limit of the tick. */
  onDue (due: number): number {
    if (!this.rows.extras.isFollowed || this.#counters.wake !== due) return 0
    const [counters, { age }, now] = [this.#counters, this.#keep, timeOf(this.rows.view, this.rows.context)]
    counters.wake = 0
    if (this.#nextMark <= now) counters.marks = withMark(counters.marks, { until: counters.next, time: now })
    const { positions } = this.#prune(Math.max(this.#firstByCount, expiredUntil(counters.marks, age, now)), MAX_PRUNED_ITEMS)
    this.#save()
    return positions * PRUNED_BYTES
  }

  /** The time at which the next age mark is due. Infinity if no item needs one. */
  get #nextMark (): number {
    const [{ first, next, marks }, { age }] = [this.#counters, this.#keep]
    return age === 0 || (marks.at(-1)?.until ?? first) >= next ? Infinity : nextMarkAt(marks, age)
  }

  /** Returns the result, or the reason why it is dropped. `freed`: the bytes that pruning has just made room for. */
  #fitting (result: ItemResult | undefined, itemBytes: number, freed: number): ItemResult | undefined {
    if (result === undefined || typeof result === 'string') return result
    // A merge must be able to put the whole row into one command.
    if (result.length > MAX_RESULT_BYTES || itemBytes + result.length > MAX_VALUE_BYTES) return 'too-large'
    const { view } = this.rows
    const quota = view.hasQuota ? quotaAt(view) : undefined
    if (quota?.limits.bytes === undefined) return result
    return quota.bytes + (view.excused?.bytes ?? 0) - freed + result.length > quota.limits.bytes ? 'quota' : result
  }

  /**
   * Deletes up to `limit` positions below `to`, with their `count` items. It reads single rows, as a tick must. `keys` and `bytes` are what
   * it frees of the quota, if there is one.
   */
  #prune (to: number, limit: number): { positions: number, count: number, keys: number, bytes: number } {
    const [{ view, keys }, counters] = [this.rows, this.#counters]
    const positions = Math.max(0, Math.min(limit, Math.min(to, counters.next) - counters.first))
    let [count, freedKeys, bytes] = [0, 0, 0]
    for (const end = counters.first + positions; counters.first < end; counters.first++) {
      const row = view.row(keys.position(counters.first))
      const sequence = row === undefined ? undefined : decodeSequence(row.value)
      bytes += this.#size(keys.position(counters.first))
      freedKeys += Number(deleteKey(view, keys.position(counters.first)))
      if (sequence === undefined) continue
      count += Number(view.rowMetadata(keys.finished(sequence)) !== undefined)
      for (const key of this.#keysOf(sequence)) {
        bytes += this.#size(key)
        if (deleteKey(view, key)) freedKeys += keysOfRowAt(view, key)
      }
    }
    counters.erased = Math.max(0, counters.erased - (positions - count))
    counters.marks = counters.marks.filter(({ until }) => until > counters.first && until <= counters.next)
    return { positions, count, keys: freedKeys, bytes }
  }

  /** Returns the key of a finished item, and from set 10 on that of its timeline. */
  #keysOf (sequence: number): Uint8Array[] {
    const { keys, context } = this.rows
    return hasSet(context, NEEDED_SETS.itemTimes) ? [keys.finished(sequence), keys.finishedTimeline(sequence)] : [keys.finished(sequence)]
  }

  /** Writes the counters, and schedules the next pruning. */
  #save (): void {
    const [{ view, keys, context, extras }, counters, { age }] = [this.rows, this.#counters, this.#keep]
    const next = this.#firstByCount > counters.first ? 0 : Math.min(this.#nextMark, firstExpiry(counters.marks, age))
    counters.wake = moveWake(view, context, keys.finishedCounters, counters.wake, next)
    // The positions go on while items are kept, so that a purge which is under way deletes no later ones.
    extras.isFollowed = this.areKept || counters.first < counters.next || counters.progress > 0
    if (extras.isFollowed) this.rows.write(keys.finishedCounters, encodeFinishedCounters(counters))
    else deleteKey(view, keys.finishedCounters)
    this.rows.saveExtras()
  }

  #readKeep (): StoredKeep { return decodeKeep(this.rows.view.row(this.rows.keys.keep)?.value) ?? QUEUE_KEEP.defaults }

  #setKeep (keep: StoredKeep): void {
    this.#keep = keep
    if (this.areKept) this.rows.write(this.rows.keys.keep, encodeKeep(keep))
    else deleteKey(this.rows.view, this.rows.keys.keep)
  }

  /** Returns the bytes that a row counts for the quota, or 0 if there is no quota. */
  #size (key: Uint8Array): number {
    const bytes = this.rows.view.hasQuota ? this.rows.view.valueBytes(key) : undefined
    return bytes === undefined ? 0 : key.length + bytes
  }
}

import { u64 } from '../../../base/codec.js'
import { hasSet, NEEDED_SETS } from '../../../base/command-set.js'
import { MAX_VALUE_BYTES } from '../../../base/size-limits.js'
import { MAX_TIME } from '../commands/kv-types.js'
import { QUEUE_KEEP } from '../commands/queue-options.js'
import { MAX_RESULT_BYTES } from '../commands/result-codec.js'
import { DueKind, schedule, timeOf, unschedule } from './clock.js'
import {
  decodeFinishedCounters, decodeKeep, encodeFinished, encodeFinishedCounters, encodeKeep, keepsItems
} from './queue-finished-rows.js'
import { holderOf } from './queue-holder.js'
import { decodeSequence, MAX_PURGED_ITEMS } from './queue-rows.js'
import { quotaAt } from './quota-record.js'
import { deleteKey, putKey, written } from './write-row.js'
import type { CommandContext, CommandOf, ItemResult, KvResult, KvRow, View } from '../commands/kv-types.js'
import type { StoredKeep } from '../commands/queue-options.js'
import type { FinishedCounters } from './queue-finished-rows.js'
import type { QueueKeys } from './queue-rows.js'

/** Maximum number of finished items that a tick prunes from one queue. */
export const MAX_PRUNED_ITEMS = 250
/** Maximum bytes of the items that one transaction keeps. Each is written again, and snapshots limit the changes of one revision. */
export const MAX_TXN_KEPT = 32 * 1024 * 1024
/** An age is measured in this many steps, so the list of marks stays short. */
const AGE_STEPS = 32
const MIN_AGE_STEP = 1_000
/** A pruned item counts as this many bytes for the limit of a tick. */
const PRUNED_BYTES = 1_024

/**
 * The finished items of a queue and the progress of its taken ones, while one command runs. A queue that has never used either lacks the
 * row `keep`, and no other row is read.
 *
 * A plain ack has no stamp, so an item does not know when it has finished by the group's clock. A tick soon afterwards marks all items so
 * far with its time, and the age counts from that mark. So an item is never pruned early, and at most one step late.
 */
export class FinishedItems {
  #keep: StoredKeep | undefined
  #loaded: FinishedCounters | undefined

  constructor (readonly view: View, readonly keys: QueueKeys, readonly context: CommandContext) {
    // Before set 7, only a program can have written these rows. Older members ignore them, so this one must too.
    this.#keep = hasSet(context, NEEDED_SETS.followedJobs) ? decodeKeep(view.row(keys.keep)?.value) : undefined
  }

  get areKept (): boolean { return this.#keep !== undefined && keepsItems(this.#keep) }

  get #counters (): FinishedCounters { return this.#loaded ??= decodeFinishedCounters(this.view.row(this.keys.finishedCounters)?.value) }

  /** The first place that `keep.count` allows. Items with a lower place must be pruned. */
  get #firstByCount (): number {
    const count = this.#keep?.count ?? 0
    return this.#counters.next - (count > 0 ? count : this.areKept ? QUEUE_KEEP.options.count.max : 0)
  }

  configure (changes: Partial<StoredKeep>): KvResult {
    this.#setKeep(QUEUE_KEEP.map((option, name) => changes[name] ?? this.#keep?.[name] ?? option.default))
    this.#save()
    return written(this.context)
  }

  /** Keeps a taken item with its result, if the setting says so. The caller then deletes the taken item. */
  add (sequence: number, result: ItemResult | undefined, itemKey: Uint8Array | undefined): void {
    if (!this.areKept) return
    const { view, keys, context } = this
    const taken = view.row(keys.item('taken', sequence)) as KvRow
    const worker = holderOf(this, taken.lease)?.worker ?? ''
    const place = this.#counters.next++
    const freed = this.#prune(this.#firstByCount, 1).bytes
    const finished = { time: context.time ?? 0, worker, result: this.#fitting(result, taken.value.length, freed), item: taken.value }
    const before = this.#size(keys.finishedCounters)
    this.#write(keys.finished(sequence), encodeFinished({ ...finished, itemKey }))
    this.#write(keys.place(place), u64(sequence))
    this.#save()
    if (view.excused === undefined) return
    const added = [keys.finished(sequence), keys.place(place), keys.finishedCounters].reduce((sum, key) => sum + this.#size(key), 0)
    view.excused.bytes += Math.max(0, added - before - freed - this.#size(taken.key))
    view.excused.keys += Number(freed === 0) + Number(before === 0)
  }

  setProgress ({ lease, sequence, value }: CommandOf<'queue-progress'>): KvResult {
    const { view, keys } = this
    if (lease === 0 || view.rowMetadata(keys.item('taken', sequence))?.lease !== lease) return { ok: false, reason: 'not-held' }
    if (this.#keep === undefined) this.#setKeep(QUEUE_KEEP.defaults)
    if (view.rowMetadata(keys.progress(sequence)) === undefined) {
      this.#counters.progress++
      this.#save()
    }
    this.#write(keys.progress(sequence), value)
    return written(this.context)
  }

  /** Deletes the progress of an item that is no longer taken. */
  dropProgress (sequence: number): void {
    if (this.#keep === undefined || this.#counters.progress === 0 || !deleteKey(this.view, this.keys.progress(sequence))) return
    this.#counters.progress--
    this.#save()
  }

  /** Deletes the first finished items with a place below `to`, and returns their number. */
  purge (to: number): number {
    const { count } = this.#prune(to, MAX_PURGED_ITEMS)
    if (count > 0) this.#save()
    return count
  }

  /** Runs a step of the queue's deletion, and returns the number of items that it has deleted. After the last step, that is 0. */
  dissolve (): number {
    if (this.#keep === undefined) return 0
    // Stop keeping items first. Otherwise consumers could add finished items forever, and the deletion would never end.
    if (this.areKept) this.#setKeep(QUEUE_KEEP.defaults)
    const { count } = this.#prune(Infinity, MAX_PURGED_ITEMS)
    this.#save()
    if (count === 0 && this.#counters.progress === 0) deleteKey(this.view, this.keys.keep)
    return count
  }

  /** Handles the queue's entry for pruning. Returns the bytes that count for the limit of the tick. */
  onDue (due: number): number {
    if (this.#keep === undefined || this.#counters.wake !== due) return 0
    const [counters, { age }, now] = [this.#counters, this.#keep, timeOf(this.view, this.context)]
    counters.wake = 0
    if (this.#nextMark <= now) counters.marks = [...counters.marks.slice(0, 2 * AGE_STEPS), { until: counters.next, time: now }]
    const expired = age === 0 ? [] : counters.marks.filter(({ time }) => time + age < now)
    const { count } = this.#prune(Math.max(this.#firstByCount, expired.at(-1)?.until ?? 0), MAX_PRUNED_ITEMS)
    this.#save()
    return count * PRUNED_BYTES
  }

  /** The time at which the next age mark is due. Infinity if no item needs one. */
  get #nextMark (): number {
    const [{ first, next, marks }, age] = [this.#counters, this.#keep?.age ?? 0]
    const last = marks.at(-1)
    if (age === 0 || (last?.until ?? first) >= next) return Infinity
    return last === undefined ? 0 : last.time + Math.max(MIN_AGE_STEP, Math.ceil(age / AGE_STEPS))
  }

  /** Returns the result, or the reason why it is dropped. `freed`: the bytes that pruning has just made room for. */
  #fitting (result: ItemResult | undefined, itemBytes: number, freed: number): ItemResult | undefined {
    if (result === undefined || typeof result === 'string') return result
    // A merge must be able to put the whole row into one command.
    if (result.length > MAX_RESULT_BYTES || itemBytes + result.length > MAX_VALUE_BYTES) return 'too-large'
    const quota = this.view.hasQuota ? quotaAt(this.view) : undefined
    if (quota?.limits.bytes === undefined) return result
    return quota.bytes + (this.view.excused?.bytes ?? 0) - freed + result.length > quota.limits.bytes ? 'quota' : result
  }

  /** Deletes up to `limit` of the items with a place below `to`. It reads single rows, as a tick must. `bytes` is 0 without a quota. */
  #prune (to: number, limit: number): { count: number, bytes: number } {
    const [{ view, keys }, counters] = [this, this.#counters]
    const count = Math.max(0, Math.min(limit, Math.min(to, counters.next) - counters.first))
    let bytes = 0
    for (const end = counters.first + count; counters.first < end; counters.first++) {
      const row = view.row(keys.place(counters.first))
      const sequence = row === undefined ? undefined : decodeSequence(row.value)
      for (const key of [keys.place(counters.first), ...sequence === undefined ? [] : [keys.finished(sequence)]]) {
        bytes += this.#size(key)
        deleteKey(view, key)
      }
    }
    counters.marks = counters.marks.filter(({ until }) => until > counters.first && until <= counters.next)
    return { count, bytes }
  }

  /** Writes the counters, and schedules the next pruning. */
  #save (): void {
    const [{ view, keys, context }, counters, age] = [this, this.#counters, this.#keep?.age ?? 0]
    const expiry = age === 0 || counters.marks.length === 0 ? Infinity : counters.marks[0].time + age + 1
    const next = this.#firstByCount > counters.first ? 0 : Math.min(this.#nextMark, expiry)
    const soonest = timeOf(view, context) + 1
    const isInTime = counters.wake > 0 && counters.wake <= Math.max(next, soonest)
    const wake = next === Infinity ? 0 : isInTime ? counters.wake : Math.min(MAX_TIME, Math.max(next, soonest))
    if (wake !== counters.wake) {
      const entry = { kind: DueKind.queue, subject: keys.finishedCounters }
      if (counters.wake > 0) unschedule(view, { ...entry, due: counters.wake })
      if (wake > 0) schedule(view, { ...entry, due: wake }, context)
      counters.wake = wake
    }
    // The places go on while items are kept, so that a purge which is under way deletes no later ones.
    if (!this.areKept && counters.first === counters.next && counters.progress === 0) deleteKey(view, keys.finishedCounters)
    else this.#write(keys.finishedCounters, encodeFinishedCounters(counters))
  }

  #setKeep (keep: StoredKeep): void {
    this.#keep = keep
    this.#write(this.keys.keep, encodeKeep(keep))
  }

  /** Returns the bytes that a row counts for the quota, or 0 if there is no quota. */
  #size (key: Uint8Array): number {
    const bytes = this.view.hasQuota ? this.view.valueBytes(key) : undefined
    return bytes === undefined ? 0 : key.length + bytes
  }

  #write (key: Uint8Array, value: Uint8Array): void { putKey(this.view, { key, value }, this.context) }
}

import { mayPauseAt } from '../../scheduling/steps.js'
import { equalBytes, utf8Bytes } from '../../base/bytes.js'
import { u64 } from '../../base/codec.js'
import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { MAX_QUEUE_DELAY, MAX_QUEUE_PRIORITY, UNSEEN } from '../commands/queue-codec.js'
import { QUEUE_DEAD, QUEUE_KEEP, QUEUE_LIMITS, QUEUE_SETTINGS } from '../commands/queue-options.js'
import { dueIn } from './clock.js'
import { dateOf, decodeLimits, encodeLimits, MAX_KEPT_FAILURES, NO_NOTES } from './queue-extras.js'
import { MAX_TXN_KEPT } from './queue-finished.js'
import { endTakeIfEmpty, holderOf } from './queue-holder.js'
import { hasTies } from './queue-link-rows.js'
import {
  decodeItem, decodeSequence, encodeSettings, MAX_COUNT, MAX_PURGED_ITEMS, MAX_QUEUE_ID, MAX_QUEUE_ITEMS, MAX_QUEUE_NAME, MAX_TAKE_BYTES,
  queueKeys, queueOfRow, sequenceOf, takenItem
} from './queue-rows.js'
import { scanItems } from './queue-scan.js'
import { QueueState } from './queue-state.js'
import { refundRate } from './queue-take.js'
import { encodeTimeline, readTimeline, saveTimeline } from './queue-timeline.js'
import { raiseFloor } from './sequence-floor.js'
import { deleteKey } from './write-row.js'
import type { Steps } from '../../scheduling/steps.js'
import type {
  CommandContext, CommandOf, ItemResult, KvResult, KvRow, OpOf, OutcomeOf, QueueId, TxnOp, UsedSequences, View
} from '../commands/kv-types.js'
import type { DeadRules } from '../commands/queue-options.js'
import type { DueHandler } from './clock.js'
import type { ItemNotes, StoredFailure } from './queue-extras.js'
import type { StoredHolder } from './queue-holder.js'
import type { Ties } from './queue-link-rows.js'
import type { StoredItem } from './queue-rows.js'
import type { Found, Unblocked, Wait } from './queue-state.js'

/** Maximum number of ids that a command forgets, besides one for each of its items. So many are due after the limit was lowered. */
const MAX_FORGOTTEN_IDS = 100
/** Maximum number of delayed items that one promotion looks at. */
const MAX_PROMOTED_ITEMS = 250

type NewItem = Pick<StoredItem, 'id' | 'value'> & Ties & { readonly priority?: number, readonly delay?: number, readonly at?: number }

/** Makes a queue remember an id of another group, without an item. Ignores one that no push can have: a program has written its row. */
export function adoptQueueId (view: View, { queue, id }: QueueId, context: CommandContext): void {
  if (isQueueName(queue) && isItemId(id)) new Queue(view, queueKeys(queue), context).adoptId(id)
}

/** Makes a queue skip the sequences of another group. Ignores a number that no queue can reach: a program has written its row. */
export function adoptSequences (view: View, { queue, next }: UsedSequences, context: CommandContext): void {
  if (isQueueName(queue) && next <= MAX_COUNT / 2) new Queue(view, queueKeys(queue), context).adoptSequences(next)
}

const isQueueName = (name: string): boolean => name !== '' && !name.includes('\0') && utf8Bytes(name).length <= MAX_QUEUE_NAME

/** Makes a queue obey its setting `keep` or `keepDead`, if this is the key of that row. A merge has just written it. */
export function adoptQueueSetting (view: View, key: Uint8Array, context: CommandContext): void {
  const keys = hasSet(context, NEEDED_SETS.followedJobs) ? queueOfRow(key) : undefined
  if (keys !== undefined && equalBytes(key, keys.keep)) new Queue(view, keys, context).finished.adoptSetting()
  if (keys !== undefined && equalBytes(key, keys.deadRules)) new Queue(view, keys, context).dead.configure({})
}

/** Runs the operations of one transaction on queues. */
export class QueueOperations {
  /** Number of operations that may make a queue forget an id, by its name. */
  readonly #counts = new Map<string, number>()
  readonly #unblocked: Unblocked = { bytes: 0 }
  #keptBytes = 0

  constructor (readonly view: View, readonly context: CommandContext) {}

  /** Loads the ranges that {@link finish} may read. If it had to wait for one, all operations would run again, once for each queue. */
  load (ops: readonly TxnOp[]): void {
    const areLasting = hasSet(this.context, NEEDED_SETS.lastingIds)
    const counts = new Map<string, { items: number, ids: number }>()
    for (const op of ops) {
      if (op.type !== 'push' && op.type !== 'ack') continue
      const count = counts.get(op.queue) ?? { items: 0, ids: 0 }
      const addsExcess = areLasting ? op.type === 'ack' : op.type === 'push' && op.id !== undefined
      counts.set(op.queue, { items: count.items + 1, ids: count.ids + Number(addsExcess) })
    }
    for (const [name, { items, ids }] of counts) {
      const queue = this.#open(name)
      const over = queue.ids.excess + ids
      if (over > 0) queue.ids.oldest(Math.min(over, MAX_FORGOTTEN_IDS + items))
    }
  }

  ack ({ queue: name, lease, sequence, result }: OpOf<'ack'>): OutcomeOf<'ack'> {
    const queue = this.#open(name)
    if (queue.finished.areKept) this.#keptBytes += this.view.valueBytes(queue.keys.item('taken', sequence)) ?? 0
    if (!queue.settle(lease, [sequence], 'done', { result }).ok) return 'not-held'
    if (queue.ids.areLasting) this.#count(name)
    this.#keptBytes += queue.finished.timelineBytes
    return this.#keptBytes > MAX_TXN_KEPT ? 'too-large' : { type: 'ack' }
  }

  push (op: OpOf<'push'>): OutcomeOf<'push'> {
    const queue = this.#open(op.queue)
    if ((op.id?.length ?? 0) > MAX_QUEUE_ID || op.priority > MAX_QUEUE_PRIORITY || op.delay > MAX_QUEUE_DELAY) return 'malformed'
    this.#count(op.queue)
    const added = queue.add(op)
    if (added === undefined) return 'queue-full'
    if (added.fresh) queue.save()
    return { type: 'push', ...added }
  }

  /** Forgets old ids, once for each queue. That reads a range, and each range makes the command start again. */
  finish (): void {
    for (const [name, count] of this.#counts) {
      const queue = this.#open(name)
      if (queue.forgetOldIds(MAX_FORGOTTEN_IDS + count)) queue.save()
    }
  }

  #count (name: string): void { this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1) }

  /** Reads the counters again each time, because another operation may have written their row. */
  #open (name: string): Queue { return new Queue(this.view, queueKeys(name), this.context, this.#unblocked) }
}

/** Returns the holder of the items under a lease with these keys, if it is known. */
export function holderOfLease (
  view: View, lease: number, attached: readonly Uint8Array[], context: CommandContext
): StoredHolder | undefined {
  for (const key of attached) {
    const taken = takenItem(key)
    if (taken !== undefined) return holderOf({ view, keys: taken.keys, context }, lease)
  }
  return undefined
}

/** The end of a take's lease. If it is `noted`, the items keep it as a failure. */
interface EndedTake { readonly holder: StoredHolder | undefined, readonly noted: boolean }

/**
 * Returns a taken item to its queue when its lease has ended. Returns false if the row is not a taken item, and must be deleted with its
 * lease. `unblocked` is shared by all items of the command.
 */
export function queueLeaseEnded (view: View, row: KvRow, context: CommandContext, unblocked: Unblocked, take: EndedTake): boolean {
  const taken = takenItem(row.key)
  if (taken === undefined) return false
  new Queue(view, taken.keys, context, unblocked).leaseEnded(row, taken.sequence, take)
  return true
}

/** Handles a due time of a queue. The subject is the key of a delayed item, of the counters for a rate, or of a row for pruning. */
export const queueDue: DueHandler = (view, { due, subject }, context) => {
  const keys = queueOfRow(subject)
  if (keys === undefined) return 0
  const queue = new Queue(view, keys, context)
  if (equalBytes(subject, keys.finishedCounters)) return queue.finished.onDue(due)
  if (equalBytes(subject, keys.deadPruning)) return queue.dead.onDue(due)
  if (equalBytes(subject, keys.counters)) {
    if (queue.counters.ready > 0) queue.save()
    return 0
  }
  const sequence = sequenceOf(subject)
  return sequence === undefined ? 0 : queue.promote(sequence, notes => notes.due === due)
}

/** Handles the date of an item. The subject is the item's key. */
export const queueDated: DueHandler = (view, { due, subject }, context) => {
  const [keys, sequence] = [queueOfRow(subject), sequenceOf(subject)]
  if (keys === undefined || sequence === undefined) return 0
  return new Queue(view, keys, context).promote(sequence, notes => dateOf(notes) === due)
}

export const isItemId = (id: Uint8Array): boolean => id.length >= 1 && id.length <= MAX_QUEUE_ID

/**
 * The rules of a queue, while one command runs. If it is refused, the caller undoes its changes.
 *
 * Items wait in the order of their pushes. A consumer takes an item under a lease. It acks the item when the work is done, or releases it.
 * If it does neither before the lease ends, the item returns to its position. So every item is processed at least once, and never held by
 * two consumers. A command changes a limited number of items, each of them a few rows.
 */
export class Queue extends QueueState {
  push (item: NewItem): KvResult {
    const added = this.add(item)
    if (added === undefined) return { ok: false, reason: 'queue-full' }
    if (this.forgetOldIds(MAX_FORGOTTEN_IDS) || added.fresh) this.save()
    return { ok: true, type: 'pushed', revision: this.context.revision, sequence: added.sequence, fresh: added.fresh }
  }

  /** Adds an item unless its id or its pending id is known. Returns undefined if the queue is full. The caller saves the counters. */
  add (item: NewItem): { sequence: number, fresh: boolean } | undefined {
    const { id, value, priority = 0, pendingId } = item
    const known = id === undefined ? undefined : this.ids.known(id)
    if (known !== undefined) return { sequence: known, fresh: false }
    const pending = pendingId === undefined ? undefined : this.links.pending(pendingId)
    if (pending !== undefined && this.has(pending)) {
      if (hasSet(this.context, NEEDED_SETS.urgentPushes)) this.#hasten(pending, item)
      return { sequence: pending, fresh: false }
    }
    if (this.length >= this.settings.maxLength) return undefined
    const sequence = this.counters.next++
    const wait = this.#waitOf(item)
    if (priority > 0 || wait !== undefined) this.setNotes(sequence, { ...NO_NOTES, priority, ...wait })
    const isBlocked = hasTies(item) && this.links.add(sequence, item)
    if (isBlocked && wait === undefined) this.block(sequence, { attempts: 0, id, value })
    else this.put(wait === undefined ? 'ready' : 'delayed', sequence, { attempts: 0, id, value })
    if (id !== undefined) this.ids.add(id, sequence)
    return { sequence, fresh: true }
  }

  /** Gives a waiting item the time and the priority of a push that it stands for, where those are more urgent. */
  #hasten (sequence: number, push: NewItem): void {
    const [notes, { priority = 0 }, wait = { due: 0, dueWall: 0 }] = [this.notes(sequence), push, this.#waitOf(push)]
    // A delay and a date have only the time of day in common.
    const isEarlier = wait.due > 0 && notes.due > 0 ? wait.due < notes.due : wait.dueWall < notes.dueWall
    if (priority > notes.priority) this.raisePriority(sequence, priority)
    if (isEarlier) this.reschedule(sequence, wait)
    if (isEarlier || priority > notes.priority) this.save()
  }

  #waitOf ({ at, delay = 0 }: NewItem): Wait | undefined {
    return at !== undefined ? { due: 0, dueWall: at } : delay > 0 ? this.#dueIn(delay) : undefined
  }

  adoptId (id: Uint8Array): void { if (this.ids.adopt(id)) this.save() }

  /** Gives no later item a sequence below `next`, and marks those sequences as ambiguous. */
  adoptSequences (next: number): void {
    const marked = this.view.row(this.keys.ambiguous)
    this.write(this.keys.ambiguous, u64(Math.max(next, marked === undefined ? 0 : decodeSequence(marked.value) ?? 0)))
    this.counters.next = Math.max(this.counters.next, next)
    this.save()
  }

  /** Forgets up to `limit` of the oldest ids beyond the setting. Returns false if there were none. */
  forgetOldIds (limit: number): boolean {
    const over = this.counters.ids === 0 ? 0 : this.ids.excess
    if (over > 0) this.ids.forgetOldest(Math.min(over, limit), this.counters.next)
    return over > 0
  }

  /** Acknowledges items in a command of its own. A transaction forgets old ids only at its end. */
  ack ({ lease, items, result }: CommandOf<'queue-ack'>): KvResult {
    const settled = this.settle(lease, items, 'done', { result })
    if (settled.ok) this.#forgetAfterEnds(MAX_QUEUE_ITEMS)
    return settled
  }

  /** Forgets old ids after up to `count` items have left the queue. */
  #forgetAfterEnds (count: number): void {
    if (this.ids.areLasting && this.forgetOldIds(MAX_FORGOTTEN_IDS + count)) this.save()
  }

  /** Releases items. Only those that no handler has seen give back their share of the rate. Before set 16, all untried did. */
  release ({ lease, items, untried = false, delay }: CommandOf<'queue-release'>): KvResult {
    const isUnseen = untried && (delay === UNSEEN.delay || !hasSet(this.context, NEEDED_SETS.unseenRefunds))
    return this.settle(lease, items, isUnseen ? 'not seen' : untried ? 'not tried' : 'not done', { delay })
  }

  /** Ends the lease's hold on its items: those in `items`, or all if it is empty. If the lease then holds nothing else, it ends, too. */
  settle (
    lease: number, items: readonly number[], why: 'done' | 'not done' | 'not tried' | 'not seen' | CommandOf<'queue-fail'>,
    { result, delay }: { result?: ItemResult | undefined, delay?: number | undefined } = {}
  ): KvResult {
    const taken = this.#takenBy(lease, items)
    if (taken.length === 0) return { ok: false, reason: 'not-held' }
    const isUntried = why === 'not tried' || why === 'not seen'
    for (const sequence of taken) {
      if (why === 'done') {
        if (this.finished.areKept) this.#keep(sequence, result)
        this.delete('taken', sequence, true)
        continue
      }
      const row = this.row('taken', sequence) as KvRow
      const item = decodeItem(row.value)
      const takenAt = isUntried ? undefined : holderOf(this, lease)?.since ?? 0
      saveTimeline(this, sequence, { table: 'taken', row, takenAt }, typeof why === 'object' ? why.stack ?? '' : undefined)
      this.remove('taken', sequence)
      if (typeof why === 'object') this.#fail(sequence, item, why)
      else this.#returnItem(sequence, isUntried ? { ...item, attempts: Math.max(0, item.attempts - 1) } : item, delay)
    }
    if (why === 'not seen') refundRate(this, lease, taken.length)
    endTakeIfEmpty(this, lease)
    return this.#counted(taken.length)
  }

  /** Makes an item available again whose lease has ended. The caller deletes the lease. */
  leaseEnded (row: KvRow, sequence: number, { holder, noted }: EndedTake): void {
    const { worker = '', since = 0 } = holder ?? {}
    const isCounted = this.dead.rules.maxExpiries > 0
    saveTimeline(this, sequence, { table: 'taken', row, takenAt: since }, noted || isCounted ? '' : undefined)
    this.remove('taken', sequence)
    const item = decodeItem(row.value)
    if (noted || isCounted) this.#note(sequence, { attempt: item.attempts, expired: true, worker, message: '' })
    if (isCounted) this.dead.countExpiry(sequence)
    this.#returnItem(sequence, item)
    this.save()
  }

  /** Makes a delayed item ready, if its notes say that it `isDue`. A blocked item goes on waiting for its key. Returns its size. */
  promote (sequence: number, isDue: (notes: ItemNotes) => boolean): number {
    const [row, notes] = [this.row('delayed', sequence), this.notes(sequence)]
    if (row === undefined || !isDue(notes)) return 0
    saveTimeline(this, sequence, { table: 'delayed', row })
    this.remove('delayed', sequence)
    this.setNotes(sequence, { ...notes, due: 0, dueWall: 0 })
    if (this.links.isBlocked(sequence)) this.block(sequence, decodeItem(row.value))
    else this.putBack(sequence, decodeItem(row.value), true)
    this.save()
    return row.value.length
  }

  /** Ends the delays of the first items of a range, but rewrites little more than {@link MAX_TAKE_BYTES}. */
  promoteRange ({ from, to }: CommandOf<'queue-promote'>): KvResult {
    const rows = scanItems(this, 'delayed', { from, to, limit: MAX_PROMOTED_ITEMS })
    let [count, bytes, next] = [0, 0, from]
    for (const { sequence = next } of rows) {
      if (bytes >= MAX_TAKE_BYTES) break
      const size = this.promote(sequence, ({ due, dueWall }) => due + dueWall > 0)
      count += Number(size > 0)
      bytes += size
      next = Math.min(sequence + 1, to)
    }
    if (rows.length < MAX_PROMOTED_ITEMS && bytes < MAX_TAKE_BYTES) next = to
    return { ok: true, type: 'purged', revision: this.context.revision, count, next }
  }

  /** Returns dead items to their positions, but not more than one command may rewrite: {@link MAX_TAKE_BYTES}, and at least one. */
  redrive (dead: Iterable<Found>): KvResult {
    let [count, bytes] = [0, 0]
    for (const { sequence, row } of dead) {
      bytes += row.value.length
      if (count > 0 && bytes > MAX_TAKE_BYTES) break
      saveTimeline(this, sequence, { table: 'dead', row })
      this.remove('dead', sequence)
      this.dead.forgetExpiries(sequence)
      const item = { ...decodeItem(row.value), attempts: 0 }
      if (this.links.revive(sequence)) this.block(sequence, item)
      else this.putBack(sequence, item)
      count++
    }
    return this.#counted(count)
  }

  discard (items: readonly number[]): KvResult {
    const dead = [...this.existing('dead', items)]
    for (const { sequence } of dead) this.delete('dead', sequence)
    this.#forgetAfterEnds(dead.length)
    return this.#counted(dead.length)
  }

  /** Deletes items that wait, and forgets their ids. Also frees the keys of items whose rows a program has deleted. */
  withdraw (items: readonly number[]): KvResult {
    const orphans = [...new Set(items)].filter(sequence => this.links.isOrphan(sequence))
    for (const sequence of orphans) this.deleteTraces(sequence)
    let count = orphans.length
    for (const table of ['ready', 'delayed'] as const) {
      for (const { sequence, row } of this.existing(table, items)) {
        const { id } = decodeItem(row.value)
        this.remove(table, sequence)
        this.deleteTraces(sequence)
        if (id !== undefined) this.ids.forget(id, sequence)
        count++
      }
    }
    return this.#counted(count)
  }

  configure (changes: CommandOf<'queue-configure'>): KvResult {
    this.write(this.keys.settings, encodeSettings(QUEUE_SETTINGS.map((_, name) => changes[name] ?? this.settings[name])))
    return { ok: true, type: 'written', revision: this.context.revision }
  }

  configureDead (changes: Partial<DeadRules>): KvResult {
    this.dead.configure(changes)
    this.save()
    return { ok: true, type: 'written', revision: this.context.revision }
  }

  swapKeep ({ setting, expected, changes }: CommandOf<'queue-swap-keep'>): KvResult {
    const stored = setting === 'keep' ? this.finished.keep : this.dead.rules
    const isExpected = QUEUE_KEEP.matches(stored, expected)
    if (isExpected && setting === 'keep') this.finished.configure(changes)
    else if (isExpected) this.configureDead(changes)
    return { ok: true, type: 'counted', revision: this.context.revision, count: Number(isExpected) }
  }

  limit (changes: CommandOf<'queue-limit'>): KvResult {
    const old = decodeLimits(this.view.row(this.keys.limits)?.value)
    const limits = QUEUE_LIMITS.map((_, name) => changes[name] ?? old[name])
    // A new row tells `refundRate` that earlier takes were counted in another way.
    const isCountedAnew = limits.period !== old.period || (limits.rate === 0) !== (old.rate === 0)
    if (isCountedAnew && hasSet(this.context, NEEDED_SETS.refundedRates)) deleteKey(this.view, this.keys.limits)
    this.write(this.keys.limits, encodeLimits(limits))
    if (limits.rate === 0) this.extras.takes = []
    this.save()
    return { ok: true, type: 'written', revision: this.context.revision }
  }

  * purge ({ table, from: asked, to }: CommandOf<'queue-purge'>): Steps<KvResult> {
    const { head } = this.counters
    const first = this.extras.levels.reduce((first, level) => Math.min(first, level.head), head)
    const from = table === 'ready' ? Math.min(Math.max(asked, first), to) : asked
    const rows = from === to ? [] : scanItems(this, table, { from, to, limit: MAX_PURGED_ITEMS })
    let [count, next] = [0, from]
    for (const [i, { row, sequence = next, isItem }] of rows.entries()) {
      if (mayPauseAt(i)) yield
      next = Math.min(sequence + 1, to)
      if (!isItem) continue
      this.delete(table, sequence)
      if (table === 'taken') endTakeIfEmpty(this, row.lease)
      count++
    }
    if (rows.length < MAX_PURGED_ITEMS) next = to
    if (table === 'ready' && from <= head) this.counters.head = Math.max(head, Math.min(next, this.counters.next))
    this.#forgetAfterEnds(count)
    if (count > 0) this.save()
    return { ok: true, type: 'purged', revision: this.context.revision, count, next }
  }

  /** Runs a step of `queue-delete`. */
  dissolve (to: number): KvResult {
    const pruned = this.finished.dissolve()
    if (pruned > 0) return { ok: true, type: 'counted', revision: this.context.revision, count: pruned }
    const { areLasting } = this.ids
    const forgotten = areLasting || this.counters.firstId < to ? this.ids.forgetOldest(MAX_PURGED_ITEMS, to) : 0
    // Consumers may finish further items between two steps. The deletion would never end if it waited for a step without ids.
    if (forgotten >= (areLasting ? MAX_PURGED_ITEMS : 1)) return this.#counted(forgotten)
    const lost = this.ids.forgetOrphans(MAX_PURGED_ITEMS, to)
    if (lost > 0) return this.#counted(lost)
    const orphans = this.links.orphans(to, MAX_QUEUE_ITEMS)
    if (orphans.length > 0) return this.withdraw(orphans)
    this.dead.configure(QUEUE_DEAD.defaults)
    const { settings, limits, extras, counters } = this.keys
    const isEmpty = this.length + this.counters.ids === 0
    for (const key of isEmpty ? [settings, limits, extras, counters] : [settings, limits]) deleteKey(this.view, key)
    if (isEmpty && hasSet(this.context, NEEDED_SETS.keyedJobs)) deleteKey(this.view, this.keys.ambiguous)
    if (isEmpty && hasSet(this.context, NEEDED_SETS.sequenceFloor)) raiseFloor(this.view, this.counters.next)
    this.extras.takes = []
    if (!isEmpty) this.save()
    return this.#counted(0)
  }

  * existing (table: 'ready' | 'delayed' | 'dead', items: readonly number[]): Generator<Found> {
    for (const sequence of new Set(items)) {
      const row = this.row(table, sequence)
      if (row !== undefined) yield { sequence, row }
    }
  }

  #takenBy (lease: number, items: readonly number[]): number[] {
    const sequences = items.length > 0 ? [...new Set(items)] : this.attached(lease)
    return sequences.filter(sequence => lease !== 0 && this.view.rowMetadata(this.keys.item('taken', sequence))?.lease === lease)
  }

  /** Copies a taken item to the finished ones. */
  #keep (sequence: number, result: ItemResult | undefined): void {
    const row = this.row('taken', sequence) as KvRow
    const { worker = '', since: takenAt = 0 } = holderOf(this, row.lease) ?? {}
    const timeline = hasSet(this.context, NEEDED_SETS.itemTimes)
      ? encodeTimeline({ ...readTimeline(this, sequence, { table: 'taken', row, takenAt }), failures: this.notes(sequence).failures })
      : undefined
    this.finished.add(sequence, row, { worker, result, itemKey: this.links.keyOf(sequence) }, timeline)
  }

  #fail (sequence: number, item: StoredItem, { final, delay, worker, message, age, interrupted }: CommandOf<'queue-fail'>): void {
    const expired = interrupted === true && this.dead.rules.maxExpiries > 0
    this.#note(sequence, { attempt: item.attempts, expired, worker, message }, age)
    if (expired) this.dead.countExpiry(sequence)
    if (final) this.put('dead', sequence, item)
    else this.#returnItem(sequence, item, expired ? 0 : delay)
  }

  #note (sequence: number, failure: Omit<StoredFailure, 'time'>, age = 0): void {
    const notes = this.notes(sequence)
    const failures = [...notes.failures, { ...failure, time: Math.max(0, (this.context.time ?? 0) - age) }].slice(-MAX_KEPT_FAILURES)
    this.setNotes(sequence, { ...notes, failures })
  }

  #returnItem (sequence: number, item: StoredItem, delay = 0): void {
    if (this.#isSpent(sequence, item)) this.put('dead', sequence, item)
    else if (delay === 0) this.putBack(sequence, item)
    else {
      this.setNotes(sequence, { ...this.notes(sequence), ...this.#dueIn(delay) })
      this.put('delayed', sequence, item)
    }
  }

  /** Returns whether an item has used up its attempts or its expiries. */
  #isSpent (sequence: number, { attempts }: StoredItem): boolean {
    const reaches = (count: number, limit: number): boolean => limit > 0 && count >= limit
    const expiries = this.dead.expiries(sequence)
    return reaches(attempts - expiries, this.settings.maxAttempts) || (expiries > 0 && reaches(expiries, this.dead.rules.maxExpiries))
  }

  #dueIn (delay: number): Wait {
    const { stamp, time } = this.context
    return { due: dueIn(this.view, this.context, delay), dueWall: Math.min((stamp?.wall ?? time ?? 0) + delay, Number.MAX_SAFE_INTEGER) }
  }

  /** Saves the counters if any item has changed, and returns the result. */
  #counted (count: number): KvResult {
    if (count > 0) this.save()
    return { ok: true, type: 'counted', revision: this.context.revision, count }
  }
}

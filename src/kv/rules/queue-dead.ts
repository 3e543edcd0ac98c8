import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { QUEUE_DEAD } from '../commands/queue-options.js'
import { timeOf } from './clock.js'
import { expiredUntil, firstExpiry, MAX_PRUNED_ITEMS, moveWake, nextMarkAt, PRUNED_BYTES, withMark } from './queue-ages.js'
import { decodeDeadPruning, decodeDeadRules, encodeDeadPruning, encodeDeadRules } from './queue-dead-rows.js'
import { decodeCount, encodeCount } from './queue-extras.js'
import { keepsItems } from './queue-finished-rows.js'
import { decodeSequence } from './queue-rows.js'
import { scanItems } from './queue-scan.js'
import { deleteKey } from './write-row.js'
import type { DeadRules } from '../commands/queue-options.js'
import type { DeadPruning } from './queue-dead-rows.js'
import type { ItemNotes } from './queue-extras.js'
import type { QueueAccess, QueueCounters } from './queue-rows.js'

/** A range makes the tick start again, so a step that reads one counts as a full step of pruning, whatever it finds. */
const STEP_BYTES = MAX_PRUNED_ITEMS * PRUNED_BYTES
const NOTHING = new Uint8Array(0)

/** The part of a queue's state that the rules of dead letters use. */
interface Rows extends QueueAccess {
  readonly counters: QueueCounters
  notes: (sequence: number) => ItemNotes
  delete: (table: 'dead', sequence: number) => void
  save: () => void
}

/**
 * The settings `maxExpiries` and `keepDead` of a queue, while one command runs. Only an item that fails or dies makes a command read
 * their rows. Before set 12, only a program can have written those.
 *
 * With `keepDead`, each dead letter has a row in the order of deaths, under the revision of its own row. Ticks add those rows for the
 * dead letters that are older than the setting, and then prune from the beginning of that order.
 */
export class DeadLetterRules {
  #rules: DeadRules | undefined
  #pruning: DeadPruning | undefined

  constructor (private readonly rows: Rows) {}

  get rules (): DeadRules {
    return this.#rules ??= this.#areKnown ? decodeDeadRules(this.rows.view.row(this.rows.keys.deadRules)?.value) : QUEUE_DEAD.defaults
  }

  get #areKnown (): boolean { return hasSet(this.rows.context, NEEDED_SETS.deadRules) }

  get #state (): DeadPruning { return this.#pruning ??= decodeDeadPruning(this.rows.view.row(this.rows.keys.deadPruning)?.value) }

  /** Changes the given rules. Without any, obeys those that a merge has written as a plain row. */
  configure (changes: Partial<DeadRules>): void {
    if (!this.#areKnown) return
    const { view, keys } = this.rows
    const rules = this.#rules = QUEUE_DEAD.map((_, name) => changes[name] ?? this.rules[name])
    if (Object.values(rules).some(value => value > 0)) this.rows.write(keys.deadRules, encodeDeadRules(rules))
    else deleteKey(view, keys.deadRules)
    this.#save()
  }

  /** Returns how many takes of an item are no attempts. Each has left a failure, so an item without failures has no such row. */
  expiries (sequence: number): number {
    const { view, keys } = this.rows
    const hasFailures = this.#areKnown && this.rows.notes(sequence).failures.length > 0
    return hasFailures ? decodeCount(view.row(keys.expiries(sequence))?.value) : 0
  }

  countExpiry (sequence: number): void { this.rows.write(this.rows.keys.expiries(sequence), encodeCount(this.expiries(sequence) + 1)) }

  forgetExpiries (sequence: number): void {
    if (this.expiries(sequence) > 0) deleteKey(this.rows.view, this.rows.keys.expiries(sequence))
  }

  /** Call this when an item has become a dead letter. */
  died (sequence: number): void {
    if (!keepsItems(this.rules)) return
    this.rows.write(this.rows.keys.death(this.rows.context.revision, sequence), NOTHING)
    this.#state.needsMark = true
    this.#save()
  }

  /** Call this before the row of a dead letter is deleted. It may have a place in the order from an earlier setting. */
  leaves (sequence: number): void {
    const { view, keys } = this.rows
    const row = this.#areKnown ? view.rowMetadata(keys.item('dead', sequence)) : undefined
    if (row !== undefined) deleteKey(view, keys.death(row.modRevision, sequence))
  }

  /** Handles the queue's entry for pruning. Returns the bytes that count for the limit of the tick. */
  onDue (due: number): number {
    if (!keepsItems(this.rules) || this.#state.wake !== due) return 0
    const [{ view, context, counters }, state, { age }] = [this.rows, this.#state, this.rules]
    const now = timeOf(view, context)
    state.wake = 0
    if (this.#nextMark <= now) {
      state.marks = withMark(state.marks, { until: context.revision, time: now })
      state.needsMark = false
    }
    const until = expiredUntil(state.marks, age, now)
    const readsRange = counters.dead > 0 && (state.cursor > 0 || this.#excess > 0 || until > 0)
    let isStuck = false
    if (readsRange && state.cursor > 0) this.#addOlder()
    else if (readsRange) isStuck = !this.#prune(until)
    this.#save(isStuck)
    return readsRange ? STEP_BYTES : 0
  }

  /** Number of dead letters beyond the count. */
  get #excess (): number { return this.rules.count === 0 ? 0 : this.rows.counters.dead - this.rules.count }

  get #nextMark (): number { return this.#state.needsMark && this.rules.age > 0 ? nextMarkAt(this.#state.marks, this.rules.age) : Infinity }

  /** Adds the next dead letters to the order of deaths. */
  #addOlder (): void {
    const [{ keys, counters }, state] = [this.rows, this.#state]
    const found = scanItems(this.rows, 'dead', { from: state.cursor, to: Math.max(state.cursor, counters.next), limit: MAX_PRUNED_ITEMS })
    for (const { row, sequence = state.cursor, isItem } of found) {
      state.cursor = sequence + 1
      if (isItem) this.rows.write(keys.death(row.modRevision, sequence), NOTHING)
    }
    if (found.length < MAX_PRUNED_ITEMS) state.cursor = 0
  }

  /**
   * Deletes the first dead letters that are beyond the count, or have died before the revision `until`. Returns false if the order is
   * empty. The counters may then still have dead letters whose rows a program has deleted.
   */
  #prune (until: number): boolean {
    const [{ view, keys, context }, state] = [this.rows, this.#state]
    const span = { from: keys.death(Math.min(state.head, context.revision), 0), to: keys.death(context.revision + 1, 0) }
    const found = view.rows({ ...span, limit: MAX_PRUNED_ITEMS, withoutValues: true })
    let count = 0
    for (const { key } of found) {
      const [revision, sequence] = [0, 8].map(at => decodeSequence(key.subarray(keys.prefix.length + 1 + at).subarray(0, 8)) ?? 0)
      if (revision >= until && this.#excess <= 0) break
      count++
      state.head = revision
      deleteKey(view, key)
      if (view.rowMetadata(keys.item('dead', sequence))?.modRevision === revision) this.rows.delete('dead', sequence)
    }
    if (count < MAX_PRUNED_ITEMS) state.marks = state.marks.filter(mark => mark.until > until)
    if (count > 0) this.rows.save()
    return found.length > 0
  }

  /** Writes the state, and schedules the next pruning. */
  #save (isStuck = false): void {
    const [{ view, keys, context, counters }, state, isLimited] = [this.rows, this.#state, keepsItems(this.rules)]
    if (counters.dead === 0) Object.assign(state, { cursor: 0, needsMark: false, marks: [] })
    const hasWork = state.cursor > 0 || (this.#excess > 0 && !isStuck)
    const next = !isLimited ? Infinity : hasWork ? 0 : Math.min(this.#nextMark, firstExpiry(state.marks, this.rules.age))
    state.wake = moveWake(view, context, keys.deadPruning, state.wake, next)
    if (isLimited) this.rows.write(keys.deadPruning, encodeDeadPruning(state))
    else deleteKey(view, keys.deadPruning)
  }
}

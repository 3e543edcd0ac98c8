import { hasPrefix } from '../../base/bytes.js'
import { decodeCounters, decodeItem, QUEUE_ROWS, queueKeys, queueName, queueOfRow, sequenceOf } from '../rules/queue-rows.js'
import type { KvChange, KvRow } from '../commands/kv-types.js'

/** Upper bounds of the classes in which the times of items are counted, in ms. The last class has none. */
export const ITEM_TIME_BOUNDS = [10, 50, 250, 1_000, 5_000, 15_000, 60_000, 300_000, 900_000, 3_600_000] as const

/** A histogram of times in ms, with the classes of {@link ITEM_TIME_BOUNDS}. */
class Durations {
  readonly counts = new Array<number>(ITEM_TIME_BOUNDS.length + 1).fill(0)
  sum = 0

  add (from: number | undefined, to: number | undefined): void {
    if (from === undefined || to === undefined) return
    // The times may come from the clocks of two leaders.
    const ms = Math.max(0, to - from)
    const found = ITEM_TIME_BOUNDS.findIndex(bound => ms <= bound)
    this.counts[found === -1 ? ITEM_TIME_BOUNDS.length : found]++
    this.sum += ms
  }
}

/** The changes of one command in one queue. Items are named by their sequences. */
export class QueueChange {
  /** The new row of the counters. */
  counters: KvRow | undefined
  limits: KvRow | undefined
  /** Whether the counters or the settings were deleted. A queue that was never used has only settings. */
  hasLostRows = false
  readonly taken: Array<readonly [number, KvRow]> = []
  /** Items that are no longer taken. */
  readonly ended: number[] = []
  readonly waiting: Array<readonly [number, KvRow]> = []
  readonly dead: number[] = []

  constructor (readonly name: string) {}

  get isDeleted (): boolean { return this.hasLostRows && this.counters === undefined }
}

/** `seenAt` is by the clock of this member. The other times are those of the rows. */
interface Take { readonly seenAt: number, readonly attempts: number, readonly readyAt?: number, readonly takenAt?: number }

/** Counts what the consumers of one queue do. */
export class QueueActivity {
  readonly outcomes = { done: 0, returned: 0, dead: 0 }
  readonly waiting = new Durations()
  readonly handling = new Durations()
  /** Time of day at which a consumer last held an item. */
  activeAt = 0
  /** The items that consumers hold, the oldest first. */
  readonly #held = new Map<number, Take>()
  #counters: KvRow | undefined

  /** Returns when the oldest held item was taken. An item whose take was not seen gets `unknownTime`. */
  heldSince (unknownTime: number): number | undefined {
    return decodeCounters(this.#counters?.value).taken > this.#held.size ? unknownTime : this.#held.values().next().value?.seenAt
  }

  add ({ counters, taken, ended, waiting, dead }: QueueChange, now: number): void {
    this.activeAt = now
    this.#counters = counters
    for (const sequence of ended) {
      const take = this.#held.get(sequence)
      this.#held.delete(sequence)
      const returned = waiting.find(([other]) => other === sequence)?.[1]
      // An item that is given back untried gets its attempt back.
      if (returned !== undefined && decodeItem(returned.value).attempts < (take?.attempts ?? 1)) continue
      this.outcomes[dead.includes(sequence) ? 'dead' : returned === undefined ? 'done' : 'returned']++
      this.waiting.add(take?.readyAt, take?.takenAt)
      this.handling.add(take?.seenAt, now)
    }
    // The row of a taken item has the time at which it became ready.
    for (const [sequence, { value, modTime: readyAt }] of taken) {
      this.#held.delete(sequence)
      this.#held.set(sequence, { seenAt: now, attempts: decodeItem(value).attempts, readyAt, takenAt: counters?.modTime })
    }
  }
}

const SAMPLE = queueKeys('q')
const [COUNTERS, SETTINGS, LIMITS] = [SAMPLE.counters.at(-1), SAMPLE.settings.at(-1), SAMPLE.limits.at(-1)]
const [READY, DELAYED, TAKEN, DEAD] = (['ready', 'delayed', 'taken', 'dead'] as const).map(table => SAMPLE.items(table).at(-1))

/** The queue of the last row. Rows come in runs for one queue. */
let recent = { name: 'q', prefix: SAMPLE.prefix }

/** Sorts the changed rows of a command by their queues. Returns undefined if it has changed no queue. */
export function queueChanges ({ events }: KvChange): Iterable<QueueChange> | undefined {
  let changes: Map<string, QueueChange> | undefined
  for (const event of events) {
    const [key, row] = event.type === 'put' ? [event.row.key, event.row] : [event.key, undefined]
    if (key[0] !== QUEUE_ROWS[0]) continue
    if (!hasPrefix(key, recent.prefix)) {
      const keys = queueOfRow(key)
      if (keys === undefined) continue
      recent = { name: queueName(keys), prefix: Uint8Array.from(keys.prefix) }
    }
    const { name, prefix } = recent
    let change = (changes ??= new Map<string, QueueChange>()).get(name)
    if (change === undefined) changes.set(name, change = new QueueChange(name))
    noteRow(change, key[prefix.length], key, row)
  }
  return changes?.values()
}

function noteRow (change: QueueChange, tag: number, key: Uint8Array, row: KvRow | undefined): void {
  if (row === undefined) {
    if (tag === TAKEN) change.ended.push(sequenceOf(key) ?? 0)
    else if (tag === COUNTERS || tag === SETTINGS) change.hasLostRows = true
  } else if (tag === COUNTERS) change.counters = row
  else if (tag === LIMITS) change.limits = row
  else if (tag === TAKEN) change.taken.push([sequenceOf(key) ?? 0, row])
  else if (tag === READY || tag === DELAYED) change.waiting.push([sequenceOf(key) ?? 0, row])
  else if (tag === DEAD) change.dead.push(sequenceOf(key) ?? 0)
}

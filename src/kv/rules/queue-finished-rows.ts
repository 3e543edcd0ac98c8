import { Output } from '../commands/kv-bytes.js'
import { MAX_WORKER_NAME } from '../commands/queue-codec.js'
import { QUEUE_KEEP } from '../commands/queue-options.js'
import { readResult, writeResult } from '../commands/result-codec.js'
import { readMarks, writeMarks } from './queue-ages.js'
import { decodeOptions, decodeRow, upTo } from './queue-extras.js'
import { readTies, writeTies } from './queue-link-rows.js'
import type { ItemResult } from '../commands/kv-types.js'
import type { StoredKeep } from '../commands/queue-options.js'
import type { AgeMark } from './queue-ages.js'

/** Encodes the rows of a queue for finished items and for progress. See queue-rows.ts. */

/** The counters of finished items and of progress. Finished items have the positions from `first` to `next`, without gaps. */
export interface FinishedCounters {
  first: number
  next: number
  /** Number of those positions whose items were erased. */
  erased: number
  /** Number of items with a progress. If it is 0, no command has to look for one. */
  progress: number
  /** Due time of the queue's entry for pruning, or 0. */
  wake: number
  /** The oldest first. */
  marks: AgeMark[]
}

export interface StoredFinished {
  /** Time of day of the acknowledgement by the leader's clock, or 0. It is for people, and decides nothing. */
  readonly time: number
  readonly worker: string
  readonly result: ItemResult | undefined
  readonly itemKey?: Uint8Array | undefined
  /** The value of the row that the item had while it was taken. */
  readonly item: Uint8Array
}

/** Returns whether a setting has a count or an age. Without either, a queue keeps no finished items, and all dead letters. */
export const keepsItems = ({ count, age }: StoredKeep): boolean => count > 0 || age > 0

export function encodeKeep (keep: StoredKeep): Uint8Array { return QUEUE_KEEP.write(new Output(), keep).finish() }

export function decodeKeep (value: Uint8Array | undefined): StoredKeep | undefined { return decodeOptions(QUEUE_KEEP, value) }

export function encodeFinishedCounters ({ first, next, erased, progress, wake, marks }: FinishedCounters): Uint8Array {
  const out = new Output().number(first).number(next - first).number(erased).number(progress).number(wake)
  return writeMarks(out, marks).finish()
}

export function decodeFinishedCounters (value: Uint8Array | undefined): FinishedCounters {
  return decodeRow(value, input => {
    const first = upTo(input)
    const positions = upTo(input, QUEUE_KEEP.options.count.max * 2)
    const [next, erased, progress, wake] = [first + positions, Math.min(positions, upTo(input)), upTo(input), upTo(input)]
    return { first, next, erased, progress, wake, marks: readMarks(input) }
  }) ?? { first: 0, next: 0, erased: 0, progress: 0, wake: 0, marks: [] }
}

export function encodeFinished ({ time, worker, result, item, itemKey }: StoredFinished): Uint8Array {
  const out = writeTies(new Output().number(time).text(worker), { key: itemKey }).flag(result !== undefined)
  return (result === undefined ? out : writeResult(out, result)).raw(item).finish()
}

/** A value that cannot be decoded becomes an item without a result. */
export function decodeFinished (value: Uint8Array): StoredFinished {
  return decodeRow(value, input => ({
    time: input.number(), worker: input.text(MAX_WORKER_NAME), itemKey: readTies(input).key,
    result: input.flag() ? readResult(input) : undefined, item: input.rest()
  })) ?? { time: 0, worker: '', result: undefined, item: value }
}

import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { Output } from '../commands/kv-bytes.js'
import { MAX_FAILURE_STACK } from '../commands/queue-codec.js'
import { decodeRow, readFailures, writeFailures } from './queue-extras.js'
import { keysOfRowAt } from './quota-record.js'
import { deleteKey } from './write-row.js'
import type { KvRow } from '../commands/kv-types.js'
import type { ItemTable } from '../commands/queue-codec.js'
import type { QueueExtras, StoredFailure } from './queue-extras.js'
import type { QueueAccess } from './queue-rows.js'

/**
 * The history of an item. The times are times of day by the leader's clock, or 0 if they are not known.
 *
 * An item that is pushed, taken and acknowledged needs no row for this. Its ready row has the time of the push, its taken row inherits
 * that time, and its holder has the time of the take. Any other move would lose these times, so it stores them first.
 */
export interface Timeline {
  readonly pushedAt: number
  /** When it last became ready. */
  readonly readyAt: number
  /** When its last attempt began. */
  readonly startedAt: number
  /** The stack of its last failure, or empty. */
  readonly stack: string
  /** The failures of a finished item. Other items have them in their notes. */
  readonly failures: readonly StoredFailure[]
}

export const NO_TIMELINE: Timeline = { pushedAt: 0, readyAt: 0, startedAt: 0, stack: '', failures: [] }

/** From set 10 on, the row of an item begins with this version. Before, it began with 1. */
export const TIMED_VERSION = 2

/**
 * Returns the time of an item's row if all members have the same one. They may differ for an older row, because the first release kept no
 * times. A timeline with such a time would make them diverge.
 */
export function agreedTime ({ version, createRevision, modRevision, modTime }: KvRow): number | undefined {
  return version === TIMED_VERSION && createRevision === modRevision ? modTime : undefined
}

export function encodeTimeline ({ pushedAt, readyAt, startedAt, stack, failures }: Timeline): Uint8Array {
  return writeFailures(new Output().number(pushedAt).number(readyAt).number(startedAt).text(stack), failures).finish()
}

export function decodeTimeline (value: Uint8Array | undefined): Timeline | undefined {
  return decodeRow(value, input => ({
    pushedAt: input.number(), readyAt: input.number(), startedAt: input.number(), stack: input.text(MAX_FAILURE_STACK),
    failures: readFailures(input)
  }))
}

/** The row of an item. `takenAt`: the time of the take that holds it, if that counts as an attempt. */
export interface ItemRow { readonly table: ItemTable, readonly row: KvRow, readonly takenAt?: number | undefined }

/** Returns the timeline of an unfinished item, from its row and from what was `stored` at its last move. */
export function timelineOf ({ table, row, takenAt }: ItemRow, stored: Uint8Array | undefined): Timeline {
  const time = agreedTime(row) ?? 0
  const before = decodeTimeline(stored) ?? { ...NO_TIMELINE, pushedAt: time }
  return { ...before, readyAt: table === 'ready' || table === 'taken' ? time : before.readyAt, startedAt: takenAt ?? before.startedAt }
}

/** The part of a queue's state that timelines use. */
interface Rows extends QueueAccess { readonly extras: QueueExtras }

/** Timelines count as notes, so an ordinary queue reads none. Before set 10, only a program can have written these rows. */
const hasTimelines = ({ extras, context }: Rows): boolean => extras.notes > 0 && hasSet(context, NEEDED_SETS.itemTimes)

export function readTimeline (queue: Rows, sequence: number, item: ItemRow): Timeline {
  return timelineOf(item, hasTimelines(queue) ? queue.view.row(queue.keys.timeline(sequence))?.value : undefined)
}

/** Stores the timeline of an item that leaves its row. `stack`: that of a new failure. */
export function saveTimeline (queue: Rows, sequence: number, item: ItemRow, stack?: string): void {
  const { view, keys, context, extras } = queue
  if (!hasSet(context, NEEDED_SETS.itemTimes)) return
  const timeline = readTimeline(queue, sequence, item)
  const [key, value] = [keys.timeline(sequence), encodeTimeline({ ...timeline, stack: stack ?? timeline.stack })]
  const isNew = view.rowMetadata(key) === undefined
  if (isNew) extras.notes++
  queue.write(key, value)
  if (!isNew || view.excused === undefined) return
  // An acknowledgement in a transaction moves the next item of its key, and must not be refused for that.
  view.excused.bytes += key.length + value.length
  view.excused.keys += keysOfRowAt(view, key)
}

export function deleteTimeline (queue: Rows, sequence: number): void {
  if (hasTimelines(queue) && deleteKey(queue.view, queue.keys.timeline(sequence))) queue.extras.notes--
}

import { isDate } from '../../base/realms.js'
import { InvalidArgumentError } from '../../errors.js'
import { checkDuration, checkInteger, checkOptions, describe, viewBytes } from '../../base/arguments.js'
import { checkName, encodeText } from '../shared/names.js'
import { doubtfulDateError, isDoubtfulDate } from '../shared/doubtful-dates.js'
import { MAX_QUEUE_DELAY, MAX_QUEUE_PRIORITY } from '../../kv/commands/queue-codec.js'
import { MAX_QUEUE_ID } from '../../kv/rules/queue-rows.js'
import { toAckResult } from './queue-results.js'
import type { Clock } from '../../base/async/clock.js'
import type { QueueOp } from '../../kv/commands/kv-types.js'
import type { QueueKeys } from '../../kv/rules/queue-rows.js'
import type { ItemOptions, QueueOperation } from '../key-value.js'

export const ITEM_OPTIONS = ['id', 'pendingId', 'key', 'priority', 'delay', 'at']

/** Checks an operation of a transaction on a queue, and returns it as it is in the log. `what` names it in error messages. */
export function toQueueOp (op: QueueOperation, what: string, clock: Pick<Clock, 'wall'>): QueueOp {
  if (op.type === 'push') {
    checkOptions(op, ['type', 'queue', 'value', ...ITEM_OPTIONS], what)
    const queue = checkName(op.queue, `The queue of ${what}`)
    return { type: 'push', queue, value: viewBytes(op.value, `The value of ${what}`), ...checkItemOptions(op, clock) }
  }
  checkOptions(op, ['type', 'item', 'result'], what)
  if (typeof op.item !== 'object' || op.item === null) {
    throw new InvalidArgumentError(`The item of ${what} must be an item that was taken from a queue, got ${describe(op.item)}`)
  }
  const { queue, token, sequence } = op.item
  checkName(queue, `The queue of the item of ${what}`)
  const result = op.result === undefined ? {} : { result: toAckResult(op.result) }
  return { type: 'ack', queue, lease: checkToken(token), sequence: checkSequence(sequence), ...result }
}

/** Checks the options of a new item. */
export function checkItemOptions (
  { id, pendingId, key, priority = 0, delay, at }: ItemOptions, clock: Pick<Clock, 'wall'>
): { id?: Uint8Array, pendingId?: Uint8Array, key?: Uint8Array, priority: number, delay: number, at?: number } {
  if (delay !== undefined && at !== undefined) throw new InvalidArgumentError('An item has both delay and at: give only one of them')
  return {
    ...(id === undefined ? {} : { id: encodeText(id, MAX_QUEUE_ID, 'The id') }),
    ...(pendingId === undefined ? {} : { pendingId: encodeText(pendingId, MAX_QUEUE_ID, 'The pending id') }),
    ...(key === undefined ? {} : { key: encodeText(key, MAX_QUEUE_ID, 'The key of an item') }),
    priority: checkInteger(priority, 0, MAX_QUEUE_PRIORITY, 'priority'),
    delay: checkDelay(delay, 0, 'delay'),
    ...(at === undefined ? {} : { at: checkDate(at, clock) })
  }
}

/** An item's sequence, its id, or the pending id that it has until it is taken. */
export type ItemName = number | string | { readonly pendingId: string }

/** Returns the key of the row that has the sequence for an id or a pending id. */
export function keyOfName (keys: QueueKeys, item: Exclude<ItemName, number>): Uint8Array {
  if (typeof item === 'string') return keys.id(encodeText(item, MAX_QUEUE_ID, 'The id'))
  if (typeof item !== 'object' || item === null || !('pendingId' in item)) {
    throw new InvalidArgumentError(`An item is named by its sequence or its id, or by { pendingId }, got ${describe(item)}`)
  }
  return keys.pending(encodeText(item.pendingId, MAX_QUEUE_ID, 'The pending id'))
}

/** Returns the words that follow "item" in a message. */
export function describeItem (item: ItemName): string {
  if (typeof item === 'number') return String(item)
  return typeof item === 'string' ? `with the id "${item}"` : `with the pending id "${item.pendingId}"`
}

/** Checks a time for which an item waits in the group, and returns it in whole ms. */
export function checkDelay (delay: unknown, fallback: number, what: string): number {
  return Math.ceil(checkDuration(delay, fallback, what, { min: 0, max: MAX_QUEUE_DELAY }))
}

/** Checks the option `delay` of a release. Returns undefined for none, which has the shorter command. */
export const checkReleaseDelay = (delay: unknown): number | undefined => checkDelay(delay, 0, 'delay') || undefined

export const checkToken = (token: number): number => checkInteger(token, 1, Number.MAX_SAFE_INTEGER, 'The token')
export const checkSequence = (sequence: number): number => checkInteger(sequence, 0, Number.MAX_SAFE_INTEGER, 'A sequence')

/** Returns a date in whole ms since 1970. The log has no date before the first ms. */
function checkDate (at: unknown, clock: Pick<Clock, 'wall'>): number {
  const time = isDate(at) ? at.getTime() : at
  if (typeof time !== 'number' || !Number.isFinite(time)) {
    throw new InvalidArgumentError(`at must be a valid Date or a number of ms since 1970, got ${describe(at)}`)
  }
  if (time - clock.wall() > MAX_QUEUE_DELAY) throw new InvalidArgumentError(`at is more than 10 years ahead: ${time} ms since 1970`)
  if (isDoubtfulDate(at, clock.wall())) throw doubtfulDateError(at, 'an item')
  return Math.max(1, Math.ceil(time))
}

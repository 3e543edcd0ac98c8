import { CLAIM_BYTES, MAX_TIME } from './kv-types.js'
import { writeClaim } from './line-codec.js'
import { QUEUE_LIMITS, QUEUE_SETTINGS } from './queue-options.js'
import type { Input, Output } from './kv-bytes.js'
import type { ItemTable, QueueCommand, QueueOp, TxnOp } from './kv-types.js'

/**
 * Commands of queues in the log. After the tag comes the queue's name (length, UTF-8), then:
 *
 *   push       16, value to the end
 *   push       17, id length, id, value to the end: a push with an id
 *   take       18, limit, visibility
 *   ack        19, lease, number of items, items
 *   release    20, like ack
 *   redrive    21, limit
 *   configure  22, flags of the settings that follow (bits 1, 2 and 4), maxAttempts, maxLength, dedupe
 *   discard    23, number of items, items
 *   release    24, like ack: a release of items that nobody has tried
 *   fail       25, lease, sequence, 1 if final or else 0, delay, worker length, worker, message length, message
 *   limit      26, flags of the limits that follow (bits 1, 2, 4 and 8), paused, concurrency, rate, period
 *   purge      27, table (0: ready, 1: delayed, 2: taken, 3: dead), from, to
 *   delete     28, to
 *   remove     29, number of items, items
 *   retry      30, like remove
 *   take       31, limit, visibility, claim (16 bytes), 1 if repeated or else 0, worker length, worker: a take with a claim
 *
 * Operations of a transaction also begin with the tag and the name:
 *
 *   push       32, priority, delay, id length or 0, id, value length, value
 *   ack        33, lease, sequence
 *   push       34, like 32 with a date in the place of the delay
 */
const PUSH = 16
const PUSH_ID = 17
const TAKE = 18
const ACK = 19
const RELEASE = 20
const REDRIVE = 21
const CONFIGURE = 22
const DISCARD = 23
const RELEASE_UNTRIED = 24
const FAIL = 25
const LIMIT = 26
const PURGE = 27
const DELETE = 28
const REMOVE = 29
const RETRY = 30
const TAKE_CLAIMED = 31

const PUSH_OP = 32
const ACK_OP = 33
const PUSH_AT_OP = 34

const MAX_NAME = 255
export const MAX_QUEUE_PRIORITY = 255
/** Longest delay of an item, in milliseconds. */
export const MAX_QUEUE_DELAY = 3_653 * 24 * 60 * 60 * 1_000
/** Maximum bytes of the texts of a failure. */
export const MAX_FAILURE_MESSAGE = 1_024
export const MAX_WORKER_NAME = 128
/** Maximum number of queues that one transaction can push to. Members check it before they propose one. */
export const MAX_TXN_QUEUES = 32

export const ITEM_TABLES: readonly ItemTable[] = ['ready', 'delayed', 'taken', 'dead']
const NO_ID = new Uint8Array(0)

export const isQueueTag = (tag: number): boolean => tag >= PUSH && tag <= TAKE_CLAIMED
export const isQueueOpTag = (tag: number): boolean => tag >= PUSH_OP && tag <= PUSH_AT_OP
export const isQueueOp = (op: TxnOp): op is QueueOp => op.type === 'push' || op.type === 'ack'

export function writeQueueCommand (out: Output, command: QueueCommand): Output {
  const { queue } = command
  const items = (values: readonly number[]): Output => out.list(values, item => { out.number(item) })
  switch (command.type) {
    case 'queue-push':
      if (command.id === undefined) return out.byte(PUSH).text(queue).raw(command.value)
      return out.byte(PUSH_ID).text(queue).bytes(command.id).raw(command.value)
    case 'queue-take': {
      const { limit, visibility, taker } = command
      out.byte(taker === undefined ? TAKE : TAKE_CLAIMED).text(queue).number(limit).number(visibility)
      return taker === undefined ? out : writeClaim(out, taker.claim).byte(taker.repeated ? 1 : 0).text(taker.worker)
    }
    case 'queue-ack':
    case 'queue-release':
      out.byte(command.type === 'queue-ack' ? ACK : command.untried === true ? RELEASE_UNTRIED : RELEASE).text(queue).number(command.lease)
      return items(command.items)
    case 'queue-discard':
      out.byte(DISCARD).text(queue)
      return items(command.items)
    case 'queue-redrive': return out.byte(REDRIVE).text(queue).number(command.limit)
    case 'queue-configure': return QUEUE_SETTINGS.write(out.byte(CONFIGURE).text(queue), command)
    case 'queue-limit': return QUEUE_LIMITS.write(out.byte(LIMIT).text(queue), command)
    case 'queue-fail':
      out.byte(FAIL).text(queue).number(command.lease).number(command.sequence).byte(command.final ? 1 : 0)
      return out.number(command.delay).text(command.worker).text(command.message)
    case 'queue-purge': return out.byte(PURGE).text(queue).byte(ITEM_TABLES.indexOf(command.table)).number(command.from).number(command.to)
    case 'queue-delete': return out.byte(DELETE).text(queue).number(command.to)
    case 'queue-remove':
    case 'queue-retry':
      out.byte(command.type === 'queue-remove' ? REMOVE : RETRY).text(queue)
      return items(command.items)
  }
}

export function readQueueCommand (input: Input, tag: number): QueueCommand {
  const queue = readName(input)
  const items = (): number[] => input.list(1, () => input.number())
  switch (tag) {
    case PUSH: return { type: 'queue-push', queue, value: input.rest() }
    case PUSH_ID: return { type: 'queue-push', queue, id: input.bytes(), value: input.rest() }
    case TAKE: return { type: 'queue-take', queue, limit: input.number(), visibility: input.number() }
    case TAKE_CLAIMED: return {
      type: 'queue-take', queue, limit: input.number(), visibility: input.number(),
      taker: { claim: input.raw(CLAIM_BYTES), repeated: input.flag(), worker: input.text(MAX_WORKER_NAME) }
    }
    case ACK: return { type: 'queue-ack', queue, lease: input.number(), items: items() }
    case RELEASE: return { type: 'queue-release', queue, lease: input.number(), items: items() }
    case RELEASE_UNTRIED: return { type: 'queue-release', queue, lease: input.number(), items: items(), untried: true }
    case REDRIVE: return { type: 'queue-redrive', queue, limit: input.number() }
    case DISCARD: return { type: 'queue-discard', queue, items: items() }
    case FAIL: return {
      type: 'queue-fail', queue, lease: input.number(), sequence: input.number(), final: input.flag(), delay: input.number(),
      worker: input.text(MAX_WORKER_NAME), message: input.text(MAX_FAILURE_MESSAGE)
    }
    case LIMIT: return { type: 'queue-limit', queue, ...QUEUE_LIMITS.read(input) }
    case PURGE: return { type: 'queue-purge', queue, table: readTable(input), from: input.number(), to: input.number() }
    case DELETE: return { type: 'queue-delete', queue, to: input.number() }
    case REMOVE: return { type: 'queue-remove', queue, items: items() }
    case RETRY: return { type: 'queue-retry', queue, items: items() }
    default: return { type: 'queue-configure', queue, ...QUEUE_SETTINGS.read(input) }
  }
}

export function writeQueueOp (out: Output, op: QueueOp): void {
  if (op.type === 'ack') out.byte(ACK_OP).text(op.queue).number(op.lease).number(op.sequence)
  else {
    out.byte(op.at === undefined ? PUSH_OP : PUSH_AT_OP).text(op.queue).number(op.priority).number(op.at ?? op.delay)
    out.bytes(op.id ?? NO_ID).bytes(op.value)
  }
}

export function readQueueOp (input: Input, tag: number): QueueOp {
  const queue = readName(input)
  if (tag === ACK_OP) return { type: 'ack', queue, lease: input.number(), sequence: input.number() }
  const [priority, time, id] = [input.number(), input.number(), input.bytes()]
  if (tag === PUSH_AT_OP && (time === 0 || time > MAX_TIME)) throw input.fail(`the date of an item is ${time}`)
  const wait = tag === PUSH_AT_OP ? { delay: 0, at: time } : { delay: time }
  return { type: 'push', queue, priority, ...wait, ...(id.length === 0 ? {} : { id }), value: input.bytes() }
}

function readTable (input: Input): ItemTable {
  const table = ITEM_TABLES.at(input.byte())
  if (table === undefined) throw input.fail('a table of items is unknown')
  return table
}

/** A name with a zero byte could reach the rows of another queue. */
function readName (input: Input): string {
  const name = input.text(MAX_NAME)
  if (name.length === 0 || name.includes('\0')) throw input.fail('the name of a queue is empty or has a zero byte')
  return name
}

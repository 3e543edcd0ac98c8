import { Queue } from './queue.js'
import { MAX_LEASE_TTL, MIN_LEASE_TTL } from '../commands/kv-types.js'
import { MAX_QUEUE_ATTEMPTS, MAX_QUEUE_DEDUPE, MAX_QUEUE_ID, MAX_QUEUE_ITEMS, MAX_QUEUE_NAME, queueKeys, takenItem } from './queue-rows.js'
import type { CommandContext, KvResult, KvRow, QueueCommand, View } from '../commands/kv-types.js'

/**
 * Runs a command of a queue.
 *
 * Items wait in the order of their pushes. A consumer takes an item under a lease. It acks the item when the work is done, or releases it.
 * If it does neither before the lease ends, the item returns to its place. So every item is processed at least once, and never held by two
 * consumers. A command changes at most {@link MAX_QUEUE_ITEMS} items, each of them a few rows.
 */
export function runQueueCommand (view: View, command: QueueCommand, context: CommandContext): KvResult {
  if (!isWellFormed(command)) return { ok: false, reason: 'malformed' }
  const queue = new Queue(view, queueKeys(command.queue), context)
  switch (command.type) {
    case 'queue-push': return queue.push(command.id, command.value)
    case 'queue-take': return queue.take(command.limit, command.visibility)
    case 'queue-ack': return queue.settle(command.lease, command.items, 'done')
    case 'queue-release': return queue.settle(command.lease, command.items, command.untried === true ? 'not tried' : 'not done')
    case 'queue-redrive': return queue.redrive(command.limit)
    case 'queue-discard': return queue.discard(command.items)
    case 'queue-configure': return queue.configure(command)
  }
}

/**
 * Returns a taken item to its queue when its lease has ended. Returns false if the row is not a taken item, and must be deleted with its
 * lease.
 */
export function queueLeaseEnded (view: View, row: KvRow, context: CommandContext): boolean {
  const taken = takenItem(row.key)
  if (taken === undefined) return false
  new Queue(view, taken.keys, context).leaseEnded(row, taken.sequence)
  return true
}

/** Checks a command. The queue recipe checks it too, but commands also come from other nodes. */
function isWellFormed (command: QueueCommand): boolean {
  if (command.queue === '' || command.queue.includes('\0') || new TextEncoder().encode(command.queue).length > MAX_QUEUE_NAME) return false
  switch (command.type) {
    case 'queue-push': return command.id === undefined || within(command.id.length, 1, MAX_QUEUE_ID)
    case 'queue-take': return within(command.limit, 1, MAX_QUEUE_ITEMS) && within(command.visibility, MIN_LEASE_TTL, MAX_LEASE_TTL)
    case 'queue-ack':
    case 'queue-release': return command.items.length <= MAX_QUEUE_ITEMS
    case 'queue-discard': return within(command.items.length, 1, MAX_QUEUE_ITEMS)
    case 'queue-redrive': return within(command.limit, 1, MAX_QUEUE_ITEMS)
    case 'queue-configure': {
      const { maxAttempts = 0, maxLength = 1, dedupe = 0 } = command
      return within(maxAttempts, 0, MAX_QUEUE_ATTEMPTS) && maxLength >= 1 && within(dedupe, 0, MAX_QUEUE_DEDUPE)
    }
  }
}

const within = (value: number, min: number, max: number): boolean => value >= min && value <= max

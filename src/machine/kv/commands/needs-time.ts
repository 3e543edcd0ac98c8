import { decodeBundle, encodeBundle, isBundle } from './bundle.js'
import { decodeKvCommand, encodeKvCommand, isPlainWrite } from './kv-command.js'
import type { KvCommand, Stamp, TxnOp } from './kv-types.js'

/** Returns whether the leader must stamp a command with the time of the replicated clock. See rules/clock.ts. */
export function needsTime (command: KvCommand): boolean {
  switch (command.type) {
    case 'session': case 'owned': return isTimed(command.command)
    // A take may have to obey a rate.
    case 'tick': case 'queue-take': return true
    case 'queue-fail': return command.delay > 0
    case 'put': return operationNeedsTime(command)
    case 'batch': return command.ops.some(operationNeedsTime)
    case 'txn': return command.then.some(operationNeedsTime) || command.else.some(operationNeedsTime)
    case 'import': return needsTime(command.txn) || command.pushes.some(needsTime)
    case 'stamped': case 'delete': case 'grant': case 'revoke': case 'compact': case 'raise': case 'require':
    case 'date-tick': case 'line-join': case 'line-cancel': case 'quota-set': case 'quota-count':
    case 'queue-push': case 'queue-ack': case 'queue-release': case 'queue-redrive': case 'queue-discard': case 'queue-configure':
    case 'queue-limit': case 'queue-purge': case 'queue-delete': case 'queue-remove': case 'queue-retry':
      return false
  }
}

function operationNeedsTime (op: TxnOp): boolean {
  switch (op.type) {
    case 'push': return op.delay > 0
    case 'put': case 'increment': return op.ttl !== undefined
    case 'delete': case 'get': case 'delete-range': case 'scan': case 'count': case 'append': case 'ack': return false
  }
}

const isTimed = (command: Uint8Array): boolean => !isPlainWrite(command) && needsTime(decodeKvCommand(command))

/**
 * Stamps a valid command if it needs the time. In a bundle, each command is looked at. `read` is called at most once, and returns undefined
 * if the group has no clock yet.
 */
export function withStamp (command: Uint8Array, read: () => Stamp | undefined): Uint8Array {
  const parts = isBundle(command) ? decodeBundle(command) : [command]
  const first = parts.findIndex(isTimed)
  const stamp = first < 0 ? undefined : read()
  if (stamp === undefined) return command
  const stamped = parts.map((one, i) => {
    return i === first || (i > first && isTimed(one)) ? encodeKvCommand({ type: 'stamped', stamp, command: one }) : one
  })
  return isBundle(command) ? encodeBundle(stamped) : stamped[0]
}

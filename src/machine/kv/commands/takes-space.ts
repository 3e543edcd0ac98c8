import { decodeKvCommand } from './kv-command.js'
import type { KvCommand, TxnOp } from './kv-types.js'

/** Recipes may write this many bytes of their own rows while they delete others, and a ticket of a lock may have a value of this size. */
const SMALL_BYTES = 1024

/**
 * Returns whether a command may store more data, whatever the state is. A group that is short of disk space refuses it.
 *
 * Leases, sessions and the tickets of locks do not count. They are small, their number is limited, and programs need them to delete data.
 *
 * @throws KvCommandError if the command contains one that cannot be decoded
 */
export function takesSpace (command: KvCommand): boolean {
  switch (command.type) {
    case 'session': case 'owned': case 'stamped': return takesSpace(decodeKvCommand(command.command))
    case 'put': case 'queue-push': case 'import': return true
    case 'batch': return branchTakesSpace(command.ops)
    case 'txn': return branchTakesSpace(command.then) || branchTakesSpace(command.else)
    case 'line-join': return command.value.length > SMALL_BYTES
    case 'delete': case 'grant': case 'revoke': case 'tick': case 'compact': case 'raise': case 'require':
    case 'date-tick': case 'line-cancel': case 'quota-set': case 'quota-count':
    case 'queue-take': case 'queue-ack': case 'queue-release': case 'queue-fail': case 'queue-redrive': case 'queue-discard':
    case 'queue-configure': case 'queue-limit': case 'queue-purge': case 'queue-delete': case 'queue-remove': case 'queue-retry':
      return false
  }
}

function branchTakesSpace (ops: readonly TxnOp[]): boolean {
  let recipeBytes = 0
  for (const op of ops) {
    if (op.type === 'put' && op.key[0] === 0) recipeBytes += op.key.length + op.value.length
    else if (writesValue(op)) return true
  }
  return recipeBytes > (ops.some(({ type }) => type === 'delete' || type === 'delete-range') ? SMALL_BYTES : 0)
}

function writesValue ({ type }: TxnOp): boolean {
  switch (type) {
    case 'put': case 'append': case 'push': case 'increment': return true
    case 'delete': case 'delete-range': case 'get': case 'scan': case 'count': case 'ack': return false
  }
}

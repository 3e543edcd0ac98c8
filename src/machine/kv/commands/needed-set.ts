import { NEEDED_SETS } from '../../../base/command-set.js'
import { decodeKvCommand } from './kv-command.js'
import { QUEUE_LIMITS, QUEUE_SETTINGS } from './queue-options.js'
import type { KvCommand, TxnOp } from './kv-types.js'

/**
 * Returns the first command set that has a command with all its operations and fields. The leader proposes no command that needs a newer
 * set than its group has. See docs/internals/versions.md.
 *
 * There is no default, so the compiler reports a new command or operation. A new field of an old one needs a case here too.
 *
 * @throws KvCommandError if the command contains one that cannot be decoded
 */
export function neededSet (command: KvCommand): number {
  switch (command.type) {
    case 'session': case 'owned': return neededSet(decodeKvCommand(command.command))
    case 'put': case 'delete': return setOfOperation(command)
    case 'batch': return highest(command.ops, setOfOperation)
    case 'txn': return highest([...command.then, ...command.else], setOfOperation)
    case 'import':
      return Math.max(command.ids === undefined ? 1 : NEEDED_SETS.importedIds, highest([command.txn, ...command.pushes], neededSet))
    case 'revoke': return command.noted === true ? NEEDED_SETS.kvCommands : 1
    case 'queue-take': return command.taker === undefined ? 1 : NEEDED_SETS.claimedTakes
    case 'queue-configure': return QUEUE_SETTINGS.neededSet(command)
    case 'queue-limit': return QUEUE_LIMITS.neededSet(command)
    case 'quota-set': case 'quota-count': return NEEDED_SETS.quotas
    case 'date-tick': return NEEDED_SETS.dates
    case 'grant': case 'compact': case 'raise': case 'require':
    case 'queue-push': case 'queue-ack': case 'queue-release':
    case 'queue-redrive': case 'queue-discard':
      return 1
    case 'stamped': return Math.max(NEEDED_SETS.kvCommands, neededSet(decodeKvCommand(command.command)))
    case 'tick': case 'line-join': case 'line-cancel':
    case 'queue-fail': case 'queue-purge': case 'queue-delete': case 'queue-remove': case 'queue-retry':
      return NEEDED_SETS.kvCommands
  }
}

function setOfOperation (op: TxnOp): number {
  switch (op.type) {
    case 'put': return op.ttl === undefined ? 1 : NEEDED_SETS.kvCommands
    case 'delete': case 'get': case 'delete-range': case 'append': return 1
    case 'push': return op.at === undefined ? NEEDED_SETS.kvCommands : NEEDED_SETS.dates
    case 'increment': case 'scan': case 'count': case 'ack': return NEEDED_SETS.kvCommands
  }
}

const highest = <T> (parts: readonly T[], setOf: (part: T) => number): number => parts.reduce((set, part) => Math.max(set, setOf(part)), 1)

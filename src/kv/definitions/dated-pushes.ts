import { innerOf } from './kv-command.js'
import type { KvCommand, TxnOp } from '../commands/kv-types.js'

const isDatedPush = (op: TxnOp): boolean => op.type === 'push' && op.at !== undefined

/** Returns whether a command pushes an item that waits for a date. */
export function hasDatedPush (command: KvCommand): boolean {
  if (command.type === 'session') return hasDatedPush(innerOf(command))
  return command.type === 'txn' && (command.then.some(isDatedPush) || command.else.some(isDatedPush))
}

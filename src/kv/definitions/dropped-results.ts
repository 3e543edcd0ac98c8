import { resultTakesSpace } from '../commands/result-codec.js'
import { encodeKvCommand, innerOf } from './kv-command.js'
import type { KvCommand, TxnOp } from '../commands/kv-types.js'

const hasLargeResult = (op: TxnOp): boolean => op.type === 'ack' && resultTakesSpace(op)

/** Returns a command with its large results marked as dropped, for a group that is short of disk space. Undefined if it has none. */
export function withoutResults (command: KvCommand): Uint8Array | undefined {
  if (command.type === 'session') {
    const inner = withoutResults(innerOf(command))
    return inner === undefined ? undefined : encodeKvCommand({ ...command, command: inner })
  }
  if (command.type === 'queue-ack' && resultTakesSpace(command)) return encodeKvCommand({ ...command, result: 'disk' })
  if (command.type !== 'txn' || !(command.then.some(hasLargeResult) || command.else.some(hasLargeResult))) return undefined
  const drop = (op: TxnOp): TxnOp => op.type === 'ack' && hasLargeResult(op) ? { ...op, result: 'disk' } : op
  return encodeKvCommand({ ...command, then: command.then.map(drop), else: command.else.map(drop) })
}

import { decodeKvCommand, encodeKvCommand } from './kv-command.js'
import type { KvCommand, TxnOp } from '../commands/kv-types.js'

const hasResult = (op: TxnOp): boolean => op.type === 'ack' && op.result instanceof Uint8Array

/** Returns a command with its results of items marked as dropped, for a group that is short of disk space. Undefined if it has none. */
export function withoutResults (command: KvCommand): Uint8Array | undefined {
  if (command.type === 'session') {
    const inner = withoutResults(decodeKvCommand(command.command))
    return inner === undefined ? undefined : encodeKvCommand({ ...command, command: inner })
  }
  if (command.type === 'queue-ack' && command.result instanceof Uint8Array) return encodeKvCommand({ ...command, result: 'disk' })
  if (command.type !== 'txn' || !(command.then.some(hasResult) || command.else.some(hasResult))) return undefined
  const drop = (op: TxnOp): TxnOp => op.type === 'ack' && hasResult(op) ? { ...op, result: 'disk' } : op
  return encodeKvCommand({ ...command, then: command.then.map(drop), else: command.else.map(drop) })
}

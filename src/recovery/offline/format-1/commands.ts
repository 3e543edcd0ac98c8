import { decodeKvCommand, encodeKvCommand, KvCommandError } from '../../../kv/index.js'
import { convertValue } from './config-values.js'
import type { KvCommand, TxnOp } from '../../../kv/index.js'

/** Tags of the commands of format 1: those of keys, leases and sessions, and those of queues. */
const isKnownTag = (tag: number): boolean => (tag >= 1 && tag <= 9) || (tag >= 16 && tag <= 24)

/** No command has the tag 0. */
const REFUSED = Uint8Array.of(0)

/** Returns whether the key-value store of format 1 could decode these bytes. */
export const isOldCommand = (data: Uint8Array): boolean => decodeOld(data) !== undefined

/** Returns a command that does in this version what `data` did in format 1. What was refused there is refused here. */
export function convertCommand (data: Uint8Array): Uint8Array {
  const command = decodeOld(data)
  if (command === undefined) return REFUSED
  switch (command.type) {
    case 'put': return encodeKvCommand(convertOp(command))
    case 'batch': return encodeKvCommand({ ...command, ops: command.ops.map(convertOp) })
    case 'session': return encodeKvCommand({ ...command, command: convertCommand(command.command) })
    case 'txn': return encodeKvCommand({
      type: 'txn',
      compare: command.compare.map(one => one.target === 'value' ? { ...one, operand: convertValue(one.key, one.operand) } : one),
      then: command.then.map(convertOp),
      else: command.else.map(convertOp)
    })
    default: return data
  }
}

function convertOp<T extends TxnOp> (op: T): T {
  return op.type === 'put' ? { ...op, type: 'put', value: convertValue(op.key, op.value) } : op
}

function decodeOld (data: Uint8Array): KvCommand | undefined {
  if (!isKnownTag(data[0])) return undefined
  try {
    const command = decodeKvCommand(data)
    const isNewer = command.type === 'txn' && [...command.then, ...command.else].some(op => op.type === 'get' && op.withoutValue === true)
    return isNewer ? undefined : command
  } catch (error) {
    if (error instanceof KvCommandError) return undefined
    throw error
  }
}

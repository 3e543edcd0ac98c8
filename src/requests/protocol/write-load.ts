import { ONE_ITEM } from '../../kv/definitions/definition.js'
import { innerOf, isPlainWrite, KvCommandError, loadOfDecoded } from '../../kv/definitions/kv-command.js'
import { isPush } from '../../kv/definitions/queue-commands.js'
import type { KvCommand } from '../../kv/commands/kv-types.js'
import type { Load, Priority } from '../../kv/definitions/definition.js'
import type { PendingCommand } from './pending-write.js'

export type { Load }

const BYTES_PER_UNIT = 4_096
/** Work of a request or a log entry, whatever is in it. */
export const ROUND_WORK = 8
export const ONE_UNIT: Load = { work: 1, priority: 'plain' }

const workOfBytes = ({ byteLength }: Uint8Array): number => Math.floor(byteLength / BYTES_PER_UNIT)

/** Returns the load of a command for a program's own state machine. */
export const loadOfMachineCommand = (command: Uint8Array): Load => ({ work: ROUND_WORK + workOfBytes(command), priority: 'plain' })

/** Returns the load of a command of the KV. The most frequent commands are recognized by their tag, to avoid decoding them. */
export function loadOfCommand (command: PendingCommand): Load {
  const byteWork = workOfBytes(command.bytes)
  try {
    const load = isPlainWrite(command.bytes) ? ONE_UNIT : isPush(command.bytes) ? ONE_ITEM : loadOfDecoded(command.decoded, byteWork)
    return byteWork === 0 ? load : { work: load.work + byteWork, priority: load.priority }
  } catch (error) {
    // The checks of the member refuse it, with a better message.
    if (error instanceof KvCommandError) return { work: 1 + byteWork, priority: 'plain' }
    throw error
  }
}

/** Returns the load of calls that travel together. They have a priority only if all of them have it. */
export function totalLoad<T> (items: readonly T[], loadOf: (item: T) => Load): Load {
  let work = 0
  let priority: Priority | undefined
  for (const item of items) {
    const load = loadOf(item)
    work += load.work
    priority = priority === undefined || priority === load.priority ? load.priority : 'plain'
  }
  return { work, priority: priority ?? 'plain' }
}

/** Returns whether a command deletes a range. Such a command takes long to apply, and its caller needs no time to make the next one. */
export function deletesRange (command: KvCommand): boolean {
  if (command.type === 'session') return deletesRange(innerOf(command))
  return command.type === 'txn' && [...command.then, ...command.else].some(({ type }) => type === 'delete-range')
}

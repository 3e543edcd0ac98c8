import { decodeBundle, encodeBundle, isBundle } from '../commands/bundle.js'
import { decodeKvCommand, encodeKvCommand, isPlainWrite, needsTime } from './kv-command.js'
import type { Stamp } from '../commands/kv-types.js'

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

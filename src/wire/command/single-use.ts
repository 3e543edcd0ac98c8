/**
 * Frees large commands as soon as they are copied into a bundle. With values of 64 KiB, this saves over a tenth of a write's CPU time.
 */
import { freeIfMarked, markFreeable } from '../../base/memory/free.js'

/** Allows {@link copyCommands} to free a command. It must be newly encoded, and the caller must not use it again, not even for a retry. */
export const singleUse = (command: Uint8Array): Uint8Array => markFreeable(command)

/** Returns the copy that `copy` makes of the commands. Those that are for {@link singleUse} may be empty afterwards. */
export function copyCommands (commands: readonly Uint8Array[], copy: (commands: readonly Uint8Array[]) => Uint8Array): Uint8Array {
  const copied = copy(commands)
  for (const command of commands) freeIfMarked(command)
  return copied
}

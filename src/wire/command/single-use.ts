/**
 * Frees large commands as soon as they are copied into a bundle, and a client's bundles as soon as they are written. With values of 64 KiB,
 * each saves about a tenth of a write's CPU time.
 */
import { free, freeIfMarked, isWorthFreeing, markFreeable } from '../../base/memory/free.js'
import type { Response } from './pb/command.js'

const clientBundles = new WeakSet<Uint8Array>()

/** Allows {@link copyCommands} to free a command. It must be newly encoded, and the caller must not use it again, not even for a retry. */
export const singleUse = (command: Uint8Array): Uint8Array => markFreeable(command)

/** Returns the copy that `copy` makes of the commands. Those that are for {@link singleUse} may be empty afterwards. */
export function copyCommands (commands: readonly Uint8Array[], copy: (commands: readonly Uint8Array[]) => Uint8Array): Uint8Array {
  const copied = copy(commands)
  for (const command of commands) freeIfMarked(command)
  return copied
}

/** Allows {@link onAnswered} to free a newly encoded bundle. Not for a member's own bundles, which an attempt may put into its log. */
export function freeWhenWritten (bundle: Uint8Array): void { if (isWorthFreeing(bundle)) clientBundles.add(bundle) }

/** Call it if a command may outlive its response: in the log of this process, or in a copy that still waits to be sent. */
export function neverFree (command: Uint8Array): void { clientBundles.delete(command) }

/** Call it with the response of another node to a command. After a refusal, the caller still needs the command. */
export function onAnswered (command: Uint8Array, { proposed }: Response): void {
  if (proposed?.refused.length === 0 && clientBundles.delete(command)) free(command)
}

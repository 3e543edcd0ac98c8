import { NEEDED_SETS } from '../../../base/command-set.js'
import { MembershipError } from '../../../errors.js'
import { decodeBundle, decodeKvCommand, encodeBundle, isBundle, neededSet } from '../../../machine/index.js'
import { spansClock } from '../../../machine/kv/rules/clock.js'
import { failureOf } from '../../../wire/index.js'
import { featureOf } from '../../protocol/outdated.js'
import type { CommandSets } from '../membership/command-sets.js'
import type { KvCommand } from '../../../machine/index.js'
import type { Proposed } from '../../protocol/proposed.js'
import type { RefusedItem } from '../../protocol/refused-items.js'

/**
 * Proposes a command of the KV, or a bundle, in a group that may lack the newest command set. A command that needs a newer set than the
 * group can get is refused, and the others of its bundle go on. If none needs one, `propose` is called at once, so writes keep their order.
 *
 * @throws MembershipError with the members that are too old, for a command that came alone
 */
export async function proposeKnown (
  sets: Pick<CommandSets, 'current' | 'require'>, bytes: Uint8Array, propose: (bytes: Uint8Array) => Promise<Proposed>
): Promise<Proposed> {
  const parts = isBundle(bytes) ? decodeBundle(bytes) : [bytes]
  const { current } = sets
  const accepted: Uint8Array[] = []
  const refused: RefusedItem[] = []
  for (const [position, part] of parts.entries()) {
    const command = decodeKvCommand(part)
    const needed = neededSet(command)
    try {
      if (needed > current) await sets.require(needed, featureOf(command))
      if (current >= NEEDED_SETS.kvCommands && current < NEEDED_SETS.sparedClock && deletesClock(command)) {
        await sets.require(NEEDED_SETS.sparedClock, 'The deletion of a range that includes the keys under "\\0clock/"')
      }
      accepted.push(part)
    } catch (error) {
      if (!(error instanceof MembershipError) || !isBundle(bytes)) throw error
      refused.push({ position, failure: failureOf(error) })
    }
  }
  if (refused.length === 0) return await propose(bytes)
  const rest = encodeBundle(accepted)
  return { ...accepted.length === 0 ? { index: 0, result: rest } : await propose(rest), refused }
}

/** Returns whether a command would delete rows of the clock on members that do not spare them. */
function deletesClock (command: KvCommand): boolean {
  if (command.type === 'session') return deletesClock(decodeKvCommand(command.command))
  return command.type === 'txn' && [...command.then, ...command.else].some(op => op.type === 'delete-range' && spansClock(op))
}

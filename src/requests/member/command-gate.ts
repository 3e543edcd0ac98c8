import { NEEDED_SETS } from '../../base/command-set.js'
import { machineVersionOf } from '../../base/machine-version.js'
import { MembershipError } from '../../errors.js'
import { decodeKvCommand, featureOf, neededSet } from '../../machine/index.js'
import { spansClock } from '../../kv/rules/clock.js'
import type { CommandSets } from '../../member/membership/command-sets.js'
import type { GroupHandle } from '../../engine/index.js'
import type { KvCommand } from '../../machine/index.js'
import type { PendingCommand, PendingWrite } from '../protocol/pending-write.js'

type Sets = Pick<CommandSets, 'current' | 'require'>

/**
 * Refuses the commands that need a newer command set than the group can get, with a MembershipError that names the members that are too
 * old. Returns a promise only if a command needs a newer set than the group has, so other writes keep their order.
 */
export function checkKnown (write: PendingWrite, sets: Sets): PendingWrite | Promise<PendingWrite> {
  const { current } = sets
  const tooNew = write.commands.filter(({ decoded }) => neededSet(decoded) > current || endangersClock(decoded, current))
  return tooNew.length === 0 ? write : raiseFor(tooNew, sets).then(refusals => write.check(command => refusals.get(command)))
}

/** Refuses a command on the leader. The newest configuration counts, because the command would commit only after it. */
export function checkNeededVersion (group: GroupHandle, needed: number): void {
  const version = machineVersionOf(group.status().configuration)
  if (needed <= version) return
  throw new MembershipError(`The command needs version ${needed} of the state machine, and ${group.namespace} has version ${version}: ` +
    'update all members, and then raise the version')
}

async function raiseFor (commands: readonly PendingCommand[], sets: Sets): Promise<Map<PendingCommand, Error>> {
  const { current } = sets
  const refusals = new Map<PendingCommand, Error>()
  for (const command of commands) {
    const { decoded } = command
    try {
      if (neededSet(decoded) > current) await sets.require(neededSet(decoded), featureOf(decoded))
      if (endangersClock(decoded, current)) {
        await sets.require(NEEDED_SETS.sparedClock, 'The deletion of a range that includes the keys under "\\0clock/"')
      }
    } catch (error) {
      if (!(error instanceof MembershipError)) throw error
      refusals.set(command, error)
    }
  }
  return refusals
}

/** Returns whether a command would delete rows of the clock on members that do not spare them. */
function endangersClock (command: KvCommand, commandSet: number): boolean {
  if (commandSet < NEEDED_SETS.kvCommands || commandSet >= NEEDED_SETS.sparedClock) return false
  if (command.type === 'session') return endangersClock(decodeKvCommand(command.command), commandSet)
  return command.type === 'txn' && [...command.then, ...command.else].some(op => op.type === 'delete-range' && spansClock(op))
}

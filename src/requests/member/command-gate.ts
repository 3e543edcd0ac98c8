import { machineVersionOf } from '../../base/machine-version.js'
import { MembershipError } from '../../errors.js'
import { featureOf, neededSet } from '../../kv/index.js'
import type { CommandSets } from '../../member/membership/command-sets.js'
import type { GroupHandle } from '../../engine/index.js'
import type { PendingCommand, PendingWrite } from '../protocol/pending-write.js'

type Sets = Pick<CommandSets, 'current' | 'require'>

/**
 * Refuses the commands that need a newer command set than the group can get, with a MembershipError that names the members that are too
 * old. Returns a promise only if a command needs a newer set than the group has, so other writes keep their order.
 */
export function checkKnown (write: PendingWrite, sets: Sets): PendingWrite | Promise<PendingWrite> {
  const { current } = sets
  const tooNew = write.commands.filter(({ decoded }) => neededSet(decoded) > current)
  return tooNew.length === 0 ? write : raiseFor(tooNew, sets).then(refusals => write.check(command => refusals.get(command)))
}

/** Refuses a command on the leader. The newest configuration counts, because the command would commit only after it. */
export function checkNeededVersion (group: Pick<GroupHandle, 'namespace' | 'status'>, needed: number): void {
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
    } catch (error) {
      if (!(error instanceof MembershipError)) throw error
      refusals.set(command, error)
    }
  }
  return refusals
}

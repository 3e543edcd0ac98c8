import { InvalidArgumentError, MembershipError } from '../../errors.js'
import { UNDECODABLE } from '../../api/kv-limits.js'
import { featureOf, KvCommandError } from '../../kv/index.js'
import { failureOf } from '../../wire/index.js'
import type { PendingCommand, PendingWrite } from './pending-write.js'
import type { Proposed } from './proposed.js'
import type { PeerId } from '@libp2p/interface'

/** Returns the refusal of a feature that needs a newer command set. Its class is one that all clients know, and do not retry. */
export function outdatedError (feature: string, namespace: string, peers: readonly string[]): MembershipError {
  return new MembershipError(`${feature} needs a newer version of raftmesh on all members of ${namespace}. These are too old for it, ` +
    `or do not respond: ${peers.join(', ')}. Upgrade and start them, or remove them`)
}

/** The member that has refused a write. */
export interface Refuser { readonly namespace: string, readonly peer: PeerId | undefined }

/** An older member refuses a command of a newer set as invalid. Returns {@link outdatedError} for that refusal, and else `error`. */
export function explainError (error: unknown, write: PendingWrite, refuser: Refuser): unknown {
  return error instanceof InvalidArgumentError && !write.isBundle ? asOutdated(error.message, write.commands[0], refuser) ?? error : error
}

/** Like {@link explainError}, for the commands of a bundle that were refused. */
export function explainRefused (proposed: Proposed, write: PendingWrite, refuser: Refuser): Proposed {
  if (proposed.refused === undefined || proposed.refused.length === 0 || !write.isBundle) return proposed
  const refused = proposed.refused.map(item => {
    const error = asOutdated(item.failure?.message ?? '', write.commands.at(item.position), refuser)
    return error === undefined ? item : { ...item, failure: failureOf(error) }
  })
  return { ...proposed, refused }
}

function asOutdated (message: string, command: PendingCommand | undefined, { namespace, peer }: Refuser): MembershipError | undefined {
  if (command === undefined || !message.startsWith(UNDECODABLE)) return undefined
  try {
    return outdatedError(featureOf(command.decoded), namespace, [peer?.toString() ?? 'its leader'])
  } catch (error) {
    // The member is right: this version cannot decode the command either.
    if (error instanceof KvCommandError) return undefined
    throw error
  }
}

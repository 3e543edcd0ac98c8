import { InvalidArgumentError, MembershipError } from '../../errors.js'
import { UNDECODABLE } from '../../api/kv-limits.js'
import { featureOf, KvCommandError, neededSet } from '../../machine/index.js'
import { failureOf } from '../../wire/index.js'
import type { PendingCommand, PendingWrite } from './pending-write.js'
import type { Proposed } from './proposed.js'
import type { PeerId } from '@libp2p/interface'

/** Returns the refusal of a feature that needs a newer command set. Its class is one that all clients know, and do not retry. */
export function outdatedError (feature: string, namespace: string, peers: readonly string[]): MembershipError {
  return new MembershipError(`${feature} needs a newer version of raftmesh on all members of ${namespace}. These are too old for it, ` +
    `or do not respond: ${peers.join(', ')}. Upgrade and start them, or remove them`)
}

/** Begins the refusal of a request of a newer version. Older versions send this text, so it must never change. */
export const UNKNOWN_REQUEST = 'The request holds nothing that this version knows'

/** The member that has refused a write. */
export interface Refuser { readonly namespace: string, readonly peer: PeerId | undefined }

/**
 * An older member refuses a command of a newer set as invalid, and one with `needsVersion` as unknown. Returns {@link outdatedError} for
 * those refusals, and else `error`.
 */
export function explainError (error: unknown, write: PendingWrite, refuser: Refuser, needsVersion?: number): unknown {
  if (needsVersion !== undefined) return explainUnknown(error, 'needsVersion', refuser)
  return error instanceof InvalidArgumentError && !write.isBundle ? asOutdated(error.message, write.commands[0], refuser) ?? error : error
}

/** Returns {@link outdatedError} if an older member has refused a request as unknown, and else `error`. */
export function explainUnknown (error: unknown, feature: string, { namespace, peer }: Refuser): unknown {
  const isUnknown = error instanceof InvalidArgumentError && error.message.startsWith(UNKNOWN_REQUEST)
  return isUnknown ? outdatedError(feature, namespace, [peer?.toString() ?? 'its leader']) : error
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
    const { decoded } = command
    return neededSet(decoded) > 1 ? outdatedError(featureOf(decoded), namespace, [peer?.toString() ?? 'its leader']) : undefined
  } catch (error) {
    // The member is right: this version cannot decode the command either.
    if (error instanceof KvCommandError) return undefined
    throw error
  }
}

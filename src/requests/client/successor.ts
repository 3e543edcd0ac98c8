/** How a client follows a group that has replaced its own. */
import { asError, UnavailableError } from '../../errors.js'
import { ClaimWitnesses } from '../protocol/witnesses.js'
import { ClaimCheck } from './claim-check.js'
import type { RequestParts } from './request-types.js'
import type { ForeignClusterError, RaftMeshError } from '../../errors.js'
import type { SendOptions } from '../protocol/requests.js'
import type { PeerId } from '@libp2p/interface'

/** Returns the check for another group's claim to be the successor, or undefined if the client does not judge such claims. */
export function claimCheckOf (
  { init, routing, signal }: Pick<RequestParts, 'init' | 'routing' | 'signal'>, warn: (message: string) => void
): ClaimCheck | undefined {
  const { namespace, port, clock, log, followsNode, known = () => [], options: { keys, isForPool } } = init
  // In a namespace of a pool, only the directory replaces a group, and its decision is final.
  if (followsNode === true || isForPool === true) return undefined
  const witnesses = new ClaimWitnesses({ namespace, clock, port, keys: () => keys })
  return new ClaimCheck({ namespace, clock, witnesses, routing, known, signal, log, warn })
}

/** Follows the group of a peer if it has replaced the client's group. Otherwise returns the error for the refused request. */
export async function followSuccessor (
  { init, group }: RequestParts, peer: PeerId, refusal: ForeignClusterError, options: SendOptions
): Promise<RaftMeshError | undefined> {
  try {
    const relation = await group.follow(peer, options)
    // No ForeignClusterError, which ends watches and consumers: the client may still follow.
    if (relation === 'claimant') return new UnavailableError(group.describeClaim(peer))
    return relation === 'own' ? undefined : refusal
  } catch (cause) {
    return new UnavailableError(`Peer ${peer.toString()} is in another group of ${init.namespace}, and did not say whether that ` +
      `group has replaced this client's (${asError(cause).message}): try again`, { cause })
  }
}

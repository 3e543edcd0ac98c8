/** Tells an operator which members stand in the way of an upgrade. */
import { HOW_TO_UPGRADE, LEAST_COMMAND_SET, REFUSED_RELEASES } from '../../base/old-releases.js'
import { describeNode } from '../../mesh/peers/describe-node.js'
import { availabilityOf } from './availability.js'
import type { MemberParts } from './member-parts.js'

/** Names the nodes of the group whose Raft link this node refuses. Undefined if there are none. */
export function refusedMembersText ({ node, peers }: MemberParts): string | undefined {
  const known = new Set([...peers.members(), ...peers.candidates.candidates()])
  const old = [...known].filter(peer => node.engine?.network.isTooOld?.(peer) === true)
  if (old.length === 0) return undefined
  const names = old.map(peer => describeNode({ peer, name: node.names.lastNameOf(peer), addresses: peers.addressesOf(peer) }))
  return `these nodes run ${REFUSED_RELEASES}, and are refused: ${names.join(', ')}. ${HOW_TO_UPGRADE}`
}

/** Names the members for which a leader of 0.8.0 keeps an old command set. */
export function oldSetText (parts: MemberParts, commandSet: number): string {
  const { unreachable = [] } = availabilityOf(parts)
  const why = `its leader has not raised the command set from ${commandSet} to ${LEAST_COMMAND_SET} yet`
  return unreachable.length === 0
    ? why
    : `${why}. A leader of 0.8.0 waits for every member. Start these with 0.8.0 or later, or remove them with ` +
      `"raftmesh member remove": ${unreachable.join(', ')}`
}

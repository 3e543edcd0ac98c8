import { faultTolerance } from '../../../formation/index.js'
import { peerOf } from '../../../wire/index.js'
import { allMembers, isMember } from '../../protocol/group-view.js'
import type { MemberParts } from './member-parts.js'
import type { Configuration, MemberId } from '../../../raft/types.js'

type Parts = Pick<MemberParts, 'route' | 'member' | 'membership' | 'node'>

/** The fields of `ClusterStats` with the same names. */
interface Availability { readonly faultTolerance?: number | undefined, readonly unreachable?: readonly string[] }

/** Returns how many voters may fail now, and which members this one cannot reach. A member outside its group knows neither. */
export function availabilityOf ({ route, member, membership, node }: Parts): Availability {
  const status = member.group?.status()
  if (status === undefined || member.state === 'failed' || member.state === 'closed') return {}
  const { configuration, id, progress, role } = status
  if (!isMember(configuration, id)) return {}
  // Only the leader gets responses from everybody. The others know whether their node has a link to the member's node.
  const isReached = (other: MemberId): boolean => other === id || (role === 'leader'
    ? progress.some(({ member, recentlyActive }) => member === other && recentlyActive)
    : node.engine?.network.isUp(peerOf(other)) === true)
  const unreachable = allMembers(configuration).filter(other => !isReached(other)).map(peerOf)
  const counted = toleranceOf(configuration, isReached)
  if (role === 'leader') return { faultTolerance: counted, unreachable }
  if (member.leader !== undefined) return { faultTolerance: membership.health.faultTolerance, unreachable }
  // Another member reaches a leader, so the group has a majority that this one does not see.
  if (route.servedThrough !== undefined) return { unreachable }
  if (counted < 0) return { faultTolerance: counted, unreachable }
  // A link does not prove that the group runs on that node. If no leader is elected in time, at least one vote is missing.
  return { faultTolerance: route.isCutOff ? -1 : undefined, unreachable }
}

/** A joint configuration needs a majority of both its halves. */
function toleranceOf ({ voters, outgoing }: Configuration, isReached: (member: MemberId) => boolean): number {
  return Math.min(faultTolerance(voters, isReached), outgoing.length === 0 ? Infinity : faultTolerance(outgoing, isReached))
}

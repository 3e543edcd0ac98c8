import { MAY_BE_CUT_OFF, NO_NODE_FACTS, safetyOf } from '../../base/group-safety.js'
import { awaitsFirstReply, lagOf } from '../../formation/pure/readiness.js'
import { faultTolerance } from '../../raft/quorum.js'
import { peerIdOf, peerOf } from '../../wire/index.js'
import { allMembers, isMember } from '../protocol/group-view.js'
import type { MemberParts } from './member-parts.js'
import type { GroupSafety } from '../../base/group-safety.js'
import type { ClusterStats } from '../../api/api.js'
import type { MemberId } from '../../raft/types.js'

type Parts = Pick<MemberParts, 'route' | 'member' | 'membership' | 'node'>

type Availability = Pick<ClusterStats, 'faultTolerance' | 'faults' | 'unreachable'> & Pick<GroupSafety, 'uncounted'>

/** Returns how many voters may fail now and why, and which members this one cannot reach. A member outside its group knows nothing. */
export function availabilityOf ({ route, member, membership, node }: Parts): Availability {
  const status = member.group?.status()
  if (status === undefined || membership === undefined || member.state === 'failed' || member.state === 'closed') return {}
  const { configuration, id, progress, role } = status
  if (!isMember(configuration, id)) return {}
  const isLinked = (other: MemberId): boolean => node.engine?.network.isUp(peerOf(other)) === true
  // Only the leader gets responses from everybody. The others know whether their node has a link to the member's node.
  const isReached = (other: MemberId): boolean => other === id || (role === 'leader'
    ? progress.some(({ member, recentlyActive, isPresumed }) => member === other && recentlyActive && (!isPresumed || isLinked(other)))
    : isLinked(other))
  const unreachable = allMembers(configuration).filter(other => !isReached(other)).map(peerOf)
  if (role === 'leader' && awaitsFirstReply(status, isLinked)) return { unreachable }
  const follows = role !== 'leader' && member.leader !== undefined
  const told = membership.health.safety
  // The leader learns of a shutdown at the same time as this member, and its new number is still on its way.
  const isDraining = configuration.voters.some(voter => node.health?.facts.draining.has(peerOf(voter)))
  if (follows && node.health?.isStalled !== true && !isDraining) return { ...told, unreachable }
  const counted = safetyOf({
    configuration,
    leader: role === 'leader' ? id : undefined,
    absenceOf: voter => !isReached(voter) ? 'silent' : membership.isStopping(voter) ? 'stopping' : lagOf(status, voter),
    nodeOf: peerOf,
    nodes: node.health?.facts ?? NO_NODE_FACTS
  })
  if (role === 'leader') return { ...counted, unreachable }
  // A member with a stalled disk does not notice the loss of its leader, so that leader's number may be old.
  if (follows) return { ...told !== undefined && told.faultTolerance < counted.faultTolerance ? told : counted, unreachable }
  // Another node reaches a leader or has other voters, so the group may have a majority that this member does not see.
  if (route.servedThrough !== undefined || membership.stranded !== undefined) return { unreachable }
  if (counted.faultTolerance < 0) {
    const isAlone = configuration.voters.every(voter => voter === id || !isReached(voter))
    return { ...counted, faults: isAlone && unreachable.length > 0 ? [...counted.faults, MAY_BE_CUT_OFF] : counted.faults, unreachable }
  }
  // A link does not prove that the group runs on that node. If no leader is elected in time, at least one vote is missing.
  return { faultTolerance: route.isCutOff ? -1 : undefined, faults: counted.faults, uncounted: counted.uncounted, unreachable }
}

/** Returns whether this member knows that nobody can serve its calls now. An election among the voters that it reaches does not count. */
export function knowsCutOff ({ route, member, node, options: { timings: { electionMs } } }: Parts & Pick<MemberParts, 'options'>): boolean {
  if (!route.isCutOff || route.servedThrough !== undefined || member.isGuest || member.group === undefined) return false
  const { configuration, id } = member.group.status()
  const isReached = (other: MemberId): boolean => other === id ||
    (node.engine?.network.isUp(peerOf(other)) === true && node.port.watch?.isSilent(peerIdOf(peerOf(other)), electionMs) !== true)
  if ([configuration.voters, configuration.outgoing].every(half => half.length === 0 || faultTolerance(half, isReached) >= 0)) return false
  // A member that it reaches may have a leader, and after a restart its first dials may still be under way.
  if (member.isResuming && route.cutOffMs < electionMs) return false
  return route.hasSearchedInVain || allMembers(configuration).every(other => other === id || !isReached(other))
}

import type { MemberId, RaftStatus } from '../../raft/types.js'

/** Chooses by the cluster id, so that the groups of one node get different leaders, and their elections are shared out. */
function choose (clusterId: Uint8Array, members: readonly MemberId[]): MemberId | undefined {
  return members[clusterId.reduce((sum, byte) => sum + byte, 0) % members.length]
}

/** Returns the voter that stands for election first after the leader has died. All survivors agree on it. */
export function firstCandidate (clusterId: Uint8Array, { configuration: { voters } }: RaftStatus, dead: MemberId): MemberId | undefined {
  return choose(clusterId, voters.filter(voter => voter !== dead))
}

/** Returns the voter that takes over from a leader that stops. When a whole group stops, the last member has none. */
export function successor (clusterId: Uint8Array, status: RaftStatus): MemberId | undefined {
  const { id, configuration: { voters }, progress, transferTarget } = status
  const active = progress.filter(({ member, recentlyActive }) => recentlyActive && voters.includes(member) && member !== id)
  if (active.length === 0) return undefined
  const most = Math.max(...active.map(({ match }) => match))
  return transferTarget ?? choose(clusterId, active.filter(({ match }) => match === most).map(({ member }) => member))
}

import { knownById, prove } from './facts.js'
import { hasGoneOn } from './recovery.js'
import { nextStep, relationOf } from './relation.js'
import type { GroupFacts, Witness } from './facts.js'

/** The facts by which a client judges another group's claim to replace its own. Cluster ids are in hex. */
export interface Evidence {
  /** Cluster id of the client's group. */
  readonly own: string
  /** Peer ids of the members of that group, as the client knew them last. */
  readonly members: readonly string[]
  /** The responses of trusted peers, in any group. At most one for each peer. */
  readonly witnesses: readonly Witness[]
  /** The results of {@link declinedGroups} in earlier checks. The members that have said so may be paused or cut off now. */
  readonly declined?: ReadonlySet<string>
}

export interface Successor {
  readonly clusterId: string
  /** False if only the silence of the members speaks for it. They may still respond, or be about to elect a leader. */
  readonly isCertain: boolean
}

/** Returns whether a group claims to have taken over the group `own`, so that a client of that one must test the claim. */
export const claimsGroup = (other: GroupFacts, own: string): boolean => nextStep(knownById(own), other) === 'move'

/** Returns the group that a client follows, or undefined if it stays with its own. */
export function successorOf ({ own, members, witnesses, declined }: Evidence): Successor | undefined {
  const fellows = witnesses.filter(({ facts }) => facts.clusterId === own)
  const claimants = witnesses.filter(({ facts }) => claimsGroup(facts, own))
  const retired = fellows.find(({ facts, settled }) => settled && facts.retired !== undefined)?.facts.retired
  if (retired !== undefined) {
    const winner = claimants.find(({ facts }) => facts.clusterId === retired) ??
      claimants.find(({ facts }) => facts.absorbed.includes(retired))
    return winner === undefined ? undefined : { clusterId: winner.facts.clusterId, isCertain: true }
  }
  if (works(own, witnesses)) return undefined

  // Several groups can have the claim, because any copy can be recovered. The one that most peers are in comes first.
  const groups = byGroup(claimants).sort((a, b) => b.peers.length - a.peers.length)
  const areMost = (peers: readonly Witness[]): boolean => 2 * peers.filter(({ peer }) => members.includes(peer)).length > members.length
  // After a merge, the members that have moved no longer say that their group has retired.
  const merged = groups.find(({ peers }) => areMost(peers.filter(({ facts }) => relationOf(knownById(own), facts) === 'absorber')))
  if (merged !== undefined) return { clusterId: merged.clusterId, isCertain: true }
  const opposed = declinedGroups(own, witnesses)
  // An operator can still choose a group that was declined, and move the members there.
  const unopposed = groups.find(({ clusterId, peers }) => {
    return !opposed.includes(clusterId) && (declined?.has(clusterId) !== true || areMost(peers))
  })
  return unopposed === undefined ? undefined : { clusterId: unopposed.clusterId, isCertain: false }
}

/**
 * Returns the claimant that a client refuses although its own group does not work, because that group has declined it. No response tells
 * members that are gone for good from members that are cut off and go on. So only an operator can end this state.
 */
export function refusedSuccessor (evidence: Evidence): string | undefined {
  const { own, witnesses } = evidence
  const hasRetired = witnesses.some(({ facts }) => facts.clusterId === own && facts.retired !== undefined)
  if (hasRetired || works(own, witnesses) || successorOf(evidence) !== undefined) return undefined
  return witnesses.find(({ facts }) => claimsGroup(facts, own))?.facts.clusterId
}

function works (own: string, witnesses: readonly Witness[]): boolean {
  const fellows = witnesses.filter(({ facts }) => facts.clusterId === own)
  return fellows.some(fellow => fellow.hasLeader === true) || prove(own, fellows) !== undefined ||
    witnesses.some(({ facts, majorities }) => claimsGroup(facts, own) && majorities?.includes(own))
}

/** Returns the claimants to which the group `own` never gives way, because a member says that it has declined them or has gone on. */
export function declinedGroups (own: string, witnesses: readonly Witness[]): string[] {
  const fellows = witnesses.filter(({ facts }) => facts.clusterId === own)
  const groups = byGroup(witnesses.filter(({ facts }) => claimsGroup(facts, own)))
  return groups.filter(({ clusterId, peers }) => fellows.some(({ facts, uptime }) => {
    return facts.declines.includes(clusterId) || (uptime !== undefined && hasGoneOn(facts, uptime, peers))
  })).map(({ clusterId }) => clusterId)
}

function byGroup (witnesses: readonly Witness[]): Array<{ clusterId: string, peers: Witness[] }> {
  const ids = [...new Set(witnesses.map(({ facts }) => facts.clusterId))]
  return ids.map(clusterId => ({ clusterId, peers: witnesses.filter(({ facts }) => facts.clusterId === clusterId) }))
}

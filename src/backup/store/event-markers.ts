/** Returns the markers that each event adds to a target. They are written in order, and a crash between two never favours a wrong group. */
import { claimsIn, ORIGIN, overrulingOf, replacedBy, signOf, unusedName } from './markers.js'
import { hasClaim, isLiving } from './standing.js'
import type { Marker } from './markers.js'
import type { JudgedGroup } from './standing.js'
import type { GroupOrigin } from '../../recovery/lineage/origin.js'

type Groups = readonly JudgedGroup[]

export function groupIn (groups: Groups, clusterId: string): JudgedGroup {
  const found = groups.find(group => group.clusterId === clusterId)
  return found ?? { clusterId, backups: [], markers: new Set(), claims: [], standing: undefined }
}

/**
 * Returns the markers that come before the first backup of a restored group. A restore claims all groups in the target, because an operator
 * has preferred its data to theirs. `isRunning`: false for a file of any age, which says nothing about groups that its own did not know.
 */
export function claimMarkers (groups: Groups, clusterId: string, origin: GroupOrigin, isRunning: boolean): Marker[] {
  const { markers } = groupIn(groups, clusterId)
  if (markers.has(ORIGIN)) return []
  const known = new Map(origin.predecessors.map(({ clusterId: id, index = Infinity }) => [id, index]))
  const claimants = claimsIn(markers).map(({ by }) => by)
  const isClaimed = (group: JudgedGroup): boolean => {
    if (group.clusterId === clusterId || claimants.includes(group.clusterId)) return false
    if (known.get(group.clusterId) === Infinity) return true
    // A group that is restored from a drill inherits its standing. Otherwise it would replace a production that cannot answer any more.
    if (group.claims.some(({ by = '' }) => known.has(by))) return !isLiving(group)
    return known.has(group.clusterId) || (origin.kind === 'restore' && isRunning && group.standing !== undefined)
  }
  const candidates = [...new Set([...known.keys(), ...groups.map(group => group.clusterId)])].map(id => groupIn(groups, id))
  const claims = candidates.filter(isClaimed).map(({ clusterId: id, backups }) => {
    return { clusterId: id, name: replacedBy(clusterId, Math.max(known.get(id) ?? 0, backups.at(0)?.index ?? 0)) }
  })
  return [...claims, { clusterId, name: ORIGIN, details: origin }]
}

/** Returns the answers of a working group to the claims against it. With no other group left, there is no restored group to choose. */
export function signsOfLife (groups: Groups, clusterId: string): Marker[] {
  const isAlone = !groups.some(group => group.clusterId !== clusterId && isLiving(group))
  const open = groupIn(groups, clusterId).claims.filter(({ state }) => state !== 'overruled')
  if (open.some(({ kind }) => kind === 'dismissed')) return []
  // The deletions come first, or a crash would leave the group deleted and undisputed.
  return open.sort((a, b) => Number(b.kind === 'deleted') - Number(a.kind === 'deleted')).flatMap(claim => {
    if (isAlone && claim.kind === 'replaced') return { clusterId, name: overrulingOf(claim) }
    return claim.state === 'disputed' ? [] : { clusterId, name: signOf(claim) }
  })
}

/** Returns signs for the rivals that have outlived a group. If that has no origin, only its oldest backup shows this. */
export function pruningMarkers (groups: Groups, pruned: string): Marker[] {
  return groups.filter(({ standing }) => standing === 'rival').flatMap(({ clusterId, claims }) => {
    return claims.filter(({ by, state }) => by === pruned && state === 'outlived').map(claim => ({ clusterId, name: signOf(claim) }))
  })
}

/** `retiredInto`: the group for which this one has closed its log. That ends a dispute with it. */
export function deletionMarkers (groups: Groups, clusterId: string, retiredInto?: string): Marker[] {
  const group = groupIn(groups, clusterId)
  if (retiredInto !== undefined && group.claims.some(({ by, state }) => by === retiredInto && state === 'disputed')) {
    if (hasClaim(group, 'dismissed', 'holds')) return []
    return [{ clusterId, name: unusedName('dismissed', group.markers), details: { chosen: retiredInto } }]
  }
  return hasClaim(group, 'deleted', 'holds') ? [] : [{ clusterId, name: unusedName('deleted', group.markers) }]
}

/** Returns the markers of an operator's choice. A deletion that the chosen group has not disputed stays. */
export function decisionMarkers (groups: Groups, { clusterId, claims }: JudgedGroup): Marker[] {
  const overruled = claims.filter(({ kind, state }) => kind === 'deleted' ? state === 'disputed' : state !== 'overruled')
  const others = groups.filter(group => {
    return group.clusterId !== clusterId && group.standing !== undefined && !hasClaim(group, 'dismissed', 'holds')
  })
  // A dispute keeps the chosen group in the running, so it ends last. A dismissal must end before the other groups get theirs.
  const ending = (isDisputed: boolean): Marker[] => {
    return overruled.filter(({ state }) => (state === 'disputed') === isDisputed).map(claim => ({ clusterId, name: overrulingOf(claim) }))
  }
  return [
    ...ending(false),
    ...others.map(group => ({ clusterId: group.clusterId, name: unusedName('dismissed', group.markers), details: { chosen: clusterId } })),
    ...ending(true)
  ]
}

/** Explains a rivalry to an operator, and finds the group that the operator means. */
import { ORIGIN } from './markers.js'
import { hasClaim, isFinal, isLiving } from './standing.js'
import { groupIn } from './event-markers.js'
import { shell } from '../../base/shell.js'
import type { JudgedClaim, JudgedGroup } from './standing.js'

/** Number of digits of a cluster id that people see. */
export const SHORT_ID = 12

/** `original`: the group that has worked on after a restore or a deletion elsewhere. `restored`: the group of the last restore. */
export type RivalSide = 'original' | 'restored'

const isContested = ({ state }: JudgedClaim): boolean => state === 'disputed' || state === 'outlived'
const short = ({ clusterId }: JudgedGroup): string => clusterId.slice(0, SHORT_ID)

/** Returns the rival on one side. Undefined unless the markers show exactly one. */
export function rivalOn (side: RivalSide, groups: readonly JudgedGroup[]): JudgedGroup | undefined {
  const rivals = groups.filter(({ standing }) => standing === 'rival')
  const undecided = groups.filter(group => !hasClaim(group, 'dismissed', 'holds')).flatMap(({ claims }) => claims.filter(isContested))
  const isOriginal = ({ clusterId, claims }: JudgedGroup): boolean => {
    // A restored group that the group has never seen may be the real restore after its loss.
    if (claims.some(({ kind, state }) => kind === 'replaced' && state === 'holds')) return false
    return claims.some(isContested) && !undecided.some(({ by }) => by === clusterId)
  }
  const isRestored = ({ clusterId }: JudgedGroup): boolean => {
    return rivals.every(other => other.clusterId === clusterId ? rivals.length > 1 : other.claims.some(({ by }) => by === clusterId))
  }
  const found = rivals.filter(side === 'original' ? isOriginal : isRestored)
  return found.length === 1 ? found[0] : undefined
}

/** Returns whether only the word of a restored group has replaced a group. It may have died before it saw the claim of a drill. */
export const isReplacedUnheard = (group: JudgedGroup): boolean => group.standing === 'replaced' && !group.claims.some(isFinal)

/** Returns a few words that tell a group from its rivals. */
export function historyOf (group: JudgedGroup): string {
  const beginning = group.markers.has(ORIGIN) ? 'made by a restore or recovery' : undefined
  const contested = group.claims.find(isContested)
  const event = contested?.by === undefined ? 'its deletion was marked' : `cluster ${contested.by.slice(0, SHORT_ID)} began`
  return [beginning, contested && `alive after ${event}`].filter(part => part !== undefined).join(', ')
}

export interface RivalryTarget {
  readonly namespace: string
  /** The target, as `--from` takes it. */
  readonly from: string
  readonly isInPool: boolean
}

/** Returns why a restore would not take the backups of a running group, and what to do. Undefined if it would, or if there are none. */
export function rivalryOf (groups: readonly JudgedGroup[], clusterId: string, target: RivalryTarget): string | undefined {
  const own = groupIn(groups, clusterId)
  if (own.standing === undefined || own.standing === 'current') return undefined
  const { namespace, isInPool, from } = target
  const [pool, name] = [namespace.slice(0, namespace.lastIndexOf('/')), namespace.slice(namespace.lastIndexOf('/') + 1)]
  const choose = shell`"raftmesh backup choose --from ${from} --namespace ${namespace} --cluster ${short(own)}"`
  if (hasClaim(own, 'dismissed', 'holds')) {
    return `A restore of ${namespace} passes over this group, because an operator has chosen another one. ` +
      `Give this group its own place for backups. If it is the right one, run ${choose}`
  }
  const others = groups.filter(group => group !== own && isLiving(group))
  const hasPast = own.markers.has(ORIGIN) || own.claims.some(({ kind, index }) => kind !== 'replaced' || index !== undefined)
  if (!hasPast && others.length > 0) {
    const id = others.length === 1 ? short(others[0]) : 'ID'
    const restore = isInPool
      ? shell`run "raftmesh pool restore ${pool} --name ${name} --from ${from} --cluster ${id} --replace"`
      : shell`stop its nodes, run "raftmesh restore --from ${from} --cluster ${id} --namespace ${namespace} --data NEW_DIR", ` +
        'and start them on new directories'
    return `${namespace} has backups of another group, up to ${others[0].backups[0].createdAt}, and this group was not restored from ` +
      `them. If it has started empty after a loss, ${restore}. If it is the right one, run ${choose}`
  }
  const cause = others.length === 0
    ? 'it is marked as deleted among the backups, although this group works'
    : `cluster ${others.slice(0, 3).map(short).join(', ')} has backups of it too`
  const forAll = isInPool && rivalOn('original', groups) === own ? shell`, or the same with "--pool ${pool} --original" for all names` : ''
  return `A restore of ${namespace} cannot tell which group is right: ${cause}. Give a drill or a copy its own place for backups. ` +
    `If this group is the right one, run ${choose}${forAll}`
}

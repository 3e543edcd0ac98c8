// How two groups of one name are related, and what follows from that. See docs/internals/lineage.md.
import { afterCancel, afterDecline, afterRetire, joinAncestors, MAX_ACCEPTS, MAX_DECLINES, mergeFactsOf, without } from './facts.js'
import type { GroupFacts, MergeFacts } from './facts.js'

/**
 * The relation of another group to this one. If several fit, the first in this list counts.
 *
 * - `replacer`, `absorber`: it claims to have this group's state, from a recovery or from a merge.
 * - `absorbed`: this group has its state.
 * - `retired-here`, `retired-elsewhere`: it has closed its log, and waits for this group or for a third one.
 * - `relative`: both have data of the same group, which a merge would repeat.
 * - `loser`, `winner`: the two can merge, and the other group gives way or stays.
 * - `stranger`: it only has the same name.
 */
export type Relation =
  'replacer' | 'absorber' | 'absorbed' | 'retired-here' | 'retired-elsewhere' | 'relative' | 'loser' | 'winner' | 'stranger'

/**
 * Next step of a group towards another one.
 *
 * - `accept`, `decline`, `withdraw`, `retire`: commit the facts from {@link nextMergeFacts}.
 * - `import`: import the other group's state, then commit the facts from `factsAfterImport`.
 * - `move`: go to the other group if its claim holds. A member tests that with `respondToClaim`, and a client with `successorOf`.
 * - `apart`: the groups would merge if they were not relatives.
 */
export type Step = 'none' | 'apart' | 'accept' | 'decline' | 'withdraw' | 'retire' | 'import' | 'move'

/** Returns the relation of `other` to `own`. */
export function relationOf (own: GroupFacts, other: GroupFacts): Relation {
  if (other.absorbed.includes(own.clusterId)) return other.replaced?.includes(own.clusterId) === true ? 'replacer' : 'absorber'
  if (own.absorbed.includes(other.clusterId)) return 'absorbed'
  if (other.retired !== undefined) {
    return other.retired === own.clusterId || own.absorbed.includes(other.retired) ? 'retired-here' : 'retired-elsewhere'
  }
  if (areRelatives(own, other)) return 'relative'
  const loser = loserOf(own, other)
  return loser === undefined ? 'stranger' : loser === other.clusterId ? 'loser' : 'winner'
}

/** Returns the step that follows for `own` from that relation. The facts of `other` may be outdated: no step depends on the latest. */
export function nextStep (own: GroupFacts, other: GroupFacts): Step {
  const relation = relationOf(own, other)
  if (relation === 'replacer' || relation === 'absorber') return 'move'
  if (relation === 'absorbed' || own.retired !== undefined) return 'none'
  const isDeclined = other.declines.includes(own.clusterId)
  if (own.accepts.includes(other.clusterId)) {
    if (relation === 'retired-here') return 'import'
    return relation === 'retired-elsewhere' || relation === 'relative' || isDeclined ? 'withdraw' : 'none'
  }
  const accept = own.accepts.length < MAX_ACCEPTS ? 'accept' : 'none'
  const isAwaited = other.accepts.includes(own.clusterId) && !own.declines.includes(other.clusterId)
  switch (relation) {
    case 'retired-here': return accept
    case 'relative': return loserOf(own, other) === undefined ? 'none' : 'apart'
    case 'loser':
      if (isAwaited) return own.declines.length < MAX_DECLINES ? 'decline' : 'none'
      return isDeclined ? 'none' : accept
    case 'winner': return isAwaited && own.accepts.length === 0 ? 'retire' : 'none'
    default: return 'none'
  }
}

/**
 * Returns the cluster id of the group that retires without an operator's help, or undefined if neither does. A provisional group retires
 * first. If both or neither are provisional, the one with the higher cluster id retires.
 */
export function loserOf (a: GroupFacts, b: GroupFacts): string | undefined {
  if (a.willingness === 'never' || b.willingness === 'never') return undefined
  const hasConflict = a.conflicts?.includes(b.clusterId) === true || b.conflicts?.includes(a.clusterId) === true
  if (!settlesConflicts(a, b) && (hasConflict || (!a.provisional && !b.provisional))) return undefined
  const givesWay = a.provisional === b.provisional ? a.clusterId > b.clusterId : a.provisional
  const [loser, winner] = givesWay ? [a, b] : [b, a]
  // The winner must have the same rules. Otherwise data that only some peers may read would become readable for others.
  return loser.rules === '' || loser.rules === winner.rules ? loser.clusterId : undefined
}

/** Returns whether the programs of both groups have said what happens to a key with two values. */
export function settlesConflicts (a: GroupFacts, b: GroupFacts): boolean { return a.willingness === 'always' && b.willingness === 'always' }

/** Returns whether two groups contain data of the same group, or will once they have imported the third groups that they have accepted. */
function areRelatives (a: GroupFacts, b: GroupFacts): boolean {
  const own = new Set(familyOf(a, b))
  return familyOf(b, a).some(id => own.has(id))
}

function familyOf ({ clusterId, ancestors = [], absorbed, accepts, awaited = [] }: GroupFacts, other: GroupFacts): string[] {
  // Once the other group is accepted, `awaited` has its ancestors.
  const coming = accepts.includes(other.clusterId) ? without(accepts, other.clusterId) : [...accepts, ...awaited]
  // A group that both have accepted retires into only one of them. A group that was replaced may still run.
  const hasMerged = (id: string): boolean => other.absorbed.includes(id) && other.replaced?.includes(id) !== true
  return [clusterId, ...ancestors, ...absorbed, ...coming.filter(id => !hasMerged(id))]
}

/** Returns the facts that `own` commits for its next step, or undefined if it commits none. */
export function nextMergeFacts (own: GroupFacts, other: GroupFacts): MergeFacts | undefined {
  switch (nextStep(own, other)) {
    case 'accept':
      return mergeFactsOf({ ...own, accepts: [...own.accepts, other.clusterId], awaited: joinAncestors(own.awaited, other.ancestors) })
    case 'withdraw': return afterCancel(own, other.clusterId)
    case 'decline': return afterDecline(own, other.clusterId)
    case 'retire': return afterRetire(own, other.clusterId)
    default: return undefined
  }
}

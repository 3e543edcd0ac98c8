import { afterCancel, joinAncestors, MAX_ABSORBED, MAX_ACCEPTS, MAX_DECLINES, mergeFactsOf, without } from './facts.js'
import type { GroupFacts, MergeFacts } from './facts.js'

/**
 * Next step of a group in a merge.
 *
 * - `accept`, `decline`, `withdraw`, `retire`: commit the facts from {@link after}.
 * - `import`: import the other group's state, then commit the facts from {@link factsAfterImport}.
 * - `move`: the other group has this group's state, so its nodes join the other group.
 * - `apart`: the groups would merge if they were not relatives.
 */
export type Step = 'none' | 'apart' | 'accept' | 'decline' | 'withdraw' | 'retire' | 'import' | 'move'

/**
 * Returns the cluster id of the group that retires without an operator's help, or undefined if neither does. A provisional group retires
 * first. If both or neither are provisional, the one with the higher cluster id retires.
 */
export function loserOf (a: GroupFacts, b: GroupFacts): string | undefined {
  if (a.willingness === 'never' || b.willingness === 'never') return undefined
  if (!a.provisional && !b.provisional && (a.willingness !== 'always' || b.willingness !== 'always')) return undefined
  const givesWay = a.provisional === b.provisional ? a.clusterId > b.clusterId : a.provisional
  const [loser, winner] = givesWay ? [a, b] : [b, a]
  // The winner must have the same rules. Otherwise data that only some peers may read would become readable for others.
  return loser.rules === '' || loser.rules === winner.rules ? loser.clusterId : undefined
}

/**
 * Returns the next step of `own`, given proven facts about another group. The facts may be outdated: no step depends on having the latest.
 */
export function nextStep (own: GroupFacts, other: GroupFacts): Step {
  const step = wantedStep(own, other)
  const isFull = (step === 'accept' && own.accepts.length >= MAX_ACCEPTS) || (step === 'decline' && own.declines.length >= MAX_DECLINES)
  return isFull ? 'none' : step
}

function wantedStep (own: GroupFacts, other: GroupFacts): Step {
  if (other.absorbed.includes(own.clusterId)) return 'move'
  if (own.retired !== undefined || own.absorbed.includes(other.clusterId)) return 'none'
  const accepted = own.accepts.includes(other.clusterId)
  if (other.retired !== undefined) {
    // This includes a retirement into a group that this one has absorbed since.
    if (other.retired === own.clusterId || own.absorbed.includes(other.retired)) return accepted ? 'import' : 'accept'
    return accepted ? 'withdraw' : 'none'
  }
  if (accepted) return other.declines.includes(own.clusterId) || areRelatives(own, other) ? 'withdraw' : 'none'
  const loser = loserOf(own, other)
  if (loser !== undefined && areRelatives(own, other)) return 'apart'
  const isAwaited = other.accepts.includes(own.clusterId)
  const declined = own.declines.includes(other.clusterId)
  if (loser === other.clusterId) return isAwaited && !declined ? 'decline' : other.declines.includes(own.clusterId) ? 'none' : 'accept'
  return loser === own.clusterId && isAwaited && !declined && own.accepts.length === 0 ? 'retire' : 'none'
}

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
  const facts = mergeFactsOf(own)
  const { accepts, declines } = facts
  switch (nextStep(own, other)) {
    case 'accept':
      return mergeFactsOf({ ...facts, accepts: [...accepts, other.clusterId], awaited: joinAncestors(own.awaited, other.ancestors) })
    case 'withdraw': return afterCancel(facts, other.clusterId)
    case 'decline': return { ...facts, declines: [...declines, other.clusterId] }
    case 'retire': return { ...facts, retired: other.clusterId }
    default: return undefined
  }
}

/** Returns the facts with which `own` declines a group that claims to replace it. Undefined if it has done so, or has no room for that. */
export function factsAfterOutliving (own: MergeFacts, clusterId: string): MergeFacts | undefined {
  const { declines } = own
  if (declines.includes(clusterId) || declines.length >= MAX_DECLINES) return undefined
  return { ...mergeFactsOf(own), declines: [...declines, clusterId] }
}

/** Returns the facts with which `own` gives way to the group that replaces it. Undefined if it has committed a decision already. */
export function factsAfterYielding (own: MergeFacts, clusterId: string): MergeFacts | undefined {
  return own.retired !== undefined || own.declines.includes(clusterId) ? undefined : { ...mergeFactsOf(own), retired: clusterId }
}

/** Returns the facts that `own` commits once it has all of the other's state, or undefined if they are committed already. */
export function factsAfterImport (own: GroupFacts, other: GroupFacts): MergeFacts | undefined {
  if (nextStep(own, other) !== 'import') return undefined
  const { accepts, declines, absorbed, ancestors } = own
  return mergeFactsOf({
    ...own,
    accepts: without(accepts, other.clusterId),
    declines: without(declines, other.clusterId),
    absorbed: [...new Set([...other.absorbed, ...absorbed, other.clusterId])].slice(-MAX_ABSORBED),
    ancestors: joinAncestors(ancestors, [...other.ancestors ?? [], ...other.absorbed, other.clusterId])
  })
}

import { joinAncestors } from './ancestors.js'
import type { Claimant } from './recovery.js'
import type { Uptime } from './uptime.js'

/**
 * Rules for merging two groups of the same namespace. The code is pure: the same facts always lead to the same step.
 *
 * Each group decides only for itself, through committed changes of its own policy, and reads what the other group has committed. There are
 * no messages that could be lost, repeated or reordered, only reads, whose results may be old. The steps are:
 *
 * 1. The winner commits that it *accepts* the loser: it will import the loser's state.
 * 2. The loser commits that it *retires* into the winner. This closes its log, so its state is final.
 * 3. The winner imports that state, and commits that it has *absorbed* the loser.
 * 4. Each node of the loser sets its data aside and joins the winner.
 *
 * All ids are cluster ids in hex.
 */
export interface MergeFacts {
  /** Groups whose state this group will import once they retire. While there are any, this group does not retire itself. */
  readonly accepts: readonly string[]
  /**
   * Groups that this one never gives way to. Either they have accepted it, and it has become the winner since. Or they claim to replace it,
   * and it has gone on without them.
   */
  readonly declines: readonly string[]
  /** Groups whose state this group has imported, and those that they had absorbed before. */
  readonly absorbed: readonly string[]
  /**
   * Groups that had lost their quorum, and that an operator has replaced by this one. They are in `absorbed`, too. Nothing can prove that
   * they have retired, so their members trust a peer that they know.
   */
  readonly replaced?: readonly string[]
  /** The group into which this one has retired, in a merge or after a recovery. It never changes afterwards. */
  readonly retired?: string
  /** Groups whose data this one contains, the oldest first. Absent before command set 12. */
  readonly ancestors?: readonly string[] | undefined
  /** The ancestors of the groups in `accepts`. Absent before command set 12. */
  readonly awaited?: readonly string[] | undefined
}

/**
 * When a group agrees to a merge.
 *
 * - `never`: the program uses its own state machine.
 * - `provisional`: only if one of the two groups is provisional.
 * - `always`: `onSplit` is set.
 */
export const WILLINGNESS = ['never', 'provisional', 'always'] as const
export type Willingness = typeof WILLINGNESS[number]

export interface GroupFacts extends MergeFacts {
  readonly clusterId: string
  readonly provisional: boolean
  readonly willingness: Willingness
  /** Digest of the group's rules about who may join, read and write. Empty if it has none. */
  readonly rules: string
}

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
 * Limits on the number of groups remembered. In an open namespace anybody can invent groups, and these facts are sent with each change of
 * the configuration.
 */
const MAX_ACCEPTS = 8
const MAX_DECLINES = 64
const MAX_ABSORBED = 64

export const noMerge: MergeFacts = Object.freeze({ accepts: [], declines: [], absorbed: [] })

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

function mergeFactsOf ({ accepts, declines, absorbed, replaced, retired, ancestors = [], awaited = [] }: MergeFacts): MergeFacts {
  return {
    accepts, declines, absorbed,
    ...(replaced === undefined ? {} : { replaced }),
    ...(retired === undefined ? {} : { retired }),
    ...(ancestors.length === 0 ? {} : { ancestors }),
    ...(awaited.length === 0 || accepts.length === 0 ? {} : { awaited })
  }
}

/** Returns the facts without the fields that 0.3.0 and older refuse. */
export function withoutAncestors (facts: MergeFacts): MergeFacts { return mergeFactsOf({ ...facts, ancestors: [], awaited: [] }) }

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

/**
 * Returns the facts without the accept for `clusterId`, or undefined if there is none. This is safe at any time. If that group has already
 * retired into this one, it has closed its log and waits, and {@link nextStep} accepts it again once it is reachable.
 */
export function afterCancel ({ accepts, ...facts }: MergeFacts, clusterId: string): MergeFacts | undefined {
  return accepts.includes(clusterId) ? mergeFactsOf({ ...facts, accepts: without(accepts, clusterId) }) : undefined
}

/** Returns the facts of a group that an operator puts in the place of `own`, which has lost its quorum. */
export function factsOfRecovery (own: MergeFacts | undefined, clusterId: string): MergeFacts {
  const { absorbed, replaced = [] } = own ?? noMerge
  const add = (ids: readonly string[]): string[] => [...without([...ids], clusterId), clusterId].slice(-MAX_ABSORBED)
  return { accepts: [], declines: [], absorbed: add(absorbed), replaced: add(replaced) }
}

/** One peer's statement about its group: the last configuration that it knows to be committed. */
export interface Witness extends Claimant {
  readonly peer: string
  readonly configurationIndex: number
  /** False while the peer's log has a later configuration, or while the committed one is joint. */
  readonly settled: boolean
  /** Peer ids of the voters. */
  readonly voters: readonly string[]
  readonly facts: GroupFacts
  /** Absent if the peer has an older version. */
  readonly uptime?: Uptime | undefined
  /** Whether the peer leads or follows a leader. Absent if it has 0.3.0 or older. */
  readonly hasLeader?: boolean | undefined
  /** Other groups of which the peer has just proven a majority, and which have not retired. */
  readonly majorities?: readonly string[]
}

export interface Proven {
  readonly facts: GroupFacts
  readonly configurationIndex: number
  readonly voters: readonly string[]
  /** The statements of the voters that have responded. The other voters are only named by these. */
  readonly witnesses: readonly Witness[]
}

/**
 * Returns the facts of a group if they are proven: a majority of the voters of one configuration must report it as their last, committed
 * one. A later configuration would have needed the vote of one of them. So a deposed leader, a minority partition or a single peer cannot
 * prove anything.
 */
export function prove (clusterId: string, witnesses: readonly Witness[]): Proven | undefined {
  for (const { configurationIndex, voters, facts } of witnesses) {
    const agreeing = witnesses.filter(other => other.settled && other.facts.clusterId === clusterId &&
      other.configurationIndex === configurationIndex && voters.includes(other.peer))
    const isMajority = new Set(agreeing.map(({ peer }) => peer)).size * 2 > voters.length
    if (!isMajority || !agreeing.every(other => sameCommitted(other, { voters, facts }))) continue
    // The leader's option decides, but it is not certain who leads. So the least willing voter counts.
    const willingness = WILLINGNESS[Math.min(...agreeing.map(other => WILLINGNESS.indexOf(other.facts.willingness)))]
    // Voters of older versions name no ancestors.
    const ancestors = joinAncestors(...agreeing.map(other => other.facts.ancestors))
    return { configurationIndex, voters, witnesses: agreeing, facts: { ...facts, willingness, ancestors } }
  }
  return undefined
}

/**
 * Returns the cluster id of a group that makes the recovery of `clusterId` needless: that group itself if it has not retired, or one that
 * has absorbed or replaced it. Undefined if the witnesses prove neither.
 */
export function groupAtWork (clusterId: string, witnesses: readonly Witness[]): string | undefined {
  const groups = [...new Set(witnesses.map(({ facts }) => facts.clusterId))].flatMap(id => prove(id, witnesses)?.facts ?? [])
  const working = groups.filter(({ retired }) => retired === undefined)
  return (working.find(group => group.clusterId === clusterId) ?? working.find(({ absorbed }) => absorbed.includes(clusterId)))?.clusterId
}

function sameCommitted (a: Pick<Witness, 'voters' | 'facts'>, b: Pick<Witness, 'voters' | 'facts'>): boolean {
  const text = ({ voters, facts }: Pick<Witness, 'voters' | 'facts'>): string => {
    const { provisional, accepts, declines, absorbed, replaced = [], retired } = facts
    return JSON.stringify([voters, provisional, accepts, declines, absorbed, replaced, retired])
  }
  return text(a) === text(b)
}

const without = (ids: readonly string[], id: string): string[] => ids.filter(other => other !== id)

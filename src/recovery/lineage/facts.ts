import type { GroupOrigin } from './origin.js'
import type { Uptime } from './uptime.js'

/** The wait of a group for another one of its name. Meanwhile it refuses writes, renewals and linearizable reads. */
export interface Wait {
  readonly clusterId: string
  /** Peer ids of those voters of the other group that this one admits. They are asked after a restart, and may read this group. */
  readonly voters: readonly string[]
  /** This group has stopped writing so that the other one can look for conflicts, and then take over its state. */
  readonly toMerge?: true
  /** Time since which the other group has given no sign, in ms since 1970. A program may restart before a minute is over. */
  readonly silentSince?: number
}

/** The decisions about other groups that a group has committed in its policy. All ids are cluster ids in hex. */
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
  /** Needs command set 15, as the next two do. */
  readonly waitsFor?: Wait | undefined
  /** Groups that have another value for a key of this one. They merge only if both groups have `onSplit`. */
  readonly conflicts?: readonly string[] | undefined
  /** Groups that were restored or recovered from the data of this one while it had a leader, or by a peer that it refuses. */
  readonly outlived?: readonly string[] | undefined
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
  /** Founding time in ms since 1970, or 0 for a group from before 0.8.0. Undefined while the group lacks command set 15. */
  readonly founded?: number | undefined
  /** Time of the restore or recovery that has made this group, in ms since 1970. */
  readonly restoredAt?: number | undefined
  /** Whether the group has had a write, or has the data of another one. Undefined while it lacks command set 16. */
  readonly isWritten?: boolean | undefined
}

/**
 * Limits on the number of groups remembered. In an open namespace anybody can invent groups, and these facts are sent with each change of
 * the configuration.
 */
export const MAX_ACCEPTS = 8
export const MAX_DECLINES = 64
const MAX_ABSORBED = 64
const MAX_ANCESTORS = 64
const MAX_RIVALS = 16

export const noMerge: MergeFacts = Object.freeze({ accepts: [], declines: [], absorbed: [] })

/** Returns empty facts for a cluster id. A client knows only the id of its group. */
export const knownById = (clusterId: string): GroupFacts => ({ ...noMerge, clusterId, provisional: false, willingness: 'never', rules: '' })

/**
 * Joins lists of cluster ids, which each begin with the oldest. A result that is too long loses its middle: the oldest ids are those that
 * most relatives share, and the newest are the most likely to still run.
 */
export function joinAncestors (...lists: ReadonlyArray<readonly string[] | undefined>): string[] {
  const longest = Math.max(0, ...lists.map(list => list?.length ?? 0))
  // The lists take turns, so that each keeps its oldest ids.
  const ids = [...new Set(Array.from({ length: longest }, (_, i) => lists.flatMap(list => list?.[i] ?? [])).flat())]
  return ids.length <= MAX_ANCESTORS ? ids : [...ids.slice(0, MAX_ANCESTORS / 2), ...ids.slice(-MAX_ANCESTORS / 2)]
}

/** Returns the groups whose data a group with this policy contains, the oldest first. Before command set 12, only some are known. */
export function ancestorsOf ({ merge, origin }: { merge?: MergeFacts | undefined, origin?: GroupOrigin | undefined }): string[] {
  const earlier = origin === undefined ? [] : [...origin.predecessors.map(({ clusterId }) => clusterId).reverse(), origin.from]
  return joinAncestors(merge?.ancestors ?? [...earlier, ...merge?.absorbed ?? []])
}

export function mergeFactsOf (facts: MergeFacts): MergeFacts {
  const { accepts, declines, absorbed, replaced, retired, ancestors = [], awaited = [], waitsFor, conflicts = [], outlived = [] } = facts
  return {
    accepts, declines, absorbed,
    ...(replaced === undefined ? {} : { replaced }),
    ...(retired === undefined ? {} : { retired }),
    ...(ancestors.length === 0 ? {} : { ancestors }),
    ...(awaited.length === 0 || accepts.length === 0 ? {} : { awaited }),
    ...(waitsFor === undefined || retired !== undefined ? {} : { waitsFor }),
    ...(conflicts.length === 0 ? {} : { conflicts }),
    ...(outlived.length === 0 ? {} : { outlived })
  }
}

const withRival = (ids: readonly string[] | undefined, id: string): string[] => [...ids ?? [], id].slice(-MAX_RIVALS)

/** Returns the facts with another group among the `conflicts`. Undefined if it is there already. */
export function afterConflict (own: MergeFacts, clusterId: string): MergeFacts | undefined {
  return own.conflicts?.includes(clusterId) === true ? undefined : mergeFactsOf({ ...own, conflicts: withRival(own.conflicts, clusterId) })
}

/** Returns the facts with another group among the `outlived`. Undefined if it is there already. */
export function afterOutliving (own: MergeFacts, clusterId: string): MergeFacts | undefined {
  return own.outlived?.includes(clusterId) === true ? undefined : mergeFactsOf({ ...own, outlived: withRival(own.outlived, clusterId) })
}

/** Returns the facts with which `own` declines another group. Undefined if it has done so, or has no room for that. */
export function afterDecline (own: MergeFacts, clusterId: string): MergeFacts | undefined {
  const { declines } = own
  if (declines.includes(clusterId) || declines.length >= MAX_DECLINES) return undefined
  return { ...mergeFactsOf(own), declines: [...declines, clusterId] }
}

/** Returns the facts with which `own` gives way to another group. Undefined if it has committed a decision already. */
export function afterRetire (own: MergeFacts, clusterId: string): MergeFacts | undefined {
  return own.retired !== undefined || own.declines.includes(clusterId) ? undefined : mergeFactsOf({ ...own, retired: clusterId })
}

/** Returns the facts that `own` commits once it has all of the other's state. */
export function factsAfterImport (own: GroupFacts, other: GroupFacts): MergeFacts {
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
 * retired into this one, it has closed its log and waits, and `nextStep` accepts it again once it is reachable.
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

/** The statement of a recovered group about its recovery. */
export interface Recovery {
  /** Cluster id of the old group, in hex. */
  readonly from: string
  /** Peer id of the node whose disk was recovered. */
  readonly founder: string
  /** Last index of the old group's log on that disk. */
  readonly index: number
  /** Time of the recovery on this member's monotonic clock. Undefined if no member of the recovered group knows it any more. */
  readonly at?: number | undefined
}

/** One peer's statement about its group: the last configuration that it knows to be committed. Times are on the asker's clock. */
export interface Witness {
  readonly peer: string
  readonly configurationIndex: number
  /** False while the peer's log has a later configuration, or while the committed one is joint. */
  readonly settled: boolean
  /** Peer ids of the voters. */
  readonly voters: readonly string[]
  readonly facts: GroupFacts
  readonly uptime?: Uptime | undefined
  /** Whether the peer leads or follows a leader. */
  readonly hasLeader?: boolean | undefined
  /** Other groups of which the peer has just proven a majority, and which have not retired. */
  readonly majorities?: readonly string[]
  /** Absent unless the group was recovered with command set 11 or later. */
  readonly recovery?: Recovery | undefined
  /** For each earlier group, the time of its last entry on the recovered disk. Recoveries before command set 12 have left none. */
  readonly lastEntries?: ReadonlyArray<{ readonly clusterId: string, readonly at: number }> | undefined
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
  for (const witness of witnesses) {
    const { configurationIndex, voters, facts } = witness
    const agreeing = witnesses.filter(other => other.settled && other.facts.clusterId === clusterId &&
      other.configurationIndex === configurationIndex && voters.includes(other.peer))
    // The result has the facts of this witness, so it must be one of the majority.
    if (!agreeing.includes(witness)) continue
    const isMajority = new Set(agreeing.map(({ peer }) => peer)).size * 2 > voters.length
    if (!isMajority || !agreeing.every(other => committedText(other) === committedText(witness))) continue
    // The leader's option decides, but it is not certain who leads. So the least willing voter counts.
    const willingness = WILLINGNESS[Math.min(...agreeing.map(other => WILLINGNESS.indexOf(other.facts.willingness)))]
    // Voters of older versions name no ancestors.
    const ancestors = joinAncestors(...agreeing.map(other => other.facts.ancestors))
    // A voter may not have applied the first write yet.
    const written = agreeing.some(other => other.facts.isWritten === true) ? { isWritten: true } : {}
    return { configurationIndex, voters, witnesses: agreeing, facts: { ...facts, willingness, ancestors, ...written } }
  }
  return undefined
}

/** Returns what a witness says is committed, as a text that can be compared. */
function committedText ({ voters, facts: { provisional, accepts, declines, absorbed, replaced = [], retired } }: Witness): string {
  return JSON.stringify([voters, provisional, accepts, declines, absorbed, replaced, retired])
}

export const without = (ids: readonly string[], id: string): string[] => ids.filter(other => other !== id)

import { afterOutliving, mergeFactsOf } from '../lineage/facts.js'
import { relationOf } from '../lineage/relation.js'
import { isCopyOf, mustWait } from '../lineage/waiting.js'
import { monotonicTime } from '../../requests/protocol/witnesses.js'
import type { Clock } from '../../base/async/clock.js'
import type { Member } from '../lineage/claims.js'
import type { GroupFacts, MergeFacts, Proven, Wait } from '../lineage/facts.js'
import type { Rival } from '../lineage/waiting.js'

/** A wait ends after this long without a sign of a working other group, in ms. */
const SILENCE_MS = 60_000
/** A leader acts on a silence only after it has looked in vain for this long itself, in ms. Its connections may be new. */
const OWN_SILENCE_MS = 5_000
/** After a longer time between two looks, in ms, a member counts anew. Its process was paused, and could not have seen a sign. */
const MAX_LOOK_MS = 10_000

export interface WaitingMember extends Pick<Member, 'admits' | 'askFellows' | 'isLeading' | 'self' | 'uptime'> {
  /** Whether anybody can pose as another group of this name. */
  readonly isOpen: boolean
  /** Returns this member's group. */
  readonly own: () => Rival
  /** Commits what `change` returns for the latest facts, unless that is undefined. */
  readonly commit: (change: (own: GroupFacts) => MergeFacts | undefined) => Promise<void>
}

/** Begins and ends the wait of a group for another one of its name. Every member measures the silence, and the leader commits. */
export class SplitWait {
  /** Start of the first look in a row without a sign of the awaited group. */
  #silentFrom: number | undefined
  #lookedAt = -Infinity

  constructor (private readonly clock: Clock) {}

  /** Call it after each look. `others`: the groups that have proven a majority in that look, which began at `askedAt`. */
  async update (member: WaitingMember, others: readonly Proven[], askedAt: number): Promise<void> {
    const working = others.filter(({ facts, witnesses }) => facts.retired === undefined && witnesses.some(({ hasLeader }) => hasLeader))
    const { waitsFor } = member.own().facts
    const isAwaited = ({ facts }: Proven): boolean => facts.clusterId === waitsFor?.clusterId
    const silentMs = this.#measure(waitsFor !== undefined && !working.some(isAwaited), askedAt)
    if (!member.isLeading()) return
    for (const other of working) await this.#noteOutlived(member, other)

    const own = member.own()
    const isMerge = ({ facts }: Proven): boolean => relationOf(own.facts, facts) === 'winner'
    // In an open namespace, a group waits only as the first step of a merge.
    const winners = working.filter(other => mustWait(own, other) && (!member.isOpen || isMerge(other)))
    const rank = (other: Proven): number => 2 * Number(isMerge(other)) + Number(isAwaited(other))
    for (const other of winners.sort((a, b) => rank(b) - rank(a))) {
      const voters = await admittedVoters(member, other)
      if (voters === undefined) continue
      return await setWait(member, { clusterId: other.facts.clusterId, voters, ...isMerge(other) ? { toMerge: true } : {} })
    }

    if (waitsFor === undefined) return
    const awaited = others.find(isAwaited)
    const hasEnded = awaited === undefined
      ? await hasMovedHere(member, waitsFor)
      : working.includes(awaited) || relationOf(own.facts, awaited.facts) === 'retired-here'
    if (hasEnded || silentMs >= SILENCE_MS) return await setWait(member, undefined)
    if (silentMs < OWN_SILENCE_MS) return
    const { silentSince = Math.round(this.clock.wall() - silentMs) } = waitsFor
    await setWait(member, this.clock.wall() - silentSince >= SILENCE_MS ? undefined : { ...waitsFor, silentSince })
  }

  /** Returns for how long this member has looked in vain, in ms. */
  #measure (isSilent: boolean, askedAt: number): number {
    const now = this.clock.now()
    if (now - this.#lookedAt > MAX_LOOK_MS) this.#silentFrom = undefined
    this.#lookedAt = now
    this.#silentFrom = isSilent ? this.#silentFrom ?? (now - askedAt > MAX_LOOK_MS ? now : askedAt) : undefined
    return now - (this.#silentFrom ?? now)
  }

  /**
   * Only the source of a restored or recovered group knows whether it had a leader at that time, so it commits that for both groups. It
   * also goes before a copy that it would not admit, because it never waits for that one.
   */
  async #noteOutlived (member: WaitingMember, other: Proven): Promise<void> {
    const { facts } = member.own()
    const { clusterId, restoredAt = 0 } = other.facts
    if (member.isOpen || !isCopyOf(other.facts, facts) || facts.outlived?.includes(clusterId) === true) return
    if (facts.waitsFor?.clusterId === clusterId) return
    const uptime = member.uptime()
    for (const fellow of await member.askFellows()) if (fellow.uptime !== undefined) uptime.add(fellow.uptime)
    // The age of a recovery needs no agreement between two clocks.
    const at = other.witnesses.flatMap(({ recovery }) => recovery?.at ?? []).at(0) ?? monotonicTime(this.clock, restoredAt)
    const hadLeader = uptime.record.spans.some(({ from, to }) => from <= at && at <= to)
    if (hadLeader || await admittedVoters(member, other) === undefined) await member.commit(own => afterOutliving(own, clusterId))
  }
}

/** Returns whether most voters of the other group now answer as members of this one, so that the other group has no majority. */
async function hasMovedHere (member: WaitingMember, { voters }: Wait): Promise<boolean> {
  const here = [member.self, ...(await member.askFellows()).map(({ peer }) => peer)]
  return 2 * voters.filter(voter => here.includes(voter)).length > voters.length
}

/** Returns the voters of another group that this one would let in. Undefined if none of them has responded. */
async function admittedVoters (member: WaitingMember, { voters, witnesses }: Proven): Promise<string[] | undefined> {
  const answers = await Promise.all(voters.map(member.admits))
  const admitted = voters.filter((_, i) => answers[i])
  return witnesses.some(({ peer }) => admitted.includes(peer)) ? admitted : undefined
}

async function setWait (member: WaitingMember, waitsFor: Wait | undefined): Promise<void> {
  const change = (own: GroupFacts): MergeFacts | undefined =>
    JSON.stringify(own.waitsFor) === JSON.stringify(waitsFor) ? undefined : mergeFactsOf({ ...own, waitsFor })
  if (change(member.own().facts) !== undefined) await member.commit(change)
}

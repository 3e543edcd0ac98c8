import { hex } from '../../base/bytes.js'
import { commandSetOf, NEEDED_SETS } from '../../base/command-set.js'
import { LazySet } from '../../base/memory/lazy-collections.js'
import { isRemoved, emptyRecord } from '../../formation/index.js'
import { hasGoneOn, verdictOn } from '../../lineage/recovery.js'
import { noMerge } from '../../lineage/facts.js'
import { policyOf } from '../../access/policy-edits.js'
import { allMembers, peerPart } from '../../protocol/group-view.js'
import type { GroupUptime } from './group-uptime.js'
import type { Witnesses } from '../../protocol/witnesses.js'
import type { Access } from '../../access/access.js'
import type { OtherGroup } from '../../api/api.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { GroupHandle } from '../../engine/index.js'
import type { MergeFacts, Proven, Witness } from '../../lineage/facts.js'
import type { Verdict } from '../../lineage/recovery.js'
import type { Configuration } from '../../raft/types.js'

/** Bounded, because an attacker can generate any number of cluster ids. */
const MAX_DECLINED = 16

export interface RecoveryClaimsInit {
  /** Peer id of this node. */
  readonly self: string
  readonly options: Pick<ResolvedJoinOptions, 'keys'>
  /** Cluster id in hex that an operator has chosen for this node. */
  readonly chosen: string | undefined
  readonly access: Pick<Access, 'checkJoin'>
  /** The uptime of the group that is open. */
  readonly uptime: () => Pick<GroupUptime, 'add' | 'isWorking' | 'record'>
  readonly isLeading: () => boolean
  /** The other groups in sight. */
  readonly otherGroups: () => readonly OtherGroup[]
  /** Peers that may host the namespace, in any group. */
  readonly candidates: () => readonly string[]
}

/**
 * The response of a member to a claim.
 *
 * - `move`: this node joins the other group.
 * - `stay`: it stays in its group, at least for now.
 * - `decline`, `retire`: this member leads, and commits that its group stays, or that it gives way.
 * - `unproven`: it moves only if most of its voters have moved.
 */
export interface ClaimResponse {
  readonly step: 'move' | 'stay' | 'decline' | 'retire' | 'unproven'
  /** The reason, for people. */
  readonly why?: string
}

/**
 * Decides what a member does about a group that claims to replace its own after a recovery. While the group has a leader, that one decides
 * for all. Otherwise each member applies the same rule by itself. See docs/internals/membership.md.
 */
export class RecoveryClaims {
  /** Groups that this one has declined. It covers the time until this node's log says so. */
  readonly #declined = new LazySet<string>()

  constructor (private readonly init: RecoveryClaimsInit, private readonly witnesses: Pick<Witnesses, 'ask' | 'prove'>) {}

  async respond (group: GroupHandle, other: Proven, signal: AbortSignal): Promise<ClaimResponse> {
    const { clusterId } = other.facts
    const { leader, configuration, committedConfiguration } = group.status()
    const { declines, absorbed, retired } = mergeFactsIn(configuration)
    if (declines.includes(clusterId)) return { step: 'stay', why: DECLINED }
    if (mergeFactsIn(committedConfiguration).retired === clusterId) return GIVE_WAY
    // Members of older versions decide each by itself. So does a group whose log is closed for another reason.
    const decidesTogether = commandSetOf(configuration) >= NEEDED_SETS.recoveryVerdicts && (retired ?? clusterId) === clusterId
    if (!decidesTogether && leader !== undefined && !sharesVoter(group, other)) this.#noteDeclined(clusterId)
    const fellows = this.#declined.has(clusterId) ? [] : await this.#askFellows(group, signal)
    if (fellows.some(({ facts }) => facts.declines.includes(clusterId))) this.#noteDeclined(clusterId)
    if (this.#declined.has(clusterId)) return this.#decline(this.#isBelieved(group, other), DECLINED)
    if (configuration.voters.length === 0) return await this.#respondAsNewcomer(group, other, fellows, signal)
    if (fellows.some(({ facts, settled }) => settled && facts.retired === clusterId)) return GIVE_WAY
    const uptime = this.init.uptime()
    for (const fellow of fellows) if (fellow.uptime !== undefined) uptime.add(fellow.uptime)
    const own = { clusterId: hex(group.clusterId), absorbed: [...absorbed, ...fellows.flatMap(({ facts }) => facts.absorbed)] }
    const goesOn = retired === undefined && hasGoneOn(own, uptime.record, other.witnesses)
    if (goesOn) return this.#decline(this.#isBelieved(group, other), GONE_ON)
    if (!decidesTogether) return this.#isBelieved(group, other) ? GIVE_WAY : UNPROVEN
    return await this.#decideTogether(group, other, fellows, signal)
  }

  async #decideTogether (group: GroupHandle, other: Proven, fellows: readonly Witness[], signal: AbortSignal): Promise<ClaimResponse> {
    const verdict = await this.#verdictOn(group, other, signal)
    const { isWorking } = this.init.uptime()
    if (verdict === undefined && !this.#isBelieved(group, other)) return isWorking ? { step: 'stay' } : UNPROVEN
    if (verdict === undefined && isWorking && !sharesVoter(group, other)) return this.#decline(true, WHY_STAY.unknown)
    // The group may have given way, because its leader knew that the removal came after the recovery.
    if (verdict === 'was-outside' && !isWorking) return { step: 'unproven', why: WHY_STAY[verdict] }
    if (verdict !== undefined && verdict !== 'was-down') return this.#decline(true, WHY_STAY[verdict])
    if (!isWorking) return GIVE_WAY
    // Another member may be the only one to know that the group was working.
    const { voters } = group.status().configuration
    const heard = voters.map(peerPart).filter(voter => voter === this.init.self || fellows.some(({ peer }) => peer === voter))
    return { step: this.init.isLeading() && 2 * heard.length > voters.length ? 'retire' : 'stay' }
  }

  #decline (isBelieved: boolean, why: string): ClaimResponse {
    return { step: isBelieved && this.init.isLeading() ? 'decline' : 'stay', why }
  }

  #noteDeclined (clusterId: string): void { if (this.#declined.size < MAX_DECLINED) this.#declined.add(clusterId) }

  /** Asks the other members of this group. The log of a new member, or of one that was away, lacks the decision of its group. */
  async #askFellows (group: GroupHandle, signal: AbortSignal): Promise<Witness[]> {
    const { self, candidates, otherGroups } = this.init
    const { leader, configuration } = group.status()
    const strangers = new Set([self, ...otherGroups().flatMap(({ peers }) => peers)])
    const peers = new Set(configuration.voters.length === 0 ? candidates() : [leader ?? [], allMembers(configuration)].flat().map(peerPart))
    const witnesses = await this.witnesses.ask([...peers].filter(peer => !strangers.has(peer)), signal)
    return witnesses.filter(({ facts }) => facts.clusterId === hex(group.clusterId))
  }

  /** A node that was never let in stays while a majority of the voters is there to decide. */
  async #respondAsNewcomer (group: GroupHandle, other: Proven, fellows: readonly Witness[], signal: AbortSignal): Promise<ClaimResponse> {
    const own = hex(group.clusterId)
    if (await this.witnesses.prove(own, fellows.map(({ peer }) => peer), signal) !== undefined) return { step: 'stay' }
    if (this.init.chosen === own) return { step: 'stay', why: CHOSEN }
    return this.#isBelieved(group, other) ? GIVE_WAY : UNPROVEN
  }

  /**
   * Whether an operator has put the other group in the place of this one. The lost members cannot prove that. It is enough that a member of
   * this group says so as a voter of the other one, or that the other voters have the encryption key of the namespace.
   */
  #isBelieved (group: GroupHandle, { witnesses }: Proven): boolean {
    const members = membersOf(group)
    return this.init.options.keys !== undefined || witnesses.some(({ peer }) => members.includes(peer))
  }

  async #verdictOn (group: GroupHandle, { witnesses }: Proven, signal: AbortSignal): Promise<Verdict | undefined> {
    // The founder has measured the time itself.
    const rank = ({ peer, recovery }: Witness): number => recovery?.at === undefined ? 2 : peer === recovery.founder ? 0 : 1
    for (const { peer, recovery } of witnesses.toSorted((a, b) => rank(a) - rank(b))) {
      if (recovery?.from !== hex(group.clusterId) || !await this.#mayEndGroup(group, peer, signal)) continue
      return verdictOn(recovery, { members: membersOf(group), lastIndex: group.status().lastIndex, uptime: this.init.uptime().record })
    }
    return undefined
  }

  /** Whether a peer's claim can end a working group. The peer must be a member, or a key holder or former member that may join. */
  async #mayEndGroup (group: GroupHandle, peer: string, signal: AbortSignal): Promise<boolean> {
    const { options, uptime, access } = this.init
    if (membersOf(group).includes(peer)) return true
    if (options.keys === undefined && !uptime().record.removals.some(([removed]) => removed === peer)) return false
    if (isRemoved(policyOf(group.status().configuration).record ?? emptyRecord, peer)) return false
    return await access.checkJoin({ peer, voter: true, addresses: [] }, signal).then(() => true, () => {
      signal.throwIfAborted()
      return false
    })
  }
}

const mergeFactsIn = (configuration: Configuration): MergeFacts => policyOf(configuration).merge ?? noMerge

const membersOf = (group: GroupHandle): string[] => allMembers(group.status().configuration).map(peerPart)

/** Whether a voter of this group has responded as a voter of the other one. */
function sharesVoter (group: GroupHandle, { witnesses }: Proven): boolean {
  const { voters, outgoing } = group.status().configuration
  return [...voters, ...outgoing].some(voter => witnesses.some(({ peer }) => peer === peerPart(voter)))
}

const bothStay = (why: string): string => `it was recovered in the place of this group, ${why}. So both stay until you decide`

const WHY_STAY = {
  'was-working': bothStay('which was working at that time'),
  'was-outside': bothStay('from a node that is no member any more'),
  unknown: bothStay('from a node that has no vote here, and this group works')
}
const GONE_ON = bothStay('which has gone on since then, and has taken writes')
const DECLINED = bothStay('which has declined to give way')
const CHOSEN = 'it replaces the group that the option clusterId (--cluster) has chosen. To join it instead, start without that option'
const GIVE_WAY: ClaimResponse = {
  step: 'move',
  why: 'it replaces this group after a recovery. This node joins it, and sets its data aside, with any later writes'
}
const UNPROVEN: ClaimResponse = { step: 'unproven' }

import { commandSetOf, NEEDED_SETS } from '../../base/command-set.js'
import { membersOf, votersOf } from '../../raft/configuration.js'
import { peerOf } from '../../wire/link/member-id.js'
import { hasGoneOn, verdictOn } from './recovery.js'
import { relationOf } from './relation.js'
import type { GroupFacts, Proven, Witness } from './facts.js'
import type { Verdict } from './recovery.js'
import type { Uptime } from './uptime.js'
import type { Configuration, RaftStatus } from '../../raft/types.js'

/** Bounded, because an attacker can generate any number of cluster ids. */
const MAX_DECLINED = 16

/** The member that must respond to a claim. It does all I/O. The rules call it only when they must, because most calls send requests. */
export interface Member {
  /** Peer id of this node. */
  readonly self: string
  /** Cluster id that an operator has chosen for this node. */
  readonly chosen: string | undefined
  /** Whether the namespace has an encryption key. */
  readonly hasKey: boolean
  /** Cluster ids that the member's group has declined, even if this node's log does not say so yet. The rules add to this set. */
  readonly declined: { readonly size: number, has: (clusterId: string) => boolean, add: (clusterId: string) => unknown }
  readonly status: () => RaftStatus
  readonly factsOf: (configuration: Configuration) => GroupFacts
  readonly isLeading: () => boolean
  readonly uptime: () => { readonly record: Uptime, readonly isWorking: boolean, add: (other: Uptime) => void }
  /** Asks the other members of its group. The log of a new member, or of one that was away, lacks the decision of the group. */
  readonly askFellows: () => Promise<Witness[]>
  readonly ask: (peers: readonly string[]) => Promise<Witness[]>
  /** Whether these peers, and the voters that they name, prove a majority of its group. */
  readonly hasMajority: (peers: readonly string[]) => Promise<boolean>
  /** Whether its group would let this peer join as a voter. */
  readonly admits: (peer: string) => Promise<boolean>
}

/**
 * The response of a member to a claim.
 *
 * - `move`: this node joins the other group.
 * - `stay`: it stays in its group, at least for now.
 * - `decline`, `retire`: this member leads, and commits that its group stays, or that it gives way.
 */
export interface ClaimResponse {
  readonly step: 'move' | 'stay' | 'decline' | 'retire'
  /** The reason, for people. */
  readonly why?: string | undefined
}

/**
 * Decides what a member does about a group that claims to have the state of its own. After a recovery, the leader decides for all. Without
 * a leader, each member applies the same rule by itself.
 */
export async function respondToClaim (member: Member, other: Proven): Promise<ClaimResponse> {
  const { leader, configuration, committedConfiguration } = member.status()
  const facts = member.factsOf(configuration)
  if (relationOf(facts, other.facts) !== 'replacer') return await moveIfRetired(member, other)
  const { clusterId } = other.facts
  if (facts.declines.includes(clusterId)) return { step: 'stay', why: DECLINED }
  if (member.factsOf(committedConfiguration).retired === clusterId) return GIVE_WAY
  const noteDeclined = (): void => { if (member.declined.size < MAX_DECLINED) member.declined.add(clusterId) }
  // Members of older versions decide each by itself. So does a group whose log is closed for another reason.
  const decidesTogether = commandSetOf(configuration) >= NEEDED_SETS.recoveryVerdicts && (facts.retired ?? clusterId) === clusterId
  if (!decidesTogether && leader !== undefined && !sharesVoter(member, other)) noteDeclined()
  const fellows = member.declined.has(clusterId) ? [] : await member.askFellows()
  if (fellows.some(({ facts }) => facts.declines.includes(clusterId))) noteDeclined()
  if (member.declined.has(clusterId)) return decline(member, isBelieved(member, other), DECLINED)
  if (configuration.voters.length === 0) {
    // A node that was never let in stays while a majority of the voters is there to decide.
    if (await member.hasMajority(fellows.map(({ peer }) => peer))) return { step: 'stay' }
    return member.chosen === facts.clusterId ? { step: 'stay', why: CHOSEN } : await moveIfBelieved(member, other)
  }
  if (fellows.some(({ facts, settled }) => settled && facts.retired === clusterId)) return GIVE_WAY
  const uptime = member.uptime()
  for (const fellow of fellows) if (fellow.uptime !== undefined) uptime.add(fellow.uptime)
  const own = { ...facts, absorbed: [...facts.absorbed, ...fellows.flatMap(({ facts }) => facts.absorbed)] }
  const goesOn = facts.retired === undefined && hasGoneOn(own, uptime.record, other.witnesses)
  if (goesOn) return decline(member, isBelieved(member, other), GONE_ON)
  return decidesTogether ? await decideTogether(member, own.clusterId, other, fellows) : await moveIfBelieved(member, other)
}

async function decideTogether (member: Member, own: string, other: Proven, fellows: readonly Witness[]): Promise<ClaimResponse> {
  const verdict = await believedVerdict(member, own, other)
  const { isWorking } = member.uptime()
  if (verdict === undefined && !isBelieved(member, other)) return isWorking ? { step: 'stay' } : await moveIfRetired(member, other)
  if (verdict === undefined && isWorking && !sharesVoter(member, other)) return decline(member, true, WHY_STAY.unknown)
  // The group may have given way, because its leader knew that the removal came after the recovery.
  if (verdict === 'was-outside' && !isWorking) return await moveIfRetired(member, other, WHY_STAY[verdict])
  if (verdict !== undefined && verdict !== 'was-down') return decline(member, true, WHY_STAY[verdict])
  if (!isWorking) return GIVE_WAY
  // Another member may be the only one to know that the group was working.
  const voters = member.status().configuration.voters.map(peerOf)
  const heard = voters.filter(voter => voter === member.self || fellows.some(({ peer }) => peer === voter))
  return { step: member.isLeading() && 2 * heard.length > voters.length ? 'retire' : 'stay' }
}

function decline (member: Member, believes: boolean, why: string): ClaimResponse {
  return { step: believes && member.isLeading() ? 'decline' : 'stay', why }
}

/**
 * Moves only if this group really has retired. Its own log says so, unless this member was away at that time. In that case, a majority of
 * the voters that it knows must be in another group by now. A member that was never let in knows no voters, and has nothing to lose.
 */
async function moveIfRetired (member: Member, other: Proven, why?: string): Promise<ClaimResponse> {
  const { configuration, configuration: { voters } } = member.status()
  if (member.factsOf(configuration).retired !== undefined || voters.length === 0) return { step: 'move' }
  const witnesses = await member.ask(voters.map(peerOf).filter(peer => peer !== member.self))
  const gone = witnesses.filter(({ facts }) => facts.clusterId === other.facts.clusterId || facts.retired !== undefined)
  return gone.length * 2 > voters.length ? { step: 'move' } : { step: 'stay', why }
}

async function moveIfBelieved (member: Member, other: Proven): Promise<ClaimResponse> {
  return isBelieved(member, other) ? GIVE_WAY : await moveIfRetired(member, other)
}

/**
 * Whether an operator has put the other group in the place of this one. The lost members cannot prove that. It is enough that a member of
 * this group says so as a voter of the other one, or that the other voters have the encryption key of the namespace.
 */
function isBelieved (member: Member, { witnesses }: Proven): boolean {
  return member.hasKey || witnesses.some(({ peer }) => peersOf(member).includes(peer))
}

async function believedVerdict (member: Member, own: string, { witnesses }: Proven): Promise<Verdict | undefined> {
  // The founder has measured the time itself.
  const rank = ({ peer, recovery }: Witness): number => recovery?.at === undefined ? 2 : peer === recovery.founder ? 0 : 1
  for (const { peer, recovery } of witnesses.toSorted((a, b) => rank(a) - rank(b))) {
    if (recovery?.from !== own || !await mayEndGroup(member, peer)) continue
    return verdictOn(recovery, peersOf(member), member.status().lastIndex, member.uptime().record)
  }
  return undefined
}

/** Whether a peer's claim can end a working group. The peer must be a member, or a key holder or former member that may join. */
async function mayEndGroup (member: Member, peer: string): Promise<boolean> {
  if (peersOf(member).includes(peer)) return true
  return (member.hasKey || member.uptime().record.removals.some(([removed]) => removed === peer)) && await member.admits(peer)
}

/** Whether a voter of this group has responded as a voter of the other one. */
function sharesVoter (member: Member, { witnesses }: Proven): boolean {
  return votersOf(member.status().configuration).some(voter => witnesses.some(({ peer }) => peer === peerOf(voter)))
}

const peersOf = (member: Member): string[] => membersOf(member.status().configuration).map(peerOf)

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

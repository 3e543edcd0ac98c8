import { MAY_BE_CUT_OFF } from '../../base/group-safety.js'
import { faultTolerance } from '../../raft/quorum.js'
import { MAX_ADDRESSES } from '../../mesh/peers/peer-record.js'
import { describeNode } from '../../mesh/peers/describe-node.js'
import { peerPart } from '../protocol/group-view.js'
import { refusedMembersText } from './old-members.js'
import { availabilityOf } from './availability.js'
import type { MemberParts } from './member-parts.js'
import type { Configuration } from '../../raft/types.js'

/** The facts from which a member explains why its group does not serve a call. */
export interface VoterFacts {
  readonly configuration: Pick<Configuration, 'voters' | 'outgoing'>
  /** Peer ids of the members that this one does not reach. */
  readonly unreachable: readonly string[]
  /** Peer id of the leader, if this member follows one or leads. */
  readonly leader: string | undefined
  readonly self: string
  /** This member has had no leader since its restart, so its configuration may be out of date. */
  readonly isResuming: boolean
  /** A lower `minVoters` would have let orderly stops shrink the group further. */
  readonly mayShrinkFurther: boolean
  /** How long the oldest committed entry has waited to be applied, in ms. Default: 0. */
  readonly applyLagMs?: number | undefined
  /** Set if peers say that the group goes on, and this member needs a person to get back to it: the text for that person. */
  readonly stranded: string | undefined
  /** Peers that are known to run although this member does not reach them, and the text that says so. */
  readonly apart?: { readonly peers: readonly string[], readonly description: string } | undefined
  /** Returns who listens at all addresses of a missing voter now, such as "this node". Undefined if nobody is known to. */
  readonly successorOf?: (voter: string) => string | undefined
  /** Returns a peer's name and address. Undefined if the caller may not know the members. */
  readonly describe: ((peer: string) => string) | undefined
}

/** From this lag in applying on, a call that times out has waited for the state machine, and not for other members. */
const OVERLOADED_LAG_MS = 250

const SHRINK = 'To run fewer nodes, set minVoters: 1 (--min-voters 1) before you scale down. '
const RECOVER = 'If the voters are gone for good, use "raftmesh recover"'
/** Most restarted nodes only wait for the others. The ways out can lose data or found a second group, so they need the whole page. */
const AFTER_RESTART = 'If they are gone, or the group has other voters by now, see docs/operating/lost-majority.md'

/** A recovery would split a group that works. */
const IF_NOT_CUT_OFF = 'Start the missing voters if they are down. Only if they are gone for good, see docs/operating/lost-majority.md'

const RESTORE_VOTER = 'It listens at the address of a voter, and without that voter the group has no majority. ' +
  'Put its data directory back, or recover the group on a node that has its data: see docs/operating/lost-majority.md'

/** Says why a group does not serve a call, and what to do. It blames the majority only if that is missing. */
export function explainVoters (facts: VoterFacts): string {
  const { configuration, unreachable, leader, self, isResuming, mayShrinkFurther, stranded, apart, describe, applyLagMs = 0 } = facts
  if (leader !== undefined && applyLagMs >= OVERLOADED_LAG_MS) {
    return `this member is overloaded, and ${Math.round(applyLagMs)} ms behind in applying committed writes. Try again after a pause`
  }
  // Links between followers say nothing about the majority of a leader.
  if (leader !== undefined && leader !== self) return `the leader, ${describe?.(leader) ?? leader}, has not responded in time. Try again`
  if (stranded !== undefined) return describe === undefined ? 'this member has lost touch with the group. Ask another' : stranded
  const halves = [configuration.voters, configuration.outgoing].filter(half => half.length > 0).map(half => half.map(peerPart))
  const voters = [...new Set(halves.flat())]
  const missing = voters.filter(peer => unreachable.includes(peer))
  const isLost = halves.some(half => faultTolerance(half, peer => !missing.includes(peer)) < 0)
  if (!isLost && leader === self) return 'this member leads, but its voters have not confirmed the request in time. Try again'
  const others = voters.filter(peer => peer !== self)
  if (describe === undefined || others.length === 0) return 'a majority of its voters may be out of reach'
  // Voters that are known to run need no start, and a recovery would split the group.
  const mayRun = (peer: string): boolean => !missing.includes(peer) || apart?.peers.includes(peer) === true
  if (apart !== undefined && halves.every(half => faultTolerance(half, mayRun) >= 0)) return apart.description
  const emptied = isLost ? missing.find(peer => facts.successorOf?.(peer) !== undefined) : undefined
  if (emptied !== undefined) return `the data of ${facts.successorOf?.(emptied)} is gone. ${RESTORE_VOTER}`
  if (isLost) {
    const list = `${missing.length} of ${voters.length}: ${missing.map(describe).join(', ')}`
    const isAlone = missing.length === others.length
    const lost = `a majority of its voters is out of reach${isAlone ? `, and ${MAY_BE_CUT_OFF}: check its network` : ''}`
    if (isResuming) return `${lost}, ${isAlone ? 'or' : 'so'} start the missing voters, which are ${list}. ${AFTER_RESTART}`
    const othersMayWork = halves.every(half => faultTolerance(half, peer => missing.includes(peer)) >= 0)
    const advice = isAlone && othersMayWork ? IF_NOT_CUT_OFF : `Start the missing voters. ${mayShrinkFurther ? SHRINK : ''}${RECOVER}`
    return `${lost}. Missing are ${list}. ${advice}`
  }
  const outdated = isResuming ? ' These are the voters that this node knew when it stopped, and the group may have others by now.' : ''
  // A link does not prove that the group runs on that node.
  return `no majority of its voters has elected a leader. The other voters are ${others.map(describe).join(', ')}.${outdated} ` +
    'If this lasts, check that they run, have joined the namespace and reach each other'
}

/** Calls {@link explainVoters} with what a member knows now. `origin`: the peer that gets the text. Default: this node's own program. */
export function whyUnserved (parts: MemberParts, origin?: string): string {
  const { access, formation, member, membership, node, options, peers } = parts
  const describe = (peer: string): string => describeNode({ peer, name: node.names.lastNameOf(peer), addresses: peers.addressesOf(peer) })
  const { missingPath, runningPeersApart } = formation
  const mayKnow = origin === undefined || access.mayRead(origin)
  const refused = mayKnow && (member.leader === undefined || member.leading) ? refusedMembersText(parts) : undefined
  if (refused !== undefined) return refused
  return explainVoters({
    configuration: member.group?.status().configuration ?? { voters: [], outgoing: [] },
    unreachable: availabilityOf(parts).unreachable ?? [],
    leader: member.leader?.toString(),
    self: node.self.toString(),
    isResuming: member.isResuming,
    mayShrinkFurther: options.minVoters > 1 && options.keepsVotes !== true,
    applyLagMs: member.group?.applyLagMs,
    stranded: membership?.stranded,
    apart: missingPath === undefined ? undefined : { peers: runningPeersApart, description: missingPath },
    successorOf: voter => {
      const candidates = origin === undefined ? peers.candidates.candidates() : [origin, ...peers.candidates.candidates()]
      const peer = candidates.find(other => other !== voter && holdsAddressesOf(parts, other, voter))
      return peer === undefined ? undefined : peer === origin ? 'this node' : `node ${describe(peer)}`
    },
    describe: mayKnow ? describe : undefined
  })
}

/** All addresses must match, because those of loopback and of private networks repeat. */
function holdsAddressesOf ({ node: { addresses, exchange }, peers }: MemberParts, peer: string, voter: string): boolean {
  if (!exchange.isConnected(peer)) return false
  const bare = (address: string): string => address.replace(/\/p2p\/\w+$/, '')
  const held = (exchange.addressesOf(peer) ?? addresses.signedBy(peer) ?? []).map(bare)
  const known = peers.addressesOf(voter)
  // A full list may lack the only address that differs.
  if (known.length >= MAX_ADDRESSES) return false
  const former = known.map(String).filter(address => !address.includes('/p2p-circuit')).map(bare)
  return former.length > 0 && former.every(address => held.includes(address))
}

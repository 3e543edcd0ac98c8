import { allMembers } from '../../requests/protocol/group-view.js'
import { peerOf } from '../../wire/index.js'
import { majorityDigest } from './comparison.js'
import type { Answers } from './comparison.js'
import type { Configuration, MemberId } from '../../raft/types.js'

type Digests = ReadonlyMap<MemberId, string>

/** Digests that differ without a majority. Only equal digests end it, and never the silence of a member. */
export interface Dispute {
  /** Index of the mark. */
  readonly index: number
  /**
   * Has all members of that time. Empty text: the member is no party, because it has offered no digest. A party of an earlier comparison
   * that has missed this one, or whose state a copy has replaced, has its own id, which equals no digest.
   */
  readonly digests: Digests
}

const isOffered = (digest: string | undefined): digest is string => digest !== undefined && digest !== ''
const differ = (members: readonly MemberId[], digests: Digests): boolean =>
  new Set(members.map(member => digests.get(member)).filter(isOffered)).size > 1

/** Returns the dispute after a comparison. That is `before` if the comparison proves nothing. */
export function disputeAfter (
  before: Dispute | undefined, { index, answers }: { index: number, answers: Answers }, configuration: Configuration
): Dispute | undefined {
  if (majorityDigest(configuration, answers) !== undefined) return undefined
  const digests = new Map([...answers].map(([member, { digest, copy }]) => [member, copy?.replacesParty === true ? member : digest]))
  const members = allMembers(configuration)
  const missing = members.filter(member => before !== undefined && before.digests.get(member) !== '' && !isOffered(digests.get(member)))
  if (!differ(members, digests)) return missing.length === 0 ? undefined : before
  return { index, digests: new Map(members.map(member => [member, missing.includes(member) ? member : digests.get(member) ?? ''])) }
}

/** Returns whether the parties that are left had equal digests. A node that has joined since may have copied any of the states. */
export function isSettledByRemoval ({ digests }: Dispute, configuration: Configuration): boolean {
  const [members, known] = [allMembers(configuration), [...digests.keys()].map(peerOf)]
  return !differ(members, digests) && members.every(member => known.includes(peerOf(member)))
}

/** Returns a member's digest at a mark. Empty text if the dispute does not have it. */
export function digestIn (dispute: Dispute | undefined, index: number, member: MemberId): string {
  const digest = dispute?.index === index ? dispute.digests.get(member) : undefined
  return digest === undefined || digest === member ? '' : digest
}

/** Returns the peer ids of the members that differ. */
export const partiesOf = ({ digests }: Dispute): string[] => [...digests.keys()].filter(member => digests.get(member) !== '').map(peerOf)

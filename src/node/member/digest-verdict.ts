import { peerOf } from '../../wire/index.js'
import { allMembers } from '../protocol/group-view.js'
import type { Verification, VerifiedMember } from '../../api/api.js'
import type { Configuration, MemberId } from '../../raft/types.js'

/** Digests of the members that have responded. Empty text: the member offers none. */
export type Digests = ReadonlyMap<MemberId, string>

/** Returns the digest that a majority of the voters has, if there is one. A joint configuration needs a majority of both its halves. */
export function majorityDigest ({ voters, outgoing }: Configuration, digests: Digests): string | undefined {
  const hasMajority = (half: readonly MemberId[], digest: string): boolean => {
    return 2 * half.filter(voter => digests.get(voter) === digest).length > half.length
  }
  return offered(digests).find(digest => hasMajority(voters, digest) && (outgoing.length === 0 || hasMajority(outgoing, digest)))
}

/** Returns the result of a comparison at the mark with this index. */
export function verdictOf (index: number, configuration: Configuration, digests: Digests): Verification {
  const majority = majorityDigest(configuration, digests)
  const isDisputed = majority === undefined && offered(digests).length > 1
  const resultOf = (digest: string | undefined): VerifiedMember['result'] => {
    if (digest === undefined) return 'no-response'
    if (digest === '') return 'no-digest'
    return isDisputed ? 'disputed' : digest === (majority ?? digest) ? 'equal' : 'differs'
  }
  const members = allMembers(configuration).map((member): VerifiedMember => {
    const digest = digests.get(member)
    return { peer: peerOf(member), result: resultOf(digest), ...(digest === undefined || digest === '' ? {} : { digest }) }
  })
  return { index, ok: members.every(({ result }) => result === 'equal' || result === 'no-digest'), members }
}

const offered = (digests: Digests): string[] => [...new Set(digests.values())].filter(digest => digest !== '')

import { fail } from './assert.js'
import type { Configuration, MemberId } from './types.js'

/** Returns the smallest number that is more than half of `members`. */
export const majority = (members: number): number => Math.floor(members / 2) + 1

/**
 * Returns the number of voters that may fail before writes stop. If writes have stopped already, returns the number of missing voters as a
 * negative number.
 */
export function faultTolerance (voters: readonly MemberId[], answers: (member: MemberId) => boolean): number {
  return voters.filter(answers).length - majority(voters.length)
}

/** Returns whether the members that count are a majority. A joint configuration needs a majority of both its halves. */
export function isQuorum ({ voters, outgoing }: Pick<Configuration, 'voters' | 'outgoing'>, counts: (id: MemberId) => boolean): boolean {
  return faultTolerance(voters, counts) >= 0 && (outgoing.length === 0 || faultTolerance(outgoing, counts) >= 0)
}

/**
 * Returns the highest value that a majority has reached. For match indexes, this is the commit index. For read rounds, it is the last
 * confirmed round. For times of contact, it is the last time at which a majority was connected.
 */
export function majorityValue (values: readonly number[]): number {
  if (values.length === 0) fail('cannot find the majority of no voters')
  const descending: number[] = []
  for (const value of values) {
    // Not with `splice`, which creates an array. A leader does this for each message.
    let at = descending.length
    for (; at > 0 && descending[at - 1] < value; at--) descending[at] = descending[at - 1]
    descending[at] = value
  }
  return descending[majority(values.length) - 1]
}

/**
 * Like {@link majorityValue}. In a joint configuration, both majorities must have reached the value (Raft §6). Otherwise, `outgoing` is
 * empty.
 */
export function jointValue (voters: readonly number[], outgoing: readonly number[]): number {
  const value = majorityValue(voters)
  return outgoing.length === 0 ? value : Math.min(value, majorityValue(outgoing))
}

export type VoteOutcome = 'won' | 'lost' | 'pending'

/** Counts the votes of `voters`. Other votes are ignored. */
export function voteOutcome (voters: readonly MemberId[], votes: ReadonlyMap<MemberId, boolean>): VoteOutcome {
  let granted = 0
  let refused = 0
  for (const id of voters) {
    const vote = votes.get(id)
    if (vote === true) granted++
    else if (vote === false) refused++
  }
  if (granted >= majority(voters.length)) return 'won'
  // The election is lost when the missing votes are too few for a majority. An election without voters is never won.
  return voters.length - refused < majority(voters.length) ? 'lost' : 'pending'
}

export function jointOutcome (
  voters: readonly MemberId[], outgoing: readonly MemberId[], votes: ReadonlyMap<MemberId, boolean>
): VoteOutcome {
  const incoming = voteOutcome(voters, votes)
  if (outgoing.length === 0) return incoming
  const old = voteOutcome(outgoing, votes)
  if (incoming === 'lost' || old === 'lost') return 'lost'
  return incoming === 'won' && old === 'won' ? 'won' : 'pending'
}

import { faultTolerance } from '../../raft/quorum.js'
import type { Configuration, MemberChange, MemberId } from '../../raft/types.js'

/**
 * Numbers of voters that a group chooses by itself. Two voters keep a second copy of all data. Beyond that, an even number survives no more
 * failures than the odd number below it.
 */
const VOTER_COUNTS = [1, 2, 3, 5, 7, 9]
/** Maximum number of voters in a group. */
export const MAX_VOTERS = 9

/** Returns how many of `members` nodes should vote: the largest of 1, 2, 3, 5, 7 and 9 that exceeds neither `members` nor `maxVoters`. */
export function voterCount (members: number, maxVoters = MAX_VOTERS): number {
  return VOTER_COUNTS.findLast(count => count <= Math.min(members, maxVoters)) ?? 1
}

/** Returns the voters after `changes`. */
export function votersAfter (configuration: Configuration, changes: readonly MemberChange[]): MemberId[] {
  const named = new Set(changes.map(({ member }) => member))
  const added = changes.filter(({ op }) => op === 'add-voter').map(({ member }) => member)
  return [...configuration.voters.filter(voter => !named.has(voter)), ...added].sort()
}

export interface VoterChange {
  readonly before: readonly MemberId[]
  readonly after: readonly MemberId[]
  /** Returns whether a member responds now. */
  readonly answers: (member: MemberId) => boolean
  /** Make the change even if no voter may fail afterwards. */
  readonly force?: boolean
}

/**
 * Returns why a change of the voters is unsafe now, or undefined if it is safe. A change that cannot commit is always refused: it would
 * stop all writes, and perhaps leave a majority that cannot elect a leader. `force` only accepts less fault tolerance.
 */
export function unsafeReason ({ before, after, answers, force = false }: VoterChange): string | undefined {
  if (after.length === 0) return 'no voter would be left'
  for (const [voters, which] of [[before, 'the current'], [after, 'the new']] as const) {
    if (faultTolerance(voters, answers) >= 0) continue
    const silent = voters.filter(voter => !answers(voter))
    return `only ${voters.length - silent.length} of ${which} ${voters.length} voters answer, ` +
      `so it could not be committed (no answer from ${silent.join(', ')})`
  }
  if (!force && faultTolerance(before, answers) > 0 && faultTolerance(after, answers) <= 0) {
    return 'no voter could fail any more without stopping all writes; add a member first, or use force to accept that ' +
      '(--force; over HTTP force=true, or for PUT "force": true in the body)'
  }
  return undefined
}

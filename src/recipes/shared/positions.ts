import { CompactedError } from '../../errors.js'
import type { Jump } from '../../kv/commands/jumps.js'

/** The jumps of a group up to a revision. */
export interface JumpList { readonly revision: number, readonly jumps: readonly Jump[] }

/**
 * Returns why a group has never had the state after a revision, or undefined if it has. The list must reach that revision, or be the
 * latest one.
 */
export function whyForeign (position: number, { revision, jumps }: JumpList): string | undefined {
  if (position > revision) return `the group is only at revision ${revision}`
  // A call that takes the first revision after a jump names the position before it.
  const gap = jumps.find(({ from, to }) => position >= from && position < to - 1)
  return gap && `a restore or a recovery has gone on from revision ${gap.from - 1}, and skipped those up to ${gap.to}`
}

/** Returns the error for a watch whose first revision is beyond the group's next one. */
export function aheadError (namespace: string, first: number, latest: number): CompactedError {
  return new CompactedError(`Cannot watch ${namespace} from revision ${first}, because the group is only at revision ${latest}. ` +
    'It may have been founded anew: read the state again, and watch from its revision on')
}

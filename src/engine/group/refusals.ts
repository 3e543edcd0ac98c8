import { BusyError, InvalidArgumentError, MembershipError, NotLeaderError, UnavailableError } from '../../errors.js'
import { withHint } from '../../wire/command/hints.js'
import { peerOf } from '../../wire/link/member-id.js'
import type { RaftMeshError } from '../../errors.js'
import type { MemberId, Refusal } from '../../raft/types.js'

/** Returns the error for a request that the core refused. Nothing has happened in these cases, so it is safe to try again. */
export function refusalError (namespace: string, reason: Refusal, detail: string, leader: MemberId | undefined): RaftMeshError {
  switch (reason) {
    case 'not-leader': return notLeader(namespace, leader)
    case 'busy': return new BusyError(`${namespace} has too much waiting to commit (${detail}): try again after a pause`)
    case 'transferring':
      return withHint(new BusyError(`leadership of ${namespace} is being handed over (${detail}): try again in a moment`), 'hand-over')
    case 'not-ready': return new BusyError(`the leader of ${namespace} has just taken over (${detail}): try again in a moment`)
    case 'change-pending':
      return new MembershipError(`another membership change of ${namespace} is not complete yet (${detail}): try again when it is`)
    case 'stale-configuration':
      return new MembershipError(`the membership of ${namespace} has changed (${detail}): read it again before changing it`)
    case 'invalid-change': return new InvalidArgumentError(`invalid membership change of ${namespace}: ${detail}`)
    case 'closed':
      return new UnavailableError(
        `${namespace} gives way to another group of the same name, or is deleted, and accepts no writes: try again in a moment`)
    case 'unknown-member': return new InvalidArgumentError(`no such member in ${namespace}: ${detail}`)
  }
}

export function notLeader (namespace: string, leader: MemberId | undefined): NotLeaderError {
  if (leader === undefined) {
    return new NotLeaderError(`this node does not lead ${namespace} and knows no leader: try another member, or try again in a moment`)
  }
  const peer = peerOf(leader)
  return new NotLeaderError(`this node does not lead ${namespace}: send the request to its leader, ${peer}`, peer)
}

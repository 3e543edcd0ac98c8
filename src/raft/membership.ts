import { changeConfiguration, ConfigurationError, encodeConfiguration, isJoint, leaveJoint } from './configuration.js'
import { appendOwn, replicate } from './replication.js'
import { becomeFollower } from './roles.js'
import { mostCaughtUp, sendTimeoutNow } from './transfer.js'
import type { RaftState } from './state.js'
import type { Configuration, MemberChange, Proposed } from './types.js'

/** Membership changes (Raft §6, Ongaro §4). Only one can run at a time, and only after the leader has committed an entry of its term. */

export function changeMembers (
  s: RaftState, changes: readonly MemberChange[], time: number, expectedIndex: number | undefined, policy?: string, commandSet?: number
): Proposed {
  const { effective } = s.configurations
  if (!s.isLeader) return { ok: false, reason: 'not-leader', detail: 'this member does not lead the group' }
  if (s.transfer !== undefined) return { ok: false, reason: 'transferring', detail: `leadership is being handed to '${s.transfer.target}'` }
  if (expectedIndex !== undefined && expectedIndex !== effective.index) {
    return {
      ok: false, reason: 'stale-configuration', detail: `the configuration is that of index ${effective.index}, not ${expectedIndex}`
    }
  }
  // Before its first entry is committed, the leader may not know of its predecessor's last change. Their majorities might not overlap. The
  // algorithm had this flaw when it was first published (Ongaro, raft-dev, 2015).
  if (!s.termCommitted) return { ok: false, reason: 'not-ready', detail: `nothing of term ${s.term} is committed yet` }
  if (s.configurationPending || isJoint(s.configuration)) {
    return { ok: false, reason: 'change-pending', detail: `the change at index ${effective.index} is not complete yet` }
  }
  let next: Configuration
  try {
    next = changeConfiguration(s.configuration, changes, policy, commandSet)
  } catch (error) {
    if (error instanceof ConfigurationError) return { ok: false, reason: error.reason, detail: error.message }
    throw error
  }
  appendOwn(s, 'config', encodeConfiguration(next), time)
  return { ok: true, index: s.log.lastIndex, term: s.term }
}

/** Called when the leader has moved the commit index. Completes a membership change. */
export function afterCommit (s: RaftState): void {
  if (s.configurationPending) return
  if (isJoint(s.configuration)) {
    // The present leader leaves the joint configuration, because the leader that entered it may be gone.
    appendOwn(s, 'config', encodeConfiguration(leaveJoint(s.configuration)), s.log.lastTime)
    return
  }
  if (!s.configuration.voters.includes(s.id)) retire(s)
}

/**
 * Steps down, because the removal of this leader is committed. Sends that to the others first, and lets the best of them campaign at once.
 */
function retire (s: RaftState): void {
  replicate(s)
  const nextLeader = mostCaughtUp(s)
  if (nextLeader !== undefined && nextLeader.match === s.log.lastIndex) sendTimeoutNow(s, nextLeader.id)
  becomeFollower(s, s.term, undefined)
}

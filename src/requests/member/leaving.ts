import { bounded } from '../../base/async/signals.js'
import { MembershipError, NamespaceDeletedError, NoLeaderError } from '../../errors.js'
import { isVoter } from '../protocol/group-view.js'
import { shell } from '../../base/shell.js'
import type { MemberParts } from './member-parts.js'
import type { ProcedureOptions } from './procedures.js'

/** How often a wait for the group looks again, in ms. A node that comes back opens it without a change of its state. */
const GROUP_POLL_MS = 50

/** The timeout is the longest wait for the group, and for a learner that takes over. */
export interface LeaveOptions extends Pick<ProcedureOptions, 'timeoutMs' | 'signal' | 'hasDefaultTimeout'> {
  /** Leave even if the group refuses to remove this member, or does not answer. */
  readonly force: boolean
}

type RemovalParts = Pick<MemberParts, 'log' | 'member' | 'membership' | 'node' | 'admin'>

/**
 * Has the group remove this member. Leadership is handed over first, and a learner that is catching up gets the time to take this member's
 * place. Resolves once the removal is committed. `removed` resolves when this member itself sees that, in case the response is lost.
 *
 * @throws MembershipError with the reason, if the group would not survive it; NoLeaderError if there is no leader to ask
 */
export async function requestRemoval (parts: RemovalParts, removed: Promise<void>, { timeoutMs, signal }: LeaveOptions): Promise<void> {
  const { member, node: { clock, deadlines, self }, admin, log } = parts
  const { namespace } = member
  if (member.damage !== undefined) throw new MembershipError(`This node cannot leave ${namespace} before its repair. ${member.damage}`)
  if (member.group === undefined && member.isForming) {
    throw new MembershipError(`${namespace} is forming, and this node may be one of its founders: wait until it has formed, or close it`)
  }
  const endsAt = clock.now() + timeoutMs
  // The node is between two memberships, for example because an earlier call has given up just before its removal.
  const between = (): Error => new MembershipError(`This node is joining ${namespace} as a new member: try again in a moment`)
  const group = member.group ?? await member.until(() => member.group, timeoutMs, signal, between, GROUP_POLL_MS)
  const joining = parts.membership?.joinRequest
  // The leader has refused this node, so it is no member. Any other guest may still be a voter, for example after the loss of its disk.
  if (joining === undefined && member.isGuest && member.state === 'removed') return
  const late = (): Error => new NoLeaderError(`This node cannot leave ${namespace}, as no leader has answered its request to join`)
  // A join request that arrived after the removal would make the node a member again.
  if (joining !== undefined) await bounded(joining, { deadlines, ms: Math.max(1, endsAt - clock.now()), signal, late })
  if (member.leading && group.status().configuration.voters.length > 1) {
    // Safe without this too: a leader can remove itself, and then hands over leadership once that is committed.
    const onError = (error: Error): void => { log('leadership was not handed over before leaving: %s', error.message) }
    await group.transfer(undefined, { signal }).catch(onError)
  }
  const options = { timeoutMs: Math.max(1, endsAt - clock.now()), signal, leaving: true }
  const removal = admin.changeMembers([{ op: 'remove', peer: self.toString() }], options)
  try {
    await Promise.race([removal, removed])
  } catch (error) {
    if (error instanceof NamespaceDeletedError && member.isGuest) return
    const { configuration, leader } = group.status()
    if (leader !== undefined || member.isStopping || !isVoter(configuration, group.self)) throw error
    const stranded = parts.membership?.stranded
    if (stranded !== undefined) throw new NoLeaderError(`This node cannot leave ${namespace}. ${stranded}`, { cause: error })
    throw new NoLeaderError(`This node cannot leave ${namespace}, as the group has no leader: most of its voters may be out of reach. ` +
      'Start them, or leave with force and accept that they may never form a majority again ' +
      shell`(option of leave and leaveAll, or "raftmesh leave ${namespace} --force" while this node runs)`,
    { cause: error })
  }
}

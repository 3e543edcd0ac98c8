import { LinkedSignal, pause, timeLimit } from '../../base/async/signals.js'
import { messageOf, NotAuthorizedError, UnavailableError } from '../../errors.js'
import { faultTolerance } from '../../raft/quorum.js'
import { incarnationOf, peerOf } from '../../wire/index.js'
import { isMember } from '../protocol/group-view.js'
import type { MemberParts } from './member-parts.js'
import type { GroupHandle } from '../../engine/index.js'
import type { MemberId } from '../../raft/types.js'

/** Pause while there is no leader, or after a failed notice, in ms. */
const RETRY_MS = 25

type Parts = Pick<MemberParts, 'log' | 'member' | 'membership' | 'node' | 'options' | 'peers'>

/**
 * Tells the leader that this member stops, and waits until the group can go on without it. A leader then hands over, and tells its
 * next leader. Gives up at the end of the node's `stopWindow`, and never rejects.
 *
 * Close the group at once afterwards. A later leader would count this member for as long as it responds.
 */
export async function announceStop (parts: Parts): Promise<void> {
  const { member, log, node: { clock, stopWindow, health, self } } = parts
  const { group } = member
  if ([...health?.facts.draining ?? []].some(peer => peer !== self.toString())) stopWindow.otherStops()
  while (group !== undefined && stopWindow.leftMs() > 0 && mayMoveVote(parts, group)) {
    try {
      if (member.leader !== undefined && await tellLeader(parts, group, stopWindow.leftMs())) return
    } catch (error) {
      log('the leader has not confirmed the notice of the stop: %s', messageOf(error))
      // The leader does not know this member.
      if (error instanceof NotAuthorizedError) return
    }
    await pause(clock, RETRY_MS)
  }
}

/** Returns whether a leader could move a vote now or soon. */
export function mayMoveVote ({ member, node, options }: Parts, group: GroupHandle): boolean {
  if (options.keepsVotes === true) return false
  if (member.group !== group || member.isStopping || group.failure !== undefined || group.closed) return false
  const { configuration } = group.status()
  const { voters, learners, outgoing } = configuration
  if (!isMember(configuration, group.self)) return false
  if (voters.length <= options.minVoters && learners.length + outgoing.length === 0) return false
  return (member.leader !== undefined && !member.leading) || reachesMajority(node, group)
}

function reachesMajority ({ engine }: Parts['node'], group: GroupHandle): boolean {
  const isLinked = (voter: string): boolean => voter === group.self || engine?.network.isUp(peerOf(voter)) === true
  return faultTolerance(group.status().configuration.voters, isLinked) >= 0
}

/** Returns false if there is another leader by now, which must be told too. */
async function tellLeader (parts: Parts, group: GroupHandle, timeoutMs: number): Promise<boolean> {
  const { member, membership, node: { clock } } = parts
  const { term } = group.status()
  if (!member.leading || membership === undefined) {
    await tellOther(parts, group, timeoutMs)
    return group.status().term === term
  }
  const signal = timeLimit(clock, timeoutMs)
  await membership.takeStopNotice(group.self, timeoutMs)
  if (!member.leading || group.status().term !== term) return false
  const nextLeader = membership.nextLeader()
  if (nextLeader === undefined) return true
  await handOver(parts, group, nextLeader, signal)
  return false
}

/** Ends as soon as too few voters are left to elect the next leader, as when all nodes stop. */
async function handOver ({ node }: Parts, group: GroupHandle, nextLeader: MemberId, signal: AbortSignal): Promise<void> {
  const hopeless = new AbortController()
  const look = (): void => {
    if (reachesMajority(node, group)) timer = node.clock.setTimer(RETRY_MS, look)
    else hopeless.abort(new UnavailableError('too few voters are left to elect another leader'))
  }
  let timer = node.clock.setTimer(RETRY_MS, look)
  using either = new LinkedSignal([signal, hopeless.signal])
  try {
    await group.transfer(nextLeader, { signal: either.signal })
  } finally {
    timer.cancel()
  }
}

/** Ends as soon as the leader changes, because the old one may never respond. */
async function tellOther ({ member, peers }: Parts, group: GroupHandle, timeoutMs: number): Promise<void> {
  const replaced = new AbortController()
  const onLeader = (): void => { replaced.abort(new Error('the leader has changed')) }
  group.addEventListener('leader', onLeader)
  try {
    const stopping = { incarnation: incarnationOf(group.self) }
    await peers.request(String(member.leader), { stopping }, replaced.signal, Math.ceil(timeoutMs))
  } finally {
    group.removeEventListener('leader', onLeader)
  }
}

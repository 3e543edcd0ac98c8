import { NoLeaderError, NotLeaderError, UnknownOutcomeError } from '../../errors.js'
import { bounded } from '../../base/async/signals.js'
import { NotMemberError } from '../../base/request-errors.js'
import { givenUpError } from '../protocol/kv-results.js'
import { checkSameGroup, refusalOf, retryRequest } from '../protocol/retry.js'
import type { LeaderRoute } from './leader-route.js'
import type { RecentWrites } from './recent-writes.js'
import type { MemberView } from '../../member/context/member-state.js'
import type { NodeContext } from '../../member/context/node-context.js'
import type { LeaderCall, RequestOptions } from '../protocol/leader-call.js'
import type { PeerId } from '@libp2p/interface'

export interface LeaderCallsInit {
  readonly member: MemberView
  readonly route: LeaderRoute
  readonly node: Pick<NodeContext, 'self' | 'clock' | 'deadlines' | 'random'>
  readonly openGroup: () => { readonly writes: RecentWrites } | undefined
}

/** Returns an index that the group has committed. Undefined if this member knows none. */
export function committedIndexOf ({ member: { group }, openGroup }: Pick<LeaderCallsInit, 'member' | 'openGroup'>): number | undefined {
  return group && openGroup()?.writes.committedIn(group)
}

/** Carries out a call here if this member leads, or else forwards it to the leader. Waits for a leader while there is none. */
export function callLeader<T> (
  init: LeaderCallsInit, call: LeaderCall<T>, options: RequestOptions, elsewhere = options.elsewhere
): Promise<T> {
  const { member, route, node: { clock, deadlines, random, self } } = init
  const { signal, timeoutMs, attemptMs = Infinity, origin, forward = true, forwarded = false, asIntermediary = false } = options
  const { namespace } = member
  const { write, copies } = call
  const what = `${call.what} in ${namespace}`
  const endsAt = clock.now() + timeoutMs
  const hasBegunAsLeader = member.leading
  if (signal?.aborted === true) return Promise.reject(signal.reason)

  const attempt = async (ms: number): Promise<T> => {
    member.checkOpen()
    checkSameGroup(namespace, options.clusterId, member.clusterId)
    checkMember(member, elsewhere, options.arrivedIn)
    const { group, leader } = member
    const isHere = member.leading && group !== undefined
    if (!isHere && (forwarded || (!forward && group !== undefined))) throw notLeader(namespace, leader)
    // An intermediary does not use another one.
    const peer = isHere ? self : asIntermediary ? leader : route.peer
    if (peer === undefined) {
      if (asIntermediary) throw new NoLeaderError(`This member of ${namespace} has no leader either: ask another`)
      copies?.holdLater()
      await route.whenServed(ms, options)
    } else if (copies?.mustWait(peer.toString()) === true) {
      await copies.turn(ms, signal)
    } else {
      // A leader needs no id for a new write, because its own log tells it the outcome. A follower's write needs one to keep its place.
      const committed = (isHere && hasBegunAsLeader) || copies === undefined ? undefined : committedIndexOf(init)
      const once = copies?.begin({ peer: peer.toString(), clusterId: member.clusterId, committed, isHere })
      if (isHere) {
        const late = (): Error => notSeenToCommit(what, member, options)
        return await bounded(call.here(group, ms), { deadlines, ms, signal, late, aborted: reason => givenUpError(what, reason) })
      }
      const limits = { timeoutMs: once === undefined ? Math.min(ms, attemptMs) : ms, signal, origin, outgoing: options.outgoing }
      const action = typeof call.action === 'function' ? call.action() : call.action
      const sent = route.send(peer, { action, write }, limits)
      return call.race === undefined ? call.read(await sent, peer) : await call.race(sent.then(response => call.read(response, peer)))
    }
    const left = endsAt - clock.now()
    if (left <= 0) throw new NoLeaderError(`A leader of ${namespace} was found too late: try again`)
    return await attempt(left)
  }

  // Only the first member that gets a request repeats it. All others make one attempt, and report its outcome.
  if (forwarded || !forward) return attempt(timeoutMs)
  if (asIntermediary) return attempt(timeoutMs).catch((error: unknown) => { throw refusalOf(error, { what, write, signal }) })
  const copy = copies === undefined ? attempt : (ms: number) => attempt(ms).catch((error: unknown) => { throw copies.failed(error) })
  return retryRequest(copy, { clock, random, signal, timeoutMs, what, write, failsIfBusy: options.failsIfBusy })
}

/** See `RequestOptions.elsewhere` and `arrivedIn`. */
export function checkMember (member: MemberView, elsewhere: boolean | undefined, arrivedIn: string | undefined): void {
  if (arrivedIn !== undefined && arrivedIn !== member.clusterId) {
    throw new NotMemberError(`This node has moved to another group of ${member.namespace} since the request arrived: ask again`)
  }
  if (elsewhere === true && member.isGuest) throw new NotMemberError(`This node is not a member of ${member.namespace} now: ask another`)
}

function notLeader (namespace: string, leader: PeerId | undefined): NotLeaderError {
  const who = leader === undefined ? ', and knows nobody who does' : `, ${leader.toString()} does`
  return new NotLeaderError(`This member does not lead ${namespace}${who}`, leader?.toString())
}

/** Returns the error for a call that the leader has begun, and that has not ended within its timeout. */
function notSeenToCommit (what: string, member: MemberView, { timeoutMs, origin }: RequestOptions): UnknownOutcomeError {
  return new UnknownOutcomeError(`${what} was not seen to commit within ${Math.round(timeoutMs)} ms: ` +
    `it may have happened or may still happen; ${member.whyUnserved(origin)}`)
}

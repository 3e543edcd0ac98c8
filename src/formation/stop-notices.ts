import { pause, timeLimit } from '../base/async/signals.js'
import { MembershipError, UnavailableError } from '../errors.js'
import { mayChange } from './pure/steward-plan.js'
import { mayGainHeirs, mayYetBeSaved, planStop } from './pure/stop-plan.js'
import type { Steward } from './steward.js'
import type { StewardGroup } from './types.js'
import type { Clock } from '../base/async/clock.js'
import type { MemberId } from '../raft/types.js'

/** Pause while another change is under way, or a learner catches up, in ms. */
const POLL_MS = 20
/** Part of a notice's time for which the leader waits for a learner. The rest is for the change. */
const WAITING_PART = 1 / 2
/** Time after which a new leader has heard from the learners that run and want a vote, in ms. */
const CANDIDATES_MS = 1_000
/** A member counts as stopping for this many ms after its notice was answered, unless it goes silent earlier. */
const CLOSING_MS = 3_000

export interface StopPorts {
  readonly clock: Clock
  readonly group: Pick<StewardGroup, 'liveMembers'>
  readonly steward: Pick<Steward, 'changed' | 'leadingFor' | 'make' | 'storing' | 'view'>
  /** Returns whether this node has a connection to a member's node. */
  readonly isConnected?: (member: MemberId) => boolean
  /** Asks a member's node whether it has closed the group. A node that is blocked does not respond. Never rejects. */
  readonly hasClosed?: (member: MemberId) => Promise<boolean>
}

/**
 * Handles a member's notice that it stops. Resolves once the group does not need the member any more, or nothing can be done about that.
 *
 * Notices may overlap. Each is answered by a plan that counts no member with a notice, and the configuration changes one step at a time. So
 * members may stop at the same moment.
 *
 * @throws NotLeaderError or ClosedError if this member stops leading; UnavailableError after `timeoutMs`
 */
export async function takeStopNotice (ports: StopPorts, member: MemberId, timeoutMs: number): Promise<void> {
  const { clock, group, steward } = ports
  const mayRespond = mayRespondCheck(ports)
  const startedAt = clock.now()
  const { health } = steward.view()
  const announce = (): void => { health.announceStop(member, startedAt + timeoutMs + CLOSING_MS) }
  announce()
  steward.changed()
  for (; clock.now() < startedAt + timeoutMs; await pause(clock, POLL_MS)) {
    const { status } = steward.view()
    if (!mayChange(status)) continue
    if (status.configuration.voters.includes(member)) {
      // A member with a stalled disk is linked, but may not respond: the wait for it would take an election timeout.
      const liveMembers = steward.storing(await group.liveMembers({ skips: other => health.isSilent(other) }))
      const view = { ...steward.view(), liveMembers }
      // A moment of silence would have ended the notice.
      announce()
      if (!mayChange(view.status) || view.status.configurationIndex !== status.configurationIndex) continue
      const mayWait = clock.now() < startedAt + timeoutMs * WAITING_PART
      if (mayWait && mayGainHeirs(view, steward.leadingFor >= CANDIDATES_MS)) continue
      const plan = planStop(view)
      if (plan !== undefined) {
        const limit = timeLimit(clock, Math.max(0, startedAt + timeoutMs - clock.now()))
        if (!await isMade(steward.make(plan, view.status, limit), limit)) continue
      }
      const { status: after } = steward.view()
      if (after.configuration.voters.includes(member) && mayYetBeSaved({ ...view, status: after }, mayRespond)) continue
    }
    health.announceStop(member, clock.now() + CLOSING_MS)
    return
  }
  throw new UnavailableError(`The leader could not prepare for the stop of ${member} within ${Math.round(timeoutMs)} ms`)
}

/**
 * Returns a function that says whether a silent member may respond again soon. A connection alone does not show that: a node that stops
 * keeps its connections until its last group is closed.
 */
function mayRespondCheck ({ isConnected, hasClosed }: StopPorts): (member: MemberId) => boolean {
  const [asked, closed] = [new Set<MemberId>(), new Set<MemberId>()]
  return member => {
    if (closed.has(member) || isConnected?.(member) !== true) return false
    if (!asked.has(member)) void hasClosed?.(member).then(isClosed => isClosed ? closed.add(member) : asked.delete(member))
    asked.add(member)
    return true
  }
}

/** Returns false if another change came first, or if this one has not committed within `limit`. */
async function isMade (change: Promise<unknown>, limit: AbortSignal): Promise<boolean> {
  try {
    await change
    return true
  } catch (error) {
    if (error instanceof MembershipError || limit.aborted) return false
    throw error
  }
}

import { ClosedError, InvalidArgumentError, NotAuthorizedError, RemovedError, UnavailableError, withFacts } from '../../errors.js'
import { NO_ROOM_TO_JOIN, withCatchUp } from '../../base/catch-up-progress.js'
import { describeShortfall } from '../../base/group-safety.js'
import { LinkedSignal, pause } from '../../base/async/signals.js'
import { availabilityOf } from './availability.js'
import { peerOf } from '../../wire/index.js'
import { waitText } from '../protocol/given-way.js'
import { failing } from '../protocol/health-conditions.js'
import { isMember } from '../protocol/group-view.js'
import { reasonOf } from '../../base/failures.js'
import { splitWarning } from '../../member/membership/split-warning.js'
import { NOT_ADMITTED } from '../../member/context/member-state.js'
import { refusedMembersText } from './old-members.js'
import type { Cluster } from '../../api/api.js'
import type { WhenReadyOptions } from '../../api/ready-options.js'
import type { MemberParts } from './member-parts.js'
import type { Readiness } from '../../formation/index.js'

type WithStats = Pick<Cluster, 'stats'>

const POLL_MS = 250

/**
 * Resolves once this member has applied everything committed, and its group is as safe as its members can make it: it has as many voters as
 * it should have, and with three voters or more, at least one of them may fail. With encryption at rest, this member's disk must need
 * no key but the current one, so that the next step of a key rotation may remove the old key.
 *
 * @throws UnavailableError with what is missing, after the timeout; RemovedError if an operator removed this node
 */
export async function whenReady (
  parts: MemberParts, cluster: WithStats, options: WhenReadyOptions & { readonly withoutSplit?: boolean }
): Promise<Readiness> {
  const { timeoutMs, signal, onProgress, withoutSplit = false } = options
  const { member, node: { clock }, options: { requestMs } } = parts
  const { namespace } = member
  const endsAt = clock.now() + timeoutMs
  const split = (): Readiness | undefined => withoutSplit ? splitOf(parts) : undefined
  for (let reported: string | undefined; ;) {
    signal?.throwIfAborted()
    member.checkOpen()
    if (member.state === 'removed') {
      throw new RemovedError(`This node was removed from ${namespace} by an operator: add it again with "raftmesh member add" ` +
        'or PUT /v1/members/{peer} on a member, or call joinVoter() here')
    }
    let why: string
    const limitMs = Math.min(requestMs, Math.max(1, endsAt - clock.now()))
    try {
      const own = split() ?? await look(parts, cluster, limitMs, signal)
      // A node that has just started may meet the other group while it waits for its own.
      const readiness = split() ?? own
      if (readiness.ready) return readiness
      why = readiness.why
    } catch (error) {
      signal?.throwIfAborted()
      if (error instanceof ClosedError || error instanceof InvalidArgumentError || error instanceof NotAuthorizedError) throw error
      // The leader waits for a silent voter before it answers. If the end of this wait cuts that short, the error blames the wrong nodes.
      const message = reasonOf(error as Error)
      const shortfall = knownShortfall(parts)
      if (parts.membership?.stranded !== undefined) why = parts.membership.stranded
      else if (limitMs < requestMs) why = parts.formation.missingPath ?? shortfall ?? reported ?? unreachedVoters(parts) ?? message
      else why = shortfall === undefined ? message : `${shortfall}. ${message}`
    }
    const refused = refusedMembersText(parts)
    // Without a leader, the other reasons would advise to start nodes that run already.
    if (refused !== undefined && !why.includes(refused)) why = member.leader === undefined ? refused : `${why}. And ${refused}`
    if (clock.now() >= endsAt) {
      const error = new UnavailableError(`${namespace} is not ready on this node after ${Math.round(timeoutMs)} ms: ${why}`)
      throw withFacts(error, { missing: why })
    }
    if (why !== reported) onProgress?.(reported = why)
    await pause(clock, Math.min(POLL_MS, endsAt - clock.now()), signal)
  }
}

/** Returns why no voter may fail, as far as this member knows that without a request. */
function knownShortfall (parts: MemberParts): string | undefined {
  const { faultTolerance = 0, faults = [] } = availabilityOf(parts)
  return faultTolerance < 1 && faults.length > 0 ? describeShortfall({ faultTolerance, faults }) : undefined
}

/** Names the voters that this member does not reach. The leader reports a silent voter only after a moment. */
function unreachedVoters (parts: MemberParts): string | undefined {
  const { member, node: { health } } = parts
  const voters = member.group?.status().configuration.voters.map(peerOf) ?? []
  const names = (availabilityOf(parts).unreachable ?? []).filter(peer => voters.includes(peer)).map(health?.facts.describe ?? String)
  return names.length === 0 ? undefined : `this node does not reach node ${names.join(' and node ')}`
}

function whyJoining (parts: MemberParts): string {
  const joining = 'this node is joining the group'
  if (parts.reads.diskFault === 'full') return NO_ROOM_TO_JOIN
  if (parts.member.joinRefusal !== undefined) return `${joining}, but ${parts.member.joinRefusal}`
  if (parts.formation.missingPath !== undefined) return parts.formation.withMissingPath(joining)
  const shortfall = knownShortfall(parts)
  if (shortfall !== undefined) return `${joining}, and ${shortfall}`
  return parts.member.leader === undefined ? `${joining}. It ${NOT_ADMITTED}` : withCatchUp(joining, parts.catchUp)
}

const notReady = (why: string): Readiness => ({ ready: false, faultTolerance: -1, why })

function splitOf ({ member: { namespace, clusterId = '' }, peers, access: { waitsFor } }: MemberParts): Readiness | undefined {
  const { list } = peers.otherGroups
  if (waitsFor !== undefined) return notReady(waitText(namespace, waitsFor))
  return list.length === 0 ? undefined : notReady(splitWarning(namespace, clusterId, list))
}

async function look (parts: MemberParts, cluster: WithStats, timeoutMs: number, signal: AbortSignal | undefined): Promise<Readiness> {
  const { member, reads, admin } = parts
  // The read below would wait for the same things, and report nothing meanwhile.
  const blocking = failing(cluster.stats(), 'ready').at(0)
  if (blocking !== undefined) return notReady(blocking.message)
  const status = member.group?.status()
  if (status === undefined) return notReady(parts.formation.withMissingPath('its group is forming'))
  if (status.configurationPending || !isMember(status.configuration, status.id)) return notReady(whyJoining(parts))
  const encrypting = encryptionLeft(parts)
  if (encrypting !== undefined) return notReady(encrypting)
  await reads.readIndex(false, { timeoutMs, signal })
  const { whyBehind } = parts
  if (whyBehind !== undefined) return notReady(whyBehind)
  // A leader that asks itself waits for silent voters, whatever the timeout.
  using limit = new LinkedSignal([signal])
  limit.limit(parts.node.clock, timeoutMs, () => new UnavailableError('the leader has not heard from all members yet'))
  return await admin.readiness({ timeoutMs, signal: limit.signal })
}

/** Describes the progress, while data on this member's disk is not encrypted with the current key. That includes data that is set aside. */
function encryptionLeft ({ atRest, options: { keys } }: MemberParts): string | undefined {
  if (atRest?.key === undefined || keys === undefined) return undefined
  // The ring's key, because the storage follows a change of it a moment later.
  const { id } = keys.current
  const old = atRest.needs.filter(needed => needed !== id)
  if (old.length === 0 && !atRest.plain) return undefined
  const left = old.length > 0 ? `a part still needs key ${old.join(', ')}` : 'a part is not encrypted yet'
  return atRest.failure !== undefined
    ? `encrypting its data with key ${id} has failed (${atRest.failure}), and ${left}. Restart the node with the same keys`
    : `its data is being encrypted with key ${id}: ${(atRest.rewritten / 1e6).toFixed(1)} MB are done, and ${left}`
}

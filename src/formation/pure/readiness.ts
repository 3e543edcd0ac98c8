import { machineFault, describeShortfall, NO_NODE_FACTS, safetyOf } from '../../base/group-safety.js'
import { peerOf } from '../../wire/link/member-id.js'
import { isAppointed } from './group-record.js'
import { mayChange } from './steward-plan.js'
import { MAX_VOTERS, voterCount } from './voters.js'
import type { StewardView } from './steward-plan.js'
import type { Absence, GroupSafety, NodeFacts } from '../../base/group-safety.js'
import type { LinkCheck, MemberId } from '../../raft/types.js'

/** Whether a group is as safe as its members can make it. */
export interface Readiness {
  readonly ready: boolean
  /** Number of voters that may fail now. */
  readonly faultTolerance: number
  /** Reason why the group is not ready, for people. Empty when it is. */
  readonly why: string
}

/** `awaitsLearner`: the group lacks only a learner that is still catching up. */
export interface LeaderReadiness extends Readiness { readonly awaitsLearner?: true }

export interface ReadinessView extends Pick<StewardView, 'status' | 'health' | 'candidates' | 'record' | 'options'> {
  /** Members that responded to a request sent for this check. Older information may be about a process that has died since. */
  readonly liveMembers: ReadonlySet<MemberId>
  /** True once learners have had enough time to tell this leader that they want a vote. */
  readonly knowsCandidates: boolean
  readonly nodes?: NodeFacts | undefined
}

/** Returns `behind` for a voter that needs a snapshot. It responds, but cannot help to commit a write. Only a leader knows that. */
export const lagOf = ({ progress }: StewardView['status'], voter: MemberId): Absence | undefined =>
  progress.some(({ member, needsSnapshot }) => member === voter && needsSnapshot === true) ? 'behind' : undefined

/**
 * Returns whether a voter's first reply to this leader may be on its way. The voter may also have stopped before the election, so the
 * leader does not know yet how safe the group is.
 */
export const awaitsFirstReply = ({ progress }: StewardView['status'], isLinked: LinkCheck): boolean =>
  progress.some(({ member, isPresumed, learner }) => isPresumed && !learner && isLinked(member))

/** Returns how safe the group is, as its leader sees it. */
export function safetyAtLeader (
  { status, health }: Pick<StewardView, 'status' | 'health'>, answers: (member: MemberId) => boolean, nodes = NO_NODE_FACTS
): GroupSafety {
  const absenceOf = (voter: MemberId): Absence | undefined =>
    health.isStopping(voter) ? 'stopping' : answers(voter) ? lagOf(status, voter) : 'silent'
  return safetyOf({ configuration: status.configuration, leader: status.id, absenceOf, nodeOf: peerOf, nodes })
}

/** Returns whether the group is ready: as many voters respond as its members allow, and with three or more voters at least one may fail. */
export function readinessOf (view: ReadinessView): LeaderReadiness {
  const { status, health, liveMembers, record, options, nodes } = view
  const { voters } = status.configuration
  const counts = (member: MemberId): boolean =>
    !health.isStopping(member) && nodes?.stalled.has(peerOf(member)) !== true && machineFault(nodes, member) === undefined
  const alive = voters.filter(voter => liveMembers.has(voter) && counts(voter))
  const { faultTolerance: tolerance, faults } = safetyAtLeader(view, voter => liveMembers.has(voter), nodes)
  const not = (why: string): Readiness => ({ ready: false, faultTolerance: tolerance, why })
  if (!mayChange(status)) return not('its members are being changed')
  if (tolerance < 0 || (voters.length >= 3 && tolerance < 1)) {
    return not(describeShortfall({ faultTolerance: tolerance, faults }))
  }
  const able = [...alive, ...comingVoters(view).filter(counts)]
  const appointed = Math.min(MAX_VOTERS, able.filter(member => isAppointed(record, member)).length)
  const wanted = Math.max(voterCount(able.length, options.maxVoters), appointed)
  if (alive.length >= wanted) return { ready: true, faultTolerance: tolerance, why: '' }
  return { ...not(`it has ${alive.length} voters that answer, and should have ${wanted}: a learner is catching up`), awaitsLearner: true }
}

/**
 * Returns the learners that may get a vote soon. Includes those that have not responded yet, because a new member may still be starting.
 */
function comingVoters ({ status, health, candidates, record, options, liveMembers, knowsCandidates }: ReadinessView): MemberId[] {
  return status.configuration.learners.filter(learner =>
    (candidates.has(learner) || isAppointed(record, learner) || !knowsCandidates) && !record.learners.includes(peerOf(learner)) &&
    (liveMembers.has(learner) || (record.absent[learner] === undefined && health.silentFor(learner) < options.replaceMs)))
}

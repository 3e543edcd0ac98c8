import { faultTolerance } from '../../raft/quorum.js'
import { peerOf } from '../../wire/link/member-id.js'
import { changesToVoters, heirsOf, hopefulLearners } from './steward-plan.js'
import { unsafeReason, votersAfter } from './voters.js'
import type { Plan, StewardView } from './steward-plan.js'
import type { Shortage } from '../../base/group-safety.js'
import type { MemberId } from '../../raft/types.js'

/** The facts from which the leader plans for members that have announced their stop. */
export interface StopView extends Pick<StewardView, 'status' | 'health' | 'candidates' | 'record' | 'options' | 'shortages'> {
  /** Members that responded to a request sent for this plan. Those that stop respond until their notice is answered. */
  readonly liveMembers: ReadonlySet<MemberId>
}

/**
 * Returns the change that lets the group go on without the voters that stop, if it needs one and one can commit.
 *
 * Learners that have caught up take the votes. If the running voters are no majority even then, voters that do not run lose their votes,
 * down to `minVoters`. Two or more of them also do if that lets more of the rest fail, down to three. So a rolling restart changes nothing.
 *
 * A learner that is short of disk space gets a vote only if the majority would be lost otherwise, and one whose disk is full gets none.
 */
export function planStop (view: StopView): Plan | undefined {
  const plan = planWithAnyHeir(withoutLearners(view, ['short', 'full']))
  if (faultTolerance(votersAfter(view.status.configuration, plan?.changes ?? []), member => runsIn(view, member)) >= 0) return plan
  return planWithAnyHeir(withoutLearners(view, ['full']))
}

/** A member may have closed since its response. Its notice has ended then, but it does not run. */
const answersIn = ({ liveMembers, health }: StopView, member: MemberId): boolean => liveMembers.has(member) && !health.isSilent(member)
const runsIn = (view: StopView, member: MemberId): boolean => answersIn(view, member) && !view.health.isStopping(member)

/** Returns the view in which the learners with one of these shortages have not responded. */
function withoutLearners (view: StopView, excluded: readonly Shortage[]): StopView {
  const { status: { configuration: { learners } }, liveMembers, shortages } = view
  const lacking = learners.filter(learner => excluded.some(kind => kind === shortages?.get(peerOf(learner))))
  return { ...view, liveMembers: new Set([...liveMembers].filter(member => !lacking.includes(member))) }
}

function planWithAnyHeir (view: StopView): Plan | undefined {
  const { status: { configuration: { voters } }, options } = view
  const answers = (member: MemberId): boolean => answersIn(view, member)
  const runs = (member: MemberId): boolean => runsIn(view, member)
  const heirs = liveHeirs(view)
  // Those that stop come first. They give up their votes first, and keep them longest in a smaller group, because they have the most data.
  const idle = voters.filter(voter => !runs(voter)).sort((a, b) => Number(answers(b)) - Number(answers(a)))
  const running = [...voters.filter(runs), ...heirs.slice(0, idle.length)]
  const left = idle.slice(heirs.length)
  const keepsMajority = (members: readonly MemberId[]): boolean => faultTolerance(members, runs) >= 0
  const withAtLeast = (count: number): MemberId[] => [...running, ...left.slice(0, Math.max(0, count - running.length))]
  const all = [...running, ...left]
  const smaller = withAtLeast(keepsMajority(all) ? Math.max(3, options.minVoters) : options.minVoters)
  const isSafer = left.length >= 2 && faultTolerance(smaller, runs) > faultTolerance(all, runs)
  const shrinks = keepsMajority(all) ? isSafer : keepsMajority(smaller)
  const after = shrinks ? smaller : all
  const changes = changesToVoters(voters, after)
  if (changes.length === 0) return undefined
  if (unsafeReason({ before: voters, after, answers, force: true }) !== undefined) return undefined
  return { changes, why: `a voter stops: ${shrinks ? `the group goes on with ${after.length} of its voters` : 'a learner takes over'}` }
}

/**
 * Returns whether more of the voters that stop could give their votes to learners after a wait. `knowsCandidates`: learners have had the
 * time to tell this leader that they want a vote.
 */
export function mayGainHeirs (view: StopView, knowsCandidates: boolean): boolean {
  return [withoutLearners(view, ['short', 'full']), withoutLearners(view, ['full'])].some(each => mayGainAnyHeir(each, knowsCandidates))
}

/**
 * Returns whether the running voters are no majority, and a learner could still save it. `isConnected`: the learner's process exists,
 * although it may be blocked for the moment.
 */
export function mayYetBeSaved (view: StopView, isConnected: (member: MemberId) => boolean): boolean {
  const { status, health, record } = view
  const { voters, learners } = status.configuration
  if (faultTolerance(voters, voter => runsIn(view, voter)) >= 0) return false
  const lags = (learner: MemberId): boolean => !answersIn(view, learner) || !health.keepsUp(learner)
  return learners.some(learner => lags(learner) && isConnected(learner) && !health.isStopping(learner) &&
    !record.learners.includes(peerOf(learner)))
}

function mayGainAnyHeir (view: StopView, knowsCandidates: boolean): boolean {
  const { status: { configuration: { voters, learners } }, health, record, liveMembers } = view
  const heirs = liveHeirs(view)
  if (voters.filter(voter => health.isStopping(voter)).length <= heirs.length) return false
  const hopeful = knowsCandidates ? hopefulLearners(view) : learners.filter(learner => !record.learners.includes(peerOf(learner)))
  return hopeful.some(learner => liveMembers.has(learner) && !health.isStopping(learner) && !heirs.includes(learner))
}

function liveHeirs (view: StopView): MemberId[] { return heirsOf(view).filter(learner => view.liveMembers.has(learner)) }

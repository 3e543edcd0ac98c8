import { commandSetOf } from '../../base/command-set.js'
import { machineVersionOf } from '../../base/machine-version.js'
import { faultTolerance } from '../../raft/quorum.js'
import { peerOf } from '../../wire/link/member-id.js'
import { isAppointed, recordAbsent, recordReturn } from './group-record.js'
import { OLD_MS } from './seniority.js'
import { MAX_VOTERS, voterCount, votersAfter } from './voters.js'
import type { GroupRecord } from './group-record.js'
import type { HealthOptions, MemberHealth } from './member-health.js'
import type { NodeFacts } from '../../base/group-safety.js'
import type { MemberChange, MemberId, RaftStatus } from '../../raft/types.js'

export interface StewardOptions extends HealthOptions {
  /** Maximum number of voters that the leader appoints automatically. */
  readonly maxVoters: number
  /** Number of voters below which orderly stops do not shrink the group. */
  readonly minVoters: number
  /** How long a learner must have kept up before it gets a vote, in ms. */
  readonly stableMs: number
  /** Silence after which a voter loses its vote to another member, in ms. */
  readonly replaceMs: number
  /** Absence after which a member is removed, in ms. */
  readonly removeMs: number
  /** Maximum number of members that the leader admits automatically, learners included. */
  readonly maxMembers: number
  /** Whether a learner that is short of disk space gets no vote. A pool finds another node instead. */
  readonly needsRoom?: boolean | undefined
  /** Whether a voter that is short of disk space gives its vote to a learner. Only together with `needsRoom`. */
  readonly relieves?: boolean | undefined
  /** Whether a pool chooses the members. While one of them is down, only the pool gives votes. */
  readonly isPlaced?: boolean | undefined
  /** Whether the leader has the built-in state machine. It admits no node of the other kind. */
  readonly isBuiltIn?: boolean | undefined
}

/** A node that has sent a signed join request. */
export interface Applicant {
  readonly member: MemberId
  /** A person made the request. It lets a peer return that an operator removed. */
  readonly byHand: boolean
  /** Members of the same peer that did not respond when the request arrived. The new member replaces them. */
  readonly replaces: readonly MemberId[]
  /** Number of the newest command set that the node knows. Absent: 1. */
  readonly commandSet?: number
  /** Highest version of its own state machine that the node's program knows. Absent: 0. */
  readonly machineVersion?: number | undefined
}

/** The facts from which the leader plans changes. */
export interface StewardView {
  /** Wall clock, ms. */
  readonly wall: number
  readonly status: RaftStatus
  readonly health: MemberHealth
  readonly applicants: readonly Applicant[]
  /** Members that have recently requested a vote. A learner that doesn't request one gets it only from an operator. */
  readonly candidates: ReadonlySet<MemberId>
  readonly record: GroupRecord
  readonly options: StewardOptions
  /** The nodes that are below their reserve of disk space. */
  readonly shortages?: NodeFacts['shortages'] | undefined
  /** The voters that have got their votes a short while ago. Undefined: no promotion waits for a member to become old. */
  readonly newVoters?: ReadonlySet<MemberId> | undefined
  /** The learners for whose votes somebody waits. They count as old. */
  readonly awaited?: ReadonlySet<MemberId> | undefined
}

/** A change of the membership, with the reason for it. */
export interface Plan {
  readonly changes: readonly MemberChange[]
  /** New group record, to be committed with the changes. Undefined if it stays the same. */
  readonly record?: GroupRecord
  /** Selects members for whose response the change need not wait. */
  readonly skips?: (member: MemberId) => boolean
  readonly why: string
}

export const DEFAULT_REPLACE_MS = 10_000

/** Silence after which a member is recorded as absent. Each record is an entry in the log, so short outages are not recorded. */
const ABSENT_MS = 60_000
/** In a quiet group, the record of an absence may be late by this part of `removeMs`, but not by more than `MAX_SPREAD_MS`. */
const RECORD_SPREAD = 1 / 12
const MAX_SPREAD_MS = 2 * 60 * 60_000
/** An absence that starts further in the future than this is ignored: the clock of the leader that recorded it was wrong. */
const CLOCK_SKEW_MS = 60 * 60_000

/** Returns whether this leader may change the members now, and no other change is in progress. */
export function mayChange (status: RaftStatus): boolean {
  const { role, termCommitted, configuration, configurationPending, transferTarget } = status
  return role === 'leader' && termCommitted && !configurationPending && configuration.outgoing.length === 0 && transferTarget === undefined
}

/**
 * Returns the next membership change that the leader should make, if any. It plans one change at a time, and only while a majority of the
 * voters responds.
 */
export function planStewardship (facts: StewardView): Plan | undefined {
  const view = withRoomyCandidates(facts)
  const { status, record } = view
  if (!mayChange(status) || !isHealthy(view, status.configuration.voters)) return undefined
  const plan = admit(view) ?? dropDoubles(view) ?? promoteReplacement(view) ?? revote(view) ?? relieve(view) ??
    dropAbsent(view) ?? { changes: [], why: 'absent members are recorded' }
  const noted = recordAbsent(plan.record ?? record, absentees(view, plan.changes))
  // Only a change of who is absent is worth a log entry, not a change of the time since when.
  const isNews = plan.changes.length > 0 || plan.record !== undefined ||
    Object.keys(noted.absent).join() !== Object.keys(record.absent).join()
  return isNews ? { ...plan, ...(noted === record ? {} : { record: noted }) } : undefined
}

function withRoomyCandidates (view: StewardView): StewardView {
  const { candidates, shortages, options } = view
  if (options.needsRoom !== true || shortages === undefined || shortages.size === 0) return view
  return { ...view, candidates: new Set([...candidates].filter(member => !shortages.has(peerOf(member)))) }
}

/**
 * Returns the time until a change may be due in a quiet group, in ms. Infinity: nothing is due until something happens.
 *
 * `spread`, from 0 to 1, delays the record of an absence, by up to two hours if members are removed after a day. Otherwise, thousands of
 * groups with a member on a dead node would all wake and write it in the same minute.
 */
export function untilDue ({ wall, status, health, record, options }: StewardView, spread: number): number {
  const { graceMs, replaceMs, removeMs, maxStepMs } = options
  const recordMs = Math.min(ABSENT_MS, removeMs)
  const spreadMs = Math.min(MAX_SPREAD_MS, Math.max(recordMs, removeMs * RECORD_SPREAD))
  let due = Infinity
  for (const member of membersOf(status)) {
    if (!health.isSilent(member)) continue
    const silent = health.silentFor(member)
    const next = [graceMs + 1, replaceMs, recordMs + spread * spreadMs].find(ms => ms > silent)
    if (next !== undefined) due = Math.min(due, next - silent, silent < replaceMs ? maxStepMs : Infinity)
    // If the change is not possible at that time, it is tried again after a pause.
    else due = Math.min(due, Math.max(recordMs, (record.absent[member] ?? 0) + removeMs - wall))
  }
  return due
}

/** Returns members of the same peer with another incarnation. */
export function formerMembers (status: RaftStatus, member: MemberId): MemberId[] {
  return membersOf(status).filter(other => other !== member && peerOf(other) === peerOf(member))
}

/** Returns the learners that want a vote and have kept up for long enough, the steadiest first. */
export function readyLearners (view: Pick<StewardView, 'status' | 'health' | 'candidates' | 'record' | 'options'>): MemberId[] {
  const { health, options } = view
  return hopefulLearners(view)
    .filter(member => health.steadyFor(member) >= options.stableMs)
    .sort((a, b) => health.steadyFor(b) - health.steadyFor(a) || (a < b ? -1 : 1))
}

/** Returns the learners that can take a vote now, the steadiest first. They need not have kept up for long. */
export function heirsOf (view: Pick<StewardView, 'status' | 'health' | 'candidates' | 'record' | 'options'>): MemberId[] {
  const { health, options } = view
  return readyLearners({ ...view, options: { ...options, stableMs: 0 } })
    .filter(learner => !health.isSilent(learner) && health.keepsUp(learner))
}

/** Returns the learners that want a vote and respond. They get one once they have kept up for a while. */
export function hopefulLearners (view: Pick<StewardView, 'status' | 'health' | 'candidates' | 'record'>): MemberId[] {
  const { status, health, candidates, record } = view
  return status.configuration.learners
    .filter(member => candidates.has(member) || isAppointed(record, member))
    .filter(member => health.isActive(member) && !record.learners.includes(peerOf(member)))
    // A peer with two incarnations must not get two votes.
    .filter(member => formerMembers(status, member).length === 0)
}

/**
 * Chooses the best voters from those in `keep` and from learners in `ready` that may replace others. Earlier learners are preferred. There
 * is always room for the leader and for the members that an operator appointed.
 */
export function chooseVoters (
  { status, health, record, options }: Pick<StewardView, 'status' | 'health' | 'record' | 'options'>,
  keep: readonly MemberId[], ready: readonly MemberId[]
): MemberId[] {
  const mustVote = (member: MemberId): boolean => member === status.id || isAppointed(record, member)
  const worth = (member: MemberId): number => member === status.id ? 4 : (health.isActive(member) ? 2 : 0) + (mustVote(member) ? 1 : 0)
  const first = [...keep, ...ready.filter(mustVote)].sort((a, b) => worth(b) - worth(a) || (a < b ? -1 : 1))
  const pool = [...first, ...ready.filter(learner => !mustVote(learner))]
  // If the group already has more voters than `maxVoters`, an operator wanted that, so the number stays.
  const useful = voterCount(pool.length, Math.max(options.maxVoters, status.configuration.voters.length))
  return pool.slice(0, Math.max(useful, Math.min(MAX_VOTERS, first.filter(mustVote).length))).sort()
}

/** Returns the changes that make `after` the voters and remove `gone`. Other former voters stay as learners. */
export function changesToVoters (voters: readonly MemberId[], after: readonly MemberId[], gone: readonly MemberId[] = []): MemberChange[] {
  return [
    ...gone.map(member => ({ op: 'remove' as const, member })),
    ...voters.filter(member => !after.includes(member) && !gone.includes(member)).map(member => ({ op: 'add-learner' as const, member })),
    ...after.filter(member => !voters.includes(member)).map(member => ({ op: 'add-voter' as const, member }))
  ]
}

/**
 * Admits nodes that asked to join, as learners. A learner does not count towards the quorum until it has caught up.
 *
 * If a peer returns with a fresh disk, the same change replaces its old incarnation, so that two incarnations of one node never count. This
 * happens only if the old incarnation does not respond. If it does respond, the node has not lost its disk, and the request is an old one.
 *
 * In a full group, the learner that has been absent longest makes room. Every deploy with empty disks leaves such learners behind.
 */
function admit ({ status, health, applicants, record, options }: StewardView): Plan | undefined {
  const { voters, learners } = status.configuration
  const changes: MemberChange[] = []
  let left: readonly MemberId[] = voters
  let size = voters.length + learners.length
  let noted = record
  const peers = new Set<string>()
  const applying = new Set(applicants.map(({ member }) => peerOf(member)))
  const absent = learners.filter(learner => record.absent[learner] !== undefined && !health.isActive(learner))
    .filter(learner => !applying.has(peerOf(learner))).sort((a, b) => record.absent[a] - record.absent[b])
  // The group may have required a newer command set or machine version while a request waited.
  const newEnough = applicants.filter(applicant => commandSetOf(applicant) >= commandSetOf(status.configuration))
    .filter(({ machineVersion = 0 }) => machineVersion >= machineVersionOf(status.configuration))
  for (const { member, byHand, replaces } of newEnough.sort((a, b) => a.member < b.member ? -1 : 1)) {
    const peer = peerOf(member)
    if (voters.includes(member) || learners.includes(member) || peers.has(peer) || peer === peerOf(status.id)) continue
    const former = formerMembers(status, member)
    if (former.some(old => !replaces.includes(old) && health.isActive(old))) continue
    const without = left.filter(voter => !former.includes(voter))
    const losesVoter = without.length < left.length
    // Replace one voter at a time. If two were replaced at once, a majority of the rest might not be a majority of the old configuration.
    if (losesVoter && (left.length < voters.length || !isHealthy({ health }, without))) continue
    const displaced = former.length === 0 && size >= options.maxMembers ? absent.splice(0, 1) : former
    if (displaced.length === 0 && size >= options.maxMembers) continue
    left = without
    size += 1 - displaced.length
    peers.add(peer)
    if (byHand) noted = recordReturn(noted, peer)
    changes.push(...displaced.map(old => ({ op: 'remove' as const, member: old })), { op: 'add-learner', member })
  }
  if (changes.length === 0) return undefined
  const why = `${peers.size === 1 ? 'a node asks' : `${peers.size} nodes ask`} to join`
  return { changes, ...(noted === record ? {} : { record: noted }), why }
}

/**
 * Removes the silent incarnation of a peer that is a member twice, because of an old request or a manual change. Both are the same node, so
 * the silent one no longer exists.
 */
function dropDoubles ({ status, health }: StewardView): Plan | undefined {
  const hasActiveTwin = (member: MemberId): boolean => formerMembers(status, member).some(other => health.isActive(other))
  const double = membersOf(status).find(member => !health.isActive(member) && hasActiveTwin(member))
  if (double === undefined || !isHealthy({ health }, status.configuration.voters.filter(voter => voter !== double))) return undefined
  return { changes: [{ op: 'remove', member: double }], why: 'its peer is a member with another incarnation, which answers' }
}

/**
 * Returns whether the leader may give votes by itself. In a pool, the target of a move would take the place of a member
 * that is down, which would lose its copy before `repairAfter`.
 */
function mayPromote ({ status, health, options }: StewardView): boolean {
  return options.isPlaced !== true || membersOf(status).every(member => health.isActive(member))
}

/**
 * Gives the vote of a silent member to a learner that has joined since. A platform that starts a replacement after the end of the old node
 * goes on as soon as it serves, so the group cannot wait. A user who has raised `replaceMs` wants that wait.
 */
function promoteReplacement (view: StewardView): Plan | undefined {
  const { status: { configuration: { voters } }, health, options } = view
  if (options.replaceMs > DEFAULT_REPLACE_MS || !mayPromote(view)) return undefined
  for (const heir of heirsOf(view)) {
    const gone = voters.find(voter => health.wasGoneBefore(voter, heir))
    if (gone === undefined) continue
    const changes = changesToVoters(voters, [...voters.filter(voter => voter !== gone), heir])
    return { changes, skips: member => member === gone, why: 'a voter is gone: the node that has joined since takes over' }
  }
  return undefined
}

/**
 * Gives votes to the members that make the group safest. Learners that have kept up get one if that helps. A voter that has been silent for
 * long loses its vote, but stays as a learner, keeps its data, and may get a vote again when it is back.
 */
function revote (view: StewardView): Plan | undefined {
  const { status, health, options } = view
  const { voters } = status.configuration
  const dead = voters.filter(voter => voter !== status.id && health.silentFor(voter) >= options.replaceMs)
  const after = votersThatOldOnesCarry(view, voters.filter(voter => !dead.includes(voter)))
  const changes = changesToVoters(voters, after)
  if (changes.length === 0 || !isHealthy(view, after) || !isBetter(view, after)) return undefined
  const gain = changes.filter(({ op }) => op === 'add-voter').length
  const lost = dead.filter(voter => !after.includes(voter))
  if (lost.length > 0) {
    const seconds = Math.round(health.silentFor(lost[0]) / 1_000)
    const silence = `${lost.length === 1 ? 'a voter has' : `${lost.length} voters have`} been silent or stalled for ${seconds} s`
    return { changes, why: `${silence}: ${gain > 0 ? 'others take over' : 'the rest is safer without'}` }
  }
  if (gain === 0) return { changes, why: `${voters.length} voters survive no more failures than ${after.length}` }
  return { changes, why: `${gain === 1 ? 'a learner has' : `${gain} learners have`} kept up` }
}

/**
 * Chooses the voters with as many ready learners as the group may depend on. The newcomers of a bad deploy crash together, and may lose
 * their disks. So a group does not grow to where its old voters are no majority, except to three voters: two survive no failure at all.
 */
function votersThatOldOnesCarry (view: StewardView, keep: readonly MemberId[]): MemberId[] {
  const { status: { configuration: { voters } }, health, record, newVoters, awaited } = view
  const isOld = (member: MemberId): boolean => health.isActive(member) && (health.runningFor(member) >= OLD_MS ||
    awaited?.has(member) === true || isAppointed(record, member) || (voters.includes(member) && newVoters?.has(member) !== true))
  const isCarried = (members: readonly MemberId[]): boolean => faultTolerance(members, isOld) >= 0
  const ready = mayPromote(view) ? readyLearners(view).sort((a, b) => Number(isOld(b)) - Number(isOld(a))) : []
  for (;; ready.pop()) {
    const after = chooseVoters(view, keep, ready)
    const grows = after.length > voters.length && after.length !== 3
    if (newVoters === undefined || ready.length === 0 || !grows || isCarried(after) || !isCarried(voters)) return after
  }
}

/** Gives the vote of a member that is short of disk space to a learner with room. A leader that is short hands over first. */
function relieve (view: StewardView): Plan | undefined {
  const { status: { id, configuration: { voters } }, options, shortages } = view
  if (options.relieves !== true || shortages === undefined) return undefined
  const short = voters.find(voter => voter !== id && shortages.has(peerOf(voter)))
  const heir = readyLearners(view).find(learner => !shortages.has(peerOf(learner)))
  if (short === undefined || heir === undefined) return undefined
  const changes = changesToVoters(voters, [...voters.filter(voter => voter !== short), heir])
  return { changes, why: 'a voter is short of disk space: a learner with room takes over' }
}

/**
 * Returns whether more voters may fail with `after`. If the number is the same, more live voters, more appointed ones or a more useful
 * number of voters counts as better.
 */
function isBetter (view: StewardView, after: readonly MemberId[]): boolean {
  const { status: { configuration: { voters } }, health, record } = view
  const isActive = (member: MemberId): boolean => health.isActive(member)
  const gain = faultTolerance(after, isActive) - faultTolerance(voters, isActive)
  if (gain !== 0) return gain > 0
  if (after.filter(isActive).length > voters.filter(isActive).length) return true
  if (after.some(member => !voters.includes(member) && isAppointed(record, member))) return true
  // Wait if a learner may soon bring the number of voters to a useful one.
  return voterCount(voters.length) !== voters.length && hopefulLearners(view).length === 0
}

/** Removes members that have been absent for longer than `removeMs`. They may return as new members. */
function dropAbsent (view: StewardView): Plan | undefined {
  const { wall, status, health, record, options } = view
  const gone = membersOf(status).filter(member => {
    const since = record.absent[member]
    // This leader must have observed the silence itself too, because its clock may be wrong.
    return since !== undefined && wall - since >= options.removeMs && health.silentFor(member) >= Math.min(ABSENT_MS, options.removeMs)
  })
  if (gone.length === 0) return undefined
  const { voters } = status.configuration
  const keep = voters.filter(voter => !gone.includes(voter))
  const after = keep.length === voters.length ? voters : chooseVoters(view, keep, readyLearners(view))
  if (!isHealthy(view, after)) return undefined
  const why = `${gone.length === 1 ? 'a member has' : `${gone.length} members have`} been gone for ${showDuration(options.removeMs)}`
  return { changes: changesToVoters(voters, after, gone), why }
}

/** Returns the members that remain after `changes` and are absent, with the start of their absence. */
function absentees ({ wall, status, health, record, options }: StewardView, changes: readonly MemberChange[]): Record<MemberId, number> {
  const absent: Record<MemberId, number> = {}
  const after = votersAfter(status.configuration, changes)
  for (const member of membersOf(status)) {
    if (member === status.id || changes.some(change => change.op === 'remove' && change.member === member)) continue
    const silent = health.silentFor(member)
    const known = record.absent[member]
    const losesVote = status.configuration.voters.includes(member) && !after.includes(member) && silent >= options.replaceMs
    if (known !== undefined && known <= wall + CLOCK_SKEW_MS) {
      if (!health.hasAnswered(member) || !health.isActive(member)) absent[member] = known
    } else if (losesVote || silent >= Math.min(ABSENT_MS, options.removeMs)) absent[member] = Math.round(wall - silent)
  }
  return absent
}

/** Returns whether a majority of these voters responds, so that a change to them can commit and the group can continue. */
function isHealthy ({ health }: Pick<StewardView, 'health'>, voters: readonly MemberId[]): boolean {
  return voters.length > 0 && faultTolerance(voters, member => health.isActive(member)) >= 0
}

function membersOf ({ configuration: { voters, learners } }: RaftStatus): MemberId[] { return [...voters, ...learners].sort() }

function showDuration (ms: number): string { return ms >= 3_600_000 ? `${Math.round(ms / 3_600_000)} h` : `${Math.round(ms / 1_000)} s` }

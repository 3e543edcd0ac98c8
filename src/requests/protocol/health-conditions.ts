import { isServingState } from '../../api/serving-states.js'
import { describeCatchUp, NO_ROOM_TO_JOIN, withCatchUp } from '../../base/catch-up-progress.js'
import { describeShortfall } from '../../base/group-safety.js'
import { waitText } from './given-way.js'
import type { ClusterStats, HealthCode, HealthCondition, QuotaStatus } from '../../api/api.js'

/** The facts that a member's conditions follow from. A member of 0.8.0 sends only the stats. */
export interface HealthFacts extends Partial<ClusterStats> {
  readonly state: ClusterStats['state']
  /** See `MemberInternals`. */
  readonly whyBehind?: string | undefined
  readonly isChangingLeader?: boolean
  /** The probes give this in place of `waitsFor`, because their readers may not know the namespace. */
  readonly isWaiting?: boolean
}

/**
 * The checks that a condition fails: the readiness probe, `ready()`, `raftmesh status`, and `safeToStop`. With `uncounted`, the group
 * does without this voter already, so it may stop.
 */
type Check = 'probe' | 'ready' | 'status' | 'stop' | 'uncounted'

/** The function returns the message, if the condition holds. */
type Rule = readonly [level: HealthCondition['level'], checks: readonly Check[], find: (facts: HealthFacts) => string | false | undefined]

/** Share of its quota from which on a namespace counts as near it. */
const NEAR_QUOTA = 0.8
export const WAITS = 'its group waits for another group of the same name'

/** All conditions, with causes before their effects. docs/internals/readiness.md has the same table. */
export const CONDITIONS: Readonly<Record<HealthCode, Rule>> = {
  failed: ['error', ['probe', 'status'], ({ state }) => state === 'failed' && 'it has failed on this node: see the log for the cause'],
  'disk-stalled': ['error', ['probe', 'ready', 'status', 'uncounted'], whyStalled],
  'machine-hangs': ['error', ['probe', 'ready', 'status', 'uncounted'], ({ machineHang }) => machineHang],
  damaged: ['error', ['ready', 'status'], ({ damage }) => damage],
  disputed: ['error', ['status', 'stop'], ({ dispute }) => dispute],
  'needs-decision': ['error', ['ready', 'status'], ({ needsDecision }) => needsDecision],
  'not-admitted': ['error', ['status'], ({ joinRefusal }) => joinRefusal],
  'no-path': ['error', ['status'], ({ missingPath }) => missingPath],
  'not-serving': ['warning', ['probe', 'status'], whyOutside],
  'no-majority': ['error', ['status'], ({ faultTolerance = 0, faults = [] }) =>
    faultTolerance < 0 && describeShortfall({ faultTolerance, faults })],
  'no-leader': ['error', ['probe', 'status'], facts => lacksLeader(facts) && facts.isChangingLeader !== true && 'there is no leader'],
  'leader-change': ['notice', ['status'], facts => lacksLeader(facts) && facts.isChangingLeader === true && 'there is no leader'],
  waiting: ['error', ['probe', 'ready', 'status'], whyWaiting],
  'second-group': ['error', ['status'], ({ waitsFor, otherGroups = [] }) =>
    waitsFor === undefined && otherGroups.length > 0 && 'another group has the same name, and they share no data'],
  'catching-up': ['warning', ['ready', 'status'], ({ state, catchUp, whyBehind }) => state !== 'joining' && catchUp !== undefined &&
    (catchUp.lacksRoom === true ? describeCatchUp(catchUp) : whyBehind ?? withCatchUp('this node is catching up', catchUp))],
  behind: ['warning', ['probe'], ({ whyBehind, catchUp, machineHang }) => (catchUp ?? machineHang) === undefined && whyBehind],
  'disk-full': ['error', ['status', 'uncounted'], ({ disk }) => disk?.state === 'full' && 'the disk of this node is full'],
  'disk-short': ['warning', ['status'], ({ disk }) => disk?.state === 'short' && 'this node is short of disk space'],
  'voter-fault': ['warning', ['status'], ({ faultTolerance = 1, faults = [] }) => faultTolerance >= 0 && faults.length > 0 &&
    (faultTolerance === 0 ? describeShortfall({ faultTolerance, faults }) : faults.join(', and '))],
  'no-spare-voter': ['warning', [], ({ faultTolerance, faults = [], configuration: { voters = [], learners = [] } = {} }) =>
    faultTolerance === 0 && faults.length === 0 && voters.length + learners.length > 1 && 'no voter may fail: if one does, writes stop'],
  'snapshot-failing': ['warning', ['status'], ({ snapshotFailure }) => snapshotFailure],
  'digest-failing': ['warning', ['status'], ({ digestFailure }) => digestFailure],
  'backups-behind': ['warning', ['status'], ({ backups }) =>
    (backups?.state === 'failing' || backups?.state === 'overdue') && `the backups are ${backups.state}`],
  'quota-full': ['warning', ['status'], ({ quota }) => {
    const full = UNITS.filter(unit => shareOf(quota, unit) >= 1)
    return full.length > 0 && `the quota of ${full.join(' and ')} is used up`
  }],
  'quota-near': ['notice', [], ({ quota }) => {
    const share = quotaShare(quota) ?? 0
    return share >= NEAR_QUOTA && share < 1 && 'the quota is nearly used up'
  }],
  'cron-ahead': ['notice', [], ({ cronJobsAhead = 0 }) => cronJobsAhead > 0 && 'cron jobs rest, because a clock was ahead']
}

const RULES = Object.entries(CONDITIONS) as Array<[HealthCode, Rule]>
const UNITS = ['bytes', 'keys'] as const

/** Returns the conditions that hold. With a `check`, it looks only for those that fail it. */
export function conditionsOf (facts: HealthFacts, check?: Check): HealthCondition[] {
  const found: HealthCondition[] = []
  for (const [code, [level, checks, find]] of RULES) {
    const message = (check === undefined || checks.includes(check)) && find(facts)
    if (typeof message === 'string') found.push({ code, level, message })
  }
  return found
}

/** Returns the stats with their conditions. */
export function withConditions (stats: ClusterStats, more?: Pick<HealthFacts, 'isChangingLeader' | 'whyBehind'>): ClusterStats {
  const conditions = conditionsOf({ ...stats, whyBehind: more?.whyBehind, isChangingLeader: more?.isChangingLeader })
  return conditions.length === 0 ? stats : { ...stats, conditions }
}

/** Returns the conditions that fail a check. One of a newer version fails it unless it is only a notice. */
export function failing ({ conditions = [] }: Pick<ClusterStats, 'conditions'>, check: Check): HealthCondition[] {
  return conditions.filter(({ code, level }) => (CONDITIONS[code] as Rule | undefined)?.[1].includes(check) ?? level !== 'notice')
}

function shareOf (quota: QuotaStatus | undefined, unit: typeof UNITS[number]): number {
  const limit = quota?.limits[unit] ?? Infinity
  return limit === 0 ? 1 : (quota?.usage?.[unit] ?? 0) / limit
}

/** Returns the used share of the nearest limit. Undefined without a quota. */
export const quotaShare = (quota: QuotaStatus | undefined): number | undefined =>
  quota?.usage && Math.max(...UNITS.map(unit => shareOf(quota, unit)))

function lacksLeader ({ state, leader }: HealthFacts): boolean { return leader === undefined && state !== 'forming' && state !== 'failed' }

function whyStalled ({ diskStalled, late }: HealthFacts): string | false {
  if (diskStalled !== true) return false
  return late?.cause === 'thread-pool'
    ? 'the thread pool of this node is full, so its writes do not finish'
    : 'the disk of this node does not finish its writes'
}

function whyOutside ({ state, disk, catchUp }: HealthFacts): string | false {
  if (state === 'joining') return disk?.state === 'full' ? NO_ROOM_TO_JOIN : withCatchUp('this node is joining', catchUp)
  return state !== 'failed' && !isServingState(state) && `this node is ${state}`
}

function whyWaiting ({ namespace = '', waitsFor, hasGivenWay, isWaiting }: HealthFacts): string | false {
  if (waitsFor === undefined) return isWaiting === true && WAITS
  return hasGivenWay === true
    ? `this group has given way to cluster ${waitsFor}, and waits until that one has the data: see docs/operating/two-groups.md`
    : waitText(namespace, waitsFor)
}

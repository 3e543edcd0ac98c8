import { harmTo, latencyOf } from '../../../../integration/support/overload/bystander.js'
import type { BystanderReport } from '../../../../integration/support/overload/bystander.js'
import type { FloodReport } from '../../../../integration/support/overload/flood.js'
import type { FloodPlan } from './flood-plan.js'

/** Lowest share of the capacity that the flood must get. */
const USEFUL_SHARE = 0.8
/** Lowest share of the mean rate of all senders that each of them must get. */
const FAIR_SHARE = 0.25
/** Share of the default timeout during which a burst must be sent. The rest is kept for the last responses. */
const SENDING_SHARE = 0.7
const UNKNOWN_SHARE = 0.001
/** Longest quiet write during a flood: a fifth of its timeout. */
const QUIET_WRITE_MS = 2_000
/** Longest time from the end of the last call until all members are up to date. */
const RECOVERY_MS = 1_000

export interface FloodOutcome {
  /** One for each sender. */
  readonly reports: readonly FloodReport[]
  readonly bystander: BystanderReport
  readonly elections: number
  /** Number of the flood's commands that took effect. */
  readonly stored: number
  /** Time by which every call should have ended, from the start of the flood. */
  readonly deadlineMs: number
  readonly recoveryMs: number
}

/** Returns a sentence for each way in which a flood did more than make the group slower. */
export function brokenPromises (plan: FloodPlan, { reports, bystander, elections, stored, deadlineMs, recoveryMs }: FloodOutcome): string[] {
  const [offered, acknowledged, refused, overloaded, unknown] = (['offered', 'acknowledged', 'refused', 'overloaded', 'unknown'] as const)
    .map(count => reports.reduce((sum, report) => sum + report[count], 0))
  const errors = JSON.stringify(Object.assign({}, ...reports.map(report => report.errors)))
  const elapsedMs = Math.max(...reports.map(report => report.elapsedMs))
  // A burst that is refused at once must not look efficient.
  const usefulShare = acknowledged * plan.applyMs / Math.max(elapsedMs, plan.shape === 'burst' ? SENDING_SHARE * deadlineMs : 0)
  const shares = reports.map(report => report.acknowledged)
  const slowestMs = latencyOf(bystander.writes, 1)
  const checks: Array<[holds: boolean, otherwise: string]> = [
    [elections === 0, `there were ${elections} new terms`],
    [slowestMs <= QUIET_WRITE_MS, `a quiet write took ${Math.round(slowestMs)} ms`],
    [usefulShare >= USEFUL_SHARE, `the acknowledged writes used ${usefulShare.toFixed(2)} of the capacity`],
    [Math.min(...shares) >= FAIR_SHARE * acknowledged / shares.length, `the senders got ${shares.join(', ')} acknowledgements`],
    [unknown <= UNKNOWN_SHARE * offered, `${unknown} of ${offered} outcomes are unknown: ${errors}`],
    [overloaded === refused, `${refused - overloaded} refusals do not say "overloaded": ${errors}`],
    [plan.shape !== 'patient burst' || acknowledged === offered, `only ${acknowledged} of ${offered} patient calls succeeded`],
    [stored >= acknowledged && stored <= acknowledged + unknown, `${stored} writes took effect, with ${acknowledged} acknowledged and ${unknown} unknown`],
    [elapsedMs <= deadlineMs + RECOVERY_MS, `the last call ended ${Math.round(elapsedMs - deadlineMs)} ms after its timeout`],
    [recoveryMs <= RECOVERY_MS, `the members were up to date ${Math.round(recoveryMs)} ms after the last call`]
  ]
  return [...harmTo(bystander), ...checks.filter(([holds]) => !holds).map(([, otherwise]) => otherwise)]
}

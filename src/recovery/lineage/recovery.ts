import { prove } from './facts.js'
import { timeWithLeader } from './uptime.js'
import type { GroupFacts, Recovery, Witness } from './facts.js'
import type { Uptime } from './uptime.js'

/** Time with a leader after a recovery, in ms, from which a group that takes writes keeps them. */
export const GONE_ON_MS = 60_000
/** Members apply an entry a little after the leader has dated it, in ms. A recovery takes longer than that. */
const APPLY_MS = 5_000

/**
 * - `was-down`: the group was down while one of its members was recovered, so it gives way.
 * - `was-working`: the group had a leader at that time, so it stays.
 * - `was-outside`: the node had been removed before, so the group stays.
 */
export type Verdict = 'was-down' | 'was-working' | 'was-outside'

/**
 * Decides whether a group gives way to the one that was recovered in its place. Returns undefined if the facts do not decide that.
 * `members`: the peers in the last configuration of its log. After a crash, the one that is known to be committed may be old.
 */
export function verdictOn ({ founder, index, at }: Recovery, members: string[], lastIndex: number, uptime: Uptime): Verdict | undefined {
  if (at !== undefined && uptime.spans.some(({ from, to }) => from <= at && at <= to)) return 'was-working'
  if (members.includes(founder)) return at === undefined ? undefined : 'was-down'
  if (at !== undefined && uptime.removals.some(([peer, removedAt]) => peer === founder && removedAt > at)) return 'was-down'
  // A member with a shorter log may have missed that the node joined.
  return lastIndex >= index ? 'was-outside' : undefined
}

type Absorber = Pick<GroupFacts, 'clusterId' | 'absorbed'>
type Claimant = Pick<Witness, 'recovery' | 'lastEntries'> & { readonly facts: Pick<GroupFacts, 'absorbed' | 'ancestors'> }

/**
 * Returns whether a group has gone on since it was recovered: it has had a leader for a minute in all, and has committed a write of a
 * caller. If no claimant knows the time of the recovery, this counts from the last entry on the recovered disk. If that is unknown too,
 * the group's whole life counts.
 *
 * A group that has absorbed another one which the claimants lack has gone on at once, because that one's work may be of any age.
 */
export function hasGoneOn ({ clusterId, absorbed }: Absorber, uptime: Uptime, claimants: readonly Claimant[]): boolean {
  const contained = new Set(claimants.flatMap(({ facts }) => [...facts.absorbed, ...facts.ancestors ?? []]))
  if (absorbed.some(id => !contained.has(id))) return true
  const measured = claimants.flatMap(({ recovery }) => recovery?.from === clusterId ? recovery.at ?? [] : [])
  const entries = claimants.flatMap(({ lastEntries = [] }) => lastEntries).filter(entry => entry.clusterId === clusterId)
  const times = measured.length > 0 ? measured : entries.map(({ at }) => at + APPLY_MS)
  const since = times.length > 0 ? Math.min(...times) : -Infinity
  const { spans, wroteAt = -Infinity } = uptime
  // A process that blocks between its writes records pauses, and hardly any time with a leader. So gaps before the last write count too,
  // but a single one is not enough.
  const gaps = spans.slice(1).flatMap(({ from }, i) => spans[i].to > since && from <= wroteAt ? from - spans[i].to : [])
  const busyMs = gaps.reduce((sum, gap) => sum + Math.min(gap, GONE_ON_MS / 2), 0)
  return wroteAt > since && timeWithLeader(uptime, since) + busyMs >= GONE_ON_MS
}

/**
 * Returns the cluster id of a group that makes the recovery of `clusterId` needless: that group itself if it has not retired, or one that
 * has absorbed or replaced it, and is not among those that it has `declined`. Undefined if the witnesses prove neither.
 */
export function groupAtWork (clusterId: string, heard: readonly Witness[], declined: readonly string[] = []): string | undefined {
  const witnesses = heard.filter(({ facts }) => !declined.includes(facts.clusterId))
  const groups = [...new Set(witnesses.map(({ facts }) => facts.clusterId))].flatMap(id => prove(id, witnesses)?.facts ?? [])
  const working = groups.filter(({ retired }) => retired === undefined)
  return (working.find(group => group.clusterId === clusterId) ?? working.find(({ absorbed }) => absorbed.includes(clusterId)))?.clusterId
}

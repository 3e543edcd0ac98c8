import type { Uptime } from './uptime.js'

/** The statement of a recovered group about its recovery. */
export interface Recovery {
  /** Cluster id of the old group, in hex. */
  readonly from: string
  /** Peer id of the node whose disk was recovered. */
  readonly founder: string
  /** Last index of the old group's log on that disk. */
  readonly index: number
  /** Time of the recovery on this member's monotonic clock. Undefined if no member of the recovered group knows it any more. */
  readonly at?: number | undefined
}

/** The old group, as one of its members knows it. */
export interface OldGroup {
  /** Peer ids of the members in the last configuration of its log. After a crash, the one that is known to be committed may be old. */
  readonly members: readonly string[]
  readonly lastIndex: number
  readonly uptime: Uptime
}

/**
 * - `was-down`: the group was down while one of its members was recovered, so it gives way.
 * - `was-working`: the group had a leader at that time, so it stays.
 * - `was-outside`: the node had been removed before, so the group stays.
 */
export type Verdict = 'was-down' | 'was-working' | 'was-outside'

/** Decides whether a group gives way to the one that was recovered in its place. Returns undefined if the facts do not decide that. */
export function verdictOn ({ founder, index, at }: Recovery, { members, lastIndex, uptime }: OldGroup): Verdict | undefined {
  if (at !== undefined && uptime.spans.some(({ from, to }) => from <= at && at <= to)) return 'was-working'
  if (members.includes(founder)) return at === undefined ? undefined : 'was-down'
  if (at !== undefined && uptime.removals.some(([peer, removedAt]) => peer === founder && removedAt > at)) return 'was-down'
  // A member with a shorter log may have missed that the node joined.
  return lastIndex >= index ? 'was-outside' : undefined
}

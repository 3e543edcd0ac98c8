import type { CallTimes } from '../support/distant-load.js'

/** The caller is in the process of a member, or next to it. A client is a round trip away from all members. */
export type Place = 'leader' | 'follower' | 'client'

/** Three members of some system that reach each other only through a delaying proxy. */
export interface DistantGroup extends AsyncDisposable {
  timeCalls: (place: Place, rounds: number) => Promise<CallTimes>
  /** Returns bytes per second. */
  writeLargeValues: (place: Place, options: { warmupMs: number, ms: number }) => Promise<number>
  killFollower: () => Promise<void>
  /** Writes `count` large values on the leader, and then the key `mark`. */
  fill: (options: { count: number, mark: string }) => Promise<void>
  /** Makes the leader delete its log. Absent if the system cannot be told to. */
  dropLog?: () => Promise<void>
  /** Starts the killed follower. Resolves when it has the key `mark`, with the way in which it got it. */
  catchUp: (mark: string) => Promise<'log' | 'snapshot'>
}

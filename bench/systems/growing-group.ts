import type { QuietResult } from '../support/growth-load.js'

/** The way in which a new member has got the state from the leader. */
export type Source = 'snapshot' | 'log'

export interface MemberProcess { readonly name: string, readonly pid: number, readonly dataDir: string }

/** A learner that is about to join. */
export interface NewMember {
  /** Begins the join. `ready` resolves when the member serves the last mark from its own state. */
  begin: () => MemberProcess & { readonly ready: Promise<void> }
  source: () => Promise<Source>
  /** Kills the member, removes it from the group, and deletes its data. */
  remove: () => Promise<void>
}

/** Three voters of one system, for the part `growth`. */
export interface GrowingGroup extends AsyncDisposable {
  /** Number of learners that can join at the same time. */
  readonly maxLearners: number
  leader: () => Promise<MemberProcess>
  writeValues: (options: { count: number, valueBytes: number }) => Promise<void>
  finishOrders: (count: number) => Promise<void>
  /** Makes the write that new and restarted members must serve. */
  writeMark: () => Promise<void>
  /** Makes the leader delete the start of its log, so that a new member needs a snapshot. */
  dropLog: () => Promise<void>
  /** Starts a quiet writer on the leader. Call the returned function to end it and get the result. */
  startQuietWriter: () => Promise<() => Promise<QuietResult>>
  prepareMember: () => Promise<NewMember>
  /** Kills a follower. The returned function starts it again, and resolves when it serves the last mark from its own state. */
  killFollower: () => Promise<() => Promise<void>>
  /** Writes a backup of the leader to a file, and syncs it. Undefined if the program for that is missing. */
  readonly backup: ((path: string) => Promise<void>) | undefined
}

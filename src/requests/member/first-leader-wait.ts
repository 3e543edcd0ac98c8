import { asClause } from '../../base/as-clause.js'
import type { LeaderRoute } from './leader-route.js'
import type { MemberView } from '../../member/context/member-state.js'
import type { Timer } from '../../base/async/clock.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { NodeContext } from '../../member/context/node-context.js'

/** Longest wait of a call for the first leader, in ms. In an optional namespace, there is no limit. */
export const FIRST_LEADER_MS = 120_000

export interface FirstLeaderWaitInit {
  readonly member: MemberView
  readonly route: Pick<LeaderRoute, 'isCutOff' | 'peer'>
  readonly node: Pick<NodeContext, 'deadlines' | 'formingNotice'>
  readonly options: Pick<ResolvedJoinOptions, 'isOptional' | 'timings'>
}

/**
 * Lets the program's calls wait for the first leader. After a restart, a platform may start the other voters much later than this one.
 * After a founding, a busy node may have a hundred elections before this one.
 */
export class FirstLeaderWait {
  #calls = 0
  #nextLook: Timer | undefined
  #notice: Timer | undefined

  constructor (private readonly init: FirstLeaderWaitInit) {}

  /**
   * Resolves once this member has had a leader, or another member can serve its calls.
   *
   * @throws NoLeaderError after {@link FIRST_LEADER_MS}
   */
  async wait (signal: AbortSignal | undefined): Promise<void> {
    const { member, route, options } = this.init
    if (this.#calls++ === 0) this.#keepSearching()
    try {
      const isServed = (): true | undefined => !member.awaitsFirstLeader || route.peer !== undefined ? true : undefined
      await member.until(isServed, options.isOptional ? Infinity : FIRST_LEADER_MS, signal, () => member.leaderless())
    } finally {
      if (--this.#calls === 0) {
        this.#nextLook?.cancel()
        this.#notice?.cancel()
        this.#notice = undefined
      }
    }
  }

  /** Keeps up the search for a member that reaches a leader. All calls share one timer, so that they stay in their order. */
  #keepSearching (): void {
    const { member, route, node: { deadlines, formingNotice }, options } = this.init
    // An ordinary election is not worth a warning.
    if (route.isCutOff) {
      const limit = options.isOptional ? 'until the group is back' : 'for up to two minutes'
      this.#notice ??= formingNotice?.begin(() => `Calls wait ${limit}, because ${asClause(member.leaderless().message)}`)
    }
    this.#nextLook = deadlines.add(options.timings.electionMs / 2, () => {
      this.#keepSearching()
      member.wake()
    })
  }
}

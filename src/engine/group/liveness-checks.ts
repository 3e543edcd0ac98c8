import type { Core, MemberId, ProgressView } from '../../raft/types.js'

/** Election timeouts for which a check waits for a member that is slow. A request must not time out before its check ends. */
const SLOW_TIMEOUTS = 4

/** Returns whether a check still waits for a member that has not responded to it. */
export type Patience = (progress: ProgressView, waitedMs: number) => boolean

/**
 * Waits an election timeout for every member, and longer while Raft still hears from it. Under load, the responses of a live member arrive
 * steadily but late, so each check could end before its own response.
 */
export function waitsForSlow (electionMs: number): Patience {
  return ({ recentlyActive }, waitedMs) => waitedMs < electionMs * (recentlyActive ? SLOW_TIMEOUTS : 1)
}

interface Check {
  readonly round: number
  readonly startedAt: number
  readonly isAwaited: Patience
  readonly deferred: PromiseWithResolvers<ReadonlySet<MemberId>>
}

/**
 * Finds out which members are alive now. Only responses to heartbeats that are sent after the check began count. What the leader knew
 * before may be outdated: a process may have been killed a moment ago, or the group may have been quiet for hours.
 */
export class LivenessChecks {
  #questions: Check[] = []

  get pending (): boolean { return this.#questions.length > 0 }

  /**
   * Resolves with the members that responded, including this leader, when no other member is awaited any more. Empty if this member stops
   * leading.
   */
  async start (core: Core, now: number, isAwaited: Patience): Promise<ReadonlySet<MemberId>> {
    const deferred = Promise.withResolvers<ReadonlySet<MemberId>>()
    this.#questions.push({ round: core.status().round, startedAt: now, isAwaited, deferred })
    return await deferred.promise
  }

  /** Resolves the checks that are complete. Called once a tick. */
  tick (core: Core, now: number): void {
    if (this.#questions.length === 0) return
    const status = core.status()
    this.#questions = this.#questions.filter(({ round, startedAt, isAwaited, deferred }) => {
      const progress = status.role === 'leader' ? status.progress : []
      const isLeader = ({ member }: ProgressView): boolean => member === status.id
      if (progress.some(each => !isLeader(each) && each.answered <= round && isAwaited(each, now - startedAt))) return true
      // A member may have responded, and died while the check waited for another one.
      const live = progress.filter(each => isLeader(each) || (each.answered > round && each.recentlyActive))
      deferred.resolve(new Set(live.map(({ member }) => member)))
      return false
    })
  }

  end (error: Error): void {
    for (const { deferred } of this.#questions.splice(0)) deferred.reject(error)
  }
}

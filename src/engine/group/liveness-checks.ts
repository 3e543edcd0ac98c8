import { defer } from '../../base/async/deferred.js'
import type { Deferred } from '../../base/async/deferred.js'
import type { Core, MemberId, ProgressView, RaftStatus } from '../../raft/types.js'

interface Check {
  readonly round: number
  readonly deadline: number
  readonly isAwaited: (progress: ProgressView) => boolean
  readonly deferred: Deferred<ReadonlySet<MemberId>>
}

/**
 * Finds out which members are alive now. Only responses to heartbeats that are sent after the check began count. What the leader knew
 * before may be outdated: a process may have been killed a moment ago, or the group may have been quiet for hours.
 */
export class LivenessChecks {
  #questions: Check[] = []

  get pending (): boolean { return this.#questions.length > 0 }

  /**
   * Resolves with the members that responded, including this leader, when all that are awaited have responded or at `deadline`.
   * Empty if this member stops leading.
   */
  async start (core: Core, deadline: number, isAwaited: Check['isAwaited'] = () => true): Promise<ReadonlySet<MemberId>> {
    const deferred = defer<ReadonlySet<MemberId>>()
    this.#questions.push({ round: core.status().round, deadline, isAwaited, deferred })
    return await deferred.promise
  }

  /** Resolves the checks that are complete. Called once a tick. */
  tick (core: Core, now: number): void {
    if (this.#questions.length === 0) return
    const status = core.status()
    this.#questions = this.#questions.filter(({ round, deadline, isAwaited, deferred }) => {
      const answered = respondedSince(status, round)
      const isOpen = status.progress.some(progress => !answered.has(progress.member) && isAwaited(progress))
      if (status.role === 'leader' && isOpen && now < deadline) return true
      deferred.resolve(answered)
      return false
    })
  }

  end (error: Error): void {
    for (const { deferred } of this.#questions.splice(0)) deferred.reject(error)
  }
}

function respondedSince (status: RaftStatus, round: number): Set<MemberId> {
  if (status.role !== 'leader') return new Set()
  return new Set(status.progress.filter(({ member, answered }) => member === status.id || answered > round).map(({ member }) => member))
}

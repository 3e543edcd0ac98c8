import { messageOf } from '../../errors.js'
import type { Cluster, ClusterStats } from '../../api/api.js'
import type { Clock } from '../../base/async/clock.js'

/** A copy that has failed counts again once it has worked for this long, in ms. One that fails at each join would come and go otherwise. */
const RECOVERED_MS = 3_000
/** Longest pause between two looks that counts, in ms. In a longer one, the node was suspended or did not reach the directory. */
const MAX_STEP_MS = 1_000

export interface CopyCondition {
  /** Why the copy does not work. Undefined if it does, or is still arriving. */
  readonly failure: string | undefined
  /** The copy has failed or is arriving, and has made no progress for a long time. */
  readonly isStuck: boolean
}

export const WORKING: CopyCondition = { failure: undefined, isStuck: false }

/** The part of a member that shows whether it works. */
export type WatchedMember = Pick<Cluster, 'leader' | 'state'> & {
  readonly stats: () => Pick<
    ClusterStats, 'appliedIndex' | 'catchUp' | 'configuration' | 'damage' | 'needsDecision' | 'snapshotProgress' | 'storedIndex'
  >
}

/** Finds out whether one copy on this node works, and whether one that does not work yet is getting there. */
export class CopyHealth {
  #failure: string | undefined
  #failedAt = -Infinity
  #lookedAt = 0
  /** The highest values since the copy began to wait. A transfer that starts again and again makes no progress. */
  #progress: { readonly index: number, readonly snapshot: number, readonly built: number, readonly waitedMs: number } | undefined

  constructor (private readonly clock: Pick<Clock, 'now'>, private readonly self: string) {}

  /** Call it when the member has failed, or could not be opened. */
  failed (error: unknown): void {
    this.#failure = messageOf(error)
    this.#failedAt = this.clock.now()
  }

  /** Call it when the data is dropped. */
  reset (): void { this.#failure = this.#progress = undefined }

  /** Call it regularly. For a copy that works, it reads only the member's state and leader. */
  look (member: WatchedMember | undefined, isArriving: boolean, patienceMs: number): CopyCondition {
    const state = member?.state()
    // A member with damaged data is `joining` while it repairs itself.
    const isInDoubt = isArriving || this.#failure !== undefined || state === 'joining' || member?.leader() === undefined
    const stats = isInDoubt ? member?.stats() : undefined
    const now = this.clock.now()
    const stepMs = Math.min(now - this.#lookedAt, MAX_STEP_MS)
    this.#lookedAt = now
    if (stats?.damage !== undefined) this.failed(stats.damage)
    else if (stats?.needsDecision !== undefined) this.#failure = stats.needsDecision
    const votes = state !== 'failed' && state !== 'closed' && stats?.configuration.voters.some(voter => voter.startsWith(`${this.self}.`))
    const isCalm = now - this.#failedAt >= RECOVERED_MS
    if (votes === true && isCalm && stats?.needsDecision === undefined) this.#failure = undefined
    if (this.#failure === undefined && (!isArriving || votes === true)) {
      this.#progress = undefined
      return WORKING
    }
    // A member that fails again and again gets nowhere, and the indexes of damaged data say nothing about its replacement.
    const index = stats === undefined || !isCalm ? 0 : stats.storedIndex + stats.appliedIndex
    const snapshot = stats?.snapshotProgress ?? 0
    const built = stats?.catchUp?.phase === 'building' ? stats.catchUp.done : 0
    const before = this.#progress
    const progress = this.#progress = before === undefined || index > before.index
      ? { index, snapshot, built, waitedMs: 0 }
      : snapshot > before.snapshot || built > before.built
        ? { ...before, snapshot: Math.max(snapshot, before.snapshot), built: Math.max(built, before.built), waitedMs: 0 }
        : { ...before, waitedMs: before.waitedMs + stepMs }
    return { failure: this.#failure, isStuck: progress.waitedMs >= patienceMs }
  }
}

import { isDeepStrictEqual } from 'node:util'
import { Repeater } from '../base/async/repeater.js'
import { messageOf } from '../errors.js'
import { isMember, peerPart } from '../requests/protocol/group-view.js'
import type { ClusterStats } from '../api/api.js'
import type { Clock } from '../base/async/clock.js'
import type { CatchUpProgress } from '../base/catch-up-progress.js'
import type { Log } from '../base/log.js'
import type { GroupHandle } from '../engine/index.js'

export interface ProgressWatchInit {
  readonly group: Pick<GroupHandle, 'confirmedReadIndex' | 'self' | 'snapshotProgressOf' | 'status'>
  readonly clock: Clock
  readonly log: Log
  readonly statsOf: (leader: string, signal: AbortSignal) => Promise<Pick<ClusterStats, 'commitIndex' | 'progress'>>
}

/** The progress of a member, as far as it knows that without a request to the leader. */
interface Position { readonly leader: string | undefined, readonly applied: number, readonly snapshot: CatchUpProgress | undefined }

/** Pause between two looks, in ms. A member that catches up sooner sends no request. */
const LOOK_MS = 1_000
/** Longest pause of a member that stands still without a snapshot, for example on a full disk. Its node may have thousands of groups. */
const MAX_LOOK_MS = 30_000

/**
 * Finds out how far a member is that has not caught up yet. Only the leader knows how far it has built a snapshot, and where the log ends.
 * So a member that stands still reads the leader's statistics, which every version serves.
 */
export class ProgressWatch {
  readonly #repeater: Repeater
  #looked: Position | undefined
  #commit = 0
  #pauseMs = LOOK_MS
  /** The leader's work for this member. It holds only while the member stays at the position of the request. */
  #awaited: { readonly at: Position, readonly progress: CatchUpProgress } | undefined

  constructor (private readonly init: ProgressWatchInit) {
    this.#repeater = new Repeater(init.clock, async stopping => await this.#look(stopping), error => {
      init.log('the leader has not said how far this member is behind: %s', messageOf(error))
    }, 5 * LOOK_MS)
  }

  /** Call it when the leader has changed. */
  changed (): void {
    this.#looked = undefined
    this.#repeater.kick()
  }

  close (): void { void this.#repeater.stop() }

  get progress (): CatchUpProgress | undefined {
    const position = this.#position
    const { leader, applied, snapshot } = position
    if (isDeepStrictEqual(this.#awaited?.at, position)) return this.#awaited?.progress
    if (snapshot !== undefined || leader === undefined || applied >= this.#commit) return snapshot
    return { phase: 'applying', done: applied, total: this.#commit }
  }

  get #position (): Position {
    const { group } = this.init
    const { leader, applied } = group.status()
    return { leader, applied, snapshot: group.snapshotProgressOf(group.self) }
  }

  async #look (stopping: { readonly signal: AbortSignal }): Promise<number> {
    const { group, group: { self }, statsOf } = this.init
    const before = this.#looked
    const at = this.#looked = this.#position
    if (at.leader === undefined || at.leader === self) return Infinity
    const isBehind = at.applied < group.confirmedReadIndex || !isMember(group.status().configuration, self)
    const isStill = isDeepStrictEqual(before, at)
    if (before === undefined || !isBehind || (!isStill && at.applied < this.#commit)) return this.#pauseMs = LOOK_MS
    const { commitIndex, progress } = await statsOf(peerPart(at.leader), stopping.signal)
    const { state, catchUp } = progress.find(({ peer }) => peer === peerPart(self)) ?? {}
    this.#commit = Number(commitIndex)
    const needsSnapshot = state === 'snapshot' || catchUp !== undefined
    // A build also replaces a transfer that an earlier leader has left incomplete.
    if (catchUp?.phase === 'building' && at.snapshot?.phase !== 'reading') {
      this.#awaited = { at, progress: { phase: 'building', done: Number(catchUp.done) } }
    } else this.#awaited = needsSnapshot && at.snapshot === undefined ? { at, progress: { phase: 'waiting', done: 0 } } : undefined
    return this.#pauseMs = isStill && state !== 'snapshot' ? Math.min(2 * this.#pauseMs, MAX_LOOK_MS) : LOOK_MS
  }
}

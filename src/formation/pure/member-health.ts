import { peerOf } from '../../wire/link/member-id.js'
import type { MemberId, ProgressView, RaftStatus } from '../../raft/types.js'

export interface HealthOptions {
  /** Silence that is ignored, in ms: a single heartbeat may be lost. */
  readonly graceMs: number
  /** Maximum number of entries behind the commit index at which a member still counts as caught up. */
  readonly maxLag: number
  /**
   * Longest time between two observations that counts, in ms, unless a longer one was planned. A leader that was suspended cannot know
   * whether the others were silent.
   */
  readonly maxStepMs: number
}

/**
 * Tracks how long each member has kept up or been silent, as observed by this leader. A new leader starts from zero. A member with a
 * stalled disk counts as silent, because it helps no more to commit than one that is down.
 */
export class MemberHealth {
  /** Silence of each member that did not respond at the last observation, in ms. Counted from the first observation that it missed. */
  readonly #silent = new Map<MemberId, number>()
  readonly #steady = new Map<MemberId, number>()
  /** The commit index of an earlier observation that each member has not reached yet, and for how long, in ms. */
  readonly #goals = new Map<MemberId, { readonly index: number, readonly ms: number }>()
  readonly #running = new Map<MemberId, number>()
  readonly #heard = new Set<MemberId>()
  /** Members that have announced their stop, with the time at which that notice ends. */
  readonly #stopping = new Map<MemberId, number>()
  /** Every member, with those that were silent when it was admitted, and have been ever since. */
  readonly #missedBy = new Map<MemberId, readonly MemberId[]>()
  #lookedAt: number | undefined

  constructor (private readonly options: HealthOptions) {}

  /**
   * @param plannedMs - the pause that was planned after the last observation. Any more time was a delay of this process
   * @param stalled - peer ids of the nodes whose disk is stalled
   * @param hung - members whose state machine hangs
   */
  observe (now: number, status: RaftStatus, plannedMs = 0, stalled?: ReadonlySet<string>, hung?: ReadonlySet<MemberId>): void {
    const passed = Math.min(now - (this.#lookedAt ?? now), Math.max(this.options.maxStepMs, plannedMs))
    this.#lookedAt = now
    const isSilent = (member: MemberId): boolean => this.isSilent(member)
    const present = new Set(status.progress.map(({ member }) => member))
    for (const known of [this.#silent, this.#steady, this.#goals, this.#running, this.#heard, this.#stopping, this.#missedBy]) {
      for (const member of [...known.keys()]) if (!present.has(member)) known.delete(member)
    }
    for (const member of present) this.#missedBy.set(member, this.#missedBy.get(member)?.filter(isSilent) ?? [...this.#silent.keys()])
    for (const progress of status.progress) {
      const { member } = progress
      const works = stalled?.has(peerOf(member)) !== true && hung?.has(member) !== true
      const active = member === status.id || (progress.recentlyActive && works)
      if (active && progress.answered > 0) this.#heard.add(member)
      if (active) this.#silent.delete(member)
      // Silence before the first observation of it doesn't count, because this leader itself may have been suspended.
      else this.#silent.set(member, this.#silent.has(member) ? this.silentFor(member) + passed : 0)
      if (this.isStopping(member)) this.#followStop(member, active, now)
      if (!this.isActive(member)) this.#running.delete(member)
      else this.#running.set(member, this.#running.has(member) ? this.runningFor(member) + passed : 0)
      if (!active) this.#goals.delete(member)
      if (active && !this.isStopping(member) && this.#keepsUp(progress, status, passed)) {
        this.#steady.set(member, this.#steady.has(member) ? this.steadyFor(member) + passed : 0)
      } else if (active || !this.isActive(member)) this.#steady.delete(member)
    }
  }

  /**
   * Returns whether the member has ever responded to this leader. Until then it counts as active, so that a new leader declares nobody
   * dead.
   */
  hasAnswered (member: MemberId): boolean { return this.#heard.has(member) }
  isActive (member: MemberId): boolean { return this.silentFor(member) <= this.options.graceMs && !this.isStopping(member) }
  /** Returns whether the member has announced its stop, and still responds. It does not count as active. */
  isStopping (member: MemberId): boolean { return this.#stopping.has(member) }
  /** Returns whether the member did not respond at the last observation. */
  isSilent (member: MemberId): boolean { return this.#silent.has(member) }
  /** Returns whether `member` has been silent since before this leader admitted `newcomer`. */
  wasGoneBefore (member: MemberId, newcomer: MemberId): boolean {
    return !this.isActive(member) && this.#missedBy.get(newcomer)?.includes(member) === true
  }

  /** Returns the length of the member's silence, in ms. 0 if it responds or is unknown. */
  silentFor (member: MemberId): number { return this.#silent.get(member) ?? 0 }
  /** Returns whether the member responds and has nearly all committed entries. */
  keepsUp (member: MemberId): boolean { return this.#steady.has(member) }
  /** Returns for how long the member has kept up, in ms. 0 if it does not, or is silent. */
  steadyFor (member: MemberId): number { return this.#steady.get(member) ?? 0 }

  /** Returns for how long the member has been active, in ms, whether it has kept up or not. */
  runningFor (member: MemberId): number { return this.#running.get(member) ?? 0 }

  /** Notes that a member stops. The notice ends when the member goes silent, and at the time `until`. */
  announceStop (member: MemberId, until: number): void { this.#stopping.set(member, until) }

  /** Returns the time until the next notice of a stop ends, in ms. */
  untilNoticeEnds (): number { return Math.max(0, Math.min(...this.#stopping.values()) - (this.#lookedAt ?? 0)) }

  #followStop (member: MemberId, active: boolean, now: number): void {
    // This silence is no lost heartbeat, so it gets no grace.
    if (!active) this.#silent.set(member, Math.max(this.silentFor(member), this.options.graceMs + 1))
    if (!active || now >= (this.#stopping.get(member) ?? 0)) this.#stopping.delete(member)
  }

  #keepsUp (progress: ProgressView, status: RaftStatus, passed: number): boolean {
    if (progress.member === status.id) return true
    const isTimely = this.#followGoal(progress, status.commit, passed)
    return isTimely && progress.state === 'replicate' && progress.match > 0 && progress.match + this.options.maxLag >= status.commit
  }

  /**
   * Returns whether the member gets committed entries within `graceMs`. The number of entries that it lacks does not tell that: a few may
   * be very large, or its disk may be full.
   */
  #followGoal ({ member, match }: ProgressView, commit: number, passed: number): boolean {
    const goal = this.#goals.get(member)
    const index = goal?.index ?? commit
    if (match >= index) {
      this.#goals.set(member, { index: commit, ms: 0 })
      return true
    }
    const ms = goal === undefined ? 0 : goal.ms + passed
    this.#goals.set(member, { index, ms })
    return this.keepsUp(member) && ms <= this.options.graceMs
  }
}

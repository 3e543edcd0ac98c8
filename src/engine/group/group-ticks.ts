import { peerOf } from '../../wire/link/member-id.js'
import type { MemberId } from '../../raft/types.js'
import type { ActiveGroup } from './active-group.js'
import type { GroupHost } from './group-host.js'
import type { TickPlan } from '../loop/options.js'

/**
 * Number of ticks without activity after which a group stops its heartbeats. With many groups that are each written now and then, the
 * heartbeats after a write cost more than the write.
 */
const QUIESCE_AFTER = 1
/** The same for groups with lease reads, in election timeouts. A quiet leader has no lease, so its next read is slower. */
const QUIESCE_LEASES_AFTER = 2
/**
 * A group that has been awake for this number of ticks is busy, and stays awake for as many ticks without activity. Its callers may only be
 * preparing their next writes.
 */
const BUSY_TICKS = 4

/**
 * The clock of one group. It ticks for elections, heartbeats and the deadlines of waiting calls. After a while without work, the leader
 * makes the group quiet, which then needs no ticks.
 */
export class GroupTicks {
  readonly #phase: number
  #isDue = false
  #isDelayed = false
  #idleTicks = 0
  /** Number of writes and reads at the last tick. */
  #callsAtTick = 0
  /** Number of ticks since the group was quiet. */
  #awakeTicks = 0
  #quietSince = 0
  /** Whether the group was quiet for a while before it woke. */
  #hasRested = false
  #isRunning = false
  #isStopped = false

  constructor (private readonly group: ActiveGroup, private readonly host: GroupHost, private readonly plan: TickPlan) {
    this.#phase = host.random()
  }

  /** Whether a tick waits for the next turn. */
  get isDue (): boolean { return this.#isDue && !this.#isStopped }

  due (): void { this.#isDue = true }

  /** Stops for good. The group still finishes its writes. */
  stop (): void { this.#isStopped = true }

  /** Runs the tick that is due, if there is one. `hasMessages`: whether received messages still wait. */
  run (now: number, hasMessages: boolean): void {
    if (!this.isDue) return
    // Process received messages before the tick, because one of them may be the leader's heartbeat. But delay the tick by one turn only, or
    // an overload would stop the clock.
    if (hasMessages && !this.#isDelayed) {
      this.#isDelayed = true
      return
    }
    this.#isDue = this.#isDelayed = false
    const { core, reads, transfers, livenessChecks, init } = this.group
    reads.retry()
    reads.expire(now)
    transfers.tick(core, now)
    livenessChecks.tick(core, now)
    this.host.writes.makeUrgent(this.group)
    if (this.host.writes.stalledFor(now) > init.timings.electionMs) {
      // The heartbeats of a leader with a stalled disk would keep the followers from electing a leader that can write.
      if (core.role !== 'follower') core.stepDown()
      return
    }
    this.#quiesceIfIdle()
    core.tick(now)
    // Not when the group wakes: most are quiet again after a single write, and need no check of their members.
    if (++this.#awakeTicks === this.plan.electionTicks) this.group.events.push('liveness', undefined)
  }

  /** Adds the group to the ticker, or removes it. A quiet group needs no ticks, unless a call is waiting, whose deadline needs them. */
  update (): void {
    const { core, ended } = this.group
    const active = !ended && !this.#isStopped && (!core.quiesced || this.hasWaitingCalls)
    if (active === this.#isRunning) return
    this.#isRunning = active
    if (!active) {
      this.host.ticker.remove(this.group)
      if (core.quiesced && !ended) this.host.restTimer.begin(this.group.owner)
      this.#quietSince = this.host.clock.now()
      return
    }
    this.host.restTimer.end(this.group.owner)
    this.#awakeTicks = 0
    this.#hasRested = this.host.clock.now() - this.#quietSince >= this.group.commitDelayMs
    // After a single write, a group is mostly quiet again before a whole tick has passed. Without a leader, it must elect one soon.
    this.host.ticker.add(this.group, this.plan.tickMs, this.#phase, core.leader === undefined ? 0 : this.plan.tickMs)
  }

  /** Whether the link to `member` is up. */
  readonly isLinked = (member: MemberId): boolean => this.host.network.isUp(peerOf(member))

  /** Whether a call waits for responses of other members, or has a deadline. Both need ticks. */
  get hasWaitingCalls (): boolean {
    const { reads, transfers, livenessChecks } = this.group
    return reads.pending || transfers.pending || livenessChecks.pending
  }

  /** Whether the group may become quiet right after a write, without a wait for the next tick. */
  get isSeldomUsed (): boolean { return !this.#isStopped && !this.#isBusy && this.group.init.leaseReads !== true }

  get #isBusy (): boolean { return this.#awakeTicks >= BUSY_TICKS }

  /**
   * Whether the group has finished its first work after a pause. Most likely, another pause follows. Otherwise, the group wakes again, and
   * then stays awake for longer.
   */
  get isDoneAgain (): boolean { return this.#hasRested && this.isSeldomUsed && this.isIdle }

  /** Whether the group can become quiet now. */
  get isIdle (): boolean {
    const { core, proposals } = this.group
    return core.role === 'leader' && !this.hasWaitingCalls && proposals.waiting === 0 && core.canQuiesce(this.isLinked)
  }

  #quiesceIfIdle (): void {
    const { core, init, counters } = this.group
    const calls = counters.applied + counters.reads
    const idle = calls === this.#callsAtTick && this.isIdle
    this.#callsAtTick = calls
    this.#idleTicks = idle ? this.#idleTicks + 1 : 0
    const needed = this.#isBusy ? BUSY_TICKS : QUIESCE_AFTER
    if (this.#idleTicks < (init.leaseReads === true ? QUIESCE_LEASES_AFTER * this.plan.electionTicks : needed)) return
    this.#idleTicks = 0
    core.quiesce(this.isLinked)
  }
}

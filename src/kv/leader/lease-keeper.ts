import { NotLeaderError, RaftMeshError } from '../../errors.js'
import { decodeKvResult, encodeKvCommand } from '../index.js'
import { pause } from '../../base/async/signals.js'
import { bulkPauseMs } from '../../scheduling/bulk-pause.js'
import { PendingEnds } from './pending-ends.js'
import type { UnappliedLog } from '../../raft/types.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { KvState } from '../../machine/types.js'
import type { Log } from '../../base/log.js'

/** Limits of one command that ends leases. The members do nothing else meanwhile. A lease with more work has a command of its own. */
const BATCH = { leases: 100, work: 250 }
/** No further command is proposed while this much work is under way, because all other writes wait for it. */
const MAX_WORK = 400
/** The end of a lease is one unit of work, and so is each of its keys. The search for these keys adds this much. */
const SEARCH_WORK = 10
const LOOK_AGAIN_MS = 50
const TRY_AGAIN_MS = 250

/** The part of the group that leases use. */
export interface LeasingGroup {
  /** Returns the term in which this member leads now, or undefined if it does not. */
  leads: () => number | undefined
  /** Resolves once a majority has confirmed a leader after the call, and everything committed before the call is applied here. */
  readIndex: () => Promise<unknown>
  /** Resolves once a majority has confirmed a leader after the call. */
  confirmLeader: () => Promise<void>
  /** Returns the unapplied entries after the index `after`, committed or not. */
  unapplied: (after: number) => UnappliedLog
  /** Returns the time from the commit of the last applied entry until it was applied, in ms. */
  lastApplyLagMs: () => number
  /** Rejects with outcome `unknown` only when this member stops leading. */
  propose: (command: Uint8Array) => Promise<{ readonly result: Uint8Array }>
}

export interface LeaseKeeperInit {
  readonly namespace: string
  readonly state: Pick<KvState, 'leaseClaim' | 'leaseKeyCount' | 'leasePeer' | 'leases' | 'observe'>
  readonly group: LeasingGroup
  readonly clock: Clock
  readonly heartbeatMs: number
  readonly log: Log
}

export interface LeaseTime {
  readonly id: number
  /** In ms. 0: there is no such lease (any more). */
  readonly ttl: number
  /** In ms, by the clock of this leader. */
  readonly remaining: number
}

interface Kept {
  readonly id: number
  readonly ttl: number
  /** Time at which it expires (monotonic, ms). */
  deadline: number
  /** Set while its end is proposed. Resolves once the outcome is known, and never rejects. */
  ending: Promise<void> | undefined
}

/** The state of one term in which this member leads. The next term starts with a new one. */
interface Leadership {
  readonly term: number
  readonly leases: Map<number, Kept>
  readonly pendingEnds: PendingEnds
  over: boolean
  /** Work of the commands under way. */
  work: number
  /** No command is proposed before this time (monotonic, ms). */
  pausedUntil: number
}

/**
 * Measures the time of a namespace's leases on the leader, by its own monotonic clock. Keep-alives are not written to the log. Only the end
 * of a lease is, as a `revoke` that is marked as expired.
 *
 * **A holder always gives up before the group takes its lease away.** The holder counts the ttl from the moment when it *sent* the grant or
 * the last keep-alive that got a response. The leader counts from the moment when that request *arrived*, which is later. A new leader
 * counts from the start of its own term, and that is later too: the old leader responds only after a majority has confirmed, in a round
 * that began after the arrival, that there is no newer leader (ReadIndex, Ongaro §6.4). A deposed leader gets no such confirmation, so it
 * cannot extend a lease. A new leader does not know what the old one has promised, so it starts all leases again with their full ttl, which
 * only makes them longer. All this needs clocks that run at about the same rate. A grace period of `2 × heartbeat` makes up for the
 * difference.
 *
 * **No lease expires right after a successful keep-alive.** While the end of a lease is proposed, its keep-alives wait for the outcome. If
 * the proposal was refused, the lease goes on and the keep-alives succeed. If it was committed, the lease does not exist any more. The
 * outcome is unknown only if this member stops leading. The keep-alives then fail, and the holders ask the next leader, which has either
 * applied that `revoke` or will never see it.
 *
 * **A keep-alive does not wait for the backlog in applying.** A leadership begins when all entries of earlier terms are applied, and all
 * later ones are in this member's log. So a lease that exists here, and that no unapplied entry may end, also exists after the backlog. For
 * any other lease, the keep-alive waits like a linearizable read.
 *
 * One timer serves all leases, and fires when the first one may expire. If it fires late, the process was paused (GC, SIGSTOP) while
 * requests waited in its sockets, and all deadlines move by the length of the pause. Memory grows with the number of leases (at most
 * 100,000), and only on the leader.
 */
export class LeaseKeeper {
  #leadership: Leadership | undefined
  #timer: Timer | undefined
  /** Time at which the timer fires (monotonic, ms). */
  #planned = Infinity
  #closed = false
  readonly #stopObserving: () => void

  constructor (private readonly init: LeaseKeeperInit) {
    this.#stopObserving = init.state.observe({
      leases: ({ granted, ended }) => {
        const leadership = this.#leadership
        if (leadership === undefined) return
        for (const { id, ttl } of granted) this.#keep(leadership, id, ttl)
        for (const id of ended) leadership.leases.delete(id)
      },
      replaced: () => { if (this.#leadership !== undefined) this.#begin(this.#leadership.term) }
    })
  }

  /** Call this whenever the leader may have changed. `leading` is true only once this member has applied an entry of its own term. */
  update (leading: boolean): void {
    const term = leading && !this.#closed ? this.init.group.leads() : undefined
    if (term === this.#leadership?.term) return
    this.#end()
    if (term !== undefined) this.#begin(term)
  }

  /**
   * Extends leases. The result is in the order of `ids`, with a ttl of 0 for each lease that does not exist.
   *
   * @throws NotLeaderError if this member does not lead, or stopped leading before that was confirmed
   */
  async keepAlive (ids: readonly number[]): Promise<LeaseTime[]> {
    const arrived = this.init.clock.now()
    const { group } = this.init
    const leadership = this.#leadership
    this.#check(leadership)
    await this.#confirm(leadership, group.confirmLeader())
    leadership.pendingEnds.update()
    let applying: Promise<void> | undefined
    return await Promise.all(ids.map(async id => {
      if (!this.#outlastsBacklog(leadership, id)) await (applying ??= this.#confirm(leadership, group.readIndex()))
      return await this.#extend(leadership, id, arrived)
    }))
  }

  /** Returns the remaining time of leases without extending them. */
  async timeToLive (ids: readonly number[]): Promise<LeaseTime[]> {
    const leadership = this.#leadership
    this.#check(leadership)
    await this.#confirm(leadership, this.init.group.readIndex())
    return ids.map(id => this.#view(id, leadership.leases.get(id)))
  }

  close (): void {
    this.#closed = true
    this.#end()
    this.#stopObserving()
  }

  /**
   * Waits for a round that has begun during `leadership`. A round also succeeds on a follower, through its leader. But if the term is still
   * the same at the end, this member has led all the time.
   */
  async #confirm (leadership: Leadership, round: Promise<unknown>): Promise<void> {
    await round
    this.#check(leadership)
  }

  #outlastsBacklog ({ leases, pendingEnds }: Leadership, id: number): boolean {
    return leases.has(id) && !pendingEnds.has(id, this.init.state.leaseClaim(id))
  }

  #check (leadership: Leadership | undefined): asserts leadership is Leadership {
    if (leadership === undefined || leadership.over || this.init.group.leads() !== leadership.term) {
      throw new NotLeaderError(`This member does not lead ${this.init.namespace}, so it cannot say whether a lease exists: ask the leader`)
    }
  }

  async #extend (leadership: Leadership, id: number, arrived: number): Promise<LeaseTime> {
    for (;;) {
      const lease = this.#hasLostTicket(id) ? undefined : leadership.leases.get(id)
      if (lease?.ending === undefined) {
        if (lease !== undefined) lease.deadline = Math.max(lease.deadline, arrived + lease.ttl)
        return this.#view(id, lease)
      }
      await lease.ending
      this.#check(leadership)
    }
  }

  /**
   * Before command set 16, a program can delete the key of a ticket. Its lease is then not renewed, so that the holder stops. Only the
   * lease of a ticket names a peer.
   */
  #hasLostTicket (id: number): boolean { return this.init.state.leasePeer(id) !== undefined && this.init.state.leaseKeyCount(id) === 0 }

  #view (id: number, lease: Kept | undefined): LeaseTime {
    return { id, ttl: lease?.ttl ?? 0, remaining: lease === undefined ? 0 : Math.max(0, lease.deadline - this.init.clock.now()) }
  }

  #begin (term: number): void {
    this.#end()
    const pendingEnds = new PendingEnds(this.init.group.unapplied)
    const leadership: Leadership = { term, leases: new Map(), pendingEnds, over: false, work: 0, pausedUntil: -Infinity }
    this.#leadership = leadership
    for (const [id, ttl] of this.init.state.leases()) this.#keep(leadership, id, ttl)
  }

  #end (): void {
    this.#timer?.cancel()
    this.#planned = Infinity
    if (this.#leadership !== undefined) this.#leadership.over = true
    this.#leadership = undefined
  }

  #keep (leadership: Leadership, id: number, ttl: number): void {
    const deadline = this.init.clock.now() + ttl
    leadership.leases.set(id, { id, ttl, deadline, ending: undefined })
    this.#lookBy(leadership, deadline)
  }

  /**
   * Has the timer fire by that time. When a deadline moves to a later time, the timer stays, because a check that finds nothing costs
   * little.
   */
  #lookBy (leadership: Leadership, at: number): void {
    if (leadership.over || at >= this.#planned) return
    const { clock } = this.init
    this.#timer?.cancel()
    this.#planned = at
    this.#timer = clock.setTimer(Math.max(0, at - clock.now()), () => { this.#endOverdue(leadership) })
  }

  /**
   * Ends the leases whose deadline has passed by the grace period. If the process was paused, all deadlines move by the length of the
   * pause, because keep-alives that waited in its sockets must be read first.
   */
  #endOverdue (leadership: Leadership): void {
    const { clock, heartbeatMs } = this.init
    const now = clock.now()
    const late = now - this.#planned
    const pausedMs = late > heartbeatMs ? late : 0
    const grace = 2 * heartbeatMs
    this.#planned = Infinity
    const due: Kept[] = []
    let next = Infinity
    for (const lease of leadership.leases.values()) {
      lease.deadline += pausedMs
      if (lease.ending !== undefined) continue
      if (lease.deadline + grace <= now) due.push(lease)
      else next = Math.min(next, lease.deadline > now ? lease.deadline : lease.deadline + grace)
    }
    if (due.length > 0) this.#expire(leadership, due)
    // With many leases the checks are rarer, so that they take a small part of the time only.
    this.#lookBy(leadership, Math.max(next, now + Math.max(LOOK_AGAIN_MS, leadership.leases.size / 1_000)))
  }

  /** Proposes the end of leases. Those that do not fit into the commands under way are found again by the next check. */
  #expire (leadership: Leadership, due: readonly Kept[]): void {
    const { clock, group } = this.init
    if (clock.now() < leadership.pausedUntil) {
      this.#lookBy(leadership, leadership.pausedUntil)
      return
    }
    for (let from = 0; from < due.length && leadership.work < MAX_WORK;) {
      const { batch, work } = this.#batchOf(due.slice(from, from + BATCH.leases))
      from += batch.length
      leadership.work += work
      const ending = this.#revoke(leadership, batch).then(nextTry => {
        leadership.work -= work
        leadership.pausedUntil = clock.now() + bulkPauseMs(group.lastApplyLagMs())
        for (const lease of batch) lease.ending = undefined
        this.#lookBy(leadership, clock.now() + nextTry)
      })
      for (const lease of batch) lease.ending = ending
    }
  }

  /** Returns the first leases whose work fits into a command, but at least one. */
  #batchOf (leases: readonly Kept[]): { batch: Kept[], work: number } {
    const batch: Kept[] = []
    let work = 0
    for (const lease of leases) {
      const keys = this.init.state.leaseKeyCount(lease.id)
      const own = keys === 0 ? 1 : 1 + SEARCH_WORK + keys
      if (batch.length > 0 && work + own > BATCH.work) break
      batch.push(lease)
      work += own
    }
    return { batch, work }
  }

  /** Revokes leases. Resolves with the time in ms until the next check. */
  async #revoke (leadership: Leadership, batch: readonly Kept[]): Promise<number> {
    const { group, state, clock, namespace, log } = this.init
    const command = encodeKvCommand({ type: 'revoke', leases: batch.map(lease => lease.id), expired: true, noted: true })
    for (let mayBeInLog = false; !leadership.over; await pause(clock, TRY_AGAIN_MS)) {
      try {
        const result = decodeKvResult((await group.propose(command)).result)
        if (!result.ok) {
          log('%s: the group refused to end expired leases: %s', namespace, result.reason)
          return TRY_AGAIN_MS
        }
        // A lease with very many keys may be left for the next command.
        const leases = state.leases()
        for (const { id } of batch) if (!leases.has(id)) leadership.leases.delete(id)
        return 0
      } catch (error) {
        // Once a command may be in the log, only the success of a later one proves that the first will not take effect afterwards.
        mayBeInLog ||= !(error instanceof RaftMeshError && error.outcome === 'refused')
        if (!mayBeInLog || group.leads() !== leadership.term) return TRY_AGAIN_MS
      }
    }
    return TRY_AGAIN_MS
  }
}

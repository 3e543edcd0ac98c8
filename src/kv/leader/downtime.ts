import { untilSettled } from '../../base/async/signals.js'
import { MAX_TIME } from '../index.js'
import { TIMES } from '../rules/clock.js'
import { jointValue } from '../../raft/quorum.js'
import { DueWatcher, TICK_GAP_MS } from './due-watcher.js'
import type { DueWatcherInit, TimedGroup } from './due-watcher.js'
import type { MemberId } from '../../raft/types.js'

/** The origin is stored again once it has moved by this many ms. It is stored later by as much, so that no estimate is early. */
const DRIFT_MS = 250
/** Two estimates agree if they differ by at most this many ms. */
const AGREE_MS = 1_000
/** Longest wait for the estimates of the voters, in ms. */
const ASK_MS = 1_000
/** Longest wait of calls for the entries that have become due during the downtime, in ms. */
const OVERDUE_MS = 2_000

/** The time of day of a member, in ms since 1970, at which the clock of the leader of `term` would have shown 0. */
export interface ClockOrigin { readonly term: number, readonly date: number }

/** The time that the clock of the leader of `term` would show now, by the time of day of a member that has restarted. */
export interface ClockEstimate { readonly term: number, readonly now: number }

/** The origin on this member's disk. */
export interface OriginNote { readonly stored: ClockOrigin | undefined, readonly store: (origin: ClockOrigin) => void }

export interface DowntimeInit extends DueWatcherInit {
  readonly group: Pick<TimedGroup, 'self' | 'status'>
  readonly origin: OriginNote
}

/** An estimate, as its distance from this member's monotonic clock. */
interface Lead { readonly term: number, readonly ms: number }

/**
 * Counts the time in which no member ran.
 *
 * Each member notes on its disk how its time of day relates to the replicated clock. After a restart, it estimates that clock from the
 * note. It compares its time of day only with itself, so a clock that is always wrong by the same amount does no harm. The first leader
 * goes on from the time that the estimates of a majority have reached.
 */
export class Downtime {
  #origin: ClockOrigin | undefined
  /** Set from the start of this member until it has the time from a leader that runs. */
  #own: Lead | undefined
  /** The estimate at the start, until the entries that were due by then are handled. */
  #overdueAt: number | undefined
  #overdue: { readonly handled: Promise<void>, readonly end: () => void } | undefined

  constructor (private readonly init: DowntimeInit) {
    const { clock, origin: { stored } } = init
    this.#origin = stored
    if (stored === undefined) return
    this.#overdueAt = clock.wall() - stored.date
    this.#own = { term: stored.term, ms: this.#overdueAt - clock.now() }
  }

  get estimate (): ClockEstimate | undefined { return this.#own && { term: this.#own.term, now: this.#timeOf(this.#own.ms) } }

  get mayBeOverdue (): boolean { return this.#overdueAt !== undefined }

  /** Resolves once the entries that have become due during the downtime are handled. Undefined from then on. */
  get overdue (): Promise<void> | undefined {
    return this.#overdueAt === undefined ? undefined : (this.#overdue ??= this.#watchOverdue(this.estimate?.now ?? this.#overdueAt)).handled
  }

  /** Stores the origin if it has moved. `term`: the term of the stored time. `isLast`: this member stops, so no margin is added. */
  note ({ term, now }: ClockEstimate, isLast: boolean): void {
    const { clock, group, origin } = this.init
    const margin = isLast ? 0 : DRIFT_MS
    const date = Math.max(0, Math.ceil(clock.wall() - now + margin))
    const isNoted = this.#own === undefined && term === this.#origin?.term
    if (isNoted && Math.abs(date - (this.#origin as ClockOrigin).date) <= margin) return
    const status = group.status()
    // A time that an earlier leader has stored may be from before the downtime.
    if (!isNoted && (status.leader === undefined || status.term !== term)) return
    this.#own = undefined
    origin.store(this.#origin = { term, date })
  }

  /** Resolves with the time that a majority of the voters estimates. `term`: that of the stored time. `ask` never rejects. */
  async agree (term: number, ask: (voter: MemberId) => Promise<ClockEstimate | undefined>): Promise<number> {
    const { clock, group } = this.init
    const { voters, outgoing } = group.status().configuration
    const leads = new Map<MemberId, Lead>()
    const agreed = (): number => {
      const counted = (voter: MemberId): number => countedLead(leads.get(voter), term, [...leads.values()])
      return jointValue(voters.map(counted), outgoing.map(counted))
    }
    const isClear = Promise.withResolvers<void>()
    const asked = [...new Set([...voters, ...outgoing])].map(async voter => {
      const estimate = voter === group.self ? this.estimate : await ask(voter)
      if (estimate !== undefined) leads.set(voter, { term: estimate.term, ms: estimate.now - clock.now() })
      if (leads.size > 0 && [...leads.values()].every(({ ms }) => ms <= agreed() + AGREE_MS)) isClear.resolve()
    })
    await untilSettled(clock, ASK_MS, Promise.race([isClear.promise, Promise.all(asked)]))
    return this.#timeOf(agreed())
  }

  close (): void { this.#overdue?.end() }

  #timeOf (leadMs: number): number { return Math.min(Math.max(0, Math.floor(this.init.clock.now() + leadMs)), MAX_TIME) }

  #watchOverdue (at: number): { handled: Promise<void>, end: () => void } {
    const { promise: handled, resolve } = Promise.withResolvers<void>()
    const end = (): void => {
      this.#overdueAt = undefined
      timer.cancel()
      watcher.stop()
      resolve()
    }
    const timer = this.init.clock.setTimer(OVERDUE_MS, end)
    const watcher = new DueWatcher(TIMES, this.init, async first => {
      if (first > at) end()
      return TICK_GAP_MS
    })
    return { handled, end }
  }
}

/**
 * Returns how far a voter's estimate counts. An estimate from an earlier term may be too high, because a later leader may have lost time.
 * So it counts only if an estimate from `term` agrees with it.
 */
function countedLead (lead: Lead | undefined, term: number, all: readonly Lead[]): number {
  if (lead === undefined || lead.term === term) return lead?.ms ?? -Infinity
  const confirmed = all.find(other => other.term === term && Math.abs(other.ms - lead.ms) <= AGREE_MS)
  return Math.min(lead.ms, confirmed?.ms ?? -Infinity)
}

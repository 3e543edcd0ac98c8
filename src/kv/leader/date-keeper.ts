import { bulkPauseMs } from '../../scheduling/bulk-pause.js'
import { encodeKvCommand, MAX_TIME } from '../index.js'
import { DATES, dueOf, isEntryOf } from '../rules/clock.js'
import { jointValue } from '../../raft/quorum.js'
import { peerOf } from '../../wire/index.js'
import { DueShares } from './due-shares.js'
import { DueWatcher, lookAgainIn, TICK_GAP_MS } from './due-watcher.js'
import type { DueWatcherInit, TimedGroup } from './due-watcher.js'
import type { Timer } from '../../base/async/clock.js'
import type { Configuration, MemberId } from '../../raft/types.js'

/** A voter is asked for its time of day at most this often, in ms. */
const ASK_EVERY_MS = 500
/** A voter's time of day is continued by this member's monotonic clock for this long, in ms. It may have been set since. */
const TRUST_MS = 1_000
/** Longest time for which the result of a push waits for the voters' clocks, in ms. */
const MAX_CHECK_MS = 1_000

export interface DateKeeperInit extends DueWatcherInit {
  readonly group: TimedGroup
  /** Resolves with a peer's time of day, or with undefined if it does not respond. */
  readonly askWall: (peer: string) => Promise<number | undefined>
}

/** A time of day, and the monotonic time at which it was noted. */
interface DateAt { readonly date: number, readonly at: number }

/** `askedAt`: monotonic time at which the last request ended, or Infinity while one is under way. */
interface VoterClock { askedAt: number, heard?: DateAt }

/** A wait until the dates that were written have been compared with the voters' clocks. */
interface Check { readonly done: PromiseWithResolvers<void>, readonly timer: Timer }

/**
 * Ends the wait of entries whose date has passed by the clocks of a majority of the voters. So a minority of wrong clocks, the leader's
 * included, makes nothing early. It exists while this member leads.
 */
export class DateKeeper {
  readonly #watcher: DueWatcher
  readonly #shares: DueShares
  readonly #clocks = new Map<MemberId, VoterClock>()
  /** The date of the last tick. */
  #ticked: DateAt = { date: -Infinity, at: -Infinity }
  /** No majority of the voters can be past this date. */
  #possible: DateAt | undefined
  #check: Check | undefined

  constructor (private readonly init: DateKeeperInit) {
    this.#shares = new DueShares(DATES, init)
    this.#watcher = new DueWatcher(DATES, init, async first => await this.#step(first))
  }

  /** Set after a date was written that may have passed already. Resolves once the voters' clocks have decided that. */
  get checking (): Promise<void> | undefined { return this.#check?.done.promise }

  /** Call this for each row of the clock that was written. */
  written (key: Uint8Array): void {
    const { clock } = this.init
    this.#watcher.written(key)
    this.#shares.written(key)
    if (!isEntryOf(DATES, key) || dueOf(key, DATES) > (this.#continued(this.#possible) ?? Infinity)) return
    this.#check ??= { done: Promise.withResolvers(), timer: clock.setTimer(MAX_CHECK_MS, () => { this.#endCheck() }) }
    this.#watcher.kick()
  }

  kick (): void { this.#watcher.kick() }

  stop (): void {
    this.#watcher.stop()
    this.#endCheck()
  }

  async #step (first: number): Promise<number> {
    const { group, clock } = this.init
    if (first === Infinity) {
      this.#endCheck()
      return Infinity
    }
    const { configuration } = group.status()
    this.#askVoters(configuration)
    const date = this.#majorityDate(configuration, () => -Infinity)
    // A voter that has not responded may complete a majority. Each response causes another step.
    const expected = this.#majorityDate(configuration, ({ askedAt }) => askedAt === Infinity ? Infinity : -Infinity)
    const possible = this.#majorityDate(configuration, () => Infinity)
    this.#possible = { date: possible, at: clock.now() }
    if (first > expected) this.#endCheck()
    if (first > possible) return Math.min(first - possible, lookAgainIn(first - possible))
    if (first > date) return Math.min(first - date, ASK_EVERY_MS)
    const gap = this.#ticked.at + TICK_GAP_MS - clock.now()
    if (gap > 0 && first > this.#ticked.date && this.#check === undefined) return gap
    this.#ticked = { date, at: clock.now() }
    await this.#shares.tick(date, entries => {
      return encodeKvCommand(entries === undefined ? { type: 'date-tick', date } : { type: 'shared-tick', date, entries })
    })
    return bulkPauseMs(group.lastApplyLagMs)
  }

  /** Returns the latest time of day that a majority of the voters has reached. `assume` returns the time of a voter that is not known. */
  #majorityDate ({ voters, outgoing }: Configuration, assume: (voter: VoterClock) => number): number {
    const { clock } = this.init
    const wallOf = (voter: MemberId): number => {
      const known = this.#clocks.get(voter)
      return Math.floor(known === undefined ? clock.wall() : this.#continued(known.heard) ?? assume(known))
    }
    return Math.min(jointValue(voters.map(wallOf), outgoing.map(wallOf)), MAX_TIME)
  }

  /** Returns what a time of day is by now, or undefined if it is too old. */
  #continued (time: DateAt | undefined): number | undefined {
    const age = this.init.clock.now() - (time?.at ?? -Infinity)
    return time !== undefined && age <= TRUST_MS ? time.date + age : undefined
  }

  /** Asks the other voters for whom it is time. Afterwards, `#clocks` has exactly the other voters. */
  #askVoters ({ voters, outgoing }: Configuration): void {
    const { group, clock } = this.init
    const others = new Set([...voters, ...outgoing].filter(voter => voter !== group.self))
    for (const member of this.#clocks.keys()) if (!others.has(member)) this.#clocks.delete(member)
    for (const voter of others) {
      const known = this.#clocks.get(voter) ?? { askedAt: -Infinity }
      this.#clocks.set(voter, known)
      if (clock.now() - known.askedAt >= ASK_EVERY_MS) void this.#ask(voter, known)
    }
  }

  async #ask (voter: MemberId, known: VoterClock): Promise<void> {
    const { clock, askWall } = this.init
    known.askedAt = Infinity
    const wall = await askWall(peerOf(voter))
    known.askedAt = clock.now()
    if (wall !== undefined) known.heard = { date: wall, at: clock.now() }
    this.#watcher.kick()
  }

  #endCheck (): void {
    this.#check?.timer.cancel()
    this.#check?.done.resolve()
    this.#check = undefined
  }
}

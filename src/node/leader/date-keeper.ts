import { defer } from '../../base/async/deferred.js'
import { commandSetOf, NEEDED_SETS } from '../../base/command-set.js'
import { encodeKvCommand, MAX_TIME } from '../../machine/index.js'
import { DATES, dueOf, isEntryOf } from '../../machine/kv/rules/clock.js'
import { jointValue } from '../../raft/quorum.js'
import { peerOf } from '../../wire/index.js'
import { DueWatcher, lookAgainIn, TICK_GAP_MS } from './due-watcher.js'
import type { DueWatcherInit, TimedGroup } from './due-watcher.js'
import type { Deferred } from '../../base/async/deferred.js'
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

/** The times are monotonic. `askedAt` is Infinity while a request is under way. */
interface VoterClock { askedAt: number, heard?: { readonly wall: number, readonly at: number } }

/** A wait until the dates that were written have been compared with the voters' clocks. */
interface Check { readonly done: Deferred<void>, readonly timer: Timer }

/**
 * Ends the wait of entries whose date has passed by the clocks of a majority of the voters. So a minority of wrong clocks, the leader's
 * included, makes nothing early. It exists while this member leads.
 */
export class DateKeeper {
  readonly #watcher: DueWatcher
  readonly #clocks = new Map<MemberId, VoterClock>()
  /** The date of the last tick, and the monotonic time of its proposal. */
  #ticked = { date: -Infinity, at: -Infinity }
  #check: Check | undefined

  constructor (private readonly init: DateKeeperInit) {
    this.#watcher = new DueWatcher(DATES, init, async first => await this.#step(first))
  }

  /** Set after a date was written that seems to have passed already. Resolves once the voters' clocks have decided that. */
  get checking (): Promise<void> | undefined { return this.#check?.done.promise }

  /** Call this for each row of the clock that was written. */
  written (key: Uint8Array): void {
    const { clock } = this.init
    this.#watcher.written(key)
    if (!isEntryOf(DATES, key) || dueOf(key, DATES) > clock.wall()) return
    this.#check ??= { done: defer(), timer: clock.setTimer(MAX_CHECK_MS, () => { this.#endCheck() }) }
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
    if (commandSetOf(configuration) < NEEDED_SETS.dates) return lookAgainIn(Infinity)
    const date = this.#majorityDate(configuration)
    // Each response causes another step.
    if (date === -Infinity) return ASK_EVERY_MS
    if (first > date) {
      this.#endCheck()
      return Math.min(first - date, lookAgainIn(first - date))
    }
    const gap = this.#ticked.at + TICK_GAP_MS - clock.now()
    if (gap > 0 && first > this.#ticked.date && this.#check === undefined) return gap
    this.#ticked = { date, at: clock.now() }
    await group.propose([encodeKvCommand({ type: 'date-tick', date })])
    return 0
  }

  /** Returns the latest time of day that a majority of the voters is known to have reached, or -Infinity. */
  #majorityDate ({ voters, outgoing }: Configuration): number {
    for (const member of this.#clocks.keys()) if (!voters.includes(member) && !outgoing.includes(member)) this.#clocks.delete(member)
    const wallOf = (voter: MemberId): number => Math.floor(this.#wallOf(voter))
    return Math.min(jointValue(voters.map(wallOf), outgoing.map(wallOf)), MAX_TIME)
  }

  /** Returns a voter's time of day, or -Infinity if it is not known now. Asks the voter if it is time for that. */
  #wallOf (voter: MemberId): number {
    const { group, clock } = this.init
    if (voter === group.self) return clock.wall()
    const known = this.#clocks.get(voter) ?? { askedAt: -Infinity }
    this.#clocks.set(voter, known)
    const now = clock.now()
    if (now - known.askedAt >= ASK_EVERY_MS) void this.#ask(voter, known)
    return known.heard !== undefined && now - known.heard.at <= TRUST_MS ? known.heard.wall + now - known.heard.at : -Infinity
  }

  async #ask (voter: MemberId, known: VoterClock): Promise<void> {
    const { clock, askWall } = this.init
    known.askedAt = Infinity
    const wall = await askWall(peerOf(voter))
    known.askedAt = clock.now()
    if (wall === undefined) return
    known.heard = { wall, at: clock.now() }
    this.#watcher.kick()
  }

  #endCheck (): void {
    this.#check?.timer.cancel()
    this.#check?.done.resolve()
    this.#check = undefined
  }
}

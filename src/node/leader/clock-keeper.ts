import { Repeater } from '../../base/async/repeater.js'
import { equalBytes } from '../../storage/index.js'
import { messageOf } from '../../errors.js'
import { encodeKvCommand, MAX_TIME } from '../../machine/index.js'
import { withStamp } from '../../machine/kv/commands/needs-time.js'
import { decodeClock, DUE_ROWS, dueOf, dueSpan, HEAD_KEY, NOW_KEY, readTime } from '../../machine/kv/rules/clock.js'
import type { Clock } from '../../base/async/clock.js'
import type { KvChange, KvRow, KvState } from '../../machine/index.js'
import type { Log } from '../../base/log.js'

/** Shortest time between two ticks, unless the first has left entries behind. Entries that are due in between share a tick. */
const TICK_GAP_MS = 10
const TRY_AGAIN_MS = 250
/** Limits of the time after which the leader stores the clock while something waits. A restart of all members loses that much. */
const STORE_AFTER = { minMs: 5_000, maxMs: 60_000 }

const TICK = encodeKvCommand({ type: 'tick' })

export interface ClockKeeperInit {
  readonly state: Pick<KvState, 'observe' | 'rowNow' | 'rows'>
  readonly clock: Clock
  readonly log: Log
  /** Returns the present term, or undefined if the group's command set has no clock yet. */
  readonly term: () => number | undefined
  /** Resolves once the command is applied here. */
  readonly propose: (command: Uint8Array) => Promise<unknown>
}

/**
 * Runs the replicated clock of a namespace. The leader stamps commands with its time, and proposes a tick when something is due.
 *
 * Every member notes when it has applied the stored time, by its monotonic clock. As a leader, it continues from the stored time plus what
 * has passed since. It has applied that time after it was stamped, so the clock never gains on real time and nothing is early. A change of
 * the leader loses only the delay of replication. A member that has just started continues from the stored time, because it cannot know how
 * long it was down.
 */
export class ClockKeeper {
  /** The stored time, as it was at `#since`. It is read when it is first needed. */
  #base: number | undefined
  /** Monotonic time in ms. */
  #since: number
  /** The last term in which this member has stamped a command. */
  #ownTerm: number | undefined
  /** Set while this member leads. */
  #ticker: Repeater | undefined
  /** The ticker looks at the index by this time of the replicated clock. Infinity while it reads the index. */
  #planned = Infinity
  /** Time of the last tick that this member has proposed. */
  #tickedAt = -Infinity
  readonly #stopObserving: () => void

  constructor (private readonly init: ClockKeeperInit) {
    this.#since = init.clock.now()
    this.#stopObserving = init.state.observe({
      changed: changes => { this.#changed(changes) },
      replaced: () => {
        this.#restart()
        this.#ticker?.kick()
      }
    })
  }

  /** Call this whenever the leader may have changed. `leading` is true only once this member has applied an entry of its own term. */
  update (leading: boolean): void {
    if (leading === (this.#ticker !== undefined)) return
    const { clock, log } = this.init
    void this.#ticker?.stop()
    this.#ticker = leading
      ? new Repeater(clock, async stopping => await this.#step(stopping), error => { log('no tick: %s', messageOf(error)) }, TRY_AGAIN_MS)
      : undefined
    this.#tickedAt = -Infinity
    this.#ticker?.kick()
  }

  /** Returns a command or bundle as it goes into the log. Call it on the leader, in the same turn as the proposal. */
  stamp (command: Uint8Array): Uint8Array {
    return withStamp(command, () => {
      const term = this.init.term()
      if (term === undefined) return undefined
      this.#ownTerm = term
      return { now: this.#now(), wall: Math.max(0, Math.floor(this.init.clock.wall())), term }
    })
  }

  /** Returns the time of the replicated clock, as far as this member knows it. */
  time (): number { return this.#now() }

  close (): void {
    this.update(false)
    this.#stopObserving()
  }

  #now (): number {
    this.#base ??= this.#stored()
    return this.#base + Math.floor(this.init.clock.now() - this.#since)
  }

  #stored (): number { return decodeClock(this.init.state.rowNow(NOW_KEY)?.value).now }

  #restart (): void {
    this.#base = undefined
    this.#since = this.init.clock.now()
  }

  #changed (changes: readonly KvChange[]): void {
    for (const { events } of changes) {
      for (const event of events) if (event.type === 'put' && event.row.key[0] === 0) this.#written(event.row)
    }
  }

  #written ({ key, value }: KvRow): void {
    if (equalBytes(key, NOW_KEY)) {
      // A leader that started again from its own stamps would lose the time of each commit.
      if (decodeClock(value).term !== this.#ownTerm) this.#restart()
    } else if (this.#ticker !== undefined && equalBytes(key.subarray(0, DUE_ROWS.length), DUE_ROWS) && dueOf(key) < this.#planned) {
      this.#planned = dueOf(key)
      // Deferred, because an observer must not read or propose in the middle of `apply`.
      queueMicrotask(() => { this.#ticker?.kick() })
    }
  }

  /** Proposes a tick if it is time for one. Resolves with the pause until the next step, in ms. */
  async #step (stopping: { readonly aborted: boolean }): Promise<number> {
    const { state, term, propose } = this.init
    this.#planned = Infinity
    const span = dueSpan(readTime(state.rowNow(HEAD_KEY)?.value), MAX_TIME)
    const [first] = (await state.rows({ ...span, limit: 1, keysOnly: true })).rows
    if (first === undefined || stopping.aborted) return Infinity
    if (term() === undefined) return STORE_AFTER.minMs
    const [due, stored, now] = [dueOf(first.key), this.#stored(), this.#now()]
    const storeAt = stored + Math.min(Math.max(Math.ceil((due - stored) / 4), STORE_AFTER.minMs), STORE_AFTER.maxMs)
    const at = Math.min(storeAt, due <= this.#tickedAt ? due : Math.max(due, this.#tickedAt + TICK_GAP_MS))
    this.#planned = Math.min(due, at)
    if (at > now) return at - now
    this.#tickedAt = now
    await propose(this.stamp(TICK))
    return 0
  }
}

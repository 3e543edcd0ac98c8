import { Repeater } from '../../base/async/repeater.js'
import { messageOf } from '../../errors.js'
import { MAX_TIME } from '../index.js'
import { dueOf, dueSpan, isEntryOf, readTime } from '../rules/clock.js'
import type { Clock } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { DueIndex } from '../rules/clock.js'
import type { Configuration, MemberId } from '../../raft/types.js'
import type { KvState } from '../../machine/types.js'

/** Shortest time between two ticks, unless the first has left entries behind. Entries that are due in between share a tick. */
export const TICK_GAP_MS = 10
const TRY_AGAIN_MS = 250
const LOOK_AGAIN = { minMs: 5_000, maxMs: 60_000 }

/** Returns the longest time for which a leader leaves an entry alone that is due in `ms`. */
export const lookAgainIn = (ms: number): number => Math.min(Math.max(Math.ceil(ms / 4), LOOK_AGAIN.minMs), LOOK_AGAIN.maxMs)

/** The group whose clock is kept. */
export interface TimedGroup {
  readonly namespace: string
  readonly self: MemberId
  readonly status: () => { role: string, term: number, leader?: MemberId | undefined, configuration: Configuration, lastIndex: number }
  /** Time from the commit of the last applied entry until it was applied, in ms. */
  readonly lastApplyLagMs: number
  /** Resolves once the commands are applied here. */
  readonly propose: (commands: readonly Uint8Array[]) => Promise<unknown>
}

export interface DueWatcherInit {
  readonly state: Pick<KvState, 'rowNow' | 'rows'>
  readonly clock: Clock
  readonly log: Log
}

/** Resolves with the due time of the first entry of an index, or with Infinity if it is empty. */
export async function readFirstDue (state: DueWatcherInit['state'], index: DueIndex): Promise<number> {
  const span = dueSpan(index, readTime(state.rowNow(index.head)?.value), MAX_TIME)
  const row = (await state.rows({ ...span, limit: 1, keysOnly: true })).rows.at(0)
  return row === undefined ? Infinity : dueOf(row.key, index)
}

/** Follows the first entry of an index of due times while this member leads. An empty index needs no timer. */
export class DueWatcher {
  readonly #repeater: Repeater
  /** Due time of the first entry. While the index is read, only the entries that are written meanwhile count. */
  #first = Infinity

  /** `step` gets the due time of the first entry, or Infinity if there is none. It resolves with the pause until its next call, in ms. */
  constructor (private readonly index: DueIndex, { state, clock, log }: DueWatcherInit, step: (first: number) => Promise<number>) {
    this.#repeater = new Repeater(clock, async stopping => {
      this.#first = Infinity
      const stored = await readFirstDue(state, index)
      if (stopping.aborted) return Infinity
      return await step(this.#first = Math.min(this.#first, stored))
    }, error => { log('no tick: %s', messageOf(error)) }, TRY_AGAIN_MS)
    this.#repeater.kick()
  }

  /** Call this for each row of the clock that was written. */
  written (key: Uint8Array): void {
    if (!isEntryOf(this.index, key) || dueOf(key, this.index) >= this.#first) return
    this.#first = dueOf(key, this.index)
    this.kick()
  }

  /** Deferred, because an observer must not read or propose in the middle of `apply`. */
  kick (): void { queueMicrotask(() => { this.#repeater.kick() }) }

  stop (): void { void this.#repeater.stop() }
}

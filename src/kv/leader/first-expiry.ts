import { hasPrefix, prefixEnd } from '../../base/bytes.js'
import { NEEDED_SETS } from '../../base/command-set.js'
import { messageOf } from '../../errors.js'
import { CLOCK_ROWS, NOW_KEY, TIMES } from '../rules/clock.js'
import { decodeExpiry, EXPIRY_ROWS } from '../rules/expiry.js'
import { readFirstDue } from './due-watcher.js'
import type { DueWatcherInit } from './due-watcher.js'
import type { KvEvent } from '../commands/kv-types.js'
import type { KvState } from '../../machine/types.js'

/** Shortest time between two reads of the index, in ms. */
const READ_GAP_MS = 100

/**
 * Knows a time before which no key of the applied state expires. Until then, reads and writes need not look at expiries.
 *
 * A new expiry lowers the time at once. A deleted one raises it only after a read of the store, which begins when the time is asked for.
 */
export class FirstExpiry {
  /** Undefined until it is first asked for. */
  #time: number | undefined
  #mayBeTooLow = false
  /** Set during a read of the store: the first of the expiries that were written since it began. */
  #written: number | undefined
  #readAt = -Infinity

  constructor (private readonly init: DueWatcherInit & { readonly state: Pick<KvState, 'commandSet'> }) {}

  /** Infinity if no key has a ttl. */
  get time (): number {
    if (this.#time === undefined) {
      this.#mayBeTooLow = this.init.state.rowNow(NOW_KEY) !== undefined
      this.#time = this.#mayBeTooLow ? 0 : Infinity
    }
    if (this.#mayBeTooLow && this.#written === undefined && this.init.clock.now() - this.#readAt >= READ_GAP_MS) void this.#read()
    return this.#time
  }

  /** The same for reads. With an older command set, a key exists until it is deleted, as it does for writes. */
  get timeForReads (): number { return this.init.state.commandSet >= NEEDED_SETS.exactExpiry ? this.time : Infinity }

  /** Call this for each change of a row whose key begins with a zero byte. */
  changed (event: KvEvent): void {
    if (event.type === 'delete') this.#mayBeTooLow ||= this.#time !== Infinity && hasPrefix(event.key, CLOCK_ROWS)
    else if (hasPrefix(event.row.key, EXPIRY_ROWS)) this.#lower(decodeExpiry(event.row.value).due)
  }

  /** Call this when a snapshot has replaced the state. */
  replaced (): void {
    this.#lower(0)
    this.#mayBeTooLow = true
  }

  #lower (time: number): void {
    if (this.#time !== undefined) this.#time = Math.min(this.#time, time)
    if (this.#written !== undefined) this.#written = Math.min(this.#written, time)
  }

  async #read (): Promise<void> {
    const { state, clock, log } = this.init
    this.#written = Infinity
    this.#mayBeTooLow = false
    try {
      // The index also has the delays of queues, which alone must cost the keys nothing.
      const { rows } = await state.rows({ from: EXPIRY_ROWS, to: prefixEnd(EXPIRY_ROWS), limit: 1, keysOnly: true })
      const stored = rows.length === 0 ? Infinity : await readFirstDue(state, TIMES)
      this.#time = Math.min(stored, this.#written)
    } catch (error) {
      this.#mayBeTooLow = true
      log('the first expiry is not read: %s', messageOf(error))
    }
    this.#written = undefined
    this.#readAt = clock.now()
  }
}

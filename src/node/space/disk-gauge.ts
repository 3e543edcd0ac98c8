import { Repeater } from '../../base/async/repeater.js'
import { messageOf } from '../../errors.js'
import type { Clock } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { DiskStats } from '../../api/api.js'
import type { DiskSize } from '../../storage/index.js'

export interface DiskGaugeInit {
  readonly clock: Clock
  readonly log: Log
  readonly measure: () => Promise<DiskSize | undefined>
  /** The option `diskReserve`. */
  readonly reserveBytes: number | undefined
  /** Called when `state` has changed. */
  readonly onChange: () => void
}

/** The default reserve is this many bytes, but at most this part of the disk. */
export const DEFAULT_RESERVE = 512 << 20
const DEFAULT_RESERVE_PART = 1 / 20
/** The part of the reserve that is left for compactions, and for the rows of entries that are in the log already. */
export const LAST_PART = 1 / 4
/** The next measurement comes before writes at this rate could use up the space above the last reserve. */
const FASTEST_BYTES_PER_MS = 1 << 20
const MIN_PAUSE_MS = 100
const MAX_PAUSE_MS = 5_000
const RETRY_MS = 60_000

/** Measures the free space on the disk of the data directory. A disk that cannot be measured counts as having room. */
export class DiskGauge {
  readonly #repeater: Repeater
  #size: DiskSize | undefined
  #state: DiskStats['state'] = 'ok'

  constructor (private readonly init: DiskGaugeInit) {
    this.#repeater = new Repeater(init.clock, async () => {
      await this.measure()
      const room = (this.#size?.freeBytes ?? Infinity) - this.reserveBytes * LAST_PART
      return Math.max(MIN_PAUSE_MS, Math.min(MAX_PAUSE_MS, room / FASTEST_BYTES_PER_MS))
    }, error => {
      init.log.error('cannot measure the free disk space, so this node keeps no reserve: %s', messageOf(error))
      this.#update(undefined)
    }, RETRY_MS)
  }

  get size (): DiskSize | undefined { return this.#size }
  get state (): DiskStats['state'] { return this.#state }

  get reserveBytes (): number {
    return this.init.reserveBytes ?? Math.floor(Math.min(DEFAULT_RESERVE, (this.#size?.totalBytes ?? 0) * DEFAULT_RESERVE_PART))
  }

  /** The free space without the last reserve. Infinity if the node keeps no reserve. */
  get room (): number {
    return this.#size === undefined || this.reserveBytes === 0 ? Infinity : this.#size.freeBytes - this.reserveBytes * LAST_PART
  }

  start (): void { this.#repeater.kick() }
  async stop (): Promise<void> { await this.#repeater.stop() }

  async measure (): Promise<void> { this.#update(await this.init.measure()) }

  #update (size: DiskSize | undefined): void {
    const before = this.#state
    this.#size = size
    this.#state = this.room < 0 ? 'full' : size !== undefined && size.freeBytes < this.reserveBytes ? 'short' : 'ok'
    if (this.#state !== before) this.init.onChange()
  }
}

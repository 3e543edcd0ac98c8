import { Repeater } from '../../base/async/repeater.js'
import { messageOf } from '../../errors.js'
import type { Clock } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { DiskStats } from '../../api/api.js'
import type { DiskSize, HeadroomCheck } from '../../storage/index.js'

export interface DiskGaugeInit {
  readonly clock: Clock
  readonly log: Log
  readonly measure: () => Promise<DiskSize | undefined>
  /** Returns the free space that the store needs for a moment to rewrite its files. */
  readonly workingBytes: () => Promise<number>
  /** Returns the size of the log entries that the node has taken, and whose rows are not on the disk yet. */
  readonly pendingBytes: () => number
  /** The option `diskReserve`. */
  readonly reserveBytes: number | undefined
  /** Called when `state` has changed. */
  readonly onChange: () => void
}

/** The default reserve is this many bytes, but at most this part of the disk. */
export const DEFAULT_RESERVE = 512 << 20
const DEFAULT_RESERVE_PART = 1 / 20
/** The part of the reserve that is left for compactions. */
export const LAST_PART = 1 / 4
/** The store's working space counts up to this size, which the default reserve leaves for it. */
const MAX_WORKING_BYTES = DEFAULT_RESERVE * LAST_PART
/** An entry may be on the disk this many times: in the log, as rows, and in the output of a compaction. */
const ENTRY_COPIES = 3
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
  #workingBytes = 0
  #heldBytes = 0
  /** Size of all entries that were admitted, and the size up to which the last measurement has room for them. */
  #admitted = 0
  #admissible = Infinity

  constructor (private readonly init: DiskGaugeInit) {
    this.#repeater = new Repeater(init.clock, async () => {
      await this.measure()
      const room = (this.usableBytes ?? Infinity) - this.reserveBytes * LAST_PART
      return Math.max(MIN_PAUSE_MS, Math.min(MAX_PAUSE_MS, room / FASTEST_BYTES_PER_MS))
    }, error => {
      init.log.error('cannot measure the free disk space, so this node keeps no reserve: %s', messageOf(error))
      this.#admissible = Infinity
      this.#update(undefined, 0)
    }, RETRY_MS)
  }

  get size (): DiskSize | undefined { return this.#size }
  get state (): DiskStats['state'] { return this.#state }

  get reserveBytes (): number {
    return this.init.reserveBytes ?? Math.floor(Math.min(DEFAULT_RESERVE, (this.#size?.totalBytes ?? 0) * DEFAULT_RESERVE_PART))
  }

  /** The store's working space, as far as it exceeds the last reserve. It does not count as free. */
  get heldBytes (): number { return this.#heldBytes }

  /** The free space that counts against the reserve. Undefined if it is unknown. */
  get usableBytes (): number | undefined { return this.#size && Math.max(0, this.#size.freeBytes - this.#heldBytes) }

  /** The free space without the last reserve. Infinity if the node keeps no reserve. */
  get room (): number {
    return this.#size === undefined || this.reserveBytes === 0 ? Infinity : this.#size.freeBytes - this.reserveBytes * LAST_PART
  }

  /** The space that may be filled before `state` gets worse. */
  get headroom (): number {
    if (this.room === Infinity) return Infinity
    return Math.max(0, this.#state === 'ok' ? (this.usableBytes ?? 0) - this.reserveBytes : this.room - this.#heldBytes)
  }

  /**
   * The check keeps `state` from getting worse than it is now. The working space counts a second time, as far as the attempt may have
   * caused it: while a compaction runs, its output has taken that space, and the store still asks for all of it.
   */
  headroomCheck (): HeadroomCheck {
    const wasOk = this.#state === 'ok'
    return (taken, unmeasured) => {
      if (wasOk && this.#state !== 'ok') return false
      return this.headroom >= Math.min(taken, this.#workingBytes) + ENTRY_COPIES * unmeasured
    }
  }

  /** The space that must be freed before `state` is `ok`. */
  get missingBytes (): number { return Math.max(0, this.reserveBytes - (this.usableBytes ?? Infinity)) }

  /**
   * Returns whether there is room left after all entries that were admitted before, and counts these if so. They need not fit themselves,
   * or a node could refuse entries for ever without being `full`.
   */
  admit (bytes: number): boolean {
    if (this.#admitted > this.#admissible) return false
    this.#admitted += bytes
    return true
  }

  start (): void { this.#repeater.kick() }
  async stop (): Promise<void> { await this.#repeater.stop() }

  async measure (): Promise<void> {
    // First, so that an entry which lands meanwhile counts twice and is not missed.
    const landed = this.#admitted - this.init.pendingBytes()
    const size = await this.init.measure()
    const isTight = size !== undefined && size.freeBytes < (this.init.reserveBytes ?? DEFAULT_RESERVE) + MAX_WORKING_BYTES
    this.#update(size, isTight ? await this.init.workingBytes() : 0)
    this.#admissible = landed + (this.room - this.#heldBytes) / ENTRY_COPIES
  }

  #update (size: DiskSize | undefined, workingBytes: number): void {
    const before = this.#state
    this.#size = size
    this.#workingBytes = Math.min(workingBytes, MAX_WORKING_BYTES)
    this.#heldBytes = Math.max(0, Math.ceil(this.#workingBytes - this.reserveBytes * LAST_PART))
    this.#state = this.room < this.#heldBytes ? 'full' : (this.usableBytes ?? Infinity) < this.reserveBytes ? 'short' : 'ok'
    if (this.#state !== before) this.init.onChange()
  }
}

import { Fifo } from '../../base/async/fifo.js'
import type { Clock } from '../../base/async/clock.js'
import type { RememberedEntries } from './remembered-entries.js'

export interface WriteMemoryLimits {
  /** Bytes of the entries with their small results. */
  readonly entryBytes: number
  /** Bytes of the larger results. They have a limit of their own, so that a few of them do not displace all ids. */
  readonly resultBytes: number
}

const LIMITS: WriteMemoryLimits = { entryBytes: 16 << 20, resultBytes: 16 << 20 }
const KEPT_MS = 60_000
/** A longer time without an applied entry counts as this long. It may be an outage, after which the last writes are repeated. */
const MAX_GAP_MS = 10_000
/** The memory of entries: their objects, and a multiple of their notes, which includes the index of a leader. */
const COST = { fixed: 128, notes: 3 }

/** Limits the applied writes that all groups of a node remember. The oldest ones are forgotten first. */
export class WriteMemory {
  readonly #entries = new Fifo<RememberedEntries>()
  readonly #large = new Fifo<RememberedEntries>()
  #entryBytes = 0
  #resultBytes = 0
  #time = 0
  #advancedAt = -Infinity

  constructor (private readonly clock: Pick<Clock, 'now'>, private readonly limits = LIMITS) {}

  /** Returns the time by which entries age, in ms. */
  advance (): number {
    const now = this.clock.now()
    this.#time += Math.min(now - this.#advancedAt, MAX_GAP_MS)
    this.#advancedAt = now
    return this.#time
  }

  add (entries: RememberedEntries): void {
    this.#entries.push(entries)
    this.#entryBytes += costOf(entries)
    if (entries.isLarge) {
      this.#large.push(entries)
      this.#resultBytes += entries.resultBytes
    }
    while (this.#resultBytes > this.limits.resultBytes) this.#forgetResult()
    for (let oldest = this.#entries.first; oldest !== undefined; oldest = this.#entries.first) {
      if (this.#entryBytes <= this.limits.entryBytes && entries.appliedAt - oldest.appliedAt <= KEPT_MS) return
      this.#entries.shift()
      this.#entryBytes -= costOf(oldest)
      if (this.#large.first === oldest) this.#forgetResult()
      oldest.group.forget(oldest)
    }
  }

  #forgetResult (): void {
    const oldest = this.#large.shift() as RememberedEntries
    this.#resultBytes -= oldest.resultBytes
    oldest.forgetResults()
  }
}

function costOf ({ noteBytes, resultBytes, isLarge }: RememberedEntries): number {
  return COST.fixed + COST.notes * noteBytes + (isLarge ? 0 : resultBytes)
}

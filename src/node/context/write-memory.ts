import { Fifo } from '../../base/async/fifo.js'
import type { Clock } from '../../base/async/clock.js'

/** An applied log entry whose writes have ids. Its bytes are kept as strings, which cost less than arrays and hold on to no buffer. */
export interface RememberedEntry {
  readonly group: { forget: (entry: RememberedEntry) => void }
  readonly index: number
  readonly note: string
  /** See {@link WriteMemory.advance}. */
  readonly appliedAt: number
  /** Undefined once it is forgotten. */
  result: string | undefined
}

export interface WriteMemoryLimits {
  /** Bytes of the entries with their small results. */
  readonly entryBytes: number
  /** Bytes of the larger results. They have a limit of their own, so that a few of them do not displace all ids. */
  readonly resultBytes: number
}

const LIMITS: WriteMemoryLimits = { entryBytes: 16 << 20, resultBytes: 16 << 20 }
const SMALL_RESULT_BYTES = 256
const KEPT_MS = 60_000
/** A longer time without an applied entry counts as this long. It may be an outage, after which the last writes are repeated. */
const MAX_GAP_MS = 10_000
/** The memory of an entry: its objects, and a multiple of its note, which includes the index of a leader. */
const COST = { fixed: 128, notes: 3 }

/** Limits the applied writes that all groups of a node remember. The oldest ones are forgotten first. */
export class WriteMemory {
  readonly #entries = new Fifo<RememberedEntry>()
  readonly #large = new Fifo<RememberedEntry>()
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

  add (entry: RememberedEntry): void {
    this.#entries.push(entry)
    this.#entryBytes += costOf(entry)
    if (resultLength(entry) > SMALL_RESULT_BYTES) {
      this.#large.push(entry)
      this.#resultBytes += resultLength(entry)
    }
    while (this.#resultBytes > this.limits.resultBytes) this.#forgetResult()
    for (let oldest = this.#entries.first; oldest !== undefined; oldest = this.#entries.first) {
      if (this.#entryBytes <= this.limits.entryBytes && entry.appliedAt - oldest.appliedAt <= KEPT_MS) return
      this.#entries.shift()
      this.#entryBytes -= costOf(oldest)
      if (this.#large.first === oldest) this.#forgetResult()
      oldest.group.forget(oldest)
    }
  }

  #forgetResult (): void {
    const entry = this.#large.shift() as RememberedEntry
    this.#resultBytes -= resultLength(entry)
    entry.result = undefined
  }
}

const resultLength = ({ result }: RememberedEntry): number => result?.length ?? 0

function costOf (entry: RememberedEntry): number {
  const length = resultLength(entry)
  return COST.fixed + COST.notes * entry.note.length + (length > SMALL_RESULT_BYTES ? 0 : length)
}

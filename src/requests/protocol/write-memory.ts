import { Fifo } from '../../base/async/fifo.js'
import { SharedBudget } from '../../base/memory/shared-budget.js'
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
const SWEEP_MS = KEPT_MS / 6
/** A longer time without an applied entry counts as this long. It may be an outage, after which the last writes are repeated. */
const MAX_GAP_MS = 10_000
/** The memory of entries: their objects, and a multiple of their notes, which includes the index of a leader. */
const COST = { fixed: 128, notes: 3 }

/** The remembered entries of one group, the oldest first. */
interface Holding {
  readonly entries: Fifo<RememberedEntries>
  /** The items of `entries` that still hold a large result. */
  large: Fifo<RememberedEntries> | undefined
  entryBytes: number
  resultBytes: number
}

/**
 * Limits the applied writes that all groups of a node remember. At a limit, the groups that have the most forget their oldest writes. So a
 * busy group takes nothing from a quiet one.
 */
export class WriteMemory {
  readonly #holdings = new Map<RememberedEntries['group'], Holding>()
  readonly #entryBudget: SharedBudget<Holding>
  readonly #resultBudget: SharedBudget<Holding>
  #time = 0
  #advancedAt = -Infinity
  #sweptAt = 0

  constructor (private readonly clock: Pick<Clock, 'now'>, { entryBytes, resultBytes } = LIMITS) {
    this.#entryBudget = new SharedBudget(entryBytes, (holding, keep) => {
      while (holding.entryBytes > keep) forgetOldest(holding)
      this.#report(holding)
    }, 'excess')
    this.#resultBudget = new SharedBudget(resultBytes, (holding, keep) => {
      while (holding.resultBytes > keep) forgetOldestResult(holding)
      this.#report(holding)
    }, 'excess')
  }

  /** Returns the time by which entries age, in ms. */
  advance (): number {
    const now = this.clock.now()
    this.#time += Math.min(now - this.#advancedAt, MAX_GAP_MS)
    this.#advancedAt = now
    return this.#time
  }

  add (entries: RememberedEntries): void {
    if (this.#time - this.#sweptAt >= SWEEP_MS) this.#sweep()
    let holding = this.#holdings.get(entries.group)
    if (holding === undefined) {
      holding = { entries: new Fifo(), large: undefined, entryBytes: 0, resultBytes: 0 }
      this.#holdings.set(entries.group, holding)
    }
    holding.entries.push(entries)
    holding.entryBytes += costOf(entries)
    if (entries.isLarge) {
      (holding.large ??= new Fifo()).push(entries)
      holding.resultBytes += entries.resultBytes
    }
    this.#expire(holding)
  }

  /** Forgets the old writes of groups that have gone quiet, or were closed. */
  #sweep (): void {
    this.#sweptAt = this.#time
    for (const [group, holding] of this.#holdings) {
      this.#expire(holding)
      if (holding.entries.length === 0) this.#holdings.delete(group)
    }
  }

  #expire (holding: Holding): void {
    while ((holding.entries.first?.appliedAt ?? Infinity) < this.#time - KEPT_MS) forgetOldest(holding)
    this.#report(holding)
  }

  #report (holding: Holding): void {
    this.#entryBudget.set(holding, holding.entryBytes)
    this.#resultBudget.set(holding, holding.resultBytes)
  }
}

function forgetOldest (holding: Holding): void {
  const oldest = holding.entries.shift() as RememberedEntries
  holding.entryBytes -= costOf(oldest)
  if (holding.large?.first === oldest) forgetOldestResult(holding)
  oldest.group.forget(oldest)
}

function forgetOldestResult (holding: Holding): void {
  const oldest = holding.large?.shift() as RememberedEntries
  holding.resultBytes -= oldest.resultBytes
  oldest.forgetResults()
}

function costOf ({ noteBytes, resultBytes, isLarge }: RememberedEntries): number {
  return COST.fixed + COST.notes * noteBytes + (isLarge ? 0 : resultBytes)
}

import { ANY_LEASE, leasesEndedBy } from '../definitions/ended-leases.js'
import type { LeaseName } from '../definitions/ended-leases.js'
import type { Entry, UnappliedLog } from '../../raft/types.js'

/**
 * The leases that unapplied entries may end. It reads the log itself, so no proposer can bypass it. It reads an entry at most once, and
 * only when a renewal needs it, so writes pay nothing. Use it within one term of a leader, in which the log only grows.
 */
export class PendingEnds {
  /** Index of the last entry that may end each lease, in ascending order. */
  readonly #indexes = new Map<LeaseName, number>()
  #readTo = 0

  constructor (private readonly unapplied: (after: number) => UnappliedLog) {}

  /** Catches up with the log. Call it before {@link has}, in the same turn. */
  update (): void {
    const { applied, entries } = this.unapplied(this.#readTo)
    for (const [name, index] of this.#indexes) {
      if (index > applied) break
      this.#indexes.delete(name)
    }
    for (const entry of entries) {
      for (const name of endedBy(entry)) {
        this.#indexes.delete(name)
        this.#indexes.set(name, entry.index)
      }
      this.#readTo = entry.index
    }
  }

  has (id: number, claim: string | undefined): boolean {
    return this.#indexes.has(id) || this.#indexes.has(ANY_LEASE) || (claim !== undefined && this.#indexes.has(claim))
  }
}

function endedBy ({ kind, data }: Entry): readonly LeaseName[] {
  // A configuration may withdraw rights, or close the group for a merge or a deletion.
  if (kind === 'config') return [ANY_LEASE]
  return kind === 'command' ? leasesEndedBy(data) : []
}

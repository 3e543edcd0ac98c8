import type { MemberId } from '../../raft/types.js'

/**
 * Finds out which members have left the group, by its committed configurations.
 *
 * This member may not see every configuration. If a peer is added and removed at once, it may appear in an uncommitted configuration only.
 * Such a peer has left as well, and must be informed.
 */
export class Departures {
  readonly #seen = new Set<MemberId>()

  /** Returns the members that have left, each of them once. `pending`: the configuration is not known to be committed. */
  note (members: readonly MemberId[], pending: boolean): MemberId[] {
    for (const member of members) this.#seen.add(member)
    if (pending) return []
    const gone = [...this.#seen].filter(member => !members.includes(member))
    for (const member of gone) this.#seen.delete(member)
    return gone
  }
}

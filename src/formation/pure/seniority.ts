import { LazyMap } from '../../base/memory/lazy-collections.js'
import type { Configuration, MemberId } from '../../raft/types.js'

/** Time after which a member or a group counts as old, in ms. A new process that is going to crash mostly does so sooner. */
export const OLD_MS = 60_000

/**
 * Knows which voters have got their votes a short while ago. Every member keeps track of that, because any of them may lead next. Nothing
 * is stored: the voters that a member finds when it starts or joins count as old, and so does their group.
 */
export class Seniority {
  #voters: readonly MemberId[] | undefined
  readonly #promotedAt = new LazyMap<MemberId, number>()

  /** `foundedAt`: when this process founded the group, if it did. */
  constructor (private readonly self: MemberId, private readonly foundedAt = -Infinity) {}

  /** Call it with each new configuration. */
  note (now: number, { voters, learners }: Configuration): void {
    // A node that joins replays promotions that are long past.
    if (this.#voters === undefined && !voters.includes(this.self) && !learners.includes(this.self)) return
    for (const [voter, at] of this.#promotedAt) if (now - at >= OLD_MS) this.#promotedAt.delete(voter)
    for (const voter of voters) if (this.#voters?.includes(voter) === false) this.#promotedAt.set(voter, now)
    this.#voters = voters
  }

  /** Returns the voters that are not old yet. Undefined while the group itself is new. */
  newVoters (now: number): ReadonlySet<MemberId> | undefined {
    if (now - this.foundedAt < OLD_MS) return undefined
    return new Set([...this.#promotedAt].flatMap(([voter, at]) => now - at < OLD_MS ? [voter] : []))
  }
}

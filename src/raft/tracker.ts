import { isMember, isVoter, membersOf } from './configuration.js'
import { Inflights, Progress } from './progress.js'
import { jointValue, majority } from './quorum.js'
import type { Configuration, MemberId, RaftOptions } from './types.js'

/** The leader's knowledge of all members of the current configuration. */
export class Tracker {
  readonly #options: RaftOptions
  readonly #byId = new Map<MemberId, Progress>()
  /** Sorted by id, so that the order in which messages leave is the same in every run. */
  all: readonly Progress[] = []
  /** Highest index offered to each voter. It outlasts the voter's progress, which may be dismissed before the offer is committed here. */
  readonly offers = new Map<MemberId, number>()
  #voters: readonly Progress[] = []
  #outgoing: readonly Progress[] = []

  constructor (options: RaftOptions) { this.#options = options }

  get (id: MemberId): Progress | undefined { return this.#byId.get(id) }
  get voters (): readonly Progress[] { return this.#voters }
  /** The last index that all members are known to have. */
  get lowestMatch (): number { return this.all.reduce((lowest, p) => Math.min(lowest, p.match), Infinity) }

  /**
   * Applies a configuration. Replication to a new member starts at `next`. A removed member stays for a while, so that it learns of its
   * removal. `now` is in ticks. `isGrowing`: members that are not known yet are new in the group.
   */
  configure (configuration: Configuration, next: number, now: number, isGrowing = false): void {
    const { electionTicks, maxInflight, maxInflightBytes } = this.#options
    for (const id of membersOf(configuration)) {
      // A member that is removed and added again soon keeps its progress, because it still has the same log.
      const known = this.#byId.get(id)
      const progress = known ?? new Progress(id, next, now, new Inflights(maxInflight, maxInflightBytes))
      if (known === undefined) progress.isNew = isGrowing
      if (id === this.#options.id) progress.isPresumed = false
      progress.learner = !isVoter(configuration, id)
      progress.departsAt = 0
      this.#byId.set(id, progress)
    }
    for (const progress of this.#byId.values()) {
      if (!isMember(configuration, progress.id) && progress.departsAt === 0) progress.departsAt = now + 2 * electionTicks
    }
    this.#refresh(configuration)
  }

  /** Forgets removed members that know of their removal, or whose time is over. */
  dismiss (configuration: Configuration, knownAt: number, now: number): void {
    const gone = this.all.filter(p => p.departsAt > 0 && (p.knownCommit >= knownAt || now >= p.departsAt))
    if (gone.length === 0) return
    for (const { id } of gone) this.#byId.delete(id)
    this.#refresh(configuration)
  }

  /** Returns the value that a quorum has reached. In a joint configuration, both quorums have reached it. */
  quorum (field: 'match' | 'ackedRound' | 'heardAt'): number {
    return jointValue(this.#voters.map(p => p[field]), this.#outgoing.map(p => p[field]))
  }

  /** Whether the members that pass the test are a majority; of both halves while joint. */
  isMajority (test: (p: Progress) => boolean): boolean {
    const holdsIn = (voters: readonly Progress[]): boolean => voters.filter(test).length >= majority(voters.length)
    return holdsIn(this.#voters) && (this.#outgoing.length === 0 || holdsIn(this.#outgoing))
  }

  #refresh (configuration: Configuration): void {
    const list = (ids: readonly MemberId[]): Progress[] => ids.map(id => this.#byId.get(id)).filter(p => p !== undefined)
    this.all = list([...this.#byId.keys()].sort((a, b) => a < b ? -1 : 1))
    this.#voters = list(configuration.voters)
    this.#outgoing = list(configuration.outgoing)
  }
}

import { randomInt } from 'node:crypto'
import { FIRST_FRESH_SEED } from '../suites.js'

/** Leaves room for the following seeds, which must fit into 32 bits too. */
const LAST_FRESH_SEED = 4_000_000_000

/** Draws the first seed of a run with a budget of time. */
export function freshSeed (): number { return randomInt(FIRST_FRESH_SEED, LAST_FRESH_SEED) }

/** Shares a time among suites that run one after the other. */
export class Budget {
  private readonly endsAt: number
  private shares: number

  /** `shares`: the shares of all suites that will run. */
  constructor (ms: number, shares: readonly number[], private readonly now: () => number = () => performance.now()) {
    this.endsAt = now() + ms
    this.shares = shares.reduce((sum, share) => sum + share, 0)
  }

  /**
   * Begins the turn of the next suite, and returns a check whether it is over. The suite gets its share of the time that is left. So if a
   * suite ends late or early, the following ones make up for it.
   */
  turn (share: number): () => boolean {
    const beganAt = this.now()
    const endsAt = beganAt + (this.endsAt - beganAt) * share / this.shares
    this.shares -= share
    return () => this.now() >= endsAt
  }
}

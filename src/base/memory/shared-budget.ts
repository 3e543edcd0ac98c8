/** Part of the limit that is released at a time. Small steps keep each pause short. */
const STEP = 1 / 16

/**
 * Limits the sum of what the namespaces of a node use of one resource. Limits for each namespace are not enough, because a node may have
 * thousands of them. Each user must stand for a whole namespace, or one with many small users would displace the others.
 *
 * The limit is soft: when the sum exceeds it, the largest users are asked to release their part, which may take a while.
 */
export class SharedBudget<User> {
  readonly #amounts = new Map<User, number>()
  #total = 0
  /** Growth since users were last asked to release something. */
  #grown = 0

  /**
   * @param release - makes a user release all but `keep`. The user must report its new amount with {@link set}, now or later
   * @param takes - `all`: a few users release all that they have. `excess`: the largest users are cut down to the same amount
   */
  constructor (
    readonly limit: number, private readonly release: (user: User, keep: number) => void, private readonly takes: 'all' | 'excess' = 'all'
  ) {}

  get total (): number { return this.#total }

  /** Reports how much a user has now, as an integer. A user that ends must report 0. */
  set (user: User, amount: number): void {
    const change = amount - (this.#amounts.get(user) ?? 0)
    if (change === 0) return
    if (amount === 0) this.#amounts.delete(user)
    else this.#amounts.set(user, amount)
    this.#total += change
    if (change < 0) return
    this.#grown += change
    if (this.#total > this.limit && this.#grown >= this.limit * STEP) this.#releaseLargest()
  }

  #releaseLargest (): void {
    this.#grown = 0
    let excess = this.#total - this.limit * (1 - STEP)
    const largest = [...this.#amounts].sort((a, b) => b[1] - a[1])
    const keep = this.takes === 'all' ? 0 : commonLevel(largest.map(([, amount]) => amount), excess)
    for (const [user, amount] of largest) {
      if (excess <= 0 || amount <= keep) return
      this.release(user, keep)
      // A user that cannot divide its part releases more than it was asked to. That spares the next ones.
      excess -= amount - Math.min(keep, this.#amounts.get(user) ?? 0)
    }
  }
}

/** Returns the level above which the amounts have `excess` together. They must be sorted, with the largest first. */
function commonLevel (amounts: readonly number[], excess: number): number {
  let sum = 0
  for (const [i, amount] of amounts.entries()) {
    sum += amount
    const level = (sum - excess) / (i + 1)
    if (level >= (amounts.at(i + 1) ?? 0)) return level
  }
  return 0
}

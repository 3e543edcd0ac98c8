import type { Random } from '../../../../test/simulation/random.js'

/** Draws items at random, but each of them once before any repeats. So a short run has all of them, too. */
export class Deck<T> {
  #left: T[] = []

  constructor (private readonly items: readonly T[], private readonly random: Random) {}

  draw (): T {
    if (this.#left.length === 0) this.#left = this.random.shuffle(this.items)
    return this.#left.pop() as T
  }
}

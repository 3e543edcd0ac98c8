import { lowerBound } from '../../base/binary-search.js'
import type { Steps } from '../../scheduling/steps.js'

/** Number of new names from which one sort is cheaper than inserting each of them. */
const MANY_NAMES = 128

/** Number of names that are sorted or merged without a pause. */
const STEP_NAMES = 2_048

/** Sorts names by merging. One call of `sort` would block the process for tens of ms. */
export function * sortInSteps (names: string[]): Steps<string[]> {
  if (names.length <= STEP_NAMES) return names.sort()
  const low = yield * sortInSteps(names.slice(0, names.length >>> 1))
  yield
  const high = yield * sortInSteps(names.slice(low.length))
  for (let at = 0, i = 0, j = 0; at < names.length; at++) {
    if (at % STEP_NAMES === 0) yield
    names[at] = j === high.length || (i < low.length && low[i] < high[j]) ? low[i++] : high[j++]
  }
  return names
}

/** A set of names, in order. New names are put in their place at the next lookup, so adding one costs almost nothing. */
export class SortedNames {
  #sorted: string[] = []
  #added: string[]

  constructor (names: Iterable<string>) { this.#added = [...names] }

  get size (): number { return this.#sorted.length + this.#added.length }

  /** Adds a name that the set does not have yet. */
  add (name: string): void { this.#added.push(name) }

  /** Deletes a name that the set has. */
  delete (name: string): void {
    this.#sort()
    this.#sorted.splice(lowerBound(this.#sorted, name), 1)
  }

  /** Deletes the names from `first` (inclusive) to `end` (exclusive), and returns them. */
  deleteBetween (first: string, end: string): string[] {
    this.#sort()
    const from = lowerBound(this.#sorted, first)
    return this.#sorted.splice(from, lowerBound(this.#sorted, end) - from)
  }

  /** Returns the names from `first` (inclusive) to `end` (exclusive). Don't change the set before the iteration ends. */
  * between (first: string, end: string, reverse: boolean): Generator<string, undefined> {
    this.#sort()
    const sorted = this.#sorted
    const from = lowerBound(sorted, first)
    const to = lowerBound(sorted, end)
    if (reverse) for (let i = to - 1; i >= from; i--) yield sorted[i]
    else for (let i = from; i < to; i++) yield sorted[i]
  }

  #sort (): void {
    if (this.#added.length >= MANY_NAMES) this.#sorted = this.#sorted.concat(this.#added).sort()
    else for (const name of this.#added) this.#sorted.splice(lowerBound(this.#sorted, name), 0, name)
    this.#added = []
  }
}

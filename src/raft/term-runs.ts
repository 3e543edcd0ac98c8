import { binarySearch } from './binary-search.js'
import { fail } from './assert.js'

/**
 * The terms of all entries of the log, stored as runs of equal terms. Even a log with millions of entries has only a few runs. So the term
 * of any index is known without reading the entry.
 */
export class TermRuns {
  /** First index and term of each run, ascending. */
  readonly #first: number[] = []
  readonly #term: number[] = []

  constructor (runs: ReadonlyArray<{ readonly index: number, readonly term: number }>) {
    for (const { index, term } of runs) {
      const inOrder = this.length === 0 || (index > this.#first[this.length - 1] && term > this.lastTerm)
      if (!inOrder) fail(`term runs out of order at index ${index}, term ${term}`)
      this.#first.push(index)
      this.#term.push(term)
    }
  }

  get length (): number { return this.#first.length }
  get list (): Array<{ index: number, term: number }> { return this.#first.map((index, i) => ({ index, term: this.#term[i] })) }
  /** First index of the log, which must not be empty. */
  get firstIndex (): number { return this.#first[0] }
  get lastTerm (): number { return this.#term[this.#term.length - 1] }

  /** The caller has checked that `index` is in the log. */
  termAt (index: number): number { return this.#term[this.#runOf(index)] }

  append (index: number, term: number): void {
    if (this.#term.length === 0 || this.lastTerm !== term) {
      this.#first.push(index)
      this.#term.push(term)
    }
  }

  /** Removes all terms from `index` on. */
  truncate (index: number): void {
    while (this.#first.length > 0 && this.#first[this.#first.length - 1] >= index) {
      this.#first.pop()
      this.#term.pop()
    }
  }

  /** Removes all terms up to `prevIndex`, which may be the whole log. */
  compact (prevIndex: number, lastIndex: number): void {
    if (prevIndex >= lastIndex) {
      this.clear()
      return
    }
    const keep = this.#runOf(prevIndex + 1)
    this.#first.splice(0, keep)
    this.#term.splice(0, keep)
    this.#first[0] = Math.max(this.#first[0], prevIndex + 1)
  }

  clear (): void {
    this.#first.length = 0
    this.#term.length = 0
  }

  /** Returns the highest index up to `index` whose term is at most `term`, or undefined if there is none. */
  lastAtMost (index: number, term: number): number | undefined {
    for (let run = this.#runOf(index); run >= 0; run--) {
      if (this.#term[run] <= term) return index
      index = this.#first[run] - 1
    }
    return undefined
  }

  #runOf (index: number): number {
    const last = this.#first.length - 1
    // Nearly all calls are about the last entries.
    if (last >= 0 && index >= this.#first[last]) return last
    return binarySearch(1, last, run => this.#first[run] <= index) - 1
  }
}

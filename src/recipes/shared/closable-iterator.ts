/**
 * An iterator that its reader can end at any time. A plain generator would react to `return()` only after the pending `next()` has
 * resolved.
 */
export class ClosableIterator<T> implements AsyncIterableIterator<T> {
  readonly #closed = new AbortController()
  readonly #generator: AsyncGenerator<T, void, undefined>

  /** @param follow - generates the items, until the signal that it gets aborts */
  constructor (follow: (closed: AbortSignal) => AsyncGenerator<T, void, undefined>) { this.#generator = follow(this.#closed.signal) }

  async next (): Promise<IteratorResult<T, void>> {
    try {
      return await this.#generator.next()
    } catch (error) {
      if (this.#closed.signal.aborted) return { done: true, value: undefined }
      throw error
    }
  }

  async return (): Promise<IteratorResult<T, void>> {
    this.#closed.abort()
    return await this.#generator.return()
  }

  [Symbol.asyncIterator] (): this { return this }
}

/** A first-in first-out queue. Its `shift` is fast for any length, while that of an array moves all other items. */
export class Fifo<T> {
  #items: Array<T | undefined> = []
  #head = 0

  get length (): number { return this.#items.length - this.#head }
  get first (): T | undefined { return this.#items[this.#head] }
  get last (): T | undefined { return this.length > 0 ? this.#items[this.#items.length - 1] : undefined }

  /** Returns the item that has `index` items before it. */
  at (index: number): T | undefined { return this.#items[this.#head + index] }

  push (item: T): void { this.#items.push(item) }

  shift (): T | undefined {
    if (this.#head === this.#items.length) return undefined
    const item = this.#items[this.#head]
    // A queue that is never empty would keep its last thousand items in memory.
    this.#items[this.#head++] = undefined
    if (this.#head > 1024 && this.#head * 2 > this.#items.length) {
      this.#items = this.#items.slice(this.#head)
      this.#head = 0
    } else if (this.#head === this.#items.length) {
      this.#items.length = 0
      this.#head = 0
    }
    return item
  }

  /** Removes and returns the last item. */
  pop (): T | undefined { return this.length > 1 ? this.#items.pop() : this.shift() }

  /** Removes and returns the first item that matches. */
  remove (matches: (item: T) => boolean): T | undefined {
    for (let at = this.#head; at < this.#items.length; at++) {
      if (matches(this.#items[at] as T)) return at === this.#head ? this.shift() : this.#items.splice(at, 1)[0]
    }
    return undefined
  }

  * [Symbol.iterator] (): Iterator<T> { for (let i = this.#head; i < this.#items.length; i++) yield this.#items[i] as T }

  /** Removes and returns all items, in order. */
  drain (): T[] {
    const items = this.#head === 0 ? this.#items : this.#items.slice(this.#head)
    this.#items = []
    this.#head = 0
    return items as T[]
  }
}

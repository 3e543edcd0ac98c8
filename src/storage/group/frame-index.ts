/** One value of the log in the store: a packed block of entries, of which [first, first + count) are valid. */
export interface Frame {
  readonly first: number
  /** Number of valid entries. The block may have more: a later frame that starts inside this one replaces them. */
  readonly count: number
  /** Position of the frame's end, in bytes. Positions are only comparable, because the log does not begin at 0 after a compaction. */
  readonly end: number
  readonly checksum: number
}

const [FIRST, END, CHECKSUM, FIELDS] = [0, 1, 2, 3]

/**
 * The frames of a log, in order and without a gap. A frame takes 24 bytes here, and an object would take five times as much. That matters
 * because a write that comes alone has a frame of its own.
 */
export class FrameIndex {
  #numbers: number[] = []
  /** Index after the last entry of the last frame. */
  #next = 0

  get length (): number { return this.#numbers.length / FIELDS }
  get last (): Frame | undefined { return this.at(this.length - 1) }

  at (place: number): Frame | undefined {
    if (place < 0 || place >= this.length) return undefined
    const numbers = this.#numbers
    const at = place * FIELDS
    const first = numbers[at + FIRST]
    return { first, count: this.#indexAfter(place) - first, end: numbers[at + END], checksum: numbers[at + CHECKSUM] }
  }

  /** Adds a frame. The previous frame then ends where this one begins. */
  push ({ first, count, end, checksum }: Frame): void {
    this.#numbers.push(first, end, checksum)
    this.#next = first + count
  }

  /** Returns the place of the frame that has `index`, or of the first frame after it. */
  placeOf (index: number): number {
    let low = 0
    let high = this.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#indexAfter(middle) <= index) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Removes the frames before `place`, and returns them. */
  removeBefore (place: number): Frame[] {
    const removed = this.#between(0, place)
    this.#numbers = this.#numbers.slice(place * FIELDS)
    return removed
  }

  /** Removes the frames from `place` on, and returns them. */
  removeFrom (place: number): Frame[] {
    const removed = this.#between(place, this.length)
    this.#next = removed.at(0)?.first ?? this.#next
    this.#numbers.length = place * FIELDS
    return removed
  }

  #indexAfter (place: number): number { return place + 1 < this.length ? this.#numbers[(place + 1) * FIELDS + FIRST] : this.#next }

  #between (from: number, to: number): Frame[] { return Array.from({ length: to - from }, (_, i) => this.at(from + i) as Frame) }
}

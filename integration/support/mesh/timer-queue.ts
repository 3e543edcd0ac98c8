/** A timer of the test clock, with the methods of Node's `Timeout`. */
export class TestTimer {
  /** Test time at which the timer is due, in ms. */
  at = 0
  /** Orders timers that are due at the same time. It changes with each start, and is 0 while the timer does not run. */
  serial = 0
  /** Position in the heap, or -1. */
  index = -1
  #hasRef = true

  constructor (private readonly queue: TimerQueue, readonly ms: number, readonly repeats: boolean, readonly run: () => void) {}

  refresh (): this { this.queue.start(this); return this }
  close (): this { this.queue.cancel(this); return this }
  ref (): this { this.#hasRef = true; return this }
  unref (): this { this.#hasRef = false; return this }
  hasRef (): boolean { return this.#hasRef }
  [Symbol.dispose] (): void { this.close() }
}

/** A timer of at most this many ms is part of some work, and not a wait. libp2p hands on buffered data with `setTimeout(…, 0)`. */
const BRIEF_MS = 20

/** The running timers, in a binary heap with the next one first. */
export class TimerQueue {
  readonly #heap: TestTimer[] = []
  #serial = 0
  #brief = 0

  constructor (private readonly now: () => number) {}

  get size (): number { return this.#heap.length }
  /** Time at which the next timer is due. Infinite if there is none. */
  get nextAt (): number { return this.#heap[0]?.at ?? Infinity }
  get hasBriefTimer (): boolean { return this.#brief > 0 }

  start (timer: TestTimer): void {
    this.cancel(timer)
    timer.at = this.now() + timer.ms
    timer.serial = ++this.#serial
    if (timer.ms <= BRIEF_MS) this.#brief++
    this.#settle(timer, this.#heap.push(timer) - 1)
  }

  cancel (timer: TestTimer): void {
    timer.serial = 0
    this.#remove(timer)
  }

  /** Removes and returns the next timer, if it is due. */
  takeDue (): TestTimer | undefined {
    const next = this.#heap.at(0)
    if (next === undefined || next.at > this.now()) return undefined
    this.#remove(next)
    return next
  }

  #remove (timer: TestTimer): void {
    if (timer.index < 0) return
    if (timer.ms <= BRIEF_MS) this.#brief--
    const last = this.#heap.pop() as TestTimer
    if (last !== timer) this.#settle(last, timer.index)
    timer.index = -1
  }

  /** Puts a timer into the free position `index`, and moves it up or down to its place. */
  #settle (timer: TestTimer, index: number): void {
    const heap = this.#heap
    for (;;) {
      let other = (index - 1) >> 1
      if (index === 0 || !isBefore(timer, heap[other])) {
        other = 2 * index + 1
        if (other + 1 < heap.length && isBefore(heap[other + 1], heap[other])) other++
        if (other >= heap.length || !isBefore(heap[other], timer)) break
      }
      heap[index] = heap[other]
      heap[index].index = index
      heap[other] = timer
      index = other
    }
    heap[index] = timer
    timer.index = index
  }
}

function isBefore (a: TestTimer, b: TestTimer): boolean { return a.at < b.at || (a.at === b.at && a.serial < b.serial) }

import { syncBuiltinESMExports } from 'node:module'
import timers from 'node:timers'
import timerPromises from 'node:timers/promises'
import { whenIdle } from './idleness.js'
import { TestTimer, TimerQueue } from './timer-queue.js'

export const SECOND = 1_000
export const MINUTE = 60 * SECOND
export const HOUR = 60 * MINUTE
export const DAY = 24 * HOUR

const real = { setInterval, clearTimeout, now: performance.now.bind(performance) }

/** Returns the real time in ms, from an arbitrary origin. */
export const realNow = real.now

export interface ClockOptions {
  /**
   * Number of real ms of work that take one ms of test time. With 20, each of 20 busy nodes seems to have a core of its own.
   *
   * @default Infinity: work takes no test time, so the load of the machine causes no timeouts
   */
  readonly dilation?: number
}

/**
 * Replaces the clocks and timers of the whole process. Whenever nothing is under way, test time moves on to the next timer.
 *
 * Create it once, before raftmesh is imported, in a process of its own. That process ends only by `process.exit`, because every timer
 * keeps it alive.
 */
export class TestClock {
  readonly #timers = new TimerQueue(() => this.now())
  readonly #dilation: number
  #skipped = 0
  #wallSteps = 0
  /** Least time by which the clock moves on, in ms, and the time until which it does so. */
  #stride = { ms: 0, until: 0 }

  constructor ({ dilation = Infinity }: ClockOptions = {}) {
    this.#dilation = dilation
    this.#skipped = real.now() - this.now()
    this.#replaceClocks()
    this.#replaceTimers()
    syncBuiltinESMExports()
    whenIdle(() => this.#moveOn())
    if (dilation !== Infinity) real.setInterval(() => { this.#fireDue() }, 1).unref()
  }

  /** Number of running timers in the process. */
  get timerCount (): number { return this.#timers.size }

  /** Returns the test time in ms, as `performance.now` does. */
  now (): number { return this.#dilation === Infinity ? this.#skipped : this.#skipped + real.now() / this.#dilation }

  /** Resolves after `ms` of test time. Every timer fires on time. */
  async sleep (ms: number): Promise<void> { await new Promise(resolve => { setTimeout(resolve, ms) }) }

  /**
   * Lets `ms` pass in steps of at least `stepMs`. A timer with a shorter period fires only once in each step, which saves its cost. To the
   * nodes, each step is a pause of all machines. Work that needs no timer ends before the next step, so its requests do not time out.
   * Only one call may run at a time.
   */
  async skip (ms: number, stepMs: number): Promise<void> {
    this.#stride = { ms: stepMs, until: this.now() + ms }
    await this.sleep(ms)
  }

  /** Sets the wall clock of all nodes ahead, or back. Timers and `performance.now` do not notice, as after a suspension on Linux. */
  stepWall (ms: number): void { this.#wallSteps += ms }

  /** Checks a condition ten times a second. Returns false if it does not hold within `limitMs`. */
  async until (condition: () => boolean | Promise<boolean>, limitMs: number): Promise<boolean> {
    for (const end = this.now() + limitMs; !await condition(); await this.sleep(100)) if (this.now() >= end) return false
    return true
  }

  #moveOn (): boolean {
    const { nextAt, hasBriefTimer } = this.#timers
    if (nextAt === Infinity) return false
    const now = this.now()
    const stepEnd = hasBriefTimer ? now : Math.min(now + this.#stride.ms, this.#stride.until)
    const target = Math.max(now, nextAt, stepEnd)
    // Assigned, because a sum may be rounded to just before the timer.
    this.#skipped = this.#dilation === Infinity ? target : this.#skipped + target - now
    this.#fireDue()
    return true
  }

  #fireDue (): void {
    // Each in a callback of its own, so that promise reactions run in between, as they do between Node's timers.
    for (let timer = this.#timers.takeDue(); timer !== undefined; timer = this.#timers.takeDue()) setImmediate(fire, timer, timer.serial)
  }

  #replaceClocks (): void {
    const origin = Date.now() - this.now()
    const wall = (): number => Math.floor(origin + this.#wallSteps + this.now())
    performance.now = () => this.now()
    Date.now = wall
    globalThis.Date = new Proxy(Date, { construct: (target, args, derived) => Reflect.construct(target, args.length === 0 ? [wall()] : args, derived) as Date })
  }

  #replaceTimers (): void {
    const starter = (repeats: boolean) => (run: (...args: unknown[]) => void, ms = 1, ...args: unknown[]): TestTimer =>
      // Node, too, waits for 1 ms if the time is out of range.
      new TestTimer(this.#timers, ms >= 1 && ms < 2 ** 31 ? Math.trunc(ms) : 1, repeats, args.length === 0 ? run : () => { run(...args) }).refresh()
    const clear = (timer?: TestTimer | NodeJS.Timeout): void => {
      if (timer instanceof TestTimer) timer.close()
      else real.clearTimeout(timer)
    }
    for (const owner of [globalThis, timers]) {
      Object.assign(owner, { setTimeout: starter(false), setInterval: starter(true), clearTimeout: clear, clearInterval: clear })
    }
    Object.assign(timerPromises, { setTimeout: pause })
    AbortSignal.timeout = ms => {
      const controller = new AbortController()
      setTimeout(() => { controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')) }, ms)
      return controller.signal
    }
  }
}

function fire (timer: TestTimer, serial: number): void {
  if (timer.serial !== serial) return
  if (timer.repeats) timer.refresh()
  timer.run()
}

/** Replaces `setTimeout` of `node:timers/promises`. */
async function pause<T> (ms?: number, value?: T, { signal }: { signal?: AbortSignal } = {}): Promise<T | undefined> {
  signal?.throwIfAborted()
  return await new Promise((resolve, reject) => {
    const onAbort = (): void => {
      clearTimeout(timer)
      reject(signal?.reason)
    }
    const timer = setTimeout(() => {
      signal?.removeEventListener('abort', onAbort)
      resolve(value)
    }, ms)
    signal?.addEventListener('abort', onAbort, { once: true })
  })
}

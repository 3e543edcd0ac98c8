import type { Clock, Timer } from '../../../src/base/async/clock.js'

/** The clock of one process, which can be paused as by SIGSTOP or a long garbage collection. Time continues, but no timer fires. */
export class ProcessClock implements Clock {
  private stopped = false
  private waiting: Array<() => void> = []

  constructor (private readonly clock: Clock) {}

  now (): number { return this.clock.now() }
  wall (): number { return this.clock.wall() }

  setTimer (ms: number, fire: () => void): Timer { return this.timer(due => this.clock.setTimer(ms, due), fire) }
  setImmediate (fire: () => void): Timer { return this.timer(due => this.clock.setImmediate(due), fire) }

  /** Resolves when the process runs. Messages from outside wait for it. */
  async awake (): Promise<void> {
    if (this.behind) await new Promise<void>(resolve => { this.waiting.push(resolve) })
  }

  pause (): void { this.stopped = true }

  /** Continues the process. Overdue timers fire one after the other, in their order, so work may run before the timer that should stop it. */
  resume (): void {
    this.stopped = false
    this.next()
  }

  /** Stops the process for good. */
  kill (): void {
    this.stopped = true
    this.resume = () => { throw new Error('the process is dead') }
  }

  private next (): void {
    if (this.stopped) return
    this.waiting.shift()?.()
    if (this.waiting.length > 0) this.clock.setTimer(0, () => { this.next() })
  }

  private get behind (): boolean { return this.stopped || this.waiting.length > 0 }

  private timer (set: (due: () => void) => Timer, fire: () => void): Timer {
    let cancelled = false
    const run = (): void => { if (!cancelled) fire() }
    const timer = set(() => { if (this.behind) this.waiting.push(run); else run() })
    return { cancel: () => { cancelled = true; timer.cancel() } }
  }
}

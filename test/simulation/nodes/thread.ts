import { Fifo } from '../../../src/base/async/fifo.js'
import type { Scheduler } from '../scheduler.js'

/**
 * The thread of a process whose work takes time. The process's clock advances during an event, so code that yields after some ms does so
 * here too. Other events wait in order until the work is done.
 */
export class Thread {
  private readonly waiting = new Fifo<() => void>()
  private busyUntil = 0
  private counted: number
  private isInEvent = false

  /** `work` returns the time in ms that all work of the process has taken so far. */
  constructor (private readonly scheduler: Scheduler, private readonly work: () => number) { this.counted = work() }

  /** The time that the current event has taken so far, in ms. 0 during the events of other processes. */
  get spent (): number { return this.isInEvent ? this.uncounted : 0 }

  private get uncounted (): number { return Math.max(0, this.work() - this.counted) }

  run (event: () => void): void {
    this.waiting.push(event)
    if (this.waiting.length === 1) this.runNext()
  }

  /** Call it after each step of the scheduler, when the promise reactions have run. */
  endEvent (): void {
    this.busyUntil = Math.max(this.busyUntil, this.scheduler.now) + this.uncounted
    this.counted = this.work()
    this.isInEvent = false
  }

  private runNext (): void {
    const wait = this.busyUntil - this.scheduler.now
    const event = wait > 0 ? undefined : this.waiting.shift()
    if (this.waiting.length > 0) this.scheduler.after(Math.max(0, wait), () => { this.runNext() })
    if (event === undefined) return
    this.isInEvent = true
    event()
  }
}

import type { Clock, Timer } from '../../../src/base/async/clock.js'
import type { Cpu } from './cpu.js'
import type { Thread } from './thread.js'
import type { Scheduler } from '../scheduler.js'

const GRAIN_MS = 0.001
const EPOCH = 1_800_000_000_000

export const wallTime = (simulatedMs: number, offset: number): number => Math.floor(EPOCH + simulatedMs + offset)

/**
 * One run of a process, from start to crash. All events from outside, such as timers, frames and completed writes, pass through `deliver`.
 * So a paused process misses no events, and a dead one gets none.
 */
export class Life {
  alive = true
  readonly clock: LifeClock
  /** The processor of an overloaded machine. Events wait for their turn on it. */
  cpu: Cpu | undefined
  /** Makes the process's own work take time. Without it, an event takes none. */
  thread: Thread | undefined
  private pausedSince: number | undefined
  private held: Array<() => void> = []
  private readonly mourners = new Set<() => void>()

  constructor (private readonly scheduler: Scheduler, rate: number, private readonly wallOffset: () => number) {
    this.clock = new LifeClock(scheduler, this, rate, () => this.wallOffset())
  }

  get paused (): boolean { return this.pausedSince !== undefined }

  /** The time that the current event has taken so far, in ms. */
  get spent (): number { return this.thread?.spent ?? 0 }

  deliver (run: () => void): void {
    if (!this.alive) return
    const wait = this.cpu?.waitFor(this.scheduler.now) ?? 0
    if (wait > 0) this.scheduler.after(wait, () => { this.serve(run) })
    else this.serve(run)
  }

  /** Calls `run` after a number of simulated ms, if the process is still alive. */
  after (ms: number, run: () => void): void {
    this.scheduler.after(this.spent + ms, () => { this.deliver(run) })
  }

  async sleep (ms: number): Promise<void> {
    await new Promise<void>(resolve => { this.after(ms, resolve) })
  }

  private serve (run: () => void): void {
    if (!this.alive) return
    if (this.pausedSince !== undefined) this.held.push(run)
    else if (this.thread !== undefined) this.thread.run(() => { if (this.alive) run() })
    else run()
  }

  pause (): void { this.pausedSince ??= this.scheduler.now }

  /** Ends a pause. If `stoodStill` is true, its clock did not run either, as in a suspended virtual machine. */
  resume (stoodStill: boolean): void {
    if (this.pausedSince === undefined) return
    if (stoodStill) this.clock.lose(this.scheduler.now - this.pausedSince)
    this.pausedSince = undefined
    const held = this.held
    this.held = []
    // Deliver each event separately, like events from a socket. Otherwise all of them would run before anything that the first one starts.
    for (const run of held) this.after(0, run)
  }

  die (): void {
    this.alive = false
    this.held = []
    for (const mourner of [...this.mourners]) mourner()
    this.mourners.clear()
  }

  /** Calls `mourner` when the process dies. Returns a function that cancels this. */
  onDeath (mourner: () => void): () => void {
    this.mourners.add(mourner)
    return () => { this.mourners.delete(mourner) }
  }
}

/** A clock with its own speed. */
export class LifeClock implements Clock {
  private lost = 0
  private readonly origin: number

  constructor (private readonly scheduler: Scheduler, private readonly life: Life, private readonly rate: number, private readonly wallOffset: () => number) {
    this.origin = scheduler.now
  }

  now (): number { return 1_000 + (this.scheduler.now + this.life.spent - this.origin - this.lost) * this.rate }

  wall (): number { return wallTime(this.scheduler.now, this.wallOffset()) }

  get stoodStill (): boolean { return this.lost > 0 }

  lose (ms: number): void { this.lost += ms }

  setTimer (ms: number, fire: () => void): Timer {
    let cancelled = false
    const due = this.now() + Math.max(0, ms)
    const wait = (): void => {
      // Add a tiny delay. Because of rounding, a timer could otherwise end slightly early and be started again forever at the same moment.
      this.life.after(Math.max(0, due - this.now()) / this.rate + GRAIN_MS, () => {
        if (cancelled) return
        // The clock stood still during a pause. A timer must never fire early.
        if (due > this.now()) wait()
        else fire()
      })
    }
    wait()
    return { cancel: () => { cancelled = true } }
  }

  setImmediate (fire: () => void): Timer {
    let cancelled = false
    this.life.after(0, () => { if (!cancelled) fire() })
    return { cancel: () => { cancelled = true } }
  }
}

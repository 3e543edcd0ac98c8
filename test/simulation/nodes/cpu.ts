/**
 * The processor of an overloaded machine, shared by all its processes. Each event takes some time and waits for the events before it. So
 * all timers, messages and disk operations of a process are late.
 */
export class Cpu {
  private busyUntil = 0
  private cost: (() => number) | undefined

  /** Sets the load. `cost` returns the time that one event takes, in ms. Undefined ends the overload after the waiting events. */
  load (cost: (() => number) | undefined): void { this.cost = cost }

  /** Returns whether events are late: during the overload, and afterwards until those that have piled up are done. */
  isOverloaded (now: number): boolean { return this.cost !== undefined || this.busyUntil > now }

  /** Returns the delay, in ms, of an event that arrives at `now`. Events keep their order, also after the overload. */
  waitFor (now: number): number {
    this.busyUntil = Math.max(now, this.busyUntil) + (this.cost?.() ?? 0)
    return this.busyUntil - now
  }
}

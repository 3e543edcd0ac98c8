/** Longest time after an overload for which its backlog is an excuse, in ms. The product's own events, such as retries, make it longer. */
export const MAX_BACKLOG_MS = 30_000

/**
 * The processor of an overloaded machine, shared by all its processes. Each event takes some time and waits for the events before it. So
 * all timers, messages and disk operations of a process are late.
 */
export class Cpu {
  private busyUntil = 0
  private excusedUntil = Infinity

  /** `cost` returns the time that one event takes, in ms. */
  constructor (private cost: (() => number) | undefined) {}

  /** Ends the overload after the waiting events. */
  rest (now: number): void {
    this.cost = undefined
    this.excusedUntil = Math.min(this.excusedUntil, this.busyUntil, now + MAX_BACKLOG_MS)
  }

  /** Returns whether late events are excused: during the overload, and then for its backlog, up to {@link MAX_BACKLOG_MS}. */
  isOverloaded (now: number): boolean { return now < this.excusedUntil }

  /** Returns the delay, in ms, of an event that arrives at `now`. Events keep their order, also after the overload. */
  waitFor (now: number): number {
    this.busyUntil = Math.max(now, this.busyUntil) + (this.cost?.() ?? 0)
    return this.busyUntil - now
  }
}

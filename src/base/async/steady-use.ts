import type { Clock } from './clock.js'

/** A namespace is steady after so many uses, each at least this long after the one before, in ms. */
const STEADY = { uses: 3, apartMs: 1_000 }
/** A namespace is forgotten between one and two of these periods after its last use, in ms. So a job of every minute keeps it steady. */
export const PERIOD_MS = 90_000

interface Streak { uses: number, countedAt: number }

/**
 * Knows which namespaces are used again and again. When hundreds of others get work at once, an equal share would be too small for them,
 * and each step of a call would wait for all the others. So they have queues of their own. This decides only an order.
 */
export class SteadyUse {
  #streaks = new Map<string, Streak>()
  /** The streaks of the period before. */
  #earlier = new Map<string, Streak>()
  #periodEndsAt = -Infinity

  constructor (private readonly clock: Pick<Clock, 'now'>) {}

  has (namespace: string): boolean { return (this.#streakOf(namespace)?.uses ?? 0) >= STEADY.uses }

  /** Call it when a namespace has served a read or applied a new command. */
  note (namespace: string): void {
    const now = this.clock.now()
    if (now >= this.#periodEndsAt) this.#beginPeriod(now)
    const streak = this.#streakOf(namespace) ?? { uses: 0, countedAt: -Infinity }
    if (now - streak.countedAt < STEADY.apartMs) return
    streak.uses++
    streak.countedAt = now
    this.#streaks.set(namespace, streak)
  }

  #streakOf (namespace: string): Streak | undefined { return this.#streaks.get(namespace) ?? this.#earlier.get(namespace) }

  #beginPeriod (now: number): void {
    this.#earlier = now < this.#periodEndsAt + PERIOD_MS ? this.#streaks : new Map<string, Streak>()
    this.#streaks = new Map()
    this.#periodEndsAt = now + PERIOD_MS
  }
}

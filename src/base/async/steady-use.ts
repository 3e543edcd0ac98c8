import type { Clock } from './clock.js'

/** A namespace is steady after so many uses, each at least this long after the one before, in ms. */
const STEADY = { uses: 3, apartMs: 1_000 }
/** A namespace is forgotten between one and two of these periods after its last use, in ms. So a job of every minute keeps it steady. */
export const PERIOD_MS = 90_000

/** Number of namespaces that are senior at a time. More than this in use at once are a crowd. */
export const SENIORS = 16

/** The first namespaces that are steady while there is no crowd become senior, for as long as they stay steady. */
export type Standing = 'senior' | 'steady' | 'new'

interface Streak { readonly uses: number, readonly countedAt: number }

/**
 * Knows which namespaces are used again and again. When hundreds of others get work at once, an equal share would be too small for them,
 * and each step of a call would wait for all the others. So each {@link Standing} has queues of its own. This decides only an order.
 */
export class SteadyUse {
  #streaks = new Map<string, Streak>()
  /** The streaks of the period before. */
  #earlier = new Map<string, Streak>()
  #periodEndsAt = -Infinity
  readonly #seniors = new Set<string>()
  /** The times of the last counted uses of any namespace, enough to see a crowd. */
  readonly #lastCounts: number[] = []
  #crowdedAt = -Infinity

  constructor (private readonly clock: Pick<Clock, 'now'>) {}

  standingOf (namespace: string): Standing {
    if (this.#seniors.has(namespace)) return 'senior'
    return (this.#streakOf(namespace)?.uses ?? 0) >= STEADY.uses ? 'steady' : 'new'
  }

  /** Call it when a namespace has served a read or applied a new command. A lease makes it steady at once. */
  note (namespace: string, hasLeases = false): void {
    const now = this.clock.now()
    if (now >= this.#periodEndsAt) this.#beginPeriod(now)
    const before = this.#streakOf(namespace)
    const isEarly = hasLeases && (before?.uses ?? 0) < STEADY.uses
    if (before !== undefined && !isEarly && now - before.countedAt < STEADY.apartMs) return
    const uses = isEarly ? STEADY.uses : (before?.uses ?? 0) + 1
    this.#streaks.set(namespace, { uses, countedAt: now })
    if (this.#lastCounts.push(now) > SENIORS && now - (this.#lastCounts.shift() as number) < STEADY.apartMs) this.#crowdedAt = now
    // Since the use before, or the first ones of a crowd that comes again and again would pass as calm.
    const isCalm = this.#crowdedAt < (before?.countedAt ?? now)
    if (uses >= STEADY.uses && isCalm && this.#seniors.size < SENIORS) this.#seniors.add(namespace)
  }

  #streakOf (namespace: string): Streak | undefined { return this.#streaks.get(namespace) ?? this.#earlier.get(namespace) }

  #beginPeriod (now: number): void {
    this.#earlier = now < this.#periodEndsAt + PERIOD_MS ? this.#streaks : new Map<string, Streak>()
    this.#streaks = new Map()
    this.#periodEndsAt = now + PERIOD_MS
    for (const namespace of this.#seniors) if (!this.#earlier.has(namespace)) this.#seniors.delete(namespace)
  }
}

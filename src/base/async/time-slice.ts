import { nextTurn } from './clock.js'
import type { Clock } from './clock.js'

/**
 * Spreads long synchronous work over several turns of the event loop, so that other work goes on between them. All callers share one limit,
 * because hundreds of them can begin in the same turn.
 */
export class TimeSlice {
  /** Undefined until the first caller of this turn. */
  #endsAt: number | undefined

  /** `ms`: time in each turn that all callers may use together. */
  constructor (private readonly clock: Pick<Clock, 'now' | 'setImmediate'>, private readonly ms: number) {}

  /** Whether the time for this turn is used up. The caller must then wait for {@link next}, and ask again. */
  get isOver (): boolean {
    const now = this.clock.now()
    if (this.#endsAt === undefined) {
      this.#endsAt = now + this.ms
      this.clock.setImmediate(() => { this.#endsAt = undefined })
    }
    return now > this.#endsAt
  }

  /** Resolves in the next turn. */
  async next (): Promise<void> { await nextTurn(this.clock) }
}

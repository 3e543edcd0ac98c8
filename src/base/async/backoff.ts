import { pause } from './signals.js'
import type { Clock } from './clock.js'

export interface BackoffLimits { readonly minMs: number, readonly maxMs: number }

/**
 * Returns the pause before the next try, in ms: `minMs` after the first failure, doubled for each one after that, at most `maxMs`.
 *
 * `random` shortens it by up to half. Use it wherever many nodes may fail at the same moment, because they would all try again together.
 */
export function backoffMs (earlierFailures: number, { minMs, maxMs }: BackoffLimits, random: () => number = () => 1): number {
  return Math.min(maxMs, minMs * 2 ** Math.min(earlierFailures, 30)) * (0.5 + random() / 2)
}

/** Counts failures, and returns the pause after each; see {@link backoffMs}. */
export class Backoff {
  #failures = 0

  constructor (private readonly limits: BackoffLimits, private readonly random: () => number) {}

  next (): number { return backoffMs(this.#failures++, this.limits, this.random) }

  reset (): void { this.#failures = 0 }
}

export interface RetryPolicy {
  readonly clock: Clock
  readonly random: () => number
  readonly backoff: BackoffLimits
  /** Ends a pause, with the signal's reason. */
  readonly signal?: AbortSignal | undefined
  /** Called with the error of each attempt. It throws if another attempt is not safe or cannot help. */
  readonly check: (error: unknown) => void
  /** Returns whether the next attempt needs no pause. Default: it does. */
  readonly skipsPause?: (earlierFailures: number) => boolean
  /** No attempt is repeated at the time `at` (monotonic, ms) or later. The call then rejects with `error`. Default: no limit. */
  readonly deadline?: { readonly at: number, readonly error: () => Error }
}

/** Repeats `attempt` until it succeeds, with a back-off between the attempts. */
export async function retry<T> (attempt: () => Promise<T>, policy: RetryPolicy): Promise<T> {
  const { clock, random, backoff, signal, check, skipsPause, deadline } = policy
  for (let failures = 0; ; failures++) {
    try {
      return await attempt()
    } catch (error) {
      check(error)
    }
    const left = deadline === undefined ? Infinity : deadline.at - clock.now()
    if (left > 0 && skipsPause?.(failures) !== true) await pause(clock, Math.min(backoffMs(failures, backoff, random), left), signal)
    if (deadline !== undefined && clock.now() >= deadline.at) throw deadline.error()
  }
}

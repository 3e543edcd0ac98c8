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

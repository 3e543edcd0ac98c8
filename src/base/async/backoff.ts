import { RaftMeshError, withMessage } from '../../errors.js'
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

/** The attempts that have failed so far. */
export interface Failures {
  readonly count: number
  readonly last?: unknown
  /** The last error with an unknown outcome. If there is one, an attempt may have happened, or may still happen. */
  readonly doubt?: RaftMeshError | undefined
}

/** Returns the error with which a call ends after several tries. Adds the time of all, because the error of a try gives only its own. */
export function afterTries (error: unknown, tries: number, ms: number): unknown {
  if (tries === 1 || !(error instanceof RaftMeshError)) return error
  return withMessage(error, `${error.message} (${tries} tries took ${Math.round(ms)} ms in all)`)
}

export interface RetryPolicy {
  readonly clock: Clock
  /** Without it, all pauses have their full length. */
  readonly random?: () => number
  readonly backoff: BackoffLimits
  /** Ends a pause, with `abortError` or else the signal's reason. */
  readonly signal?: AbortSignal | undefined
  readonly abortError?: (failures: Failures) => unknown
  /** Called with the error of each attempt. It throws if another attempt is not safe or cannot help. */
  readonly check: (error: unknown, failures: Failures) => void
  /** Returns whether the next attempt needs no pause. Default: it does. */
  readonly skipsPause?: (earlierFailures: number) => boolean
  /** No attempt is repeated at the time `at` (monotonic, ms) or later. The call then rejects with `error`. Default: no limit. */
  readonly deadline?: { readonly at: number, readonly error: (failures: Failures) => unknown }
}

/** Repeats `attempt` until it succeeds, with a back-off between the attempts. */
export async function retry<T> (attempt: (earlier: Failures) => Promise<T>, policy: RetryPolicy): Promise<T> {
  const { clock, random, backoff, signal, abortError, check, skipsPause, deadline } = policy
  for (let failures: Failures = { count: 0 }; ;) {
    const { count, doubt } = failures
    try {
      return await attempt(failures)
    } catch (error) {
      failures = { count: count + 1, last: error, doubt: error instanceof RaftMeshError && error.outcome === 'unknown' ? error : doubt }
      check(error, failures)
    }
    const left = deadline === undefined ? Infinity : deadline.at - clock.now()
    try {
      if (left > 0 && skipsPause?.(count) !== true) await pause(clock, Math.min(backoffMs(count, backoff, random), left), signal)
    } catch (reason) {
      throw abortError?.(failures) ?? reason
    }
    if (deadline !== undefined && clock.now() >= deadline.at) throw deadline.error(failures)
  }
}

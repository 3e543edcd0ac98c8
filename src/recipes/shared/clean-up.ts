import { BusyError, messageOf } from '../../errors.js'
import { backoffMs } from '../../base/async/backoff.js'
import { pause } from '../../base/async/signals.js'
import { isTransient } from './waiting.js'
import type { RecipeContext } from './context.js'

const RETRY = { minMs: 100, maxMs: 1_000 }

export type CleanUpContext = Pick<RecipeContext, 'clock' | 'log' | 'signal'> & Partial<Pick<RecipeContext, 'random'>>

/** A request that frees something for others. It must be safe to execute it twice. If it names a lease, it must name its group too. */
export interface CleanUp {
  readonly what: string
  /** Time in ms after which a group with a leader frees it anyway. */
  readonly ttl: number
  readonly attempt: (signal: AbortSignal) => Promise<unknown>
  /** Asked before each attempt. Default: it is needed. */
  readonly isNeeded?: () => boolean
}

/** Returns whether a failed clean-up may succeed later: the group was not reached, or the caller has stopped waiting. */
export const isWorthRepeating = (error: unknown, caller?: AbortSignal): boolean => caller?.aborted === true || isTransient(error)

/**
 * Repeats a clean-up whose first attempt has failed, until the group has executed it or the handle closes. An outage may last longer than
 * the ttl, because a new leader counts the ttl anew. Never rejects, so callers need not wait. Its timers do not keep the process alive.
 */
export async function repeatCleanUp (context: CleanUpContext, { what, ttl, attempt, isNeeded }: CleanUp): Promise<void> {
  const { clock, random, log, signal } = context
  const startedAt = clock.now()
  for (let failures = 0; !signal.aborted; failures++) {
    try {
      await pause(clock, backoffMs(failures, RETRY, random), signal)
      if (isNeeded?.() !== false) await attempt(signal)
      return
    } catch (error) {
      // A busy group has a leader that counts, and more requests would only add to its load.
      if (isTransient(error) && !(error instanceof BusyError && clock.now() - startedAt >= ttl)) continue
      log('%s is not repeated any more: %s', what, messageOf(error))
      return
    }
  }
}

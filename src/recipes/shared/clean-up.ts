import { messageOf } from '../../errors.js'
import { backoffMs } from '../../base/async/backoff.js'
import { LinkedSignal, pause } from '../../base/async/signals.js'
import { isTransient } from './waiting.js'
import type { RecipeContext } from './context.js'

const RETRY = { minMs: 100, maxMs: 1_000 }

export type CleanUpContext = Pick<RecipeContext, 'clock' | 'log' | 'signal' | 'clusterId'> & Partial<Pick<RecipeContext, 'random'>>

/** A request that frees something for others. It must be safe to execute it twice. */
export interface CleanUp {
  readonly what: string
  /** Time in ms after which the group frees it anyway. */
  readonly ttl: number
  readonly attempt: (signal: AbortSignal) => Promise<unknown>
  /** Asked before each attempt. Default: it is needed. */
  readonly isNeeded?: () => boolean
}

/** Returns whether a failed clean-up may succeed later: the group was not reached, or the caller has stopped waiting. */
export const isWorthRepeating = (error: unknown, caller?: AbortSignal): boolean => caller?.aborted === true || isTransient(error)

/**
 * Repeats a clean-up whose first attempt has failed, until it succeeds, its ttl has passed or the handle closes. Never rejects, so callers
 * need not wait for it. Its timers do not keep the process alive.
 */
export async function repeatCleanUp (context: CleanUpContext, { what, ttl, attempt, isNeeded }: CleanUp): Promise<void> {
  const { clock, random, log } = context
  if (context.signal.aborted) return
  using linked = new LinkedSignal([context.signal])
  linked.limit(clock, ttl, () => new Error('its ttl has passed'))
  let group = context.clusterId?.()
  for (let failures = 0; ; failures++) {
    try {
      await pause(clock, backoffMs(failures, RETRY, random), linked.signal)
      const present = context.clusterId?.()
      group ??= present
      // In another group, the same lease id may belong to another holder.
      if ((present !== undefined && present !== group) || isNeeded?.() === false) return
      await attempt(linked.signal)
      return
    } catch (error) {
      if (isTransient(error) && !linked.signal.aborted) continue
      log('%s is not repeated any more: %s', what, messageOf(error))
      return
    }
  }
}

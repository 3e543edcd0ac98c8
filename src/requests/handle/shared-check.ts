import type { Clock } from '../../base/async/clock.js'

/** How long a result is used again, in ms. */
const FRESH_MS = 200

/** Returns a function that calls `check`, unless an earlier call is under way or has just ended. Thousands of callers may ask at once. */
export function sharedCheck (clock: Clock, check: () => Promise<boolean>): () => Promise<boolean> {
  let latest: Promise<boolean>
  let freshUntil = -Infinity
  return () => {
    if (clock.now() < freshUntil) return latest
    freshUntil = Infinity
    return latest = check().finally(() => { freshUntil = clock.now() + FRESH_MS })
  }
}

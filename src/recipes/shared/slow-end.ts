import { whenAborted } from '../../base/async/signals.js'
import { logFailure } from '../../base/log.js'
import type { Timer } from '../../base/async/clock.js'
import type { Failure } from '../../base/log.js'
import type { RecipeContext } from './context.js'

/** Time in ms for which a worker waits for a handler to end before it warns. */
export const SLOW_END_MS = 30_000

/**
 * Warns `ms` after `signal` has aborted, unless the returned function is called first or `describe` returns undefined. A shutdown has
 * its own time limit and report, so there is no warning during one.
 */
export function warnOfSlowEnd (
  { clock, log, work }: RecipeContext, signal: AbortSignal, ms: number, describe: () => Omit<Failure, 'kind'> | undefined
): () => void {
  let timer: Timer | undefined
  const stopListening = whenAborted(signal, () => {
    timer = clock.setTimer(ms, () => {
      const failure = describe()
      if (failure !== undefined && work?.stopping.aborted !== true) logFailure(log, { kind: 'stuck', ...failure })
    })
  })
  return () => {
    stopListening()
    timer?.cancel()
  }
}

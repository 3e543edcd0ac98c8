import { MembershipError, messageOf, NamespaceDeletedError, StorePoisonedError } from '../../errors.js'
import { Backoff } from '../../base/async/backoff.js'
import { Repeater } from '../../base/async/repeater.js'
import { logFailure } from '../../base/log.js'
import { isTransient } from '../../base/failures.js'
import type { PoolPorts } from './ports.js'

const RETRY = { minMs: 100, maxMs: 5_000 }

/**
 * Returns a repeater for a task of a pool. The task resolves with the pause until its next run, and is tried again with back-off after an
 * error. `what` is the subject of the log's sentences.
 */
export function loop (
  { clock, random, log }: Pick<PoolPorts, 'clock' | 'random' | 'log'>, what: string, task: (signal: AbortSignal) => Promise<number>
): Repeater {
  const backoff = new Backoff(RETRY, random)
  return new Repeater(clock, async stopping => {
    try {
      const pause = await task(stopping.signal)
      backoff.reset()
      return pause
    } catch (error) {
      if (stopping.aborted) throw error
      // Elections and changes of members that get in each other's way are normal. A destroyed directory is about to end the pool.
      // The node itself reports the failure of its store, once.
      const isExpected = isTransient(error) ||
        [MembershipError, NamespaceDeletedError, StorePoisonedError].some(kind => error instanceof kind)
      if (isExpected) log('%s is tried again: %s', what, messageOf(error))
      else logFailure(log, { kind: 'group', source: what, message: 'a task of the pool has failed, and is tried again', error })
      return backoff.next()
    }
  }, error => { log.error('%s has failed: %e', what, error) })
}

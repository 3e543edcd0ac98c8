import { setTimeout as pause } from 'node:timers/promises'
import { systemClock } from '../../base/async/clock.js'
import { silentLog } from '../../base/log.js'
import { restNotice } from '../../base/name-rest.js'
import { Deletions } from '../../storage/index.js'
import type { RestOptions } from '../../base/name-rest.js'
import type { OrderedStore } from '../../storage/index.js'

const POLL_MS = 100

/**
 * Waits until a deleted name has rested, on a node that is not running.
 *
 * @throws UnavailableError if the rest is too long to wait for
 */
export async function waitOutStoredRest (store: OrderedStore, namespace: string, options: RestOptions): Promise<void> {
  const restMs = options.ignoresLeases === true ? 0 : await new Deletions(store, silentLog).restOf(namespace, Date.now())
  if (restMs === 0) return
  const notice = restNotice(namespace, restMs, 'run the command with --ignore-leases')
  options.onWait?.(notice)
  // The timers of the clock would not keep the process alive.
  for (const endsAt = systemClock.now() + restMs; systemClock.now() < endsAt;) await pause(POLL_MS, undefined, { signal: options.signal })
}

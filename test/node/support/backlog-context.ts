import type { Clock } from '../../../src/base/async/clock.js'
import type { BacklogContext } from '../../../src/requests/handle/backlog.js'

/** The context of an open handle with the default timeout. */
export function backlogContext (clock: Clock): BacklogContext {
  return { clock, namespace: '/raft/t', requestMs: 10_000, counters: { waitingCalls: 0, refusedCalls: 0 }, isClosed: () => false, whyUnserved: () => '' }
}

import { LeaderQueue } from '../../../src/requests/member/leader-queue.js'
import type { Clock } from '../../../src/base/async/clock.js'
import type { LeaderQueueInit, QueueGroup } from '../../../src/requests/member/leader-queue.js'

/** Returns the queue of a leader with the built-in KV, whose group has its turns at once. */
export function leaderQueue (clock: Clock, group: Partial<QueueGroup>, init: Partial<LeaderQueueInit> = {}): LeaderQueue {
  const inNextTurn = (proposer: () => void): void => { clock.setImmediate(proposer) }
  return new LeaderQueue({ namespace: '/raft/t', lastApplyLagMs: 0, majorityRoundTripMs: 0, inNextTurn, ...group } as QueueGroup, {
    clock,
    counters: { waitingCalls: 0, refusedCalls: 0 },
    maxBytes: Infinity,
    isLeading: () => true,
    kv: { stamp: ({ bytes }) => bytes },
    ...init
  })
}

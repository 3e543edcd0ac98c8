import { Registry } from 'prom-client'
import { addWorkMetrics } from '../../../src/addons/gateway/work-metrics.js'
import { QueueActivity } from '../../../src/kv/leader/queue-activity.js'
import { INTERNALS } from '../../../src/member/context/internals.js'
import type { Cluster } from '../../../src/index.js'
import type { WorkReading } from '../../../src/kv/leader/work-reading.js'

const { outcomes, waiting, handling } = new QueueActivity()

/** A queue, a cron job and a lock that are well. */
export const someWork: WorkReading = {
  queues: [{ name: 'q', items: { ready: 1, delayed: 0, taken: 1, dead: 0 }, isPaused: false, heldKeys: 0, oldestReadyMs: 5, oldestTakenMs: 5, unattendedMs: 0, outcomes, waiting, handling }],
  jobs: [{ name: 'j', workers: 1, overdueMs: 0, oldestRunMs: 0, expiries: 0, outcomes: { done: 1, failed: 0, lost: 0 }, lastRunMs: 5 }],
  locks: [{ name: 'l', heldMs: 70_000 }]
}

/** Returns the metrics of this work in the namespace `/raft/a`. */
export async function workMetrics (work: WorkReading): Promise<string> {
  const registry = new Registry()
  await addWorkMetrics(registry, [{ namespace: '/raft/a', [INTERNALS]: { readWork: async () => work } } as object as Cluster])
  return await registry.metrics()
}

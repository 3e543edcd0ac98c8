import type { PoolReading } from '../../../src/addons/gateway/pool-metrics.js'

/** A pool that has lost one of its two nodes. */
export const poolReading: PoolReading = {
  pool: '/raft/tenants',
  status: {
    name: '/raft/tenants',
    replicas: 3,
    nodes: [{ peer: 'a', state: 'up', draining: false, copies: 2 }, { peer: 'b', state: 'lost', draining: false, copies: 2 }],
    namespaces: 2,
    lacking: [],
    lackingCount: 2,
    moves: [],
    moveCount: 0,
    alarms: [],
    ageMs: 2_500
  }
}

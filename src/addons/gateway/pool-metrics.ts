import { Gauge } from 'prom-client'
import { raceSignal } from 'race-signal'
import { timeLimit } from '../../base/async/signals.js'
import type { DatedStatus, ServedPools } from './served-pools.js'
import type { Clock } from '../../base/async/clock.js'
import type { PoolNode } from '../../api/api.js'
import type { Registry } from 'prom-client'

/** The status of a pool. It is undefined if the directory has not answered. */
export interface PoolReading { readonly pool: string, readonly status: DatedStatus | undefined }

/** Longest wait for a directory, in ms. Prometheus gives up after 10 s, and would lose the other metrics of the node. */
const WAIT_MS = 3_000

const roomOf = ({ disk, draining }: PoolNode): number =>
  disk === undefined || draining ? 0 : Math.max(0, disk.freeBytes - disk.reserveBytes)

const gauges: ReadonlyArray<readonly [name: string, help: string, read: (status: DatedStatus) => number]> = [
  ['raft_pool_namespaces', 'Number of namespaces in the pool', status => status.namespaces],
  ['raft_pool_lacking', 'Number of namespaces that lack a copy', status => status.lackingCount],
  ['raft_pool_moves', 'Number of namespaces that are moving', status => status.moveCount],
  ['raft_pool_failed_copies', 'Number of copies that have failed on nodes that are up',
    status => status.nodes.reduce((sum, { failedCopies = 0 }) => sum + failedCopies, 0)],
  ['raft_pool_failed_nodes', 'Number of nodes whose store has failed',
    status => status.nodes.filter(node => node.failure !== undefined).length],
  ['raft_pool_short_nodes', 'Number of nodes that are below their reserve of disk space',
    status => status.nodes.filter(({ disk }) => disk !== undefined && disk.state !== 'ok').length],
  ['raft_pool_room_bytes', 'Free disk space above the reserves, on the nodes that are up and not draining',
    status => status.nodes.reduce((sum, node) => sum + roomOf(node), 0)],
  ['raft_pool_backups_behind', 'Number of namespaces whose backups are overdue or failing', status => status.backups?.behindCount ?? 0],
  ['raft_pool_alarms', 'Number of alarms of the pool', status => status.alarms.length],
  ['raft_pool_status_age_seconds', 'Age of the other metrics of the pool', status => status.ageMs / 1_000]
]

export async function readPools (pools: ServedPools, clock: Clock): Promise<PoolReading[]> {
  return await Promise.all(pools.all().map(async pool => {
    // The metric raft_pool_up reports a failure. A directory that is always too slow for a scrape has not failed.
    const status = await raceSignal(pools.status(pool), timeLimit(clock, WAIT_MS)).catch(() => pools.lastSlowStatus(pool, WAIT_MS))
    return { pool: pool.name, status }
  }))
}

/** Adds the metrics of pools to a registry. A node without pools has none of them. */
export function addPoolMetrics (registry: Registry, readings: readonly PoolReading[]): void {
  if (readings.length === 0) return
  const gauge = (name: string, help: string, ...labels: string[]): Gauge => {
    return new Gauge({ name, help, labelNames: ['pool', ...labels], registers: [registry] })
  }
  const up = gauge('raft_pool_up', '1 if this node can read the directory of the pool')
  for (const { pool, status } of readings) up.set({ pool }, status === undefined ? 0 : 1)
  const known = readings.flatMap(({ pool, status }) => status === undefined ? [] : [{ pool, status }])
  for (const [name, help, read] of gauges) {
    const metric = gauge(name, help)
    for (const { pool, status } of known) metric.set({ pool }, read(status))
  }
  const nodes = gauge('raft_pool_nodes', 'Number of nodes of the pool in each state', 'state')
  for (const { pool, status } of known) {
    for (const state of ['up', 'down', 'lost']) nodes.set({ pool, state }, status.nodes.filter(node => node.state === state).length)
  }
}

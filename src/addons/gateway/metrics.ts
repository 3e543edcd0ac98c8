import { setImmediate } from 'node:timers/promises'
import { Counter, Gauge, Registry } from 'prom-client'
import { LATENCY_BOUNDS } from '../../engine/loop/apply-latency.js'
import { raftMetrics } from '../../node/reports/metrics.js'
import { histogram } from './histogram.js'
import { addPoolMetrics } from './pool-metrics.js'
import { addWorkMetrics } from './work-metrics.js'
import type { PoolReading } from './pool-metrics.js'
import type { ServedNamespaces } from './served-namespaces.js'
import type { Cluster, ClusterStats, Raft } from '../../api/api.js'
import type { Metric } from 'prom-client'

/**
 * Number of namespaces that always have all metrics. Each is a time series, and a node can have thousands of namespaces. As many again have
 * them for each condition.
 */
const MOST = 100
/**
 * The metrics that the alert rules read. All namespaces have them, also those that are well: a rule compares a member with the others, and
 * with its past.
 */
const OF_ALL = new Set([
  'raft_has_leader', 'raft_is_leader', 'raft_optional', 'raft_voters', 'raft_fault_tolerance', 'raft_failed', 'raft_damaged',
  'raft_repairs_total', 'raft_other_groups', 'raft_term', 'raft_leadership_changes_total', 'raft_commit_index', 'raft_applied_index',
  'raft_quota_used_ratio', 'raft_cron_jobs_ahead', 'raft_backup_overdue', 'raft_backup_failing', 'raft_snapshot_failing',
  'raft_digest_failing'
])

/**
 * Returns a function that writes the metrics of a node in Prometheus' text format. They are the same that libp2p's metrics components get,
 * for the namespaces that the reader may see.
 */
export function prometheusMetrics (
  raft: Pick<Raft, 'stats'>, served: Pick<ServedNamespaces, 'all'>
): (isOpen: (namespace: string) => boolean, pools?: readonly PoolReading[]) => Promise<string> {
  return async (isOpen, pools = []) => {
    // A registry for each request: its readers may see different namespaces, and it keeps no time series of namespaces that are gone.
    const registry = new Registry()
    const open = served.all().filter(({ namespace }) => isOpen(namespace))
    const all = await statsOf(open)
    const found = all.slice(MOST).flatMap(stats => (stats.conditions ?? []).map(({ code }) => ({ code, stats })))
    const troubled = [...Map.groupBy(found, ({ code }) => code).values()].flatMap(same => same.slice(0, MOST).map(({ stats }) => stats))
    const stats = [...new Set([...all.slice(0, MOST), ...troubled])]
    const namespaces = (metric: string): readonly ClusterStats[] => OF_ALL.has(metric) ? all : stats
    for (const { name, label, help, isCounter, read } of raftMetrics({ node: () => raft.stats(), namespaces })) {
      const options = { name, help, labelNames: [label], registers: [registry] }
      const metric = isCounter ? new Counter(options) : new Gauge(options)
      for (const [key, value] of Object.entries(read())) metric.inc({ [label]: key }, value)
      if (all.length > MOST) await setImmediate()
    }
    registry.registerMetric(applyLatency(stats, 'raft_apply_latency_seconds', 1_000))
    registry.registerMetric(applyLatency(stats, 'raft_apply_latency', 1))
    const help = `Number of namespaces on this node. The first ${MOST} have all metrics, and more that need attention`
    new Gauge({ name: 'raft_namespaces', help, registers: [registry] }).set(open.length)
    addPoolMetrics(registry, pools)
    await addWorkMetrics(registry, open)
    return all.length > MOST ? await textInTurns(registry) : await registry.metrics()
  }
}

/** Returns the same as `registry.metrics()`, but lets the event loop run after each metric. */
async function textInTurns (registry: Registry): Promise<string> {
  const parts: string[] = []
  for (const { name } of registry.getMetricsAsArray()) {
    await setImmediate()
    parts.push(await registry.getSingleMetricAsString(name))
  }
  return `${parts.join('\n\n')}\n`
}

/** Lets the event loop run in between, because the stats of thousands of namespaces would delay heartbeats. */
async function statsOf (clusters: readonly Cluster[]): Promise<ClusterStats[]> {
  const all: ClusterStats[] = []
  for (const cluster of clusters) {
    if (all.length > 0 && all.length % MOST === 0) await setImmediate()
    all.push(cluster.stats())
  }
  return all
}

/**
 * Returns the latencies of writes as a histogram.
 *
 * @param unit - unit of the values in ms. Prometheus prefers seconds, and other Raft systems use ms
 */
function applyLatency (namespaces: readonly ClusterStats[], name: string, unit: number): Metric {
  const series = namespaces.map(({ namespace, applyLatency: { counts, sum } }) => ({ labels: { namespace }, counts, sum }))
  const help = `How long writes took until they were applied, in ${unit === 1 ? 'ms' : 'seconds'}, counted by the leader`
  return histogram(name, help, LATENCY_BOUNDS, unit, series)
}

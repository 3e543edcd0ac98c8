import { Counter, Gauge, Histogram, Registry } from 'prom-client'
import type { Cluster } from 'raftmesh'

/** Upper limits of the classes of `raft_apply_latency`, in ms. */
const LATENCIES = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000]

/** Creates the three metrics of a node. The first two are read from raftmesh when Prometheus asks. */
export function raftMetrics (cluster: Cluster): { registry: Registry, observeLatency: (ms: number) => void } {
  const registry = new Registry()
  const registers = [registry]
  new Counter({
    name: 'raft_leadership_changes',
    help: 'Number of times that this node got a new leader',
    registers,
    collect () {
      this.reset()
      this.inc(cluster.stats().leaderChanges)
    }
  })
  new Gauge({ name: 'raft_log_size_bytes', help: 'Size of the log on disk', registers, collect () { this.set(cluster.stats().logBytes) } })
  const latency = new Histogram({ name: 'raft_apply_latency', help: 'Duration of a mutation in ms', buckets: LATENCIES, registers })
  return { registry, observeLatency: ms => { latency.observe(ms) } }
}

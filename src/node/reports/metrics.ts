import { quotaShare } from '../../requests/protocol/health-conditions.js'
import type { ClusterStats, NodeStats } from '../../api/api.js'
import type { CounterGroup, Metrics } from '@libp2p/interface'

type Read = (stats: ClusterStats) => number | undefined

/** Returns undefined if this member does not know. */
function backupIs ({ backups }: ClusterStats, state: 'failing' | 'overdue'): number | undefined {
  return backups === undefined || backups.state === 'unknown' ? undefined : Number(backups.state === state)
}

/** Metrics of each namespace: the Prometheus name, what it means, and where the value comes from. */
const ofNamespace: Readonly<Record<string, readonly [help: string, read: Read]>> = {
  raft_has_leader: ['1 if this node knows a leader of the group, otherwise 0', ({ leader }) => leader === undefined ? 0 : 1],
  raft_optional: ['1 if the namespace or its pool is optional. Absent otherwise', ({ optional }) => optional === true ? 1 : undefined],
  raft_failed: ['1 if the group has stopped on this node after an error, otherwise 0', ({ state }) => state === 'failed' ? 1 : 0],
  raft_damaged: [
    '1 if the data of the group on this node is damaged, or if the members differ without a majority, otherwise 0',
    ({ damage, dispute }) => damage === undefined && dispute === undefined ? 0 : 1
  ],
  raft_compared_timestamp_seconds: [
    'When this member last compared its whole state with the others, in seconds since 1970. Absent if it never has',
    ({ comparedAt }) => comparedAt === undefined ? undefined : comparedAt / 1_000
  ],
  raft_repairs_total: ['Number of times that this node has set damaged data aside and joined again', stats => stats.repairs ?? 0],
  raft_is_leader: ['1 if this node leads the group, otherwise 0', ({ state }) => state === 'leader' ? 1 : 0],
  raft_voters: ['Number of members that vote', ({ configuration }) => configuration.voters.length],
  raft_fault_tolerance: [
    'Number of voters that may fail now. Negative: so many are missing for a majority', stats => stats.faultTolerance
  ],
  raft_other_groups: [
    'Number of other groups with the same namespace that this node knows. It should be 0', stats => stats.otherGroups.length
  ],
  raft_term: ['Number of the current term. It rises with every election', stats => stats.term],
  raft_commit_index: ['Last log entry that this node knows to be committed', stats => stats.commitIndex],
  raft_applied_index: ['Last log entry that this node has applied', stats => stats.appliedIndex],
  raft_apply_lag_seconds: ['How long the oldest committed entry has waited to be applied', stats => (stats.applyLagMs ?? 0) / 1_000],
  raft_waiting_calls: ['Number of calls that wait on this member because the group is overloaded', stats => stats.waitingCalls],
  raft_refused_calls_total: ['Number of calls that this member has refused because the group was overloaded', stats => stats.refusedCalls],
  raft_last_index: ['Last log entry that this node has', stats => stats.lastIndex],
  raft_log_size_bytes: ["Size of this node's log on disk", stats => stats.logBytes],
  raft_quota_bytes: ['Maximum size of the keys and values of the namespace', stats => stats.quota?.limits.bytes],
  raft_quota_keys: ['Maximum number of keys of the namespace', stats => stats.quota?.limits.keys],
  raft_usage_bytes: ['Size of the keys and values of a namespace that has a quota', stats => stats.quota?.usage?.bytes],
  raft_usage_keys: ['Number of keys of a namespace that has a quota', stats => stats.quota?.usage?.keys],
  raft_quota_used_ratio: ['Used share of the quota, for the limit that is nearest. 1 is full', stats => quotaShare(stats.quota)],
  raft_cron_jobs_ahead: ['Number of cron jobs that rest because a clock was ahead, on the leader', stats => stats.cronJobsAhead ?? 0],
  raft_backup_age_seconds: [
    'Age of the last good backup. It also grows while an unchanged namespace needs no new one',
    ({ backups }) => backups?.last === undefined ? undefined : backups.last.ageMs / 1_000
  ],
  raft_backup_overdue: ['1 if changes have had no backup for more than two periods, otherwise 0', stats => backupIs(stats, 'overdue')],
  raft_backup_failing: ['1 if backups fail or have a rival, and are not overdue, otherwise 0', stats => backupIs(stats, 'failing')],
  raft_elections_total: ['Number of times that this node stood for election', stats => stats.elections],
  raft_leadership_changes_total: ['Number of times that this node got a new leader', stats => stats.leaderChanges],
  // The name that other Raft systems use.
  raft_leadership_changes: ['The same as raft_leadership_changes_total', stats => stats.leaderChanges],
  raft_snapshot_failing: [
    "1 if the last snapshot of the program's state machine has failed, otherwise 0", stats => Number(stats.snapshotFailure !== undefined)
  ],
  raft_digest_failing: [
    "1 if the last digest of the program's state machine has failed, otherwise 0", stats => Number(stats.digestFailure !== undefined)
  ],
  raft_snapshots_taken_total: ['Number of snapshots that this node has taken', stats => stats.snapshotsTaken],
  raft_snapshots_installed_total: ['Number of snapshots that this node got because it was far behind', stats => stats.snapshotsInstalled]
}

/** Whether the metric is a counter, which only rises. The others are gauges. */
const isCounter = (name: string): boolean => name.endsWith('_total') || name === 'raft_leadership_changes'

export interface MetricSource {
  /** Returns undefined while the node is stopped. */
  readonly node: () => NodeStats | undefined
  /** Returns the namespaces that have a series of a metric. */
  readonly namespaces: (metric: string) => readonly ClusterStats[]
}

/** A metric with one label. */
export interface RaftMetric {
  readonly name: string
  readonly label: string
  readonly help: string
  readonly isCounter: boolean
  /** Returns the present value for each value of the label. For a counter, that is its total. */
  readonly read: () => Record<string, number>
}

/** Returns all metrics of a node. */
export function raftMetrics (source: MetricSource): RaftMetric[] {
  const ofNode = (name: string, label: string, part: 'commands' | 'links' | 'used' | 'relay', help: string): RaftMetric => {
    return { name, label, help, isCounter: false, read: () => numbers(source.node()?.[part] ?? {}) }
  }
  return [
    ofNode('raft_commands', 'what', 'commands', 'Requests from peers: open streams, running requests, and refusals since the start'),
    ofNode('raft_links', 'what', 'links', 'Links between nodes: number, queued bytes, frames, and messages that were dropped or refused'),
    ofNode('raft_limits', 'limit', 'used', 'How much of each limit of the node is in use'),
    ofNode('raft_relay', 'what', 'relay', 'A relay: its circuits and reservations, and bytes and refusals since the start'),
    {
      name: 'raft_disk',
      label: 'what',
      help: 'The disk of the data directory: sizes in bytes, and whether it is short of space or full',
      isCounter: false,
      read: () => {
        const { state, ...sizes } = source.node()?.disk ?? {}
        return state === undefined ? {} : numbers({ ...sizes, short: Number(state !== 'ok'), full: Number(state === 'full') })
      }
    },
    {
      name: 'raft_late_seconds',
      label: 'cause',
      help: 'How long this node has delayed its groups in the last 30 s. It is 0 unless the node is late',
      isCounter: false,
      read: () => {
        const { eventLoopMs = 0, threadPoolMs = 0, diskMs = 0 } = source.node()?.late ?? {}
        return { 'event-loop': eventLoopMs / 1_000, 'thread-pool': threadPoolMs / 1_000, 'disk': diskMs / 1_000 }
      }
    },
    ...Object.entries(ofNamespace).map(([name, [help, read]]) => ({
      name,
      label: 'namespace',
      help,
      isCounter: isCounter(name),
      read: () => numbers(Object.fromEntries(source.namespaces(name).map(stats => [stats.namespace, read(stats)])))
    }))
  ]
}

/** The part of a metrics component of libp2p that is used. */
type MetricGroups = Pick<Metrics, 'registerMetricGroup' | 'registerCounterGroup'>

/** Registers all metrics with libp2p's metrics component. Values are only calculated when they are collected. */
export function registerMetrics (metrics: MetricGroups, source: MetricSource): void {
  const isPrometheus = Symbol.toStringTag in metrics && metrics[Symbol.toStringTag] === '@libp2p/metrics-prometheus'
  if (isPrometheus) for (const metric of raftMetrics(source)) registerReplacing(metrics, metric)
  else registerIncrementing(metrics, raftMetrics(source))
}

/**
 * Replaces all series of a metric at each scrape. `@libp2p/prometheus-metrics` adds the result of `calculate` to a counter, and keeps the
 * last value of a series that is gone. A namespace that was closed would have a leader for ever.
 */
function registerReplacing (metrics: MetricGroups, { name, label, help, isCounter, read }: RaftMetric): void {
  const register = (options?: object): CounterGroup => {
    return isCounter ? metrics.registerCounterGroup(name, options) : metrics.registerMetricGroup(name, options)
  }
  const calculate = (): Record<string, number> => {
    group.reset()
    group.increment(read())
    return {}
  }
  register({ label, help, calculate })
  // The library returns a calculated metric only when its name is registered again.
  const group = register()
}

/**
 * Registers the metrics with any other component. Components disagree about `calculate` for a counter: `@libp2p/opentelemetry-metrics`
 * adds its result, and `@libp2p/simple-metrics` takes it as the total. They agree about `increment`, so counters are incremented when the
 * first gauge is collected.
 */
function registerIncrementing (metrics: MetricGroups, all: readonly RaftMetric[]): void {
  for (const [i, { name, label, help, read }] of all.filter(({ isCounter }) => !isCounter).entries()) {
    const calculate = (): Record<string, number> => {
      if (i === 0) for (const update of updates) update()
      return read()
    }
    metrics.registerMetricGroup(name, { label, help, calculate })
  }
  const updates = all.filter(({ isCounter }) => isCounter).map(({ name, label, help, read }) => {
    return counterUpdate(metrics.registerCounterGroup(name, { label, help }), read)
  })
}

/** Returns a function that adds to a counter what its totals have gained since the last call. */
function counterUpdate (counter: CounterGroup, read: RaftMetric['read']): () => void {
  let before: Record<string, number | undefined> = {}
  return () => {
    const totals = read()
    counter.increment(Object.fromEntries(Object.entries(totals).map(([key, total]) => {
      const last = before[key] ?? 0
      // A total starts again at 0 when the namespace is opened again.
      return [key, total < last ? total : total - last]
    })))
    before = totals
  }
}

function numbers (stats: object): Record<string, number> {
  return Object.fromEntries(Object.entries(stats).filter((entry): entry is [string, number] => typeof entry[1] === 'number'))
}

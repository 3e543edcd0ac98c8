import { setImmediate } from 'node:timers/promises'
import { Counter, Gauge } from 'prom-client'
import { ITEM_TIME_BOUNDS } from '../../kv/leader/queue-activity.js'
import { MAX_MONITORED } from '../../kv/leader/queue-monitor.js'
import { memberInternals } from '../../node/readiness/node-readiness.js'
import { histogram } from './histogram.js'
import type { Cluster } from '../../api/api.js'
import type { LockReading } from '../../kv/leader/lock-monitor.js'
import type { QueueReading } from '../../kv/leader/queue-monitor.js'
import type { JobReading } from '../../recipes/cron/job-states.js'
import type { Registry } from 'prom-client'

/** Number of queues, and of cron jobs, that always have all metrics on a node. As many again have them for each kind of trouble. */
const MOST = 100
/** Number of namespaces to read before other work gets its turn. */
const PER_TURN = 100
/** An item, a wait or a run that takes more ms than this counts as trouble. */
const SLOW_MS = 300_000
/** A lock has a time series after this many ms. Programs may use a new name for each short hold. */
const NAMED_LOCK_MS = 60_000
/** The series that the alert rules read. Every queue and job has them while they are above 0. */
const FOR_ALERTS = new Set([
  'raft_queue_items dead', 'raft_queue_paused', 'raft_queue_oldest_ready_seconds', 'raft_queue_oldest_taken_seconds',
  'raft_queue_unattended_seconds', 'raft_queue_held_keys', 'raft_cron_overdue_seconds', 'raft_cron_oldest_run_seconds', 'raft_cron_expiries'
])

interface Labelled<T> { readonly labels: Readonly<Record<string, string>>, readonly reading: T }

/** With a further `label`, `read` returns a number for each of its values. */
type Definition<T> = readonly [
  name: string, help: string, read: (reading: T) => number | Readonly<Record<string, number>> | undefined, label?: string
]

const ofQueue: ReadonlyArray<Definition<QueueReading>> = [
  ['raft_queue_items', 'Number of items in each state', queue => queue.items, 'state'],
  ['raft_queue_held_keys', 'Number of dead letters that hold their keys', queue => queue.heldKeys],
  ['raft_queue_paused', '1 if the queue is paused, otherwise 0', queue => Number(queue.isPaused)],
  ['raft_queue_oldest_ready_seconds', 'How long the oldest item at the front has been ready', queue => queue.oldestReadyMs / 1_000],
  ['raft_queue_oldest_taken_seconds', 'How long the oldest taken item has been held', queue => queue.oldestTakenMs / 1_000],
  ['raft_queue_unattended_seconds', 'How long items could be taken while no consumer held one', queue => queue.unattendedMs / 1_000],
  ['raft_queue_attempts_total', 'Number of attempts that have ended', queue => queue.outcomes, 'outcome']
]

const ofJob: ReadonlyArray<Definition<JobReading>> = [
  ['raft_cron_workers', 'Number of workers of the job', job => job.workers],
  ['raft_cron_overdue_seconds', 'How long a job without a worker has been due', job => job.overdueMs / 1_000],
  ['raft_cron_oldest_run_seconds', 'Time since the first attempt of the oldest unfinished run', job => job.oldestRunMs / 1_000],
  ['raft_cron_expiries', 'Number of workers that the unfinished and the latest runs have lost', job => job.expiries],
  ['raft_cron_runs_total', 'Number of runs that have ended', job => job.outcomes, 'outcome'],
  ['raft_cron_last_run_seconds', 'Duration of the last run', job => job.lastRunMs === undefined ? undefined : job.lastRunMs / 1_000]
]

const ofLock: ReadonlyArray<Definition<LockReading>> = [
  ['raft_lock_held_seconds', 'How long the lock has been held, if that is over a minute', lock => lock.heldMs / 1_000]
]

/** Adds the metrics of the queues, cron jobs and locks in those namespaces that this node leads. */
export async function addWorkMetrics (registry: Registry, clusters: readonly Cluster[]): Promise<void> {
  const queues = new Selection<QueueReading>('queue', [
    queue => queue.unattendedMs > 0, queue => queue.items.dead > 0, queue => queue.oldestTakenMs > SLOW_MS,
    queue => queue.oldestReadyMs > SLOW_MS && !queue.isPaused
  ])
  // Prometheus has a label `job` of its own.
  const jobs = new Selection<JobReading>('cron_job', [job => job.overdueMs > 0, job => job.oldestRunMs > SLOW_MS, job => job.expiries > 0])
  const locks: Array<Labelled<LockReading>> = []
  const oldestLock = new Gauge({
    name: 'raft_lock_oldest_held_seconds', help: 'How long the oldest lock has been held', labelNames: ['namespace'], registers: []
  })
  const atLimit = new Gauge({
    name: 'raft_queue_monitor_full', help: '1 if further queues would not be monitored', labelNames: ['namespace'], registers: []
  })
  for (let i = 0; i < clusters.length; i += PER_TURN) {
    if (i > 0) await setImmediate()
    // The reads run concurrently, because a spawned node needs a turn of the application's event loop for each response.
    const readings = await Promise.all(clusters.slice(i, i + PER_TURN).map(async cluster => {
      return { namespace: cluster.namespace, work: await memberInternals(cluster).readWork() }
    }))
    for (const { namespace, work } of readings) {
      if (work.queues.length === MAX_MONITORED) atLimit.set({ namespace }, 1)
      for (const queue of work.queues) queues.offer(namespace, queue)
      for (const job of work.jobs) jobs.offer(namespace, job)
      for (const reading of work.locks ?? []) locks.push({ labels: { namespace, lock: reading.name }, reading })
    }
  }
  locks.sort((a, b) => b.reading.heldMs - a.reading.heldMs)
  for (const { labels: { namespace }, reading } of locks.toReversed()) oldestLock.set({ namespace }, reading.heldMs / 1_000)
  if (locks.length > 0) registry.registerMetric(oldestLock)
  const named = locks.filter(({ reading }, i) => reading.heldMs > (i < MOST ? NAMED_LOCK_MS : SLOW_MS))
  addMetrics(registry, ofLock, { label: 'lock', chosen: named, others: [] })
  addMetrics(registry, ofQueue, queues)
  addMetrics(registry, ofJob, jobs)
  if (queues.chosen.length === 0) return
  registry.registerMetric(atLimit)
  for (const [part, help] of [['waiting', 'How long items were ready before a take'], ['handling', 'How long attempts took']] as const) {
    const series = queues.chosen.map(({ labels, reading: { [part]: { counts, sum } } }) => ({ labels, counts, sum }))
    registry.registerMetric(histogram(`raft_queue_${part}_seconds`, help, ITEM_TIME_BOUNDS, 1_000, series))
  }
}

/** Chooses the queues or jobs that get all metrics. */
class Selection<T extends { readonly name: string }> {
  readonly chosen: Array<Labelled<T>> = []
  readonly others: Array<Labelled<T>> = []
  readonly #reasons: Array<{ readonly applies: (reading: T) => boolean, left: number }>

  constructor (readonly label: string, troubles: ReadonlyArray<(reading: T) => boolean>) {
    this.#reasons = [() => true, ...troubles].map(applies => ({ applies, left: MOST }))
  }

  offer (namespace: string, reading: T): void {
    const reason = this.#reasons.find(({ applies, left }) => left > 0 && applies(reading))
    if (reason !== undefined) reason.left--
    const list = reason === undefined ? this.others : this.chosen
    list.push({ labels: { namespace, [this.label]: reading.name }, reading })
  }
}

function addMetrics<T extends { readonly name: string }> (
  registry: Registry, all: ReadonlyArray<Definition<T>>, of: Pick<Selection<T>, 'label' | 'chosen' | 'others'>
): void {
  if (of.chosen.length === 0) return
  for (const [name, help, read, label] of all) {
    const options = { name, help, labelNames: ['namespace', of.label, ...label === undefined ? [] : [label]], registers: [registry] }
    const metric = name.endsWith('_total') ? new Counter(options) : new Gauge(options)
    const add = ({ labels, reading }: Labelled<T>, isWanted: (series: string, value: number) => boolean): void => {
      const found = read(reading) ?? {}
      if (typeof found !== 'number') {
        for (const [key, value] of Object.entries(found)) {
          if (isWanted(`${name} ${key}`, value)) metric.inc({ ...labels, [String(label)]: key }, value)
        }
      } else if (isWanted(name, found)) metric.inc(labels, found)
    }
    for (const one of of.chosen) add(one, () => true)
    for (const one of of.others) add(one, (series, value) => value > 0 && FOR_ALERTS.has(series))
  }
}

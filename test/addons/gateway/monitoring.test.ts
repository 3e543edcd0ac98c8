import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { firingAlerts, parseMetrics, rules } from '../../../integration/support/promql.js'
import { prometheusMetrics } from '../../../src/addons/gateway/metrics.js'
import { emptyStats } from '../../../src/requests/protocol/group-view.js'
import { root } from '../../docs/program.js'
import { poolReading } from './pool-reading.js'
import { someWork, workMetrics } from './work-reading.js'
import type { PoolReading } from '../../../src/addons/gateway/pool-metrics.js'
import { withConditions } from '../../../src/requests/protocol/health-conditions.js'
import type { ServedNamespaces } from '../../../src/addons/gateway/served-namespaces.js'
import type { ClusterStats, NodeStats } from '../../../src/index.js'

const folder = `${root}examples/monitoring/`
const node = { commands: { streams: 0, inflight: 2 }, links: { queuedBytes: 3 }, used: { watches: 4 }, disk: { state: 'ok', reserveBytes: 5, directoryBytes: 6 } } as unknown as NodeStats

const backups = { state: 'current', lagMs: 0 } as const

async function metrics (namespaces: readonly string[], isOpen: (namespace: string) => boolean = () => true, failed?: string): Promise<string> {
  const all = namespaces.map(namespace => {
    const quota = { limits: { bytes: 100, keys: 10 }, usage: { bytes: namespace === '/raft/full' ? 95 : 0, keys: 1 }, counting: false }
    return { ...emptyStats(namespace, namespace === failed ? 'failed' : 'leader'), leader: 'a', faultTolerance: 1, quota, backups, optional: true }
  })
  return await metricsOf(all, isOpen, [poolReading, { pool: '/raft/silent', status: undefined }])
}

async function metricsOf (all: readonly ClusterStats[], isOpen: (namespace: string) => boolean, pools: readonly PoolReading[]): Promise<string> {
  const clusters = all.map(stats => ({ namespace: stats.namespace, stats: () => withConditions(stats) }))
  return await prometheusMetrics({ stats: () => node }, { all: () => clusters } as unknown as ServedNamespaces)(isOpen, pools)
}

/** Returns the series of the text format: each name with its labels. */
function seriesOf (text: string): Map<string, Set<string>> {
  const found = new Map<string, Set<string>>()
  for (const [, name = '', labels = ''] of text.matchAll(/^(\w+)(?:\{(.*)\})? \S+$/mg)) {
    found.set(name, new Set([...found.get(name) ?? [], ...[...labels.matchAll(/(\w+)="/g)].map(([, label = '']) => label)]))
  }
  return found
}

/** Returns what the expressions of Prometheus use: names of metrics, each with the labels that it is selected by. */
function usedBy (expressions: readonly string[]): Array<[name: string, labels: string[]]> {
  return expressions.flatMap(expression => [...expression.matchAll(/\b(raft_\w+)(?:\{([^}]*)\})?/g)].map(([, name = '', selector = '']): [string, string[]] => {
    return [name, [...selector.matchAll(/(?:exported_)?(\w+)=/g)].map(([, label = '']) => label)]
  }))
}

describe('the examples for monitoring', () => {
  it('use only metrics and labels that exist', async () => {
    const exported = seriesOf(await metrics(['/raft/a']) + await workMetrics(someWork))
    const grafana = JSON.parse(readFileSync(`${folder}grafana.json`, 'utf8')) as { panels: Array<{ targets: Array<{ expr: string }> }> }
    const recorded = new Set(rules.map(({ name }) => name))
    const alerts = rules.map(({ expression }) => {
      return expression.replace(/raft:max\{metric="(\w+)"/g, 'raft_$1{').replace(/raft_node:\w+/g, name => recorded.has(name) ? '' : name)
    })
    const panels = grafana.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr))
    expect([alerts.length, panels.length]).toEqual([44, 13])
    const used = usedBy([...alerts, ...panels])
    expect(used.length).toBeGreaterThan(15)
    expect(used.filter(([name, labels]) => !exported.has(name) || labels.some(label => exported.get(name)?.has(label) !== true))).toEqual([])
    // A scraper in Kubernetes renames the label.
    for (const expression of [...alerts, ...panels]) {
      expect(expression.match(/\bexported_namespace[,)=]/g)?.length, expression).toBe(expression.match(/\bnamespace[,)=]/g)?.length)
    }
  })
})

describe.each([['outside of Kubernetes', {}], ['in Kubernetes', { namespace: 'production' }]])('the alerts %s', (_where, target) => {
  const names = Array.from({ length: 250 }, (_, i) => `/raft/${i}`)
  const well = { state: 'follower', leader: 'a', faultTolerance: 1 } as const
  const leaderless = { leader: undefined, faultTolerance: -2 }

  /** Returns the alerts for nodes with five voters in each group. Each view says how a node's namespace differs from one that is well. */
  async function alertsOf (...views: Array<(namespace: string) => Partial<ClusterStats>>): Promise<string[]> {
    const scrape = await Promise.all(views.map(async (view, i) => {
      const all = names.map(namespace => {
        const empty = emptyStats(namespace, 'follower')
        return { ...empty, configuration: { ...empty.configuration, voters: ['a', 'b', 'c', 'd', 'e'] }, ...well, ...view(namespace) } as ClusterStats
      })
      return parseMetrics(await metricsOf(all, () => true, []), { ...target, instance: `node${i}` })
    }))
    return firingAlerts([scrape.flat()])
  }

  it('do not believe a node that is cut off', async () => {
    expect(await alertsOf(() => ({}), () => leaderless)).toEqual([])
  })

  it('name every group that has lost its majority', async () => {
    expect(await alertsOf(() => leaderless)).toEqual(names.map(name => `RaftNoLeader ${name}`))
  })

  it.each([
    ['RaftNoLeader /raft/240', leaderless],
    ['RaftOptionalNoLeader /raft/240', { ...leaderless, optional: true }],
    ['RaftNoFaultTolerance /raft/240', { faultTolerance: 0 }],
    ['RaftTwoGroups /raft/240', { otherGroups: [{}] }],
    ['RaftCronJobAhead /raft/240', { cronJobsAhead: 1 }],
    ['RaftSnapshotFailing /raft/240 node0', { snapshotFailure: 'a bug' }],
    ['RaftDigestFailing /raft/240 node0', { digestFailure: 'a bug' }],
    ['RaftDamage /raft/240 node0', { dispute: {} }]
  ])('find %s among groups that are well', async (alert, trouble) => {
    expect(await alertsOf(namespace => namespace === '/raft/240' ? trouble as Partial<ClusterStats> : {})).toEqual([alert])
  })

  it('compare a member only with its own group', async () => {
    const busy = (namespace: string): Partial<ClusterStats> => namespace === '/raft/1' ? { commitIndex: 50_000, appliedIndex: 50_000 } : {}
    expect(await alertsOf(busy, () => ({}))).toEqual(['RaftMemberFarBehind /raft/1 node1'])
  })
})

describe('the metrics', () => {
  it('have the values of each namespace that the reader may see', async () => {
    const text = await metrics(['/raft/a', '/raft/b'], namespace => namespace === '/raft/a')
    expect(text).toContain('# TYPE raft_leadership_changes_total counter\nraft_leadership_changes_total{namespace="/raft/a"} 0\n')
    expect(text).toContain('raft_is_leader{namespace="/raft/a"} 1\n')
    expect(text).toContain('raft_apply_latency_seconds_bucket{le="0.005",namespace="/raft/a"} 0\n')
    expect(text).toContain('raft_apply_latency_seconds_count{namespace="/raft/a"} 0\n')
    expect(text).toContain('raft_apply_latency_bucket{le="5",namespace="/raft/a"} 0\n')
    expect(text).toContain('# TYPE raft_leadership_changes counter\n')
    expect(text).toContain('raft_commands{what="inflight"} 2\n')
    expect(text).not.toContain('/raft/b')
  })

  it('have the numbers of each pool, and none for a pool whose directory is silent', async () => {
    const text = await metrics([])
    expect(text).toContain('raft_pool_lacking{pool="/raft/tenants"} 2\n')
    expect(text).toContain('raft_pool_nodes{pool="/raft/tenants",state="lost"} 1\n')
    expect(text.match(/^.*silent.*$/mg)).toEqual(['raft_pool_up{pool="/raft/silent"} 0'])
  })

  it('have a limited number of time series', async () => {
    const text = await metrics(Array.from({ length: 1_000 }, (_, i) => `/raft/${i}`))
    expect(text).toContain('raft_namespaces 1000\n')
    expect(text.match(/^raft_last_index\{/mg)).toHaveLength(100)
    expect(text.match(/^.*"\/raft\/999".*$/mg)).toHaveLength(19)
  })

  it('have a limited number of queues and jobs, and those in trouble beyond it', async () => {
    const many = <T> (one: T): T[] => Array.from({ length: 500 }, (_, i) => ({ ...one, name: `n${i}` }))
    const { queues: [queue], jobs: [job] } = someWork
    const text = await workMetrics({
      queues: [...many(queue), { ...queue, name: 'left', unattendedMs: 400_000 }, { ...queue, name: 'bad', items: { ...queue.items, dead: 1 }, heldKeys: 1 }],
      jobs: [...many(job), { ...job, name: 'late', overdueMs: 20_000 }]
    })
    expect([text.match(/^raft_queue_paused/mg)?.length, text.match(/^raft_cron_workers/mg)?.length]).toEqual([102, 101])
    expect(firingAlerts([parseMetrics(text, { namespace: 'production' })]))
      .toEqual(['RaftCronJobOverdue /raft/a late', 'RaftQueueUnattended /raft/a left', 'RaftQueueDeadLetters /raft/a bad', 'RaftQueueKeyHeld /raft/a bad'])
  })

  it('show a run that loses its workers, also if each loss changes the leader', async () => {
    const scrape = async (instance: string, expiries: number): Promise<ReturnType<typeof parseMetrics>> =>
      parseMetrics(await workMetrics({ queues: [], jobs: [{ ...someWork.jobs[0], expiries }] }), { instance })
    const first = [await scrape('a', 0), [], await scrape('b', 1), []]
    expect(firingAlerts(first)).toEqual([])
    expect(firingAlerts([...first, await scrape('c', 2), []])).toEqual(['RaftCronRunLosesWorkers /raft/a j'])
  })

  it('show stuck work, and that a namespace has too many queues', async () => {
    const { queues: [queue], jobs: [job] } = someWork
    const queues = Array.from({ length: 1_000 }, (_, i) => ({ ...queue, name: `n${i}`, oldestTakenMs: i === 999 ? 2e6 : 0 }))
    const text = await workMetrics({ queues, jobs: [{ ...job, oldestRunMs: 2e6 }] })
    expect(firingAlerts([parseMetrics(text, {})])).toEqual(['RaftCronRunStuck /raft/a j', 'RaftQueueItemStuck /raft/a n999'])
    expect(text).toContain('raft_queue_monitor_full{namespace="/raft/a"} 1')
    expect(await workMetrics(someWork)).not.toContain('raft_queue_monitor_full{')
  })

  it('let other work run while they read many namespaces', async () => {
    let read = 0
    const stats = emptyStats('/raft/a', 'leader')
    const cluster = { stats: () => ({ ...stats, term: ++read }), state: () => 'leader', leader: () => 'a' }
    const served = { all: () => Array.from({ length: 300 }, () => cluster) } as unknown as ServedNamespaces
    const meanwhile = new Promise(resolve => { setImmediate(() => { resolve(read) }) })
    await prometheusMetrics({ stats: () => node }, served)(() => true)
    expect([await meanwhile, read]).toEqual([100, 300])
  })

  it('show a namespace near its quota beyond that number', async () => {
    const text = await metrics([...Array.from({ length: 200 }, (_, i) => `/raft/${i}`), '/raft/full'])
    expect(text.match(/^raft_usage_bytes/mg)).toHaveLength(101)
    expect(text).toContain('raft_quota_used_ratio{namespace="/raft/full"} 0.95\n')
  })

  it('show a failed namespace beyond that number', async () => {
    const text = await metrics(Array.from({ length: 1_000 }, (_, i) => `/raft/${i}`), () => true, '/raft/700')
    expect(text.match(/^raft_failed.* 1$/mg)).toEqual(['raft_failed{namespace="/raft/700"} 1'])
  })
})

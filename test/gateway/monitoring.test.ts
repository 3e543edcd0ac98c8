import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { prometheusMetrics } from '../../src/gateway/metrics.js'
import { emptyStats } from '../../src/node/protocol/group-view.js'
import { root } from '../docs/program.js'
import { poolReading } from './pool-reading.js'
import type { ServedNamespaces } from '../../src/gateway/served-namespaces.js'
import type { Cluster, ClusterStats, NodeStats } from '../../src/index.js'

const folder = `${root}examples/monitoring/`
const node = { commands: { streams: 0, inflight: 2 }, links: { queuedBytes: 3 }, used: { watches: 4 }, disk: { state: 'ok', reserveBytes: 5, directoryBytes: 6 } } as unknown as NodeStats

async function metrics (namespaces: readonly string[], isOpen: (namespace: string) => boolean = () => true, failed?: string): Promise<string> {
  const all = namespaces.map(namespace => {
    const quota = { limits: { bytes: 100, keys: 10 }, usage: { bytes: namespace === '/raft/full' ? 95 : 0, keys: 1 }, counting: false }
    const stats: ClusterStats = { ...emptyStats(namespace, namespace === failed ? 'failed' : 'leader'), leader: 'a', faultTolerance: 1, quota }
    return { namespace, stats: () => stats, localQuota: () => quota, state: () => stats.state, leader: () => stats.leader } as unknown as Cluster
  })
  return await prometheusMetrics({ stats: () => node }, { all: () => all } as unknown as ServedNamespaces)(isOpen, [poolReading, { pool: '/raft/silent', status: undefined }])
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
    return [name, [...selector.matchAll(/(\w+)=/g)].map(([, label = '']) => label)]
  }))
}

describe('the examples for monitoring', () => {
  it('use only metrics and labels that exist', async () => {
    const exported = seriesOf(await metrics(['/raft/a']))
    const grafana = JSON.parse(readFileSync(`${folder}grafana.json`, 'utf8')) as { panels: Array<{ targets: Array<{ expr: string }> }> }
    const alerts = [...readFileSync(`${folder}alerts.yml`, 'utf8').matchAll(/^ +expr: (.*)$/mg)].map(([, expression = '']) => expression)
    const panels = grafana.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr))
    expect([alerts.length, panels.length]).toEqual([13, 13])
    const used = usedBy([...alerts, ...panels])
    expect(used.length).toBeGreaterThan(15)
    expect(used.filter(([name, labels]) => !exported.has(name) || labels.some(label => exported.get(name)?.has(label) !== true))).toEqual([])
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
    expect(text.match(/^raft_term\{/mg)).toHaveLength(100)
  })

  it('show a namespace near its quota beyond that number', async () => {
    const text = await metrics([...Array.from({ length: 200 }, (_, i) => `/raft/${i}`), '/raft/full'])
    expect(text.match(/^raft_quota_used_ratio.* 0\.1$/mg)).toHaveLength(100)
    expect(text).toContain('raft_quota_used_ratio{namespace="/raft/full"} 0.95\n')
  })

  it('show a failed namespace beyond that number', async () => {
    const text = await metrics(Array.from({ length: 1_000 }, (_, i) => `/raft/${i}`), () => true, '/raft/700')
    expect(text.match(/^raft_failed.* 1$/mg)).toEqual(['raft_failed{namespace="/raft/700"} 1'])
  })
})

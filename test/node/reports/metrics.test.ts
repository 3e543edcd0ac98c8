import { prometheusMetrics } from '@libp2p/prometheus-metrics'
import { Registry } from 'prom-client'
import { beforeEach, describe, expect, it } from 'vitest'
import { raftMetrics, registerMetrics } from '../../../src/node/reports/metrics.js'
import { emptyStats } from '../../../src/requests/protocol/group-view.js'
import type { ClusterStats, NodeStats } from '../../../src/api/api.js'
import type { MetricSource } from '../../../src/node/reports/metrics.js'
import type { ComponentLogger, Metrics } from '@libp2p/interface'

type Values = Record<string, number>
/** Returns the values of all metrics, by name and label. */
type Scrape = () => Promise<Record<string, Values | undefined>>

let node: NodeStats | undefined
let namespaces: ClusterStats[]
const source: MetricSource = { node: () => node, namespaces: () => namespaces }
const counters = raftMetrics(source).filter(({ isCounter }) => isCounter).map(({ name }) => name)

/** Returns statistics in which every counter has the value `count`. */
function counted (namespace: string, count: number): ClusterStats {
  const counts = { elections: count, refusedCalls: count, leaderChanges: count, snapshotsTaken: count, snapshotsInstalled: count, repairs: count }
  return { ...emptyStats(namespace, 'leader'), ...counts, leader: 'a', term: count, faultTolerance: -1 }
}

beforeEach(() => {
  node = { commands: { streams: 2 }, links: { up: 1, name: 'x' }, used: { streams: 2 } } as unknown as NodeStats
  namespaces = [counted('/raft/a', 1)]
})

function prometheus (): Scrape {
  const registry = new Registry()
  const logger = { forComponent: () => () => {} } as unknown as ComponentLogger
  registerMetrics(prometheusMetrics({ registry, collectDefaultMetrics: false })({ logger }), source)
  return async () => Object.fromEntries((await registry.getMetricsAsJSON()).map(({ name, values }) => {
    return [name, Object.fromEntries(values.map(({ labels, value }) => [String(Object.values(labels)[0]), value]))]
  }))
}

/** A component that adds the result of a counter's `calculate`, as OpenTelemetry's does, or shows it, as `@libp2p/simple-metrics` does. */
function component (addsCalculated: boolean): Scrape {
  const collectors = new Map<string, () => Values>()
  const register = (adds: boolean) => (name: string, { calculate }: { calculate?: () => Values }): object => {
    const sums: Values = {}
    const increment = (values: Values): void => { for (const [key, value] of Object.entries(values)) sums[key] = (sums[key] ?? 0) + value }
    collectors.set(name, () => {
      if (calculate !== undefined && !adds) return calculate()
      increment(calculate?.() ?? {})
      return { ...sums }
    })
    return { increment }
  }
  registerMetrics({ registerMetricGroup: register(false), registerCounterGroup: register(addsCalculated) } as unknown as Metrics, source)
  return async () => Object.fromEntries([...collectors].map(([name, collect]) => [name, collect()]))
}

describe.each([
  ['@libp2p/prometheus-metrics', prometheus],
  ['a component that adds calculated counters', () => component(true)],
  ['a component that shows calculated counters', () => component(false)]
])('the metrics in %s', (_name, connect) => {
  it('count each event once, however often they are scraped', async () => {
    const scrape = connect()
    expect(counters).toHaveLength(7)
    for (const count of [1, 1, 1, 1, 1, 3, 3]) {
      namespaces = [counted('/raft/a', count), counted('/raft/b', 0)]
      for (const found of await Promise.all([scrape(), scrape()])) {
        for (const name of [...counters, 'raft_term']) expect(found[name], name).toEqual({ '/raft/a': count, '/raft/b': 0 })
      }
    }
  })

  it('go on counting when a namespace is opened again', async () => {
    const scrape = connect()
    const changes = async (count: number): Promise<number> => {
      namespaces = [counted('/raft/a', count)]
      return (await scrape())['raft_leadership_changes_total']?.['/raft/a'] ?? NaN
    }
    await changes(5)
    const reopened = await changes(1)
    expect([1, 6]).toContain(reopened)
    expect(await changes(2)).toBe(reopened + 1)
  })

  it('have no gauges of a closed namespace, a stopped node, or a value that is unknown now', async () => {
    const scrape = connect()
    namespaces = [counted('/raft/a', 1), counted('/raft/b', 1)]
    expect(await scrape()).toMatchObject({ raft_links: { up: 1 }, raft_fault_tolerance: { '/raft/a': -1, '/raft/b': -1 } })
    namespaces = [{ ...counted('/raft/a', 1), faultTolerance: undefined }]
    node = undefined
    const found = await scrape()
    expect([found['raft_has_leader'], found['raft_fault_tolerance'], found['raft_links']]).toEqual([{ '/raft/a': 1 }, {}, {}])
  })
})

it('has no counters of a closed namespace in @libp2p/prometheus-metrics', async () => {
  const scrape = prometheus()
  await scrape()
  namespaces = []
  const found = await scrape()
  expect(counters.map(name => found[name])).toEqual(counters.map(() => ({})))
})

import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { prometheusMetrics } from '../../src/addons/gateway/metrics.js'
import { emptyStats } from '../../src/requests/protocol/group-view.js'
import { poolReading } from '../addons/gateway/pool-reading.js'
import { someWork, workMetrics } from '../addons/gateway/work-reading.js'
import { root } from './program.js'
import { namesIn, page, rowsOf } from './tables.js'
import type { ServedNamespaces } from '../../src/addons/gateway/served-namespaces.js'
import type { NodeStats } from '../../src/index.js'

const text = page('reference/metrics.md')
/** The series that a real node serves. `integration/api/public-api.test.ts` compares this record with one. */
const recorded = JSON.parse(readFileSync(`${root}api/metrics.json`, 'utf8')) as string[]
/** The recorded node is not a relay. */
const relay: NodeStats['relay'] = { circuits: 0, reservations: 0, bytes: 0, refusedForKey: 0, refusedAtLimit: 0 }
const writeRelay = prometheusMetrics({ stats: () => ({ relay }) as NodeStats }, { all: () => [] } as unknown as ServedNamespaces)
/** It makes no backups either, has no optional namespace, and has not compared its state yet. */
const backups = { state: 'current', lagMs: 0, last: { at: 0, ageMs: 0, peer: 'a', path: 'a', bytes: 1 } }
const saved = { namespace: '/raft/a', stats: () => ({ ...emptyStats('/raft/a', 'leader'), backups, optional: true, comparedAt: 0 }) }
const writeBackups = prometheusMetrics({ stats: () => ({}) as NodeStats }, { all: () => [saved] } as unknown as ServedNamespaces)
const series = [
  ...recorded,
  ...(await writeRelay(() => true)).match(/^raft_relay\{.*\}/mg) ?? [],
  ...(await writeBackups(() => true)).match(/^raft_(?:backup_\w+|optional|compared_\w+)\{.*\}/mg) ?? []
]
const metrics = rowsOf(text, 'metric', 'type').map(([name, type, label]) => ({ name: namesIn(name)[0], type, labels: namesIn(label) }))

const ofPools = rowsOf(text, 'metric of a pool', 'type').map(([name, , label]) => [namesIn(name)[0], ...namesIn(label)])
const ofWork = rowsOf(text, 'metric of work', 'type').map(([name, type]) => [namesIn(name)[0], type])

describe('the reference of the metrics', () => {
  it('has the metrics that the gateway writes, with their types', async () => {
    const write = prometheusMetrics({ stats: () => ({}) as NodeStats }, { all: () => [] } as unknown as ServedNamespaces)
    const written = [...(await write(() => true)).matchAll(/^# TYPE (.*)$/mg)].map(([, nameAndType]) => nameAndType)
    expect(metrics.map(({ name, type }) => `${name} ${type}`).sort()).toEqual(written.sort())
  })

  it('has the metrics of pools, with their labels', async () => {
    const write = prometheusMetrics({ stats: () => ({}) as NodeStats }, { all: () => [] } as unknown as ServedNamespaces)
    const written = [...(await write(() => true, [poolReading])).matchAll(/^raft_pool_.*\}/mg)].map(([series]) => series.match(/\w+(?=[{=])/g)?.join(' '))
    expect(ofPools.map(words => words.join(' '))).toEqual([...new Set(written)])
  })

  it('has the metrics of queues and cron jobs, with their types', async () => {
    const written = [...(await workMetrics(someWork)).matchAll(/^# TYPE (.*)$/mg)].map(([, nameAndType]) => nameAndType)
    for (const [name, type] of ofWork) expect(recorded).toContain(`${name} (${type})`)
    expect(ofWork.map(words => words.join(' ')).sort()).toEqual(written.sort())
  })

  it('has their labels', () => {
    for (const { name, type, labels } of metrics) {
      const pattern = new RegExp(`^${name}${type === 'histogram' ? '_count' : ''}\\{(\\w+)`)
      expect(labels, name).toEqual([...new Set(series.flatMap(one => pattern.exec(one)?.[1] ?? []))])
    }
  })

  it('has the values of the labels', () => {
    const listed = rowsOf(text, 'metric', 'values of the label').flatMap(([name, values]) => namesIn(values).map(value => `${namesIn(name)[0]} ${value}`))
    const others = series.filter(one => !ofWork.some(([name]) => one.startsWith(name)))
    expect(listed.sort()).toEqual(others.flatMap(one => /^(\w+)\{\w+="([\w-]+)"/.exec(one)?.slice(1).join(' ') ?? []).sort())
  })

  it('has every metric that another page names', () => {
    const named = ['guide/monitoring.md', 'troubleshooting.md', 'guide/membership.md', 'operating/two-groups.md'].flatMap(path => page(path).match(/\braft_\w+/g) ?? [])
    expect([...metrics.map(({ name }) => name), ...[...ofPools, ...ofWork].map(([name]) => name)]).toEqual(expect.arrayContaining(named))
  })
})

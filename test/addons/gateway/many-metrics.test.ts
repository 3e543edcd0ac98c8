/** The limits on time series must cut nothing that an alert rule reads. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { prometheusMetrics } from '../../../src/addons/gateway/metrics.js'
import { INTERNALS } from '../../../src/member/context/internals.js'
import { emptyStats } from '../../../src/requests/protocol/group-view.js'
import { root } from '../../docs/program.js'
import { someWork } from './work-reading.js'
import type { Cluster, NodeStats } from '../../../src/index.js'
import type { WorkReading } from '../../../src/kv/leader/work-reading.js'

const rules = readFileSync(`${root}examples/monitoring/alerts.yml`, 'utf8')
/** The rules name a metric in full, or by a pattern. */
const READ = new RegExp(`^(${rules.match(/(?<=__name__=~")[^"]+|\braft_\w+/g)?.join('|')})\\{`)
const { queues: [queue], jobs: [job] } = someWork

/** Returns the series of the first and of the last one of 1,000 equal namespaces. */
async function firstAndLast (leader: string | undefined, work: WorkReading): Promise<string[][]> {
  const clusters = Array.from({ length: 1_000 }, (_, i) => {
    const namespace = `/raft/${i}`
    const stats = {
      ...emptyStats(namespace, 'follower'), leader, optional: true, faultTolerance: 1, backups: { state: 'current' },
      quota: { limits: { keys: 10 }, usage: { bytes: 1, keys: 1 } }
    }
    const internals = { readWork: async () => work, whyBehind: () => undefined, isWaiting: () => false }
    return { namespace, stats: () => stats, state: () => stats.state, leader: () => leader, [INTERNALS]: internals } as object as Cluster
  })
  const lines = (await prometheusMetrics({ stats: () => ({}) as NodeStats }, { all: () => clusters })(() => true)).split('\n')
  return ['"/raft/0"', '"/raft/999"'].map(name => lines.filter(line => line.includes(name)).map(line => line.replace(name, '')))
}

it.each(['a', undefined])('gives each namespace the series of the rules and no others, with the leader %s', async leader => {
  const [first, last] = await firstAndLast(leader, { queues: [], jobs: [] })
  expect(last).toContain('raft_optional{namespace=} 1')
  expect(last).toEqual(first.filter(line => READ.test(line)))
})

it('reports every queue, job and lock that is in trouble', async () => {
  const items = { ready: 0, delayed: 0, taken: 0, dead: 1 }
  // A new leader counts some ages anew, so small ones matter too.
  const [first, last] = await firstAndLast('a', {
    queues: [{ ...queue, items, isPaused: true, unattendedMs: 5 }],
    jobs: [{ ...job, overdueMs: 5, oldestRunMs: 5, expiries: 2 }],
    locks: [{ name: 'l', heldMs: 2e6 }]
  })
  expect(first.filter(line => READ.test(line) && !line.endsWith(' 0') && !last.includes(line))).toEqual([])
})

it('leaves out further queues and jobs that are idle, and short holds', async () => {
  const [, last] = await firstAndLast('a', { ...someWork, queues: [{ ...queue, oldestReadyMs: 0, oldestTakenMs: 0 }] })
  expect(last.filter(line => /(queue|cron_job|lock)=/.test(line))).toEqual([])
})

import { DELETED, openPool } from './node.js'
import type { Host } from './node.js'
import type { Cluster } from '../../../../src/index.js'

const YEAR_MS = 365 * 24 * 60 * 60_000

/** The ttl and the delay that the test waits for. */
export const SOON_MS = 3_000

/** Writes everything that outlasts the test. */
export async function writeLasting (host: Host): Promise<void> {
  const bootstrap = { mode: 'force' } as const
  await writeTimed(host.timed)

  await host.limited.set('first', 'before the quota')
  await host.limited.setQuota({ keys: 2, bytes: 1_000 })
  await host.limited.set('second', 'fills the quota')

  const deleted = await host.node.join(DELETED, { preset: 'local', bootstrap })
  await deleted.set('secret', 'must not return')
  await deleted.destroy()

  const pool = await openPool(host, bootstrap)
  await (await pool.open('anna', { quota: { keys: 1 } })).set('plan', 'pro')
  await (await pool.open('bert')).set('plan', 'free')
  await pool.delete('bert')
}

async function writeTimed (cluster: Cluster): Promise<void> {
  await cluster.set('lasting', 'for a year', { ttl: YEAR_MS })
  await cluster.increment('visits', 41, { ttl: YEAR_MS })
  await cluster.set('permanent', 'for a moment', { ttl: SOON_MS })
  await cluster.set('permanent', 'for ever')

  const later = cluster.queue('later')
  await later.setLimits({ concurrency: 5, rate: 100, period: '1m' })
  await later.pushMany([{ value: 'dead', id: 'dead' }, { value: 'retried', id: 'retried' }])
  const [dead, retried] = await later.pop({ limit: 2 })
  await dead.fail(new Error('no such address'), { final: true })
  await retried.fail(new Error('mailbox is full'), { delay: YEAR_MS })
  await later.push('delay', { id: 'delay', delay: 2 * YEAR_MS })
  await later.push('at', { id: 'at', at: new Date(Date.now() + 9 * YEAR_MS) })
  await later.push('plain', { id: 'plain' })
  await later.push('urgent', { id: 'urgent', priority: 7 })
  await later.pause()
}

/** Writes a key and two items that are due soon. This must be the last write, so that nearly all of their time is left. */
export async function writeSoonDue (cluster: Cluster): Promise<void> {
  await cluster.txn({
    then: [
      { type: 'set', key: 'soon', value: 'gone', ttl: SOON_MS },
      { type: 'push', queue: 'soon-delay', value: 'delay', delay: SOON_MS },
      { type: 'push', queue: 'soon-at', value: 'at', at: new Date(Date.now() + SOON_MS) }
    ]
  })
}

import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { startNode } from '../nodes.js'
import { until } from '../set-12/write.js'
import { joinShop } from '../set-14/node.js'
import { BACKUP, DATA, TOKEN_MS } from './node.js'
import type { Cluster, RaftNode } from '../../../../src/index.js'
import type { Raftmesh } from '../../old-version.js'

const FOUND = { bootstrap: { mode: 'force' } } as const
const YEARS = '3650d'

async function writeKeys (shop: Cluster): Promise<void> {
  for (const value of ['1', '2', '3']) await shop.set('deleted', value)
  await shop.delete('deleted')
  await shop.txn({ then: [{ type: 'append', prefix: 'audit/', value: 'first' }] })
  await shop.set('sessions/anna', 'old', { ttl: YEARS })
  await shop.txn({ then: [{ type: 'set', key: 'sessions/anna', value: 'kept its ttl', keepTtl: true }] })
  await shop.set('sessions/permanent', 'no ttl')
  await shop.set('token', 'brief', { ttl: TOKEN_MS })
  await shop.increment('stock', 10)
  await shop.increment('stock', -1, { min: 0 })
  await shop.txn({ compare: [{ key: 'stock', counter: 9 }], then: [{ type: 'set', key: 'sold', value: '1' }] })
  await shop.increment('seed', 10)
  await shop.lock('report', { ttl: '1d' })
}

async function writeQueues (shop: Cluster): Promise<void> {
  const orders = shop.queue('orders')
  await orders.configure({ maxAttempts: 1 })
  await orders.pushMany([{ id: 'done', value: 'done' }, ...['opened', 'closed'].map(id => ({ id, value: id, key: 'order/1' }))])
  const [done, opened] = await orders.pop({ limit: 2 })
  await done.ack()
  await opened.fail('outage')
  await orders.push('later', { pendingId: 'refresh', delay: YEARS })

  const mail = shop.queue('mail')
  await mail.configure({ dedupe: 1 })
  await mail.pushMany(['a', 'b', 'c'].map(id => ({ id, value: id })))
}

async function writeJobs ({ cron }: Cluster): Promise<void> {
  await cron.add({ name: 'launch', schedule: { at: Date.now() + TOKEN_MS }, delivery: 'at-least-once' })
  await cron.add({ name: 'sweep', schedule: '*/10 * * * *', delivery: 'at-least-once', retries: { backoff: '10m' } })
  for (const name of ['launch', 'sweep']) await cron.pause(name)
}

async function writeHistories (shop: Cluster): Promise<void> {
  const flags = shop.config('flags')
  await flags.update('colour', 'blue', { expectedVersion: (await flags.create('colour', 'red')).version, metadata: { by: 'anna' } })
  await flags.delete('beta', { expectedVersion: (await flags.create('beta', 'on')).version })
  for (let i = 1; i <= 3; i++) await shop.eventLog('payments').append(`payment ${i}`)
}

/** Writes `stopped` with its backup, or `killed`. */
export async function writeAlone (raftmesh: Raftmesh, fixture: string): Promise<void> {
  const node = await startNode(raftmesh, join(DATA, fixture))
  const shop = await joinShop(node, FOUND)
  for (const write of [writeKeys, writeQueues, writeJobs, writeHistories]) await write(shop)
  if (fixture === 'killed') process.kill(process.pid, 'SIGKILL')
  await writeFile(BACKUP, shop.backup())
  await shop.close()
  await node.stop()
}

/** Writes two groups of one name, of which the younger waits for the older. */
export async function writeSplit (raftmesh: Raftmesh): Promise<void> {
  await using first = await startNode(raftmesh, join(DATA, 'split/older'))
  const peers: RaftNode[] = []
  await using second = await startNode(raftmesh, join(DATA, 'split/younger'), () => peers)
  const [older, younger] = [await joinShop(first, FOUND), await joinShop(second, FOUND)]
  await older.set('owner', 'older')
  await younger.set('owner', 'younger')
  peers.push(first)
  await second.libp2p.dial(first.libp2p.getMultiaddrs())
  await until('the wait', () => younger.stats().waitsFor !== undefined)
}

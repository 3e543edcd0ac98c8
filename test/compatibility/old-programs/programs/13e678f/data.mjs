// JSON views, ttls, counters, queues in transactions, imports, quotas and the store for Keyv.
import assert from 'node:assert/strict'
import Keyv from 'keyv'
import { createNode, FinalError, importEntries, QuotaExceededError } from 'raftmesh'
import { RaftmeshStore } from 'raftmesh/keyv'
import { ALONE, hasFields, listen, until } from '../support.mjs'

const node = await createNode({ dataDir: 'data', listen })
const cluster = await node.join('/raft/shop', ALONE)
await cluster.ready()

const json = cluster.json()
await json.set('visits', 5)
await json.update('visits', (n = 0) => n + 1)
assert.equal((await cluster.increment('visits', 2)).value, 8)
await cluster.set('session', 'token', { ttl: '1s' })
await until(async () => await cluster.getText('session') === undefined)

const mail = json.queue('mail')
await mail.push({ to: 'later@example.com' }, { delay: '10m' })
await mail.push({ to: 'nobody' })
await cluster.txn({ then: [{ type: 'push', queue: 'mail', value: JSON.stringify({ to: 'ada@example.com' }) }] })
const done = new AbortController()
const errors = []
const working = mail.consume(async item => {
  if (!item.value.to.includes('@')) throw new FinalError('no address')
  await cluster.txn({ then: [{ type: 'set', key: 'sent', value: item.value.to }, { type: 'ack', item }] })
}, { retry: { delay: '5s' }, onError: error => { errors.push(error.message) }, signal: done.signal })
assert.equal(await until(() => cluster.getText('sent')), 'ada@example.com')
await until(async () => (await mail.counts()).dead === 1)
done.abort()
await working
hasFields(await mail.counts(), { ready: 0, delayed: 1, taken: 0, dead: 1 })
assert.deepEqual(errors, ['no address'])

// Dumps of Redis have this ttl for a key that never expires.
await importEntries(cluster, (async function * () { yield { key: 'imported', value: 'yes', ttl: -1 } })())
assert.equal(await cluster.getText('imported'), 'yes')

const cache = new Keyv(new RaftmeshStore(cluster), { namespace: 'sessions' })
await cache.set('7f3a', { user: 17 }, 60_000)
assert.deepEqual(await cache.get(['7f3a', 'other']), [{ user: 17 }, undefined])

await cluster.setQuota({ bytes: '1MiB' })
await until(async () => (await cluster.quota()).usage)
await cluster.set('large', 'x'.repeat(600_000))
await assert.rejects(cluster.set('larger', 'x'.repeat(600_000)), QuotaExceededError)
await node.stop()

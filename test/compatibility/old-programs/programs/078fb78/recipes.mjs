// Locks, elections, queues, cron jobs, configuration and the event log.
import assert from 'node:assert/strict'
import { ConflictError, createNode } from 'raftmesh'
import { ALONE, first, hasFields, listen, text, until } from '../support.mjs'

const node = await createNode({ dataDir: 'data', listen })
const cluster = await node.join('/raft/shop', ALONE)
await cluster.waitForLeader()

const lock = await cluster.lock('backup', { ttl: 10_000 })
const fenced = { compare: [lock.fence()], then: [{ type: 'set', key: 'report', value: 'done' }] }
assert.equal(await cluster.tryLock('backup'), undefined)
assert.equal((await cluster.txn(fenced)).succeeded, true)
await lock.release()
assert.equal((await cluster.txn(fenced)).succeeded, false)
const next = await cluster.lock('backup')
assert.ok(next.token > lock.token)
await next.release()

// This release ignores options of these recipes, so later ones must not refuse them.
const orders = cluster.queue('orders', { maxAttempts: 1 })
const semaphore = cluster.semaphore('printers', 1, { ttl: 1_000 })
const election = cluster.election('boss', { ttl: 1_000 })

const permit = await semaphore.acquire()
assert.equal(await semaphore.tryAcquire(), undefined)
await permit.release()

const leadership = await election.campaign('anna')
assert.equal(text((await first(election.observe())).value), 'anna')
await leadership.resign()

for (const [value, id] of [['apples', 'a'], ['apples again', 'a'], ['pears', 'b']]) await orders.push(value, { id })
const [shipped, done] = [[], new AbortController()]
await orders.consume(item => { if (shipped.push(text(item.value)) === 2) done.abort() }, { signal: done.signal })
assert.deepEqual(shipped, ['apples', 'pears'])

await cluster.cron.add({ name: 'report', schedule: '* * * * * *', timeZone: 'Europe/Berlin', delivery: 'at-least-once' })
const runs = []
const subscription = await cluster.cron.run('report', context => { runs.push(context) })
hasFields(await until(() => runs[0]), { attempt: 1 })
await subscription[Symbol.asyncDispose]()

const config = cluster.config('web-shop')
await config.create('color', 'red')
await config.update('color', 'green', { expectedVersion: 1 })
await assert.rejects(config.update('color', 'blue', { expectedVersion: 1 }), ConflictError)
assert.equal(text((await config.get('color')).value), 'green')

const log = cluster.eventLog('payments', { retain: 10_000 })
await log.append('paid 10')
assert.equal(text((await first(log.follow({ after: 0 }))).value), 'paid 10')
await node.stop()

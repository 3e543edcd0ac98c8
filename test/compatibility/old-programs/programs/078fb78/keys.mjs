// Keys, transactions, watches, leases, sessions and topics, through a member and through a client.
import assert from 'node:assert/strict'
import { ConflictError, createNode } from 'raftmesh'
import { ALONE, first, hasFields, listen, text } from '../support.mjs'

const node = await createNode({ dataDir: 'member', listen })
const cluster = await node.join('/raft/shop', ALONE)
await cluster.waitForLeader()
const visitor = await createNode({ dataDir: 'visitor', listen, bootstrap: node.addresses() })

for (const [prefix, handle] of [['member/', cluster], ['client/', visitor.client('/raft/shop')]]) {
  const key = `${prefix}color`
  const watch = await handle.watch({ prefix })
  const { revision } = await handle.set(key, 'blue', { version: 0 })
  const event = await first(watch)
  assert.deepEqual([text(event.key), event.revision, event.type], [key, revision, 'set'])
  hasFields((await handle.read(key)).row, { version: 1, modRevision: revision })
  await assert.rejects(handle.set(key, 'red', { version: 0 }), error => error instanceof ConflictError && error.outcome === 'refused')
  assert.equal(text(await handle.get(key, { consistency: 'stale' })), 'blue')

  const sale = { compare: [{ key, value: 'blue' }], then: [{ type: 'set', key, value: 'sold' }], else: [{ type: 'get', key }] }
  assert.deepEqual([(await handle.txn(sale)).succeeded, (await handle.txn(sale)).succeeded], [true, false])

  const session = await handle.session()
  await session.txn({ then: [{ type: 'append', prefix: `${prefix}bills/`, value: 'one' }] })
  await session.close()
  assert.equal(text((await first(handle.rows({ prefix: `${prefix}bills/` }))).value), 'one')

  const lease = await handle.lease({ ttl: 10_000 })
  await handle.set(`${prefix}worker`, 'ready', { lease: lease.id })
  await lease[Symbol.asyncDispose]()
  assert.equal(await handle.get(`${prefix}worker`), undefined)

  const news = await handle.subscribe(`${prefix}news`)
  assert.equal(await handle.publish(`${prefix}news`, 'hello'), 1)
  assert.equal(text((await first(news)).data), 'hello')

  await handle.delete(key)
  assert.equal(await handle.get(key), undefined)
}
await visitor.stop()
await node.stop()

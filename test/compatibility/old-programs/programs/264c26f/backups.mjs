// Scheduled backups into a directory, a restore, and a snapshot of a node's store.
import assert from 'node:assert/strict'
import { createNode, openBackups, openNodeStore, restoreGroup } from 'raftmesh'
import { ALONE, listen, output, text, until } from '../support.mjs'

let node = await createNode({ dataDir: 'data', listen })
await (await node.join('/raft/orders', ALONE)).set('order/1', 'paid')
await node.stop()

node = await createNode({ dataDir: 'data', listen })
const orders = await node.join('/raft/orders', { backups: { to: 'backups', every: '1s', keep: '30d' } })
await until(() => orders.stats().backups?.state === 'current')
await node.stop()

const backups = openBackups('backups')
const newest = await backups.newest('/raft/orders')
await backups.verify(newest)
assert.match(await output('backup ls --from backups'), /\/raft\/orders/)
await restoreGroup(backups.read(newest), { dataDir: 'restored', namespace: '/raft/orders' })
node = await createNode({ dataDir: 'restored', listen })
assert.equal(await (await node.join('/raft/orders')).getText('order/1'), 'paid')
await node.stop()

const opened = await openNodeStore('own-store')
const key = Buffer.from('x/key')
const put = value => opened.store.batch([{ type: 'put', key, value: Buffer.from(value) }], { sync: false })
await put('old')
const snapshot = opened.store.snapshot()
await put('new')
assert.equal(text(await opened.store.get(key, { snapshot })), 'old')
await snapshot.close()
await opened.close()

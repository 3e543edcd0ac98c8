// A user's test with `raftmesh/testing`.
import assert from 'node:assert/strict'
import { testMesh } from 'raftmesh/testing'

const mesh = await testMesh({ nodes: 3 })
assert.deepEqual(mesh.nodes.map(({ cluster }) => cluster.members().filter(({ voter }) => voter).length), [3, 3, 3])
const client = await mesh.client()
const lock = await mesh.at(0).cluster.lock('migrate')
assert.equal(await client.tryLock('migrate'), undefined)
await lock.release()

const old = await mesh.leader()
await old.cluster.set('order/1', 'paid')
await mesh.partition([old])
await (await mesh.leader()).cluster.set('order/1', 'shipped')
await mesh.heal()
assert.equal(await old.cluster.getText('order/1'), 'shipped')

await mesh.at(2).restart()
assert.equal(await mesh.at(2).cluster.getText('order/1'), 'shipped')
await mesh.close()

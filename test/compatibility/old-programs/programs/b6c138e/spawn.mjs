// A node in a child process, whose program logs its objects and passes their members as callbacks.
import assert from 'node:assert/strict'
import { ConflictError, spawnNode } from 'raftmesh/spawn'
import { ALONE, first, hasFields, httpClient, listen, text } from '../support.mjs'

const node = await spawnNode({ dataDir: 'data', listen })
assert.notEqual(node.pid, process.pid)
const cluster = await node.join('/raft/shop', ALONE)
await cluster.ready()

const watch = await cluster.watch({ prefix: 'color' })
await cluster.set('color', 'blue')
assert.equal(text((await first(watch)).row.value), 'blue')
await assert.rejects(cluster.set('color', 'red', { version: 0 }), ConflictError)

const lease = await cluster.lease({ ttl: '10s' })
hasFields(JSON.parse(JSON.stringify(lease)), { id: lease.id })
await lease[Symbol.asyncDispose]()

const { safeToStop } = node
assert.deepEqual(await safeToStop(), await node.safeToStop())

const server = await node.serveHttp({ port: 0 })
assert.equal((await httpClient(server.url)('GET /v1/kv/color')).text, 'blue')
await server.close()
await node.shutdown()

// The holder of a lock over HTTP names the group of its lease, and an operator sees how long the lock is held.
import assert from 'node:assert/strict'
import { createNode } from 'raftmesh'
import { ALONE, httpClient, listen, output } from '../support.mjs'

const node = await createNode({ dataDir: 'data', listen })
const cluster = await node.join('/raft/shop', ALONE)
await cluster.ready()
const server = await node.serveHttp({ port: 0 })
const http = httpClient(server.url)

const granted = await http('POST /v1/locks/backup', { ttl: 120_000 })
const own = granted.headers.get('Raft-Cluster-Id')
assert.equal(own, cluster.clusterId)
assert.match(await output('lock ls /raft/shop --data data'), /HELD FOR.*\nbackup/)

const other = (own.startsWith('0') ? '1' : '0') + own.slice(1)
const send = async (method, id) => (await http(`${method} /v1/leases/${granted.json.lease}`, undefined, { 'Raft-Cluster-Id': id })).status
assert.equal(await send('PUT', other), 404)
assert.equal(await send('PUT', own), 200)
await send('DELETE', own)
assert.equal(await send('PUT', own), 404)
await server.close()
await node.stop()

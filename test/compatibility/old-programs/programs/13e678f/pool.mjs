// A pool, through the library, HTTP and the command line.
import assert from 'node:assert/strict'
import { createNode } from 'raftmesh'
import { serveHttp } from 'raftmesh/gateway'
import { ALONE, hasFields, httpClient, listen, output } from '../support.mjs'

const node = await createNode({ dataDir: 'data', listen })
const pool = await node.pool('/raft/tenants', { replicas: 1, zone: 'a', directory: ALONE, namespaces: { preset: 'local' } })
const anna = await pool.open('anna', { quota: { bytes: '1GB' } })
await anna.set('plan', 'pro')
hasFields(await pool.find('anna'), { namespace: '/raft/tenants/anna', state: 'ready', nodes: [node.peerId.toString()] })

const server = await serveHttp(node, { port: 0 })
assert.equal((await httpClient(server.url)('GET /v1/kv/plan?ns=/raft/tenants/anna')).text, 'pro')
await server.close()

await output('pool create /raft/tenants berta --data data')
await output('increment /raft/tenants/berta visits --by 5 --data data')
hasFields(JSON.parse(await output('export /raft/tenants/berta - --data data')), { key: 'visits', value: '5' })

assert.equal(await pool.delete('anna'), true)
assert.equal((await pool.find('berta')).state, 'ready')
await node.stop()

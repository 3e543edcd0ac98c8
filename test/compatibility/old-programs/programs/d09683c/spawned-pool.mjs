// The child of spawnNode hosts a pool, whose handles are in the application.
import assert from 'node:assert/strict'
import { spawnNode } from 'raftmesh/spawn'
import { ALONE, hasFields, httpClient, listen } from '../support.mjs'

const node = await spawnNode({ dataDir: 'data', listen })
const pool = await node.pool('/raft/tenants', { replicas: 1, directory: ALONE, namespaces: { preset: 'local' } })
assert.equal(node.pools().length, 1)
const anna = await pool.open('anna', { quota: { bytes: '1GB' } })
await anna.set('plan', 'pro')
hasFields(await pool.find('anna'), { namespace: '/raft/tenants/anna', state: 'ready' })

const server = await node.serveHttp({ port: 0 })
assert.equal((await httpClient(server.url)('GET /v1/kv/plan?ns=/raft/tenants/anna')).text, 'pro')
await server.close()

assert.equal(await pool.delete('anna'), true)
await node.shutdown()

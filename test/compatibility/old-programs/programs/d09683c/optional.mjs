// A deploy adds a namespace and a pool that cannot form yet. The node is ready without them.
import assert from 'node:assert/strict'
import { createNode } from 'raftmesh'
import { ALONE, httpClient, listen, output, run, start, until } from '../support.mjs'

const WAITS = { bootstrap: { mode: 'expect', expect: 3 } }

const node = await createNode({ dataDir: 'data', listen })
await (await node.join('/raft/shop', ALONE)).ready()
await node.join('/raft/mail', { ...WAITS, optional: true })
await node.pool('/raft/tenants', { directory: WAITS, optional: true })
const server = await node.serveHttp({ port: 0 })
const http = httpClient(server.url)
await until(async () => (await http('GET /ready')).status === 200)
assert.match((await http('GET /metrics')).text, /^raft_optional\{.*"\/raft\/mail".*\} 1$/m)
await server.close()
await node.stop()

const restarted = start('--namespace /raft/shop --namespace /raft/mail --optional /raft/mail --expect 3 --listen 127.0.0.1:0 --data data')
await until(async () => (await run('ready /raft/shop --data data')).code === 0)
await output('set /raft/shop color blue --data data')
assert.notEqual((await run('ready /raft/mail --timeout 1s --data data')).code, 0)
await restarted.stop()

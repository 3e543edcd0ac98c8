// A service that declares its cron job, serves HTTP from its node, and is replaced by a process that waits for the data directory.
import assert from 'node:assert/strict'
import { createNode } from 'raftmesh'
import { ALONE, hasFields, httpClient, listen, output } from '../support.mjs'

const node = await createNode({ dataDir: 'data', listen })
const cluster = await node.join('/raft/shop', ALONE)
await cluster.ready()

const job = { name: 'report', schedule: '0 0 1 1 *', delivery: 'at-most-once' }
const plain = await cluster.cron.add({ ...job, name: 'plain' })
await cluster.cron.add({ ...job, timeZone: 'Asia/Tokyo' })
hasFields(await cluster.cron.add(job, { ifExists: 'replace' }), { timeZone: plain.timeZone })

const lock = await cluster.lock('backup')
hasFields(await cluster.json().txn({ compare: [lock.fence()], then: [{ type: 'set', key: 'report', value: { pages: 3 } }] }), { succeeded: true })
assert.match(await output('lock ls /raft/shop --data data --json'), /"backup"/)
await lock.release()
assert.match(await output('status --data data'), /\/raft\/shop/)

await cluster.config('web').create('color', 'red')
await cluster.eventLog('payments').append('paid')
const server = await node.serveHttp({ port: 0 })
const http = httpClient(server.url)
assert.deepEqual((await http('GET /v1/config')).json.projects, ['web'])
assert.deepEqual((await http('GET /v1/logs')).json.logs, ['payments'])
await server.close()

const [next] = await Promise.all([createNode({ dataDir: 'data', listen, waitForDataDir: '1m' }), node.shutdown()])
assert.deepEqual(await (await next.join('/raft/shop')).json().get('report'), { pages: 3 })
await next.stop()

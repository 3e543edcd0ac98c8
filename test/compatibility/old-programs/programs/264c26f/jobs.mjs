// Jobs with keys, pending ids and results, through the library, HTTP and the command line.
import assert from 'node:assert/strict'
import { createNode } from 'raftmesh'
import { serveHttp } from 'raftmesh/gateway'
import { ALONE, hasFields, httpClient, listen, output } from '../support.mjs'

const node = await createNode({ dataDir: 'data', listen })
const cluster = await node.join('/raft/shop', ALONE)
await cluster.ready()
const reports = cluster.json().queue('reports')
await reports.configure({ keep: { count: 1_000, age: '7d' } })

const may = await reports.push('May', { key: 'anna', pendingId: 'may' })
assert.equal((await reports.push('May', { key: 'anna', pendingId: 'may' })).sequence, may.sequence)
const june = await reports.push('June', { key: 'anna', id: 'june' })

const [seen, done] = [[], new AbortController()]
const working = reports.consume(async item => {
  seen.push([item.key, item.value])
  await item.progress({ percent: 50 })
  return { pages: item.value.length }
}, { concurrency: 4, signal: done.signal })
assert.deepEqual([await reports.result(june.sequence), await reports.result(may.sequence)], [{ pages: 4 }, { pages: 3 }])
assert.deepEqual(seen, [['anna', 'May'], ['anna', 'June']])
done.abort()
await working
hasFields(await reports.get(may.sequence), { state: 'done', result: { pages: 3 } })

const server = await serveHttp(node, { port: 0 })
hasFields((await httpClient(server.url)('GET /v1/queues/reports/item?id=june')).json, { state: 'done', sequence: june.sequence })
await server.close()
assert.deepEqual(JSON.parse(await output('queue result /raft/shop reports --id june --data data')), { pages: 4 })
await node.stop()

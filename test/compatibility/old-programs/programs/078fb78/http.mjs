// An HTTP client of `raftmesh start --http`.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { hasFields, httpClient, start, until } from '../support.mjs'

const secret = randomBytes(32).toString('base64')
const node = start('--namespace /raft/shop --data data --bootstrap-mode force --http 127.0.0.1:0', { RAFTMESH_SECRET: secret })
const { url } = await node.event('http')
const http = httpClient(url, { authorization: `Bearer ${secret}` })
const status = async (...request) => (await http(...request)).status
await until(async () => await status('GET /ready') === 200)
assert.equal(await status('GET /health'), 200)
assert.equal((await httpClient(url)('GET /v1/status')).status, 401)

await http('PUT /v1/kv/greeting', 'hello')
const read = await http('GET /v1/kv/greeting')
assert.equal(read.text, 'hello')
const condition = { 'if-match': read.headers.get('etag') }
assert.deepEqual([await status('PUT /v1/kv/greeting', 'again', condition), await status('PUT /v1/kv/greeting', 'late', condition)], [200, 412])
hasFields((await http('GET /v1/kv/missing')).json.error, { name: 'NotFoundError' })
hasFields((await http('POST /v1/txn', { compare: [{ key: 'greeting', value: 'again' }], then: [{ type: 'set', key: 'a', value: '1' }] })).json, { succeeded: true })

const { lease } = (await http('POST /v1/locks/backup', { ttl: 30_000 })).json
assert.equal(await status('POST /v1/locks/backup', { ttl: 30_000 }), 409)
assert.deepEqual([await status(`PUT /v1/leases/${lease}`), await status(`DELETE /v1/leases/${lease}`)], [200, 204])

await http('POST /v1/queues/mail', 'Dear Ada')
const { token, items } = (await http('POST /v1/queues/mail/take', { limit: 10, wait: 5_000 })).json
hasFields(items[0], { sequence: 1, value: 'Dear Ada' })
hasFields((await http('POST /v1/queues/mail/ack', { token, items: [1] })).json, { items: 1 })

// A condition that holds must not be refused, and an empty parameter is absent.
assert.equal(await status('PUT /v1/cron/report', { schedule: '0 0 1 1 *', delivery: 'at-most-once' }, { 'if-none-match': '*' }), 200)
await http('POST /v1/events', 'paid')
hasFields((await http('GET /v1/events?after=')).json.events[0], { event: 'paid' })

await http('PUT /v1/config/web/color', 'red')
hasFields((await http('GET /v1/config/web/color')).json, { version: 1, value: 'red' })

const reader = { authorization: `Bearer ${(await http('POST /v1/tokens', { label: 'billing', days: 30, roles: [{ role: 'read' }] })).json.token}` }
assert.deepEqual([await status('GET /v1/kv/a', undefined, reader), await status('PUT /v1/kv/a', '2', reader)], [200, 403])
assert.match((await http('GET /metrics')).text, /^raft_term\{.*namespace="\/raft\/shop".*\} \d+$/m)
await node.stop()

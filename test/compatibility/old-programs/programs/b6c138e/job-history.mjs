// The times and errors of a finished job, a metric, and what scripts read from the command line.
import assert from 'node:assert/strict'
import { createNode } from 'raftmesh'
import { serveHttp } from 'raftmesh/gateway'
import { ALONE, hasFields, httpClient, listen, output } from '../support.mjs'

const node = await createNode({ dataDir: 'data', listen })
const cluster = await node.join('/raft/shop', ALONE)
await cluster.ready()
const mail = cluster.json().queue('mail')
await mail.configure({ keep: { count: 10 } })

class Letter { to = 'ada' }
const { sequence } = await mail.push(new Letter())
const [errors, done] = [[], new AbortController()]
const working = mail.consume(({ attempts, value }) => {
  if (attempts === 1) throw new Error('The server is down')
  return value.to
}, { retry: { delay: 10 }, onError: error => { errors.push(error.message) }, signal: done.signal })
assert.equal(await mail.result(sequence), 'ada')
done.abort()
await working
assert.deepEqual(errors, ['The server is down'])
const job = await mail.get(sequence)
hasFields(job, { state: 'done', attempts: 2 })
assert.ok(job.pushedAt <= job.finishedAt)
assert.match(JSON.stringify(job.errors), /The server is down/)

// This release ignores a number in the place of the options, so later ones must not refuse it.
const server = await serveHttp(node, 0)
assert.match((await httpClient(server.url)('GET /metrics')).text, /^raft_waiting_calls\{/m)
await server.close()
hasFields(JSON.parse(await output(`queue get /raft/shop mail --item ${sequence} --data data --json`)), { state: 'done', sequence })
assert.match(await output('--version'), /^\d+\.\d+\.\d+\S*\n$/)
await node.stop()

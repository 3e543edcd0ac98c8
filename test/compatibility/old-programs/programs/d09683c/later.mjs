// Workers put items back for later without using an attempt, and a cron job limits the repetitions of a lost run.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createNode } from 'raftmesh'
import { ALONE, CLI, hasFields, httpClient, listen, until } from '../support.mjs'

const node = await createNode({ dataDir: 'data', listen })
const cluster = await node.join('/raft/shop', ALONE)
await cluster.ready()
const server = await node.serveHttp({ port: 0 })
const http = httpClient(server.url)
const mail = cluster.queue('mail')

async function checkPutOff (id, putOff) {
  await mail.push(`Dear ${id}`, { id })
  await putOff()
  hasFields(await mail.counts(), { ready: 0, delayed: 1 })
  await mail.promote(id)
  const [item] = await mail.pop()
  hasFields(item, { id, attempts: 1 })
  await item.ack()
}

await checkPutOff('ada', async () => {
  const [item] = await mail.pop()
  await item.release({ untried: true, delay: '1h' })
})
await checkPutOff('bob', async () => {
  const { token, items } = (await http('POST /v1/queues/mail/take', { limit: 1 })).json
  const released = await http('POST /v1/queues/mail/release', { token, items: [items[0].sequence], untried: true, delay: '1h' })
  hasFields(released.json, { items: 1 })
})
await checkPutOff('eve', async () => {
  const line = 'queue work /raft/shop mail --later-code 75 --later 3600000 --data data -- sh -c'
  const worker = spawn(process.execPath, [CLI, ...line.split(' '), 'exit 75'], { stdio: 'inherit' })
  process.on('exit', () => worker.kill('SIGKILL'))
  await until(async () => (await mail.counts()).delayed === 1)
  worker.kill('SIGTERM')
  await once(worker, 'close')
})

const warnings = []
process.on('warning', ({ code }) => { warnings.push(code) })
await cluster.cron.add({ name: 'report', schedule: '0 0 1 1 *', delivery: 'at-least-once', maxExpiries: 1 })
hasFields((await cluster.cron.list())[0], { maxExpiries: 1 })
const worker = await cluster.cron.run('report', async ({ signal }) => { await once(signal, 'abort') })
const findRun = async wanted => (await cluster.cron.history('report')).find(({ state }) => state === wanted)
await cluster.cron.trigger('report')
await cluster.leases.revoke((await until(async () => await findRun('running'))).worker)
hasFields(await until(async () => await findRun('lost')), { attempt: 1 })
await until(() => warnings.includes('RAFTMESH_WORKER_LOST'))
await worker.close()

await cluster.verify()
await until(() => cluster.stats().comparedAt)
assert.match((await http('GET /metrics')).text, /^raft_compared_timestamp_seconds\{/m)
await server.close()
await node.stop()

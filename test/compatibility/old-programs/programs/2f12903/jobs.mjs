// An operator limits expiries and dead letters, ends delays, and runs a paused cron job.
import assert from 'node:assert/strict'
import { createNode } from 'raftmesh'
import { ALONE, hasFields, listen, output, until } from '../support.mjs'

const node = await createNode({ dataDir: 'data', listen })
const cluster = await node.join('/raft/shop', ALONE)
await cluster.ready()

const mail = cluster.queue('mail')
await mail.configure({ maxAttempts: 1, maxExpiries: 2, keepDead: { count: 1 } })
for (const id of ['older', 'newer']) {
  await mail.push(id, { id })
  const [expiring] = await mail.pop()
  await cluster.leases.revoke(expiring.token)
  const [again] = await mail.pop({ wait: '1m' })
  hasFields(again, { id })
  await again.fail('no such address')
}
await until(async () => (await mail.counts()).dead === 1)
hasFields((await mail.list('dead'))[0], { id: 'newer' })

const reminders = cluster.queue('reminders')
await reminders.pushMany(['ada', 'bob', 'eve'].map(id => ({ id, value: `call ${id}`, delay: '1d' })))
await reminders.promote('ada')
await output('queue promote /raft/shop reminders --id bob --data data')
hasFields(await reminders.counts(), { ready: 2, delayed: 1 })
await reminders.promoteAll()
hasFields(await reminders.counts(), { ready: 3, delayed: 0 })
await until(async () => (await reminders.counts()).oldestReadyFor > 0)
assert.match(await output('queue get /raft/shop reminders --id eve --value --data data'), /call eve/)

await cluster.cron.add({ name: 'report', schedule: '0 0 1 1 *', delivery: 'at-least-once', paused: true })
const worker = await cluster.cron.run('report', () => {})
const countDone = async () => (await cluster.cron.history('report')).filter(({ state }) => state === 'done').length
await cluster.cron.trigger('report', { whilePaused: true })
await until(async () => await countDone() === 1)
await output('cron trigger /raft/shop report --while-paused --data data')
await until(async () => await countDone() === 2)
hasFields((await cluster.cron.list())[0], { paused: true })
await worker.close()
await node.stop()

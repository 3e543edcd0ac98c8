import { setTimeout as pause } from 'node:timers/promises'
import type { Host } from './node.js'
import type { Queue } from '../../../../src/index.js'

/** Writes in two halves, so that the place gets an older and a newer backup. */
export async function writeAll (host: Host): Promise<void> {
  const { jobs, pool } = host
  await jobs.set('plain', 'for ever')
  await jobs.set('lasting', 'for a year', { ttl: '365d' })
  await writeResults(jobs.queue('reports'))
  const anna = await pool.open('anna', { quota: { keys: 100 } })
  await anna.set('plan', 'pro')
  await writeResults(anna.queue('reports'))
  await (await pool.open('bert')).set('plan', 'free')
  await untilBackedUp(host)

  await pool.delete('bert')
  for (const handle of [anna, jobs]) await writeKeyed(handle.queue('events'))
  await untilBackedUp(host)
}

/** Leaves three finished items, which is all that the queue keeps, a dead letter, and a taken item with progress. */
async function writeResults (queue: Queue): Promise<void> {
  await queue.configure({ keep: { count: 3, age: '365d' } })
  await queue.pushMany(['pruned', 'text', 'bytes', 'none', 'dead'].map(id => ({ value: id, id })))
  const [pruned, text, bytes, none, dead] = await queue.pop({ limit: 5 })
  await pruned.ack({ result: 'must not return' })
  await text.ack({ result: '12 pages' })
  await bytes.ack({ result: Uint8Array.of(0, 255) })
  await none.ack()
  await dead.fail(new Error('no such month'), { final: true })

  await queue.push('running', { id: 'running' })
  const [running] = await queue.pop({ visibility: '1h' })
  await queue.taken.progress(running.token, running.sequence, { percent: 50 })
}

async function writeKeyed (queue: Queue): Promise<void> {
  await queue.pushMany(['opened', 'changed', 'closed'].map((id, priority) => ({ value: id, id, key: 'account', priority })))
  await queue.push('reindex', { pendingId: 'home', key: 'home' })
  await queue.push('delayed', { id: 'delayed', key: 'later', delay: '365d' })
  await queue.push('behind', { id: 'behind', key: 'later' })
}

async function untilBackedUp ({ jobs, pool, place }: Host): Promise<void> {
  if (place === undefined) return
  await pool.backup()
  while (jobs.stats().backups?.state !== 'current') await pause(50)
}

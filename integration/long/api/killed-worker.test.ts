import { setTimeout } from 'node:timers/promises'
import { Queue } from 'bullmq'
import { expect, it, vi } from 'vitest'
import { startRedis } from '../../../bench/systems/redis-server.js'
import { ServerProcess } from '../../../bench/systems/server-process.js'
import { Mesh } from '../../../test/support/mesh.js'
import { programPath } from '../../../test/support/program.js'
import { createNode } from '../../../src/index.js'

const NS = '/raft/jobs'
const PROGRAM = programPath('integration/long/api/job-worker-process.js')

/** Starts three workers, kills one that is full, and returns how many jobs the others end in the next 42 s. */
async function endedAfterKill (...args: string[]): Promise<number> {
  const workers = ['a', 'b', 'c'].map(name => new ServerProcess(name, process.execPath, [PROGRAM, ...args]))
  const count = ({ output }: ServerProcess, mark: string): number => output.split('\n').filter(line => line === mark).length
  try {
    await vi.waitUntil(() => workers.every(worker => count(worker, 's') >= 30), { timeout: 60_000 })
    // The window then ends between two waves of jobs.
    await setTimeout(1_500)
    await workers[0].kill()
    for (const worker of workers) worker.output = ''
    await setTimeout(42_000)
    return count(workers[1], 'e') + count(workers[2], 'e')
  } finally {
    await Promise.all(workers.map(async worker => await worker.kill()))
  }
}

it('after one of three workers is killed, the others end at least 0.9 times as many jobs as with BullMQ', async ({ skip }) => {
  await using redis = await startRedis()
  if (redis === undefined) return skip('redis-server is not on the PATH')
  await using mesh = await Mesh.create({ prefix: 'raftmesh-killed-worker-' })
  await mesh.startAll(['a', 'b', 'c'])
  await mesh.joinAll(NS, { bootstrap: { mode: 'expect', expect: 3 } })
  await mesh.leader(NS)
  const bootstrap = mesh.nodes.map(({ address }) => address)
  await using node = await createNode({ listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap })
  const bull = new Queue('jobs', { connection: { host: '127.0.0.1', port: redis.port } })
  await bull.addBulk(Array.from({ length: 3_000 }, () => ({ name: 'job', data: 'x' }))).finally(async () => { await bull.close() })
  for (let i = 0; i < 3; i++) await node.client(NS).queue('jobs').pushMany(Array.from({ length: 1_000 }, () => ({ value: 'x' })))

  const [raftmesh, bullmq] = await Promise.all([endedAfterKill('raftmesh', ...bootstrap), endedAfterKill('bullmq', String(redis.port))])
  process.stdout.write(`Jobs that ended in 42 s: raftmesh ${raftmesh}, BullMQ ${bullmq}\n`)
  expect(bullmq).toBeGreaterThan(0)
  expect(raftmesh).toBeGreaterThanOrEqual(0.9 * bullmq)
}, 240_000)

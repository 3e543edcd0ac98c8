/** A worker of raftmesh or BullMQ that runs 30 jobs of 3 s at a time. It prints `s` when a job starts, and `e` when it ends. */
import { setTimeout } from 'node:timers/promises'
import { Worker } from 'bullmq'
import { createNode } from '../../../src/index.js'

const [system, ...addresses] = process.argv.slice(2)
const [concurrency, visibility] = [30, 5_000]

async function handle (): Promise<void> {
  process.stdout.write('s\n')
  await setTimeout(3_000)
  process.stdout.write('e\n')
}

if (system === 'bullmq') {
  const connection = { host: '127.0.0.1', port: Number(addresses[0]) }
  await new Worker('jobs', handle, { connection, concurrency, lockDuration: visibility, stalledInterval: visibility, autorun: false }).run()
} else {
  const node = await createNode({ listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: addresses })
  await node.client('/raft/jobs').queue('jobs').consume(handle, { concurrency, visibility })
}

/**
 * A queue with two workers. One of them does not finish an item, and the other one gets it.
 *
 *     npm run build && node dist/examples/queue/main.js
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode } from 'raftmesh'

async function main (dataDir: string): Promise<void> {
  await using server = await createNode({ dataDir, listen: ['/ip4/127.0.0.1/tcp/0'] })
  const cluster = await server.raft.join('/raft/shop', { preset: 'local', bootstrap: { mode: 'force' } })
  await cluster.waitForLeader()
  await using visitor = await createNode({ bootstrap: server.addresses() })
  await using client = visitor.raft.client('/raft/shop')

  const orders = cluster.json<string>().queue('orders')
  for (const order of ['apples', 'pears', 'plums']) await orders.push(order, { id: `order-${order}` })
  const again = await orders.push('pears', { id: 'order-pears' })
  console.log(`pushed again: item ${again.sequence}, ${again.fresh ? 'a new one' : 'the existing one'}`)

  // The first worker takes an item for 300 ms and never acknowledges it, as if it had died.
  const [lost] = await client.json<string>().queue('orders').pop({ visibility: 300 })
  if (lost === undefined) throw new Error('The queue is empty')
  console.log(`taken but not finished: ${lost.value}`)

  // The second worker handles all items.
  const stop = new AbortController()
  const done: string[] = []
  await orders.consume(item => {
    console.log(`done: ${item.value}, attempt ${item.attempts}`)
    if (done.push(item.value) === 3) stop.abort()
  }, { signal: stop.signal })

  const late = await lost.ack().then(() => 'accepted', (error: Error) => `refused (${error.name})`)
  console.log(`a late acknowledgement is ${late}`)
  const { ready, taken, dead } = await orders.counts()
  console.log(`left: ${ready} ready, ${taken} taken, ${dead} dead`)
  if (done.join() !== 'pears,plums,apples' || !late.startsWith('refused') || ready + taken + dead > 0) process.exitCode = 1
}

const directory = await mkdtemp(join(tmpdir(), 'raftmesh-queue-'))
try {
  await main(directory)
} finally {
  await rm(directory, { recursive: true, force: true })
}

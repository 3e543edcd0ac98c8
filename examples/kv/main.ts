/**
 * Three nodes with two namespaces, each an independent key-value store. In production, the nodes are three programs on three machines. Here
 * they run in one program:
 *
 *     npm run build && node dist/examples/kv/main.js
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode } from 'raftmesh'

const directory = await mkdtemp(join(tmpdir(), 'raftmesh-kv-'))

async function run (): Promise<void> {
  // A node stores everything in its data directory. Each node except the first needs the address of any other one.
  const listen = ['/ip4/127.0.0.1/tcp/0']
  await using a = await createNode({ dataDir: join(directory, 'a'), listen })
  const bootstrap = a.addresses()
  await using b = await createNode({ dataDir: join(directory, 'b'), listen, bootstrap })
  await using c = await createNode({ dataDir: join(directory, 'c'), listen, bootstrap })

  // Nodes that find each other within the bootstrap timeout form the group. Later ones join it.
  const options = { preset: 'local', bootstrap: { timeout: 2_000 } } as const
  const [inventory] = await Promise.all([a, b, c].map(async node => await node.raft.join('/raft/inventory', options)))
  const [prices, , pricesAtC] = await Promise.all([a, b, c].map(async node => await node.raft.join('/raft/prices', options)))
  if (inventory === undefined || prices === undefined || pricesAtC === undefined) throw new Error('unreachable')

  for (const cluster of [inventory, prices]) await cluster.waitForLeader({ signal: AbortSignal.timeout(30_000) })

  // You can write on any member: followers forward writes to the leader. The promise resolves when a majority has the write on disk.
  await inventory.set('apples', '12')
  await prices.set('apples', '0.40')
  await prices.batch([{ type: 'set', key: 'pears', value: '0.55' }, { type: 'delete', key: 'apples' }])

  // Reads on any member return everything that was acknowledged before.
  console.log('inventory has apples:', await inventory.getText('apples') ?? 'nothing')
  console.log('prices, read at another node, has apples:', await pricesAtC.getText('apples') ?? 'nothing')
  console.log('prices has keys:', await prices.keys())
  console.log('members of prices:', prices.members().length, prices.leader() === undefined ? 'without a leader' : 'and a leader')
}

try {
  await run()
} finally {
  await rm(directory, { recursive: true, force: true })
}

/**
 * A namespace for each customer, on three of five nodes. In production, the nodes are programs on five machines. Here they run in one:
 *
 *     npm run build && node dist/examples/tenants/main.js       # 20 customers, or as many as the argument says
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode } from 'raftmesh'
import type { RaftNode } from 'raftmesh'

const customers = Array.from({ length: Number(process.argv[2] ?? 20) }, (_, i) => `customer-${i}`)
const directory = await mkdtemp(join(tmpdir(), 'raftmesh-tenants-'))
const nodes: RaftNode[] = []

try {
  for (const name of ['a', 'b', 'c', 'd', 'e']) {
    nodes.push(await createNode({ name, dataDir: join(directory, name), bootstrap: nodes[0]?.addresses() ?? [] }))
  }
  const pools = await Promise.all(nodes.map(async node => {
    return await node.pool('/raft/tenants', { directory: { bootstrap: { mode: 'expect', expect: nodes.length } } })
  }))

  for (const [i, customer] of customers.entries()) {
    // Any node creates and serves any customer, wherever its namespace lives.
    await (await pools[i % pools.length].open(customer)).set('plan', 'pro')
    console.log(customer, await (await pools[(i + 1) % pools.length].open(customer)).getText('plan'))
  }
  for (const { name, copies } of (await pools[0].status()).nodes) console.log(`node ${name}: ${copies} copies`)
} finally {
  await Promise.all(nodes.map(async node => { await node.stop() }))
  await rm(directory, { recursive: true, force: true })
}

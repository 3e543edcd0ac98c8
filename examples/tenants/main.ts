/**
 * A namespace for each customer, created on demand, on three of five nodes. In production, the nodes are programs on five machines. Here
 * they run in one program:
 *
 *     npm run build && node dist/examples/tenants/main.js         # 20 customers
 *     npm run build && node dist/examples/tenants/main.js 1000    # takes a few minutes on two cores
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode } from 'raftmesh'
import { Tenants } from './tenants.js'
import type { RaftNode } from 'raftmesh'

const count = Number(process.argv[2] ?? 20)
/** Number of customers that are created at the same time. */
const AT_ONCE = 4
const directory = await mkdtemp(join(tmpdir(), 'raftmesh-tenants-'))
const nodes: RaftNode[] = []

async function run (): Promise<void> {
  for (const name of ['a', 'b', 'c', 'd', 'e']) {
    const bootstrap = nodes[0]?.addresses() ?? []
    nodes.push(await createNode({ dataDir: join(directory, name), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap }))
  }
  const peers = nodes.map(node => node.peerId)
  const tenants = await Promise.all(nodes.map(async node => await Tenants.start(node, peers)))
  const anyNode = (i: number): Tenants => tenants[i % tenants.length] as Tenants

  let created = 0
  await Promise.all(Array.from({ length: AT_ONCE }, async () => {
    while (created < count) {
      const i = created++
      // Any node can serve any customer, whether it hosts the customer's namespace or not.
      const data = await anyNode(i).open(`customer-${i}`)
      await data.set('plan', i % 2 === 0 ? 'free' : 'pro')
      if ((i + 1) % 100 === 0) console.log(`${i + 1} customers`)
    }
  }))

  const wrong: number[] = []
  for (let i = 0; i < count; i++) {
    const plan = await (await anyNode(i + 1).open(`customer-${i}`)).getText('plan')
    if (plan !== (i % 2 === 0 ? 'free' : 'pro')) wrong.push(i)
  }
  console.log(`${count} customers, each read on another node than it was written on; wrong: ${wrong.length}`)
  console.log(`customers on each node: ${tenants.map(({ hosted }) => hosted).join(', ')}`)
  if (wrong.length > 0) process.exitCode = 1
  for (const each of tenants) await each[Symbol.asyncDispose]()
}

try {
  await run()
} finally {
  await Promise.all(nodes.map(async node => { await node.stop() }))
  await rm(directory, { recursive: true, force: true })
}

/**
 * Replicates the SQLite database of stock.ts on three nodes. A client writes and queries, while the nodes are updated to a second version.
 *
 *     npm run example -- sqlite
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode } from 'raftmesh'
import { Stock, StrictStock } from './stock.js'
import type { Cluster, RaftNode } from 'raftmesh'

const NAMESPACE = '/raft/stock'
const directory = await mkdtemp(join(tmpdir(), 'raftmesh-sqlite-'))
const nodes: RaftNode[] = []
const clusters: Cluster[] = []
const addresses = (): string[] => nodes.flatMap(node => node.addresses().map(String))

/** Starts a member, or replaces it as a deploy would. */
async function deploy (i: number, machineVersion: number): Promise<void> {
  await nodes.at(i)?.shutdown()
  const home = join(directory, String(i))
  nodes[i] = await createNode({ dataDir: join(home, 'raft'), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: addresses() })
  const machine = machineVersion === 0 ? new Stock(home) : new StrictStock(home)
  clusters[i] = await nodes[i].join(NAMESPACE, {
    machine,
    machineVersion,
    query: item => machine.query(item),
    preset: 'local',
    bootstrap: { mode: 'expect', expect: 3 }
  })
}

try {
  for (const i of [0, 1, 2]) await deploy(i, 0)
  for (const cluster of clusters) await cluster.ready()

  await using outsider = await createNode({ bootstrap: addresses() })
  const client = outsider.client(NAMESPACE)
  const write = async (command: string): Promise<void> => {
    const { result } = await client.apply(Buffer.from(command))
    console.log(`${command}: ${Buffer.from(result).toString()}`)
  }
  await write('tea 1')

  for (const i of [0, 1, 2]) {
    await deploy(i, 1)
    await clusters[i].ready()
    console.log(`node ${i} is updated`)
    await write('tea -1') // All members still use the old rule, so the deploy could be rolled back.
  }

  await clusters[0].raiseMachineVersion(1)
  console.log('the group has version 1')
  await write('tea -1')
  await write('tea 10')
  console.log(`tea in stock: ${Buffer.from(await client.query(Buffer.from('tea'))).toString()}`)
} finally {
  await Promise.all(nodes.map(async node => { await node.stop() }))
  await rm(directory, { recursive: true, force: true })
}

/**
 * Uses a namespace from outside of its group. A client stores no data and does not vote. It needs the address of one node of the mesh.
 *
 *     npm run build && node dist/examples/client/main.js                       starts a node to talk to
 *     npm run build && node dist/examples/client/main.js /ip4/…/p2p/… /raft/x  talks to your node
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNode } from 'raftmesh'

async function client (address: string, namespace: string): Promise<void> {
  // A node without a data directory stores nothing and has a new identity at each start. That is all a client needs.
  await using node = await createNode({ bootstrap: [address] })
  await using kv = node.raft.client(namespace)

  const { revision } = await kv.set('motto', 'any node will do')
  console.log('written at revision', revision)

  // After a barrier, even a local ("stale") read on that member returns everything that was committed before.
  console.log('barrier at index', await kv.barrier())
  console.log('motto:', await kv.getText('motto'))

  // A write has three outcomes: done (it resolved), refused (it never happens), unknown (it may have happened).
  try {
    await kv.set('k'.repeat(5_000), 'a key over the limit', { signal: AbortSignal.timeout(5_000) })
  } catch (error) {
    const { name, outcome } = error as Error & { outcome: string }
    console.log(`${name}, ${outcome}`)
  }

  const { members, leader } = await kv.members()
  for (const { peer, voter } of members) {
    const role = leader?.equals(peer) === true ? 'leader' : voter ? 'voter' : 'learner'
    console.log(role.padEnd(8), peer.toString())
  }
}

async function ownMesh (): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-client-'))
  try {
    await using server = await createNode({ dataDir: directory, listen: ['/ip4/127.0.0.1/tcp/0'] })
    // `force` creates the group at once, without waiting for other nodes.
    await server.raft.join('/raft/example', { preset: 'local', bootstrap: { mode: 'force' } })
    await client(String(server.addresses()[0]), '/raft/example')
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

const [address, namespace] = process.argv.slice(2)
if (address === undefined) await ownMesh()
else await client(address, namespace ?? '/raft/demo')

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { LocalNode } from '../../../src/cli/local-node.js'
import { createNode, ForeignClusterError } from '../../../src/index.js'
import { recoverGroup } from '../../../src/recovery/offline/recover.js'
import type { Client, JoinOptions, RaftNode } from '../../../src/index.js'

const NS = '/raft/orders'
let directory: string
const nodes = new Set<RaftNode>()
beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-replaced-')) })
afterEach(async () => {
  await stopAll()
  await rm(directory, { recursive: true, force: true })
})

async function start (name: string, known: readonly RaftNode[] = []): Promise<RaftNode> {
  const node = await createNode({ dataDir: join(directory, name), bootstrap: known.flatMap(other => other.addresses()) })
  nodes.add(node)
  return node
}

async function stopAll (): Promise<void> {
  await Promise.all([...nodes].map(async node => { await node.stop() }))
  nodes.clear()
}

/** Makes short calls until the client belongs to the new group. Returns their errors. */
async function errorsUntil (clusterId: string | undefined, client: Client, call: () => Promise<unknown>): Promise<unknown[]> {
  const errors: unknown[] = []
  const limit = AbortSignal.timeout(60_000)
  while (client.clusterId !== clusterId) {
    limit.throwIfAborted()
    await call().catch((error: unknown) => { errors.push(error) })
  }
  return errors
}

it('clients of a node that returns after a recovery follow it, and never hear of two groups', async () => {
  const options: JoinOptions = { bootstrap: { mode: 'expect', expect: 2 } }
  const first = await start('a')
  const clusters = await Promise.all([first, await start('b', [first])].map(async node => await node.join(NS, options)))
  await Promise.all(clusters.map(async cluster => { await cluster.ready({ timeout: 60_000 }) }))
  await clusters[0].set('key', 'kept')
  await stopAll()
  const recovered = await recoverGroup({ dataDir: join(directory, 'a'), namespace: NS, confirm: async () => true })

  const returning = await start('b')
  await returning.join(NS, options)
  await using commandLine = await LocalNode.connect(join(directory, 'b'))
  const connect = async (timeoutMs: number): Promise<Client> => await commandLine.client(NS, { encryptionKey: undefined, timeoutMs, signal: AbortSignal.timeout(60_000) })
  const [hasty, patient, ofGateway] = [await connect(100), await connect(10_000), returning.raft.clientFor(returning.peerId, NS)]
  const member = returning.peerId
  const errors = Promise.all([
    errorsUntil(recovered?.clusterId, hasty, async () => await hasty.get('key')),
    errorsUntil(recovered?.clusterId, ofGateway, async () => { await ofGateway.ready({ member, timeout: 20 }) }),
    patient.ready({ member, timeout: 60_000 }).then(() => [])
  ])

  const survivor = await start('a', [returning])
  await survivor.join(NS, options)
  expect((await errors).flat().filter(error => error instanceof ForeignClusterError)).toEqual([])
  for (const client of [patient, ofGateway]) expect(await client.getText('key')).toBe('kept')
})

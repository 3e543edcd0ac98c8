/** A node of a pool in a process of its own. */
import { createNode } from '../../src/index.js'
import { serve } from '../../test/support/rpc.js'
import type { PoolMethods } from './pool-api.js'
import type { Client, Pool, PoolPlacement } from '../../src/index.js'

const POOL = '/raft/tenants'

let running: { node: Awaited<ReturnType<typeof createNode>>, pool: Pool } | undefined

function started (): NonNullable<typeof running> {
  if (running === undefined) throw new Error('The node has not been started')
  return running
}

async function votersOf (client: Client): Promise<string[]> {
  return (await client.members()).members.filter(({ voter }) => voter).map(({ peer }) => peer.toString())
}

const methods: PoolMethods = {
  start: async ({ dataDir, bootstrap, repairAfter, founders }) => {
    const node = await createNode({ dataDir, listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: [...bootstrap] })
    const directory = { bootstrap: founders === undefined ? { mode: 'join' } as const : { mode: 'expect', expect: founders } as const }
    running = { node, pool: await node.pool(POOL, { repairAfter, directory }) }
    return node.libp2p.getMultiaddrs()[0].toString()
  },
  write: async ({ name, key, value, create = false }) => {
    const began = performance.now()
    const client = await started().pool.open(name, { create })
    await client.set(key, value)
    return { ms: performance.now() - began, clusterId: client.clusterId }
  },
  read: async ({ name }) => {
    const client = await started().pool.open(name, { create: false })
    const decoder = new TextDecoder()
    const rows: Array<[string, string]> = []
    for await (const { key, value } of client.rows()) rows.push([decoder.decode(key), decoder.decode(value)])
    return { rows, voters: await votersOf(client) }
  },
  copies: async () => {
    const { raft } = started().node
    const namespaces = raft.namespaces().filter(namespace => namespace !== POOL)
    return new Map(namespaces.map(namespace => [namespace.slice(POOL.length + 1), raft.joined(namespace)?.clusterId]))
  },
  placements: async () => {
    const all: PoolPlacement[] = []
    for (;;) {
      const page = await started().pool.list({ after: all.at(-1)?.name })
      if (page.length === 0) return all
      all.push(...page)
    }
  },
  status: async () => await started().pool.status(),
  drain: async ({ peer }) => { await started().pool.drain(peer) },
  directoryVoters: async () => {
    await using directory = started().node.raft.client(POOL)
    return await votersOf(directory)
  }
}

serve({ ...methods })

import { afterAll, afterEach, beforeAll, beforeEach, expect } from 'vitest'
import { Mesh } from '../../test/support/mesh.js'
import { WriteStream } from '../../test/support/write-stream.js'
import { createNode } from '../../src/index.js'
import type { NodeProcess } from '../../test/support/node.js'
import type { Client, RaftNode } from '../../src/index.js'

export const NS = '/raft/failover'
export const options = { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } } as const

export let mesh: Mesh
export let outsider: RaftNode
let client: Client
let count = 0

/** Writes under a prefix that no other test uses. */
const prefix = (): string => `stream ${count}/`
export const writeStream = (): WriteStream =>
  new WriteStream(async (key, value) => await client.set(key, value), { prefix: prefix(), concurrency: 16, pauseMs: 10 })

export async function startAgain (name: string): Promise<NodeProcess> {
  const back = await mesh.start(name)
  await back.call('join', { namespace: NS, options })
  await back.call('barrier', { namespace: NS, timeoutMs: 20_000 })
  return back
}

export async function expectNothingLost (stream: WriteStream): Promise<void> {
  for (const node of mesh.nodes) {
    await node.call('barrier', { namespace: NS })
    expect(stream.compare(await node.call('dump', { namespace: NS, prefix: prefix() })), `state of ${node.name}`).toEqual([])
  }
}

/** Starts a group of three, and a client for each test. */
export function useFailoverGroup (): void {
  beforeAll(async () => {
    mesh = await Mesh.create({ prefix: 'raftmesh-failover-' })
    await mesh.startAll(['a', 'b', 'c'])
    await mesh.joinAll(NS, options)
  })
  afterAll(async () => { await mesh?.[Symbol.asyncDispose]() })

  beforeEach(async () => {
    count++
    expect(mesh.nodes).toHaveLength(3)
    await mesh.leader(NS)
    outsider = await createNode({ bootstrap: mesh.nodes.map(node => node.address) })
    client = outsider.raft.client(NS)
  })
  afterEach(async () => {
    await client.close()
    await outsider.stop()
  })
}

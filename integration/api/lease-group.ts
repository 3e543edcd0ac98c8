import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, afterEach, beforeAll, beforeEach, expect } from 'vitest'
import { Mesh } from '../../test/support/mesh.js'
import { createNode } from '../../src/index.js'
import type { Client, Lease, RaftNode } from '../../src/index.js'

const NS = '/raft/leases'
const options = { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } } as const
export const text = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes)

let mesh: Mesh
export let outsiders: RaftNode[]
export let clients: Client[]
/** Ends the loops of a test that timed out. They would otherwise continue in the background and disturb the next tests. */
export let over: boolean

/** Resolves when the key is deleted. */
export async function deleted (client: Client, key: string): Promise<void> {
  await using watch = await client.watch({ key, signal: AbortSignal.timeout(60_000) })
  if (await client.get(key) === undefined) return
  for await (const event of watch) if (event.type === 'delete') return
}

export async function killLeader (): Promise<string> {
  const victim = await mesh.leader(NS)
  await victim.kill('SIGKILL')
  return victim.name
}

export async function startAgain (name: string): Promise<void> {
  const back = await mesh.start(name)
  await back.call('join', { namespace: NS, options })
  await back.call('barrier', { namespace: NS, timeoutMs: 20_000 })
}

/** Expects that the key exists for longer than the ttl of its lease, so that the lease must have been renewed. */
export async function expectKept (client: Client, key: string, lease: Lease): Promise<void> {
  for (const end = performance.now() + 1.25 * lease.ttl; performance.now() < end; await pause(50)) {
    expect(text(await client.get(key))).toBe('x')
    expect(lease.signal.reason).toBeUndefined()
  }
}

/** Starts a group of three, and two clients for each test. */
export function useLeaseGroup (): void {
  beforeAll(async () => {
    mesh = await Mesh.create({ prefix: 'raftmesh-leases-' })
    await mesh.startAll(['a', 'b', 'c'])
    await mesh.joinAll(NS, options)
  })
  afterAll(async () => { await mesh?.[Symbol.asyncDispose]() })

  beforeEach(async () => {
    over = false
    await mesh.leader(NS)
    outsiders = await Promise.all([0, 1].map(async () => await createNode({ bootstrap: mesh.nodes.map(node => node.address) })))
    clients = outsiders.map(node => node.raft.client(NS, { timeouts: { request: 20_000 } }))
  })
  afterEach(async () => {
    over = true
    for (const client of clients) await client.close()
    for (const node of outsiders) await node.stop()
  })
}

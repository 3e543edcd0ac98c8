import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'
import { ClosedError, createNode, LockLostError } from '../../../src/index.js'
import { IS_SPAWNED } from '../../support/node-kind.js'
import type { Client, QueueItem, RaftNode } from '../../../src/index.js'

const NS = '/raft/workers'
const JOIN = { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } } as const

let mesh: Mesh
let outsider: RaftNode
let client: Client

const newNode = async (dataDir?: string): Promise<RaftNode> => await createNode({ dataDir, bootstrap: mesh.nodes.map(node => node.address) })
const items = (count: number): Array<{ value: string }> => Array.from({ length: count }, () => ({ value: 'x' }))

beforeAll(async () => {
  mesh = await Mesh.create({ prefix: 'raftmesh-workers-' })
  await mesh.startAll(['a', 'b', 'c'])
  await mesh.joinAll(NS, JOIN)
  await mesh.leader(NS)
  outsider = await newNode()
  client = outsider.client(NS)
})
afterAll(async () => {
  await outsider?.stop()
  await mesh?.[Symbol.asyncDispose]()
})

describe('a worker with a node of its own', () => {
  it('leaves no item taken when it aborts, awaits consume and stops its node', async () => {
    const queue = client.queue('stops')
    await queue.configure({ maxAttempts: 1 })
    await queue.pushMany(items(1_000))
    let handled = 0
    for (let round = 0; round < 8; round++) {
      const [node, stop, end] = [await newNode(), new AbortController(), handled + 40]
      await node.client(NS).queue('stops').consume(() => {
        // In the next turn, the next take is on its way.
        if (++handled === end) setImmediate(() => { stop.abort() })
      }, { concurrency: 8, signal: stop.signal })
      await node.stop()
      expect(await queue.counts()).toMatchObject({ ready: 1_000 - handled, taken: 0, dead: 0 })
    }
  })

  it.each(['client', 'member'])('sees the signal of its item abort when the node of its %s stops', async kind => {
    const node = await newNode(mesh.dataDir(kind))
    const handle = kind === 'client' ? node.client(NS) : await node.join('/raft/alone', { bootstrap: { mode: 'force' } })
    const queue = handle.queue('signal')
    await queue.push('x')
    const seen: QueueItem[] = []
    const working = queue.consume(async item => {
      seen.push(item)
      await once(item.signal, 'abort')
    }, { visibility: '1h' }).catch((error: unknown) => error)
    await vi.waitUntil(() => seen.length > 0, { timeout: 60_000 })
    await node.stop()
    expect(seen[0].signal.reason).toBeInstanceOf(LockLostError)
    expect(await working).toBeInstanceOf(ClosedError)
  })
})

it.skipIf(IS_SPAWNED)('one consumer handles its items in strict order while leaders are killed', async () => {
  const [queue, stop, seen] = [client.queue('order'), new AbortController(), [] as number[]]
  const working = queue.consume(({ sequence }) => { seen.push(sequence) }, { visibility: '1m', signal: stop.signal })
  const progress = async (): Promise<void> => {
    const end = seen.length + 20
    await vi.waitUntil(() => seen.length >= end, { timeout: 60_000, interval: 5 })
  }
  // A restarted member has a new port. After two kills, the client still knows the address of one.
  for (let kills = 0; kills < 2; kills++) {
    const leader = await mesh.leader(NS)
    await queue.pushMany(items(1_000))
    await progress()
    // The next take then waits in the followers' sockets, and a new leader commits it without a response.
    const followers = mesh.followers(leader)
    for (const follower of followers) follower.signal('SIGSTOP')
    for (let count = -1; count !== seen.length;) {
      count = seen.length
      await setTimeout(100)
    }
    await leader.kill()
    for (const follower of followers) follower.signal('SIGCONT')
    await progress()
    const restarted = await mesh.start(leader.name)
    await restarted.call('join', { namespace: NS, options: JOIN })
  }
  stop.abort()
  await working
  expect(seen.filter((sequence, i) => sequence !== (seen[i - 1] ?? 0) + 1)).toEqual([])
  expect(await queue.counts()).toMatchObject({ ready: 2_000 - seen.length, taken: 0, dead: 0 })
})

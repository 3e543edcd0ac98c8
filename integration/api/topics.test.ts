import { afterAll, beforeAll, expect, it } from 'vitest'
import { createNode, TooLargeError } from '../../src/index.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { Cluster, KeyValue, LiveSubscription, RaftNode } from '../../src/index.js'

const NS = '/raft/topics'
const MAX_VALUE = 300_000

let nodes: LocalNodes
let outsider: RaftNode
let members: Cluster[]
let client: KeyValue

beforeAll(async () => {
  nodes = await LocalNodes.start(['a', 'b', 'c'])
  const options = { bootstrap: { mode: 'expect', expect: 3 }, limits: { value: MAX_VALUE } } as const
  members = await Promise.all(nodes.all.map(async node => await node.join(NS, options)))
  outsider = await createNode({ bootstrap: nodes.all.flatMap(node => node.addresses()) })
  client = outsider.client(NS)
  await client.set('ready', '')
})
afterAll(async () => {
  await outsider?.stop()
  await nodes?.[Symbol.asyncDispose]()
})

async function handles (): Promise<Record<'leader' | 'follower' | 'client', KeyValue>> {
  await expect.poll(() => members.some(member => member.isLeader()), { timeout: 20_000 }).toBe(true)
  const at = members.findIndex(member => member.isLeader())
  return { leader: members[at], follower: members[(at + 1) % 3], client }
}

function numbered (number: number, size: number): Uint8Array {
  const data = Buffer.alloc(size)
  data.writeUInt32BE(number)
  return data
}

/** Resolves with the number of messages that came in order. */
async function countInOrder (subscription: LiveSubscription, most: number): Promise<number> {
  let count = 0
  for await (const { data } of subscription) if (Buffer.from(data).readUInt32BE() !== count || ++count === most) break
  return count
}

it.each([
  ['leader', 20_000, 4], ['follower', 20_000, 4], ['client', 20_000, 4], ['leader', 2_000, 10_000], ['client', 80, MAX_VALUE]
] as const)('a burst of the %s, %i messages of %i bytes, reaches every listener in order', async (kind, count, size) => {
  const all = await handles()
  const subscriptions = await Promise.all(Object.values(all).map(async handle => await handle.subscribe('burst')))
  const heard = Promise.all(subscriptions.map(async subscription => await countInOrder(subscription, count)))
  const listeners = await Promise.all(Array.from({ length: count }, async (_, i) => await all[kind].publish('burst', numbered(i, size))))
  expect(new Set(listeners)).toEqual(new Set([3]))
  expect(await heard).toEqual([count, count, count])
  expect(subscriptions.map(({ missed }) => missed)).toEqual([0, 0, 0])
  expect(await all[kind].publish('burst', 'after all have left')).toBe(0)
})

it('counts listeners that share their polls, and keeps the order of calls from many turns', async () => {
  const subscriptions = await Promise.all(Array.from({ length: 10 }, async () => await client.subscribe('turns')))
  const heard = Promise.all(subscriptions.map(async subscription => await countInOrder(subscription, 300)))
  const { follower } = await handles()
  const calls: Array<Promise<number>> = []
  for (let i = 0; i < 300; i++) {
    calls.push(follower.publish('turns', numbered(i, i % 50 === 0 ? 100_000 : 4)))
    await new Promise(resolve => setImmediate(resolve))
  }
  expect([new Set(await Promise.all(calls)), new Set(await heard)]).toEqual([new Set([10]), new Set([300])])
  expect(await follower.publish('turns', 'after all have left')).toBe(0)
})

it('refuses only the message of a burst that is too large', async () => {
  const results = await Promise.allSettled([4, 4, MAX_VALUE + 1, 4].map(async size => await client.publish('sizes', numbered(0, size))))
  expect(results.map(result => result.status === 'fulfilled' ? result.value : result.reason)).toEqual([0, 0, expect.any(TooLargeError), 0])
})

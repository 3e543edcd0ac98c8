import { afterEach, expect, it, vi } from 'vitest'
import { ALONE, Nodes } from '../kinds/kinds.js'
import type { RaftNode } from '../../src/index.js'
import type { Socket } from 'node:net'

afterEach(() => { vi.useRealTimers() })

it.each([['has died silently', true], ['is alive', false]])('a write succeeds after a long sleep, if its connection %s', async (_, isDead) => {
  await using nodes = await Nodes.create()
  const member = await nodes.add('createNode', 'member') as RaftNode
  await (await member.join('/raft/shop', ALONE)).set('count', '0')
  const node = await nodes.add('createNode', 'client') as RaftNode
  const client = node.client('/raft/shop')
  await client.increment('count')
  const before = node.libp2p.getConnections()
  // Like a router that has forgotten the connection.
  if (isDead) for (const connection of member.libp2p.getConnections()) (connection as unknown as { maConn: { socket: Socket } }).maConn.socket.removeAllListeners('data')
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 10 * 60_000, shouldAdvanceTime: true })
  expect(await client.increment('count')).toMatchObject({ value: 2 })
  expect(before.some(({ status }) => status === 'open')).toBe(!isDead)
})

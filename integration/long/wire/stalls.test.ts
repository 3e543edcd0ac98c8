import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { setTimeout as pause } from 'node:timers/promises'
import { yamux } from '@libp2p/yamux'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createNode } from '../../../src/index.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { CreateNodeOptions, RaftNode } from '../../../src/index.js'
import type { AddressInfo, Socket } from 'node:net'

const NAMESPACE = '/raft/stalls'
const TTL_MS = 10_000

const socketsOf = (from: RaftNode, to: RaftNode): Socket[] =>
  from.libp2p.getConnections(to.peerId).map(connection => (connection as unknown as { maConn: { socket: Socket } }).maConn.socket)

describe.concurrent('a follower that cannot send to its leader', { timeout: 90_000 }, () => {
  it.each<[string, { isBothWays?: boolean, isBusy?: boolean, options?: CreateNodeOptions }]>([
    ['hears nothing either', { isBothWays: true }],
    ['still gets heartbeats', {}],
    ['still gets the writes of others', { isBusy: true }],
    ['still gets heartbeats, without the patches', { options: { patchLibp2p: false } }],
    ['still gets heartbeats, with @libp2p/yamux', { options: { libp2p: { streamMuxers: [yamux()] } } }]
  ])('reads, and keeps its lock, if it %s', async (_, { isBothWays = false, isBusy = false, options }) => {
    await using nodes = await LocalNodes.start([])
    const refused = new Map<string, RaftNode>()
    for (const name of ['0', '1', '2']) {
      // A new connection would stall too.
      const connectionGater = { denyDialPeer: (peer: RaftNode['peerId']) => refused.get(name)?.peerId.equals(peer) === true }
      await nodes.add(name, { ...options, libp2p: { ...options?.libp2p, connectionGater } })
    }
    const clusters = await Promise.all(nodes.all.map(async node => await node.join(NAMESPACE, { bootstrap: { mode: 'expect', expect: 3 } })))
    await Promise.all(clusters.map(async cluster => await cluster.set('key', 'before')))
    const l = clusters.findIndex(cluster => cluster.state() === 'leader')
    const f = (l + 1) % 3
    const [leader, follower] = [nodes.all[l], nodes.all[f]]
    const lock = await clusters[f].lock('a', { ttl: TTL_MS })
    // The worst moment is right before a renewal.
    await pause(TTL_MS / 3 - 300)
    refused.set(String(l), follower).set(String(f), leader)
    const stalled = [...socketsOf(follower, leader), ...isBothWays ? socketsOf(leader, follower) : []]
    for (const socket of stalled) socket.cork()
    const reading = clusters[f].getText('key').catch((error: unknown) => error)
    const endsAt = performance.now() + 1.5 * TTL_MS
    while (performance.now() < endsAt) {
      if (isBusy) await clusters[l].set('other', new Uint8Array(300))
      await pause(50)
    }
    expect(lock.signal.reason).toBeUndefined()
    expect(await reading).toBe('before')
    expect(clusters[f].stats().servedThrough).toBeDefined()
    refused.clear()
    for (const socket of stalled) socket.uncork()
    await vi.waitFor(async () => {
      await clusters[f].set('key', 'after')
      expect(clusters[f].stats().servedThrough).toBeUndefined()
    }, 30_000)
  })
})

it.each([true, false])('a client sends 120 kB once at 96 kbit/s (patches: %s)', { timeout: 90_000 }, async patchLibp2p => {
  const [bytes, bytesPerMs, segmentBytes] = [120_000, 12, 1_400]
  let [port, uploaded] = [0, 0]
  async function * throttle (source: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    for await (const data of source) {
      for (let at = 0; at < data.length; at += segmentBytes) {
        const segment = data.subarray(at, at + segmentBytes)
        await pause(segment.length / bytesPerMs)
        uploaded += segment.length
        yield segment
      }
    }
  }
  const proxy = createServer({ noDelay: true }, incoming => {
    pipeline(incoming, throttle, connect({ port, host: '127.0.0.1', noDelay: true }), incoming, () => {})
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => { proxy.close() })
  await using nodes = await LocalNodes.start([])
  const host = await nodes.add('host', { patchLibp2p, announce: [`/ip4/127.0.0.1/tcp/${(proxy.address() as AddressInfo).port}`] })
  const { components } = host.libp2p as unknown as { components: { transportManager: { getAddrs: () => object[] } } }
  port = Number(/tcp\/(\d+)/.exec(components.transportManager.getAddrs().join())?.[1])
  await host.join(NAMESPACE, { bootstrap: { mode: 'force' } })
  await using node = await createNode({ patchLibp2p })
  const client = node.client(NAMESPACE, { peers: host.addresses(), timeouts: { request: 30_000 } })
  await client.set('small', 'value')
  // The host's messages on a new connection would show life too.
  await pause(1_500)
  await client.set('large', new Uint8Array(bytes))
  expect(uploaded / bytes).toSatisfy((copies: number) => copies > 1 && copies < 1.4)
})

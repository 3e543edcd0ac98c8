import { randomUUID } from 'node:crypto'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { createNode, InvalidArgumentError, UnavailableError } from '../../src/index.js'
import { LocalNodes } from '../support/local-nodes.js'
import { IS_SPAWNED } from '../support/node-kind.js'
import type { Client, Cluster, RaftNode } from '../../src/index.js'
import type { NodeContext } from '../../src/member/context/node-context.js'

const NS = '/raft/options'
let nodes: LocalNodes
let clusters: Cluster[]
let guest: RaftNode
let client: Client
/** Positions of the followers in `nodes.all` and `clusters`. */
let followers: number[]

beforeAll(async () => {
  nodes = await LocalNodes.start(['a', 'b', 'c', 'outsider'])
  clusters = await Promise.all(nodes.all.slice(0, 3).map(async node =>
    await node.join(NS, { preset: 'local', timeouts: { election: 2_000 }, bootstrap: { mode: 'expect', expect: 3 } })))
  // With this election timeout, two split votes take longer than a write waits.
  await clusters[0].waitForLeader({ signal: AbortSignal.timeout(50_000) })
  await clusters[0].set('key', '"value"')
  followers = [0, 1, 2].filter(i => !clusters[i].isLeader())
  guest = await createNode({ bootstrap: nodes.all[0].addresses() })
  client = guest.client(NS)
  await client.barrier()
})

afterAll(async () => {
  await guest.stop()
  await nodes[Symbol.asyncDispose]()
})

/** Returns the requests that the client's node sends while `run` runs: the peer, and the keys or the command as text. */
async function sentBy (run: () => Promise<unknown>): Promise<Array<{ peer: string, body: string }>> {
  const { port } = (guest.raft as unknown as { running: { node: NodeContext } }).running.node
  const spy = vi.spyOn(port, 'request')
  try {
    await run()
    return spy.mock.calls.filter(([, body]) => body.exchangePeers === undefined).map(([peer, { propose, get, getMany }]) => ({
      peer: peer.toString(),
      body: Buffer.concat([propose?.command ?? get?.key ?? new Uint8Array(), ...getMany?.keys ?? []]).toString('latin1')
    }))
  } finally {
    spy.mockRestore()
  }
}

describe('the option barrier', () => {
  it.each([true, 20_000, '20s'])('%s makes every kind of read linearizable', async barrier => {
    for (const handle of [clusters[followers[0]], client]) {
      const options = { barrier, consistency: 'stale' } as const
      const reads = [
        async (key: string) => JSON.parse(new TextDecoder().decode(await handle.get(key, { barrier }))),
        async (key: string) => JSON.parse(await handle.getText(key, options) ?? 'null'),
        async (key: string) => await handle.json().get(key, options),
        async (key: string) => (await handle.keys({ prefix: key, ...options }))[0]
      ]
      for (const read of reads) {
        const key = `written/${randomUUID()}`
        await clusters.find(cluster => cluster.isLeader())!.set(key, JSON.stringify(key))
        expect(await read(key)).toBe(key)
      }
      expect((await handle.read('key', options)).age).toBe(0)
      expect((await handle.scan(options)).age).toBe(0)
    }
  })

  it.each([false, 0])('%s leaves the read to its consistency', async barrier => {
    expect((await clusters[followers[0]].read('key', { barrier, consistency: 'stale' })).age).toBeGreaterThan(0)
    expect((await clusters[followers[0]].read('key', { barrier })).age).toBe(0)
  })

  it.each([-1, NaN, 'soon', null, {}, 2e9])('%s is refused', async barrier => {
    await expect(client.get('key', { barrier: barrier as never })).rejects.toThrow(/^barrier must be/)
  })
})

describe('the option peer', () => {
  it.skipIf(IS_SPAWNED)('sends each call to that member, which forwards writes', async () => {
    const { peerId } = nodes.all[followers[0]]
    for (const peer of [peerId, peerId.toString(), nodes.all[followers[0]].addresses()[0], String(nodes.all[followers[0]].addresses()[0])]) {
      const sent = await sentBy(async () => {
        await client.set('n', '1', { peer })
        expect(await client.json<number>().update('n', (n = 0) => n + 1, { peer })).toBe(2)
        expect(await client.getText('n', { peer, barrier: '20s' })).toBe('2')
        expect(await client.keys({ prefix: 'n', peer })).toEqual(['n'])
        expect((await client.delete('n', { peer })).deleted).toBe(1)
        await client.barrier({ peer })
        await client.members({ peer })
        await client.exchangePeers({ peer })
      })
      expect(sent.length).toBeGreaterThanOrEqual(8)
      expect(new Set(sent.map(({ peer }) => peer))).toEqual(new Set([peerId.toString()]))
    }
  })

  it.skipIf(IS_SPAWNED)('gathers the calls of a turn for each peer', async () => {
    const peers = followers.map(i => nodes.all[i].peerId.toString())
    const calls = peers.flatMap(peer => [1, 2, 3].map(n => ({ key: `${peer}/${n}`, peer })))
    const sent = await sentBy(async () => {
      await Promise.all(calls.map(async ({ key, peer }) => await client.set(key, 'x', { peer })))
      await Promise.all(calls.map(async ({ key, peer }) => await client.get(key, { peer })))
    })
    expect(sent.length).toBeLessThan(2 * calls.length)
    for (const { peer, body } of sent) expect(peers.filter(name => body.includes(name))).toEqual([peer])
  })

  it('reaches a member by its address alone', async () => {
    await using lone = await createNode()
    expect(await lone.client(NS).json().get('key', { peer: nodes.all[1].addresses()[0] })).toBe('value')
  })

  it('is refused by members and their sessions, by clientFor, and if it names no peer', async () => {
    const peer = nodes.all[1].peerId
    await using session = await clusters[0].session()
    for (const handle of [clusters[0], session]) {
      await expect(handle.get('key', { peer })).rejects.toThrow('The option peer is for clients')
      await expect(handle.set('other', 'x', { peer })).rejects.toThrow('The option peer is for clients')
      await expect(handle.delete('key', { peer })).rejects.toThrow('The option peer is for clients')
    }
    await using local = nodes.all[0].raft.clientFor(guest.peerId, NS)
    await expect(local.get('key', { peer })).rejects.toThrow('asks only its own node')
    for (const wrong of ['', 'node1', '/ip4/127.0.0.1/tcp/1', '/ip4/127.0.0.1/tcp/1/p2p/x', 7, null]) {
      await expect(client.set('other', 'x', { peer: wrong as never })).rejects.toThrow(InvalidArgumentError)
    }
  })

  it('fails for a peer that is no member, with or without trust in it', async () => {
    const peer = nodes.all[3].addresses()[0]
    await using open = guest.client(NS, { timeouts: { request: 700 } })
    await expect(open.get('key', { peer })).rejects.toThrow(new RegExp(`${nodes.all[3].peerId.toString()}.*(no member of|does not host) ${NS}`))
    await using pinned = guest.client(NS, { peers: nodes.all[0].addresses(), timeouts: { request: 700 } })
    await expect(pinned.get('key', { peer })).rejects.toThrow("neither in the client's option peers")
  })
})

describe('joinVoter with the option peer', () => {
  it.skipIf(IS_SPAWNED)('sends all its requests to that member', async () => {
    const node = nodes.all[followers[1]]
    const { port } = (node.raft as unknown as { running: { node: NodeContext } }).running.node
    await using own = node.client(NS)
    const peer = nodes.all[followers[0]].peerId
    using spy = vi.spyOn(port, 'request')
    await own.joinVoter({ peer })
    const asked = spy.mock.calls.filter(([, body]) => (body.members ?? body.join ?? body.changeMembers) !== undefined)
    expect(new Set(asked.map(([to]) => to.toString()))).toEqual(new Set([peer.toString()]))
  })
})

describe('with members down', () => {
  it.skipIf(IS_SPAWNED)('a call for a stopped peer fails, and no other member serves it', async () => {
    const peer = nodes.all[followers[0]].peerId
    await using brief = guest.client(NS, { timeouts: { request: 1_000 } })
    await brief.get('key', { peer, barrier: '20s' })
    await nodes.all[followers[0]].stop()
    await vi.waitFor(() => { expect(guest.libp2p.getConnections(peer)).toEqual([]) })
    const failure = { name: 'UnavailableError', message: expect.stringContaining(`at peer ${peer.toString()}`) }
    await Promise.all([brief.get('key', { peer }), brief.set('lost', 'x', { peer })].map(async call => {
      await expect(call).rejects.toMatchObject(failure)
    }))
    expect(await client.get('lost')).toBeUndefined()
  })

  it('a barrier without a majority fails after its own timeout', async () => {
    for (const follower of followers) await nodes.all[follower].stop()
    const last = clusters.find((_, i) => !followers.includes(i)) as Cluster
    await expect(last.get('key', { barrier: 300 })).rejects.toThrow(UnavailableError)
    await expect(last.get('key', { barrier: 300, consistency: 'stale' })).rejects.toThrow(/\b\d{1,3} ms/)
    await expect(client.get('key', { barrier: '300ms' })).rejects.toThrow('gave up after 300 ms')
  })
})

describe('the option privateKey', () => {
  it.each(['', 'a secret', new Uint8Array(32), {}])('is refused if it is no key, without showing it', async privateKey => {
    const error: unknown = await createNode({ privateKey: privateKey as never }).catch((error: unknown) => error)
    expect(error).toBeInstanceOf(InvalidArgumentError)
    expect((error as Error).message).toMatch(/^privateKey must be a private key of libp2p(?!.*a secret)/)
  })
})

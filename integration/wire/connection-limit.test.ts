import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createNode } from '../../src/index.js'
import type { CreateNodeOptions, RaftNode } from '../../src/index.js'
import type { ConnectionManager } from '@libp2p/interface-internal'

const NS = '/raft/orders'
const listen = ['/ip4/127.0.0.1/tcp/0']

let directory: string
const nodes: RaftNode[] = []

beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-connections-')) })
afterEach(async () => {
  await Promise.all(nodes.splice(0).map(async node => { await node.stop() }))
  await rm(directory, { recursive: true, force: true })
})

async function start (options: CreateNodeOptions = {}): Promise<RaftNode> {
  const node = await createNode(options)
  nodes.push(node)
  return node
}

/** Returns whether the server has accepted a connection. Only an answer shows that, because the dialler finishes its handshake first. */
async function getsIn (node: RaftNode, server: RaftNode): Promise<boolean> {
  return await node.libp2p.dialProtocol(server.addresses(), '/ipfs/ping/1.0.0').then(() => true, () => false)
}

const managerOf = ({ libp2p }: RaftNode): ConnectionManager => {
  return (Reflect.get(libp2p, 'components') as { connectionManager: ConnectionManager }).connectionManager
}

describe('limits.connections', () => {
  it("replaces libp2p's limit of 300, unless the program has set that one", async () => {
    expect(managerOf(await start()).getMaxConnections()).toBeGreaterThan(4_096)
    expect(managerOf(await start({ libp2p: { connectionManager: { maxConnections: 7 } } })).getMaxConnections()).toBe(7)
  })

  it('holds for clients that dial at the same time, and frees the place of one that leaves', async () => {
    const server = await start({ listen, limits: { connections: 2 } })
    const clients = await Promise.all([1, 2, 3, 4, 5].map(async () => await start()))
    const accepted = await Promise.all(clients.map(async client => await getsIn(client, server)))
    expect(accepted.filter(Boolean)).toHaveLength(2)
    await clients[accepted.indexOf(true)].stop()
    await vi.waitUntil(() => server.libp2p.getConnections().length === 1, 30_000)
    expect(await getsIn(await start(), server)).toBe(true)
  })

  it('lets a member in when clients have taken all connections, and prunes none', async () => {
    const server = await start({ dataDir: join(directory, 'a'), listen, limits: { connections: 2 } })
    const prunings: Event[] = []
    server.libp2p.addEventListener('connection:prune', event => { prunings.push(event) })
    // This member does not listen, so the server cannot dial it.
    const memberOptions = { dataDir: join(directory, 'b'), listen: [], bootstrap: server.addresses() }
    const member = await start(memberOptions)
    const options = { bootstrap: { mode: 'founders' as const, founders: [server.peerId, member.peerId] } }
    const [cluster] = await Promise.all([server.join(NS, options), member.join(NS, options)])
    await cluster.set('before', '1')
    await member.stop()
    await vi.waitUntil(() => server.libp2p.getConnections().length === 0, 30_000)

    for (const isAccepted of [true, true, false]) expect(await getsIn(await start(), server)).toBe(isAccepted)
    const back = await (await start(memberOptions)).join(NS, options)
    await back.set('after', '2')
    expect(await cluster.getText('after')).toBe('2')
    expect(server.libp2p.getPeers()).toHaveLength(3)
    expect(prunings).toEqual([])
  })

  it("still asks the program's own gater", async () => {
    const [friend, stranger, target] = await Promise.all([start(), start(), start({ listen })])
    const server = await start({
      listen,
      libp2p: {
        connectionGater: {
          denyInboundEncryptedConnection: peer => peer.equals(stranger.peerId),
          denyDialPeer: peer => peer.equals(target.peerId)
        }
      }
    })
    expect([await getsIn(friend, server), await getsIn(stranger, server), await getsIn(server, target)]).toEqual([true, false, false])
  })
})

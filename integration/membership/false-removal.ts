import '../../src/base/polyfill.js'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { identify } from '@libp2p/identify'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'
import { expect, vi } from 'vitest'
import { createNode } from '../../src/index.js'
import { CommandConnections, CommandServer } from '../../src/wire/index.js'
import { tunedNoise, tunedYamux } from '../../src/mesh/libp2p/tuning.js'
import type { Cluster, RaftNode } from '../../src/index.js'
import type { LinkComponents } from '../../src/wire/index.js'

const NS = '/raft/false-removal'

/**
 * Leaves one member of three without the other two. Then a peer claims to lead their group, and to have removed that member. Checks that the
 * member keeps its data, and calls `then` with it while the peer goes on.
 */
export async function claimRemoval (then: (left: Cluster) => Promise<void> = async () => {}): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-false-removal-'))
  const nodes: RaftNode[] = []
  try {
    for (const name of ['a', 'b', 'c']) {
      const bootstrap = nodes.flatMap(node => node.addresses())
      nodes.push(await createNode({ dataDir: join(directory, name), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap }))
    }
    const clusters = await Promise.all(nodes.map(async node => await node.join(NS, { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } })))
    await Promise.all(clusters.map(async cluster => { await cluster.ready({ timeout: 50_000 }) }))
    const [first, second, left] = clusters as [Cluster, Cluster, Cluster]
    await first.set('k', 'v')
    await left.barrier()
    await Promise.all([first.close(), second.close()])
    await vi.waitFor(() => { expect(left.leader()).toBeUndefined() }, { timeout: 30_000 })
    await lieTo(nodes[2] as RaftNode, left, then)
  } finally {
    await Promise.all(nodes.map(async node => { await node.stop() }))
    await rm(directory, { recursive: true, force: true })
  }
}

async function lieTo (target: RaftNode, left: Cluster, then: (left: Cluster) => Promise<void>): Promise<void> {
  let components!: LinkComponents
  const liar = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [tunedNoise()],
    streamMuxers: [tunedYamux()],
    services: { identify: identify(), probe: (c: LinkComponents) => { components = c; return {} } }
  })
  let asked = 0
  const peer = liar.peerId.toString()
  const clusterId = Uint8Array.from(Buffer.from(left.stats().clusterId, 'hex'))
  const server = new CommandServer(components, async request => {
    if (request.exchangePeers !== undefined) return { peerList: { peers: [], configurationIndex: 0, clusterId, leader: peer } }
    if (request.members === undefined) throw new Error('it says nothing else')
    asked++
    const members = [{ peer, incarnation: '1', voter: true, addresses: [] }]
    return { memberList: { clusterId, configurationIndex: 1_000_000, term: 1_000_000, pending: false, provisional: false, leader: peer, members } }
  })
  const connections = new CommandConnections(components)
  try {
    await server.start()
    await liar.dial(target.addresses())
    const request = { namespace: NS, forwarded: false, timeoutMs: 5_000, exchangePeers: { peers: [], serving: true } }
    await (await connections.get(target.peerId.toString())).request(request)
    await vi.waitFor(() => { expect(asked).toBeGreaterThan(2) }, { timeout: 60_000 })

    expect(left.members().map(member => member.peer.toString())).toContain(target.peerId.toString())
    expect(new TextDecoder().decode(await left.get('k', { consistency: 'stale' }))).toBe('v')
    expect(left.stats().setAside ?? []).toEqual([])
    await then(left)
  } finally {
    await connections.close()
    await server.close()
    await liar.stop()
  }
}

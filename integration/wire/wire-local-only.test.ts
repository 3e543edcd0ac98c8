import { describe, expect, it, onTestFinished } from 'vitest'
import { memoryTransport } from '../support/mesh/memory-transport.js'
import { listenOn } from '../support/mesh/mesh-node.js'
import { MemoryNetwork } from '../support/mesh/network.js'
import { clusterId, linked, LinkNode } from './wire-link-nodes.js'
import { introduce, wireNode } from './wire-nodes.js'
import type { SnapshotManifest } from '../../src/storage/types.js'

const LOCAL = { namespace: '/raft/local', isLocalOnly: true }
const other = new Uint8Array(32).fill(8)
const manifest: SnapshotManifest = {
  id: 'snap-1', chunks: 0, storedBytes: 0, bytes: 0, digest: new Uint8Array(32).fill(1),
  meta: { index: 10, term: 2, time: 7, configuration: { voters: [], outgoing: [], learners: [], learnersNext: [] }, configurationIndex: 1 }
}

async function twoMachines (): Promise<LinkNode[]> {
  const network = new MemoryNetwork()
  return await Promise.all([network.addHost(), network.addHost()].map(async host => {
    const node = new LinkNode(await wireNode('stock', { addresses: { listen: listenOn(host) }, transports: [memoryTransport(host, true)] }), {})
    await node.links.start()
    onTestFinished(async () => { await node.links.close(); await node.node.stop() })
    return node
  }))
}

describe.each(['sender', 'receiver'])('a group that serves only the machine of the %s', side => {
  it('has no messages on a link to another machine, which other groups still use', async () => {
    const [a, b] = await twoMachines()
    ;(side === 'sender' ? a : b).links.keyRings.open(clusterId, LOCAL)
    await introduce(a.node, b.node)
    a.links.setPeers(new Set([b.peer]))
    // The first message waits in the queue while the lanes are opened.
    a.send(b, a.heartbeat(b, 1))
    await linked(a, b)
    a.send(b, a.heartbeat(b, 2))
    a.links.send({ clusterId: other, from: a.member, to: b.member, messages: [a.heartbeat(b, 3)] })
    await b.frames.find(frame => frame.clusterId[0] === other[0])
    expect(b.frames.all).toHaveLength(1)
  })

  it('has no snapshot on that link', async () => {
    const [a, b] = await twoMachines()
    ;(side === 'sender' ? a : b).links.keyRings.open(clusterId, LOCAL)
    await linked(a, b)
    b.staging = () => { throw new Error('an offer that should not have got here') }
    const offer = { clusterId, from: a.member, to: b.member, term: 3, manifest }
    const sending = a.links.sendSnapshot(offer, async function * () {}, { signal: new AbortController().signal })
    await expect(sending).rejects.toThrow("serves only that peer's machine")
  })
})

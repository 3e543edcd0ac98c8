/** raftmesh skips queues of libp2p and frees its buffers early. These tests check that this also works with a user's own libp2p modules. */
import { createNode } from '../../../src/index.js'
import { randomBytes } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import { circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import { generateKey, preSharedKey } from '@libp2p/pnet'
import { tcp } from '@libp2p/tcp'
import { tls } from '@libp2p/tls'
import { webSockets } from '@libp2p/websockets'
import { describe, expect, it } from 'vitest'
import { closeAfterTest, temporaryDirectory } from '../../../test/storage/support.js'
import type { CreateNodeOptions, RaftNode } from '../../../src/index.js'

const NAMESPACE = '/raft/transports'
/** Sizes around those at which buffers are freed, frames are not copied, and noise and yamux split a frame. */
const VALUE_BYTES = [1, 1_100, 8_000, 8_200, 12_300, 65_400, 65_536, 300_000, 5, 1_000_000]
const ROUNDS = 3

async function start (options: CreateNodeOptions): Promise<RaftNode> {
  const node = await createNode({ dataDir: await temporaryDirectory(), ...options })
  closeAfterTest(async () => { await node.stop() })
  return node
}

/** Forms a group of two nodes. Both write values of many sizes at once, and each must have the values of both. */
async function expectReplication (options: CreateNodeOptions): Promise<void> {
  const first = await start(options)
  const nodes = [first, await start({ ...options, bootstrap: first.addresses() })]
  const clusters = await Promise.all(nodes.map(async node =>
    await node.join(NAMESPACE, { admission: 'open', preset: 'local', timeouts: { election: 5_000 }, bootstrap: { mode: 'expect', expect: 2 } })))
  await Promise.all(clusters.map(async cluster => { await cluster.set('formed', '') }))
  const connections = nodes.flatMap(node => node.libp2p.getConnections())
  const links = connections.flatMap(({ streams }) => streams).filter(({ protocol }) => protocol.includes('transport'))
  expect(links.length).toBeGreaterThan(0)

  for (let round = 0; round < ROUNDS; round++) {
    const writes = clusters.flatMap((cluster, i) => VALUE_BYTES.map(size => ({ cluster, key: `${i}/${size}`, value: randomBytes(size) })))
    await Promise.all(writes.map(async ({ cluster, key, value }) => { await cluster.set(key, value) }))
    for (const cluster of clusters) {
      for (const { key, value } of writes) expect(value.equals(await cluster.get(key) ?? new Uint8Array()), key).toBe(true)
    }
  }
  // Raft would hide a damaged frame, because it opens another stream and sends the entries again.
  expect(links.map(({ status }) => status)).toEqual(links.map(() => 'open'))
}

describe('replication of small and large values', () => {
  it('works in a private network', async () => {
    const psk = new Uint8Array(95)
    generateKey(psk)
    await expectReplication({ libp2p: { connectionProtector: preSharedKey({ psk }) } })
  })

  it('works over WebSockets', async () => {
    await expectReplication({ listen: ['/ip4/127.0.0.1/tcp/0/ws'], libp2p: { transports: [webSockets()] } })
  })

  it('works with TLS', async () => { await expectReplication({ libp2p: { connectionEncrypters: [tls()] } }) })

  it('works with the original noise', async () => { await expectReplication({ libp2p: { connectionEncrypters: [noise()] } }) })

  it('works with the original yamux', async () => { await expectReplication({ libp2p: { streamMuxers: [yamux()] } }) })

  it('works through a relay without limits', async () => {
    const relay = await start({ libp2p: { services: { relay: circuitRelayServer({ reservations: { applyDefaultLimit: false } }) } } })
    await expectReplication({
      listen: relay.addresses().map(address => address.encapsulate('/p2p-circuit')),
      libp2p: { transports: [tcp(), circuitRelayTransport()] }
    })
  })

  it('ends the alarm about a relay when the members of an idle group connect directly', async () => {
    const relay = await start({ libp2p: { services: { relay: circuitRelayServer({ reservations: { applyDefaultLimit: false } }) } } })
    let needsRelay = true
    const nodes: RaftNode[] = []
    for (let i = 0; i < 3; i++) {
      nodes.push(await start({
        listen: ['/ip4/127.0.0.1/tcp/0', ...relay.addresses().map(address => address.encapsulate('/p2p-circuit'))],
        bootstrap: nodes.flatMap(node => node.addresses()).filter(address => String(address).includes('p2p-circuit')),
        libp2p: {
          transports: [tcp(), circuitRelayTransport()],
          connectionGater: { denyDialMultiaddr: address => needsRelay && !String(address).includes(relay.peerId.toString()) }
        }
      }))
    }
    const clusters = await Promise.all(nodes.map(async node => await node.join(NAMESPACE, { admission: 'open', bootstrap: { mode: 'expect', expect: 3 } })))
    const said = (): unknown[] => clusters.map(cluster => cluster.stats().faultTolerance)
    await expect.poll(said, { timeout: 30_000 }).toEqual([0, 0, 0])
    // No event tells that the nodes have ended their checks of new links, and are idle.
    await pause(10_000)

    needsRelay = false
    for (const [i, node] of nodes.entries()) {
      const direct = nodes[(i + 1) % 3].addresses().filter(address => !String(address).includes('p2p-circuit'))
      await node.libp2p.dial(direct, { force: true })
    }
    await expect.poll(said, { timeout: 10_000 }).toEqual([1, 1, 1])
  }, 90_000)
})

// a – hub1 – hub2 – b, on private addresses. Each node is built with `createLibp2p`, as in docs/guide/libp2p.md.
import { join } from 'node:path'
import { multiaddr } from '@multiformats/multiaddr'
import { loadDependency } from '../../support/mesh/checkout.js'
import { MINUTE } from '../../support/mesh/clock.js'
import { memoryTransport, PORT } from '../../support/mesh/memory-transport.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'
import { joinAndLock } from './join-and-lock.js'
import { inClosedNetwork } from '../../support/closed-network.js'
import type { Libp2p } from '@libp2p/interface'
import type { Raft } from '../../../src/index.js'
import type { Joined } from './join-and-lock.js'

export interface OwnLibp2pResult extends Joined {
  /** The codes of all process warnings. */
  readonly warnings: string[]
}

interface DhtMode { readonly clientMode?: boolean }

async function startNode (mesh: Mesh, dhtMode: DhtMode, entry?: Libp2p): Promise<Libp2p<{ raft: Raft }>> {
  const { noise } = await loadDependency('@chainsafe/libp2p-noise', async () => await import('@chainsafe/libp2p-noise'))
  const { yamux } = await loadDependency('@chainsafe/libp2p-yamux', async () => await import('@chainsafe/libp2p-yamux'))
  const { loadOrCreateSelfKey } = await loadDependency('@libp2p/config', async () => await import('@libp2p/config'))
  const { identify } = await loadDependency('@libp2p/identify', async () => await import('@libp2p/identify'))
  const { kadDHT, passthroughMapper } = await loadDependency('@libp2p/kad-dht', async () => await import('@libp2p/kad-dht'))
  const { ping } = await loadDependency('@libp2p/ping', async () => await import('@libp2p/ping'))
  const { createLibp2p } = await loadDependency('libp2p', async () => await import('libp2p'))
  const { openNodeStore, raft } = mesh.raftmesh

  const host = mesh.network.addHost()
  const bootstrap = entry?.getMultiaddrs().map(String) ?? []
  const store = await openNodeStore(join(mesh.directory, host.ip))
  const node = await createLibp2p({
    privateKey: await loadOrCreateSelfKey(store.datastore),
    datastore: store.datastore,
    addresses: { listen: [`/ip4/${host.ip}/tcp/${PORT}`] },
    transports: [memoryTransport(host, true)],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionManager: { inboundConnectionThreshold: 256, maxIncomingPendingConnections: 256 },
    connectionMonitor: { abortConnectionOnPingFailure: false },
    services: {
      identify: identify(),
      ping: ping({ maxOutboundStreams: 8 }),
      dht: kadDHT({ protocol: '/raft/kad/1.0.0', ...dhtMode, peerInfoMapper: passthroughMapper }),
      raft: raft({ store, entryPoints: () => bootstrap.map(address => ({ address, peer: address.split('/p2p/')[1], tried: true })) })
    }
  })
  for (const address of bootstrap) await node.dial(multiaddr(address))
  return node
}

await playScenario(async (dhtMode: DhtMode): Promise<OwnLibp2pResult> => {
  const warnings = new Set<string>()
  process.on('warning', warning => { warnings.add(String((warning as NodeJS.ErrnoException).code)) })
  const mesh = await Mesh.create()
  const hub1 = await startNode(mesh, dhtMode)
  const hub2 = await startNode(mesh, dhtMode, hub1)
  const [a, b] = [await startNode(mesh, dhtMode, hub1), await startNode(mesh, dhtMode, hub2)]
  const joined = await joinAndLock([a.services.raft, b.services.raft].map(inClosedNetwork))
  await mesh.clock.sleep(2 * MINUTE)
  return { ...joined, warnings: [...warnings] }
})

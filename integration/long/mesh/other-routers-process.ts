// A node founds a group, while a part of its libp2p that is not raftmesh's does not work.
import { loadDependency } from '../../support/mesh/checkout.js'
import { MINUTE, SECOND } from '../../support/mesh/clock.js'
import { memoryTransport, PORT } from '../../support/mesh/memory-transport.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'
import type { ContentRouting } from '@libp2p/interface'
import type { CreateNodeOptions } from '../../../src/index.js'
import type { MeshNode } from '../../support/mesh/mesh-node.js'

export type Trouble = 'none' | 'empty DHT' | 'failing router' | 'hanging router' | 'peer without identify'

export interface OtherRoutersSettings {
  readonly trouble: Trouble
  readonly mode: 'auto' | 'founders'
  readonly hasHub: boolean
  /** Without it, the node has no DHT of raftmesh. */
  readonly hasDht: boolean
}

export interface OtherRoutersResult {
  /** The test time that the trouble adds to a founding, in seconds. */
  readonly delay: number
  /** The methods that raftmesh has called on a router that works. */
  readonly calls: string[]
  readonly warnings: string[]
}

const routerThat = (act: (method: string) => Promise<void>) => (): ContentRouting => ({
  provide: async () => { await act('provide') },
  cancelReprovide: async () => { await act('cancelReprovide') },
  async * findProviders () { yield * await act('findProviders').then(() => []) },
  put: async () => {},
  get: async () => new Uint8Array()
})

async function connectBarePeer (mesh: Mesh, { node }: MeshNode): Promise<void> {
  const { yamux } = await loadDependency('@chainsafe/libp2p-yamux', async () => await import('@chainsafe/libp2p-yamux'))
  const { createLibp2p } = await loadDependency('libp2p', async () => await import('libp2p'))
  const host = mesh.network.addHost()
  const bare = await createLibp2p({ addresses: { listen: [`/ip4/${host.ip}/tcp/${PORT}`] }, transports: [memoryTransport(host)], streamMuxers: [yamux()] })
  await node.libp2p.dial(bare.getMultiaddrs())
}

await playScenario(async ({ trouble, mode, hasHub, hasDht }: OtherRoutersSettings): Promise<OtherRoutersResult> => {
  const [calls, warnings] = [new Set<string>(), new Set<string>()]
  process.on('warning', warning => { warnings.add(String((warning as NodeJS.ErrnoException).code)) })
  const mesh = await Mesh.create()
  const { kadDHT, passthroughMapper } = await loadDependency('@libp2p/kad-dht', async () => await import('@libp2p/kad-dht'))

  const secondsToFound = async (kind: Trouble): Promise<number> => {
    const contentRouters = kind === 'none' ? [] : [routerThat(async method => { calls.add(method) })]
    if (kind === 'failing router') contentRouters.unshift(routerThat(async () => { throw new Error('the router is down') }))
    if (kind === 'hanging router') contentRouters.unshift(routerThat(async () => { await new Promise(() => {}) }))
    const second = kadDHT({ protocol: '/shop/kad/1.0.0', datastorePrefix: '/shop', clientMode: false, peerInfoMapper: passthroughMapper })
    const services = { ...hasDht ? {} : { dht: () => ({}) }, ...kind === 'empty DHT' ? { second } : {} }
    const hubs = hasHub ? [await mesh.addNode(`hub, ${kind}`)] : []
    const founder = await mesh.addNode(`founder, ${kind}`, hubs, { libp2p: { contentRouters, services } } as unknown as CreateNodeOptions)
    if (kind === 'peer without identify') await connectBarePeer(mesh, founder)
    const start = mesh.clock.now()
    const cluster = await founder.node.join('/raft/orders', { bootstrap: mode === 'auto' ? { mode } : { mode, founders: [founder.id] } })
    await cluster.set('key', 'value', { signal: AbortSignal.timeout(5 * MINUTE) })
    const seconds = (mesh.clock.now() - start) / SECOND
    await mesh.clock.sleep(MINUTE)
    await cluster.close()
    return seconds
  }

  const usual = await secondsToFound('none')
  return { delay: await secondsToFound(trouble) - usual, calls: [...calls].sort(), warnings: [...warnings] }
})

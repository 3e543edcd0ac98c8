import { gossipsub } from '@libp2p/gossipsub'
import { kadDHT, passthroughMapper } from '@libp2p/kad-dht'
import { multiaddr } from '@multiformats/multiaddr'
import { MINUTE } from '../../../support/mesh/clock.js'
import type { GossipSub } from '@libp2p/gossipsub'
import type { Peer, PeerId } from '@libp2p/interface'
import type { CreateNodeOptions } from '../../../../src/index.js'
import type { Kad } from '../../../../src/mesh/libp2p/kad.js'
import type { MeshNode } from '../../../support/mesh/mesh-node.js'
import type { Mesh } from '../../../support/mesh/mesh.js'

const TOPIC = 'news'
const DHT = '/shop/kad/1.0.0'
/** The program gives each peer these tags one by one when it connects, which is when raftmesh writes its row too. */
const TAGS = Array.from({ length: 10 }, (_, i) => `shop-${i}`)

const servicesOf = ({ node }: MeshNode): { pubsub: GossipSub, shopDht: Kad } => node.libp2p.services as never

/** Returns the protocols and tags in a row that raftmesh must never remove. */
const marksOf = (row: Peer | undefined): string[] => [
  ...row?.protocols.filter(name => name === DHT || /^\/(?:meshsub|ipfs\/ping)\//.test(name)) ?? [],
  ...[...row?.tags.keys() ?? []].filter(name => TAGS.includes(name) || (name === 'kad-peer' && row?.protocols.includes(DHT)))
]

/** Gossipsub and a second DHT, which a program runs beside raftmesh on nodes that never stop. They must notice nothing of raftmesh. */
export class OtherServices {
  /** The options that give a node these services. */
  static readonly options = {
    libp2p: {
      services: {
        pubsub: gossipsub({ allowPublishToZeroTopicPeers: true }),
        shopDht: kadDHT({ protocol: DHT, datastorePrefix: '/shop', clientMode: false, peerInfoMapper: passthroughMapper })
      }
    }
  } as unknown as CreateNodeOptions

  readonly failures: string[] = []
  /** One entry for each message and receiver. */
  readonly #received = new Set<string>()
  #messages = 0

  constructor (private readonly mesh: Mesh, private readonly nodes: readonly MeshNode[]) {}

  /** Connects the nodes, and waits until the services of each have found all others. */
  async start (): Promise<void> {
    for (const node of this.nodes) {
      for (const other of this.#othersOf(node)) {
        if (node.node.libp2p.getConnections(other.node.peerId).length === 0) await node.node.libp2p.dial(multiaddr(other.address))
      }
      this.#watch(node)
    }
    if (!await this.mesh.clock.until(() => this.#lostPeers().length === 0, MINUTE)) this.failures.push(...this.#lostPeers())
  }

  /** Checks that the services still have all their peers, and that a message of each node reaches all others. */
  async check (): Promise<void> {
    this.failures.push(...this.#lostPeers())
    const due: string[] = []
    for (const node of this.nodes) {
      const text = `message ${this.#messages++} of ${node.name}`
      await servicesOf(node).pubsub.publish(TOPIC, new TextEncoder().encode(text))
      due.push(...this.#othersOf(node).map(({ name }) => `${text} to ${name}`))
    }
    await this.mesh.clock.until(() => due.every(message => this.#received.has(message)), MINUTE)
    this.failures.push(...due.filter(message => !this.#received.has(message)).map(message => `gossipsub has lost ${message}`))
  }

  #othersOf (node: MeshNode): MeshNode[] { return this.nodes.filter(other => other !== node) }

  #lostPeers (): string[] {
    return this.nodes.flatMap(node => {
      const { pubsub, shopDht } = servicesOf(node)
      const counts = { gossipsub: pubsub.getSubscribers(TOPIC).length, 'the second DHT': shopDht.routingTable.size }
      return Object.entries(counts).flatMap(([service, count]) => count === this.nodes.length - 1 ? [] : `${service} of ${node.name} has ${count} peers`)
    })
  }

  #watch (node: MeshNode): void {
    const { name, node: { libp2p } } = node
    const { pubsub, shopDht } = servicesOf(node)
    pubsub.addEventListener('message', ({ detail }) => { this.#received.add(`${new TextDecoder().decode(detail.data)} to ${name}`) })
    pubsub.subscribe(TOPIC)
    shopDht.routingTable.addEventListener('peer:remove', () => { this.failures.push(`the second DHT of ${name} has lost a peer`) })
    const tag = async (peer: PeerId): Promise<void> => { for (const each of TAGS) await libp2p.peerStore.merge(peer, { tags: { [each]: {} } }) }
    libp2p.addEventListener('peer:connect', ({ detail }) => { void tag(detail) })
    libp2p.addEventListener('peer:update', ({ detail: { peer, previous } }) => {
      const lost = marksOf(previous).filter(mark => !marksOf(peer).includes(mark))
      if (lost.length > 0) this.failures.push(`the row of ${peer.id.toString()} on ${name} has lost ${lost.join(', ')}`)
    })
  }
}

import { delayInput } from './delay.js'
import { allFinished } from './wait.js'
import type { RaftNode } from '../api/api.js'
import type { ConnectionGater, MultiaddrConnection, PeerId } from '@libp2p/interface'

/** The connections between the nodes of a test mesh, their delay, and the partition. */
export class Network {
  readonly #nodes = new Set<RaftNode>()
  /** Side of each peer id. Peers without one reach everybody. */
  #sides = new Map<string, number>()
  /** For the peer id of a client, the node that it reaches without a delay. */
  readonly #neighbours = new Map<string, PeerId>()

  /** @param delayMs - time that data takes in each direction */
  constructor (private readonly delayMs = 0) {}

  /** Call it before the two connect. */
  placeBeside (client: PeerId, node: PeerId): void { this.#neighbours.set(client.toString(), node) }

  reaches (from: PeerId, to: PeerId): boolean {
    const [a, b] = [this.#sides.get(from.toString()), this.#sides.get(to.toString())]
    return a === undefined || b === undefined || a === b
  }

  /** Returns the gater that makes a node obey the partition, and delays its connections. */
  gaterOf (self: PeerId): ConnectionGater {
    const deny = (peer: PeerId): boolean => !this.reaches(self, peer)
    // The first moment at which the peer is known. It comes before the muxer measures the round trip.
    const delay = (peer: PeerId, connection: MultiaddrConnection): boolean => {
      if (this.delayMs > 0 && !this.#isBeside(self, peer) && !this.#isBeside(peer, self)) delayInput(connection, this.delayMs)
      return false
    }
    return {
      denyDialPeer: deny, denyInboundUpgradedConnection: deny, denyOutboundUpgradedConnection: deny,
      denyInboundEncryptedConnection: delay, denyOutboundEncryptedConnection: delay
    }
  }

  /** Connects a node that has started to all that it may reach. */
  async add (node: RaftNode): Promise<void> {
    // A connection may pass the gater just before the partition begins, and open after it.
    node.libp2p.addEventListener('connection:open', () => { this.#cut(node) })
    const others = [...this.#nodes]
    this.#nodes.add(node)
    await allFinished(others.map(async other => { await this.#connect(node, other) }))
  }

  remove (node: RaftNode): void { this.#nodes.delete(node) }

  /** Closes the connections between different sides, and opens those within each side. No sides: heals the network. */
  async partition (sides: ReadonlyArray<readonly PeerId[]>): Promise<void> {
    this.#sides = new Map(sides.flatMap((side, i) => side.map(peer => [peer.toString(), i] as const)))
    const nodes = [...this.#nodes]
    for (const node of nodes) this.#cut(node)
    await allFinished(nodes.flatMap((node, i) => nodes.slice(0, i).map(async other => { await this.#connect(node, other) })))
  }

  #isBeside (client: PeerId, node: PeerId): boolean { return this.#neighbours.get(client.toString())?.equals(node) === true }

  #cut ({ libp2p, peerId }: RaftNode): void {
    for (const connection of libp2p.getConnections()) {
      if (!this.reaches(peerId, connection.remotePeer)) connection.abort(new Error('The test has partitioned the network'))
    }
  }

  async #connect (a: RaftNode, b: RaftNode): Promise<void> {
    // The nodes of clients do not listen.
    const [from, to] = b.addresses().length > 0 ? [a, b] : [b, a]
    const isWanted = (): boolean => this.#nodes.has(a) && this.#nodes.has(b) && this.reaches(a.peerId, b.peerId)
    if (to.addresses().length === 0 || !isWanted()) return
    try {
      await from.libp2p.dial(to.addresses())
    } catch (error) {
      if (isWanted()) throw error
    }
  }
}

import { HOUR } from '../../../support/mesh/clock.js'
import { diskRows, isPeerStoreRow, routingTable, rowsAbout } from '../../../support/mesh/remains.js'
import type { MeshNode } from '../../../support/mesh/mesh-node.js'
import type { Mesh } from '../../../support/mesh/mesh.js'

/** Time after which a node that has gone must have left all routing tables and connections. */
const UNREACHABLE_MS = HOUR
/** Nodes measure silence in rounds of a timer, so that a pause of their own is none. Each round takes one step of the test clock. */
const SILENT_STEPS = 12
/** Time that a node needs to forget a peer for which it has no more use. */
const FORGETTING_MS = 10 * HOUR
/** Time after which nothing of a dead node may be left, from the last hour in which it was a member. That lasts for `removeAfter`. */
const FORGOTTEN_MS = HOUR + FORGETTING_MS

/** The sizes and dials of the nodes in one hour. Each size is that of the node that has most. */
export interface Sample {
  readonly hour: number
  readonly routingTable: number
  readonly peerStoreRows: number
  readonly diskRows: number
  readonly connections: number
  /** Dials by all nodes since the last sample, for each hour. */
  readonly dials: number
  /** The traces of nodes that have been gone for too long. */
  readonly leftovers: string[]
}

/** Counts what the running nodes keep, and what they keep of the dead. */
export class Census {
  readonly #start: number
  #last: Counters
  /** The last time at which each node was seen offline. It learns only after its return whom its group has removed. */
  readonly #offlineAt = new Map<MeshNode, number>()

  /** The last time at which a running node had each peer in one of its groups. */
  readonly #memberAt = new Map<string, number>()

  constructor (private readonly mesh: Mesh, private readonly stepMs: number) {
    this.#start = mesh.clock.now()
    this.#last = this.#counters()
  }

  async take (): Promise<Sample> {
    const [last, now] = [this.#last, this.#last = this.#counters()]
    const goneFor = (ms: number): MeshNode[] => this.mesh.nodes.filter(({ stoppedAt }) => now.at - stoppedAt > ms)
    for (const { node: { raft } } of this.mesh.running) {
      for (const { peer } of raft.namespaces().flatMap(namespace => raft.joined(namespace)?.members() ?? [])) this.#memberAt.set(peer.toString(), now.at)
    }
    const forgotten = goneFor(FORGOTTEN_MS).filter(({ id }) => now.at - (this.#memberAt.get(id) ?? -Infinity) > FORGOTTEN_MS)
    const unreachable = [...goneFor(UNREACHABLE_MS).filter(({ host }) => host.isOnline), ...goneFor(UNREACHABLE_MS + SILENT_STEPS * this.stepMs)]
    const sizes = { routingTable: 0, peerStoreRows: 0, diskRows: 0, connections: 0 }
    const leftovers: string[] = []
    for (const node of this.mesh.running) if (!node.host.isOnline) this.#offlineAt.set(node, now.at)
    const wasAway = (node: MeshNode): boolean => now.at - (this.#offlineAt.get(node) ?? -Infinity) <= FORGETTING_MS + HOUR

    // A node that is offline cannot tell who is dead.
    for (const node of this.mesh.running.filter(({ host }) => host.isOnline)) {
      const [table, rows] = [routingTable(node), await diskRows(node)]
      const connected = node.node.libp2p.getConnections().map(({ remotePeer }) => remotePeer.toString())
      sizes.routingTable = Math.max(sizes.routingTable, table.length)
      sizes.peerStoreRows = Math.max(sizes.peerStoreRows, rows.filter(isPeerStoreRow).length)
      sizes.diskRows = Math.max(sizes.diskRows, rows.length)
      sizes.connections = Math.max(sizes.connections, connected.length)
      if (!last.online.has(node)) continue
      for (const dead of new Set(unreachable)) {
        if (table.includes(dead.id)) leftovers.push(`${dead.name} is in the routing table of ${node.name}`)
        if (connected.includes(dead.id)) leftovers.push(`${dead.name} is connected to ${node.name}`)
      }
      for (const dead of wasAway(node) ? [] : forgotten) {
        if (!node.bootstrap.includes(dead) && rowsAbout(rows, dead).length > 0) leftovers.push(`${dead.name} is on the disk of ${node.name}`)
      }
    }
    const bootstrap = [...last.online, ...now.online].flatMap(node => node.bootstrap)
    for (const dead of this.mesh.running.some(wasAway) ? [] : forgotten) {
      if (!bootstrap.includes(dead) && now.dialed.get(dead) !== last.dialed.get(dead)) leftovers.push(`${dead.name} is still dialled`)
    }
    return { hour: Math.round((now.at - this.#start) / HOUR), ...sizes, dials: Math.round((now.dials - last.dials) * HOUR / (now.at - last.at)), leftovers }
  }

  #counters (): Counters {
    const { clock, nodes, running } = this.mesh
    return {
      at: clock.now(),
      dials: nodes.reduce((sum, { host }) => sum + host.traffic.dials, 0),
      dialed: new Map(nodes.map(node => [node, node.host.traffic.dialed])),
      online: new Set(running.filter(({ host }) => host.isOnline))
    }
  }
}

interface Counters {
  readonly at: number
  readonly dials: number
  readonly dialed: Map<MeshNode, number>
  readonly online: Set<MeshNode>
}

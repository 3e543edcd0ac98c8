import { drain } from './drain.js'
import { faultKinds } from './plan.js'
import { Sockets } from './sockets.js'
import { World } from './world.js'
import type { NamespacePlan, Plan } from './plan.js'
import type { SimNode } from './sim-node.js'
import type { Client } from '../../../src/requests/client/client.js'
import type { Cluster } from '../../../src/member/cluster.js'
import type { NamespaceHost } from '../../../src/member/namespace-host.js'

const REQUEST_MS = 3_000
const PATIENCE_MS = 20_000
export const namespace: NamespacePlan = {
  name: '/raft/n1', group: '/raft/n1', mode: 'expect', heartbeat: 30, election: 300, snapshotEvery: 1_000, trailing: 100, leaseReads: false, uncommitted: 64 << 20,
  founders: [0, 1, 2], late: [], learners: []
}

/** Three members. The leader and one follower can be cut off from each other, and both still reach the third member. */
export class Triangle {
  readonly world: World
  readonly leader: SimNode
  readonly between: SimNode
  readonly cutOff: SimNode

  constructor (plan: Partial<Plan> = {}, { seed = 1, hasSockets = false } = {}) {
    const every = Object.fromEntries(faultKinds.map(kind => [kind, Infinity])) as Plan['every']
    const network = { meanMs: 1, loss: 0, duplicate: 0, reorder: 0, quiet: 0 }
    this.world = new World(seed, {
      plan: {
        nodes: 3, clients: 1, namespaces: [{ ...namespace, hasRoles: true }], drift: 0, network, founded: true, requestMs: REQUEST_MS,
        meetAfterMs: undefined, every, programs: [], ...plan
      }
    })
    if (hasSockets) this.world.mesh.sockets = new Sockets(this.world)
    const { nodes } = this.world
    const members = nodes.slice(0, 3)
    for (const node of members) {
      void node.found(namespace, members)
      drain()
      this.world.watch.started(node)
    }
    for (const node of nodes) node.start()
    this.until('there is a leader', () => members.every(node => hostOf(node).leader !== undefined))
    this.leader = members.find(node => hostOf(node).leading) as SimNode
    const [between, cutOff] = members.filter(node => node !== this.leader)
    this.between = between
    this.cutOff = cutOff
  }

  get cluster (): Cluster { return hostOf(this.cutOff).cluster }

  cut (a: SimNode, b: SimNode, quiet: boolean): void {
    this.world.mesh.cutWay(a, b, quiet)
    this.world.mesh.cutWay(b, a, quiet)
  }

  heal (): void {
    this.world.mesh.healWay(this.leader, this.cutOff)
    this.world.mesh.healWay(this.cutOff, this.leader)
  }

  await<T> (what: string, task: () => Promise<T>): T { return this.world.await(what, PATIENCE_MS, task) }

  until (what: string, done: () => boolean): void {
    this.await(what, async () => { while (!done()) await this.world.sleep(5) })
  }

  /** Creates a client that can reach only the given nodes. */
  client (...reached: SimNode[]): Client {
    const [client] = this.world.clients
    for (const node of this.world.nodes.slice(0, 3)) if (!reached.includes(node)) this.cut(client, node, false)
    return client.client(namespace, { timeouts: { request: REQUEST_MS } })
  }
}

export const hostOf = (node: SimNode): NamespaceHost => node.hosts.get(namespace.name) as NamespaceHost

import { planOf } from '../everyday/setting.js'
import { findingClient } from '../finding-client.js'
import { POOL, PoolWorld } from '../pool/pool-world.js'
import { Sockets } from '../sockets.js'
import { namespace } from '../triangle.js'
import { World } from '../world.js'
import type { SimNode } from '../sim-node.js'
import type { Client } from '../../../../src/requests/client/client.js'
import type { Command, StateMachine } from '../../../../src/index.js'
import type { RaftComponents } from '../../../../src/mesh/peers/raft-components.js'
import type { Cluster } from '../../../../src/member/cluster.js'
import type { NamespaceHost } from '../../../../src/member/namespace-host.js'
import type { PeerId } from '@libp2p/interface'

export type Handle = Client | Cluster

const PATIENCE_MS = 120_000
/** A real link ends after two seconds of silence, which it checks four times a second. */
const DEAD_LINK_MS = 2_250
const CALM = { network: { meanMs: 1, loss: 0, duplicate: 0, reorder: 0, quiet: 1 }, tight: false }

/** A group of three with the default timeouts, and nodes outside it. */
export abstract class Stage {
  constructor (readonly world: World, private readonly namespace: string) { world.mesh.silenceMs = DEAD_LINK_MS }

  get now (): number { return this.world.scheduler.now }
  get sockets (): Sockets { return this.world.mesh.sockets as Sockets }
  get members (): SimNode[] { return this.world.nodes.filter(node => node.hosts.has(this.namespace)) }
  get outsiders (): SimNode[] { return this.world.nodes.filter(node => !node.hosts.has(this.namespace)) }
  get followers (): SimNode[] { return this.members.filter(node => node !== this.leader) }

  /** The leader with the highest term. */
  get leader (): SimNode { return this.members.filter(node => this.host(node).leading).sort((a, b) => this.term(b) - this.term(a))[0] }

  host (node: SimNode): NamespaceHost { return node.hosts.get(this.namespace) as NamespaceHost }

  term (node: SimNode): number { return this.host(node).group?.status().term ?? 0 }

  abstract open (node: SimNode): Promise<Handle>

  await<T> (what: string, task: () => Promise<T>): T { return this.world.await(what, PATIENCE_MS, task) }

  pass (ms: number): void { this.await('time passes', async () => { await this.world.sleep(ms) }) }

  /** Drops the packets from each node of `from` to each one of `to`. */
  drop (from: readonly SimNode[], to: readonly SimNode[]): void {
    for (const a of from) for (const b of to) if (a !== b) this.world.mesh.cutWay(a, b, true)
  }

  cut (node: SimNode, others: readonly SimNode[]): void {
    this.drop([node], others)
    this.drop(others, [node])
  }
}

export class GroupStage extends Stage {
  constructor (seed: number, { nodes = 3, clients = 1, namespaces = 1, hasMachine = false, hasSockets = false } = {}) {
    const founders = Array.from({ length: nodes }, (_, i) => i)
    const plans = Array.from({ length: namespaces }, (_, i) => ({ ...namespace, founders, name: `/raft/n${i}`, group: `/raft/n${i}` }))
    const plan = { ...planOf({ nodes }), ...CALM, clients, meetAfterMs: undefined, namespaces: plans }
    super(new World(seed, { plan, unchecked: true }), plans[0].name)
    if (hasSockets) this.world.mesh.sockets = new Sockets(this.world)
    this.world.found()
    for (const node of this.world.nodes) {
      node.joinWith = hasMachine ? { machine: new Counters() } : {}
      node.start()
    }
    this.await('the group serves', async () => {
      while (this.members.some(node => this.host(node).leader === undefined)) await this.world.sleep(50)
    })
  }

  async open (node: SimNode, name = this.world.plan.namespaces[0].name): Promise<Handle> {
    return node.hosts.get(name)?.cluster ?? findingClient(node, { ...node.shared, components: this.withOpenConnections(node) }, name)
  }

  /** The usual components know at once that packets are dropped. A real connection stays open, which misleads the finder. */
  private withOpenConnections ({ shared: { components } }: SimNode): RaftComponents {
    const getConnections = (peer?: PeerId): unknown[] => this.members
      .map(({ identity }) => ({ remotePeer: identity.peerId })).filter(({ remotePeer }) => peer?.equals(remotePeer) ?? true)
    return { ...components, connectionManager: Object.assign({}, components.connectionManager, { getConnections }) }
  }
}

/** The group is a tenant of a pool, and the node outside it is the pool's fourth. */
export class PoolStage extends Stage {
  declare readonly world: PoolWorld

  constructor (seed: number) {
    const world: PoolWorld = new PoolWorld(seed, {
      nodes: 4,
      plan: CALM,
      optionsOf: ({ index }) => {
        const founders = world.nodes.slice(0, 3).map(({ peer }) => peer)
        return { repairAfter: undefined, namespaces: {}, directory: { bootstrap: index < 3 ? { mode: 'founders', founders } : { mode: 'join' } } }
      }
    }, { unchecked: true })
    super(world, `${POOL}/a`)
    world.begin(world.nodes)
    this.await('the tenant is created', async () => await world.write(world.nodes[0], 'a'))
    world.whenWhole()
    // The nodes balance their leaders meanwhile.
    this.pass(30_000)
  }

  async open (node: SimNode): Promise<Handle> { return await this.world.pools.get(node)?.open('a') as Client }
}

/** A program's own machine. It answers how often it has applied a command. */
class Counters implements StateMachine {
  private counts: Record<string, number> = {}

  apply (commands: readonly Command[]): Uint8Array[] {
    return commands.map(({ data }) => {
      const name = Buffer.from(data).toString()
      this.counts[name] = (this.counts[name] ?? 0) + 1
      return Buffer.from(String(this.counts[name]))
    })
  }

  snapshot (): AsyncIterable<Uint8Array> {
    const state = Buffer.from(JSON.stringify(this.counts))
    return (async function * () { yield state })()
  }

  async restore (source: AsyncIterable<Uint8Array>): Promise<void> {
    const chunks: Uint8Array[] = []
    for await (const chunk of source) chunks.push(chunk)
    this.counts = JSON.parse(Buffer.concat(chunks).toString()) as Record<string, number>
  }
}

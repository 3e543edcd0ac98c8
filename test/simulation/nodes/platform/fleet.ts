import { allMembers } from '../../../../src/requests/protocol/group-view.js'
import { whyNotServing } from '../../../../src/node/readiness/node-readiness.js'
import { peerOf } from '../../../../src/wire/index.js'
import type { EverydayWorld } from '../everyday/everyday-world.js'
import type { SimNode } from '../sim-node.js'
import type { JoinOptions } from '../../../../src/api/api.js'
import type { Configuration, MemberId, RaftStatus } from '../../../../src/raft/types.js'

/** The processes of a platform, and what the oracles may know about their group. One DNS name lists the nodes that should run. */
export class Fleet {
  /** Nodes that should run. A node leaves this set when it gets its signal, and stays in it when it crashes. */
  readonly wanted = new Set<SimNode>()
  /** Options for the next start of a node. */
  join: JoinOptions = {}
  /** Whether each step of a stop takes a long round trip. */
  hasSlowLinks = false
  private readonly stops = new Map<SimNode, Promise<void>>()

  /** `onStopped` gets the duration of each orderly stop, in ms. */
  constructor (private readonly world: EverydayWorld, private readonly onStopped: (node: SimNode, ms: number) => void) {
    world.known.listed = () => [...this.wanted].map(({ machine }) => machine)
  }

  get nodes (): SimNode[] { return [...this.wanted] }

  /** Nodes whose process runs and has not got a signal. */
  get running (): SimNode[] { return this.nodes.filter(node => node.up) }

  /** The last committed configuration. */
  get configuration (): Configuration { return [...this.world.voters.groups.values()][0].configuration }

  nodeOf (member: MemberId): SimNode { return this.world.nodeOf(peerOf(member)) as SimNode }

  membersIn (configuration: Configuration | undefined): SimNode[] {
    return configuration === undefined ? [] : allMembers(configuration).map(member => this.nodeOf(member))
  }

  /** Starts nodes. A node that is stopping ends first. */
  async start (nodes: readonly SimNode[], join = this.join): Promise<void> {
    for (const node of nodes) await this.stops.get(node)
    for (const node of nodes) this.wanted.add(node)
    await this.world.people.start(nodes, join)
  }

  /** Sends the signal to a node. {@link whenStopped} waits for the end of its process. */
  signal (node: SimNode): void {
    const { people } = this.world
    const since = people.now
    this.wanted.delete(node)
    this.stops.set(node, people.stop(node).then(() => { this.onStopped(node, people.now - since) }))
  }

  async whenStopped (): Promise<void> { await Promise.all(this.stops.values()) }

  /** Returns why `GET /ready` fails on this node, or undefined if it passes. */
  probe (node: SimNode): string | undefined {
    if (node.life?.paused !== false) return 'it does not answer'
    return whyNotServing(this.world.people.handle(node))
  }
}

export const statusOf = (node: SimNode): RaftStatus | undefined => node.hosts.values().next().value?.group?.status()

import { MINUTE, SECOND } from '../../integration/support/mesh/clock.js'
import { RequestCounter } from './request-counter.js'
import { weightedSum } from './requests.js'
import type { EventCost, IdleCost, Requests } from './api.js'
import type { TestClock } from '../../integration/support/mesh/clock.js'
import type { MeshNode } from '../../integration/support/mesh/mesh-node.js'

/** Interval at which connections are counted. It divides no period of the nodes, so the counts do not always meet the same phase. */
const SAMPLE_MS = 7 * SECOND

interface Reading { readonly bytes: number, readonly dials: number, readonly requests: Requests }

/** Measures what the nodes of a mesh cost when they are idle, and what an event adds to that. */
export class Meter {
  readonly #counters = new Map<MeshNode, RequestCounter>()
  readonly #idle = new Map<MeshNode, IdleCost>()

  /** `pingBytes` are the bytes per second to add for each connection. */
  constructor (private readonly clock: TestClock, readonly pingBytes: number) {}

  /** Call it right after the start of the node. */
  watch (node: MeshNode): MeshNode {
    const counter = new RequestCounter()
    counter.watch(node.node.libp2p)
    this.#counters.set(node, counter)
    return node
  }

  /** Lets time pass, and records the idle cost of each running node. */
  async measureIdle (minutes: number): Promise<void> {
    const nodes = this.#running()
    const before = nodes.map(node => this.#read(node))
    const connections = nodes.map(() => 0)
    let samples = 0
    const sampler = setInterval(() => {
      samples++
      for (const [i, { host }] of nodes.entries()) connections[i] += host.connections.size
    }, SAMPLE_MS)
    await this.clock.sleep(minutes * MINUTE)
    clearInterval(sampler)
    for (const [i, node] of nodes.entries()) {
      const { bytes, dials, requests } = this.#read(node)
      this.#idle.set(node, {
        connections: connections[i] / samples,
        bytesPerSecond: (bytes - before[i].bytes) / (minutes * 60) + this.pingBytes * connections[i] / samples,
        dialsPerMinute: (dials - before[i].dials) / minutes,
        requestsPerMinute: weightedSum([[requests, 1 / minutes], [before[i].requests, -1 / minutes]])
      })
    }
  }

  /** Returns the average of what `measureIdle` has recorded for these nodes. */
  idleCost (nodes: readonly MeshNode[]): IdleCost {
    const costs = nodes.flatMap(node => this.#idle.get(node) ?? [])
    const mean = (pick: (cost: IdleCost) => number): number => costs.reduce((sum, cost) => sum + pick(cost), 0) / costs.length
    return {
      connections: mean(cost => cost.connections),
      bytesPerSecond: mean(cost => cost.bytesPerSecond),
      dialsPerMinute: mean(cost => cost.dialsPerMinute),
      requestsPerMinute: weightedSum(costs.map(cost => [cost.requestsPerMinute, 1 / costs.length]))
    }
  }

  /** Runs an event, which returns the nodes that it is about. Before `measureIdle`, no idle requests are subtracted. */
  async measureEvent (event: () => Promise<readonly MeshNode[]>): Promise<EventCost> {
    const before = new Map(this.#running().map(node => [node, this.#read(node).requests]))
    const began = this.clock.now()
    const own = await event()
    const ms = this.clock.now() - began
    const added = (nodes: readonly MeshNode[]): Requests => weightedSum(nodes.flatMap(node => {
      const terms = [[this.#counters.get(node), 1], [before.get(node), -1], [this.#idle.get(node)?.requestsPerMinute, -ms / MINUTE]] as const
      return terms.flatMap(([requests, factor]) => requests === undefined ? [] : [[requests, factor] as const])
    }))
    return { ms, mesh: added(this.#running()), own: added(own) }
  }

  /** Returns the requests of all nodes since their start. */
  requests (): Requests { return weightedSum([...this.#counters.values()].map(counter => [counter, 1])) }

  #running (): MeshNode[] { return [...this.#counters.keys()].filter(node => node.isRunning) }

  #read (node: MeshNode): Reading {
    const { bytesSent, bytesReceived, dials } = node.host.traffic
    return { bytes: bytesSent + bytesReceived, dials, requests: weightedSum([[this.#counters.get(node) as RequestCounter, 1]]) }
  }
}

import { Routers } from './routers.js'
import type { SimNode } from './sim-node.js'
import type { Sockets } from './sockets.js'
import type { NetworkPlan } from './plan.js'
import type { Random } from '../random.js'
import type { Scheduler } from '../scheduler.js'

interface Link {
  up: boolean
  dialling: boolean
  /** Called when the link breaks. */
  readonly streams: Set<(error: Error) => void>
}

/** The network between all nodes. It can be cut in each direction separately. */
export class Mesh {
  readonly routers = new Routers(this)
  private readonly links = new Map<string, Link>()
  private readonly cut = new Map<string, 'quiet' | 'loud'>()
  private readonly slow = new Map<string, number>()
  private readonly lastArrival = new Map<string, number>()
  /** Returns whether two nodes do not know each other yet. They then have no connection, whatever the state of the network. */
  apart: (a: SimNode, b: SimNode) => boolean = () => false
  /** If true, single messages are no longer lost, repeated or reordered. */
  healed = false
  /** Time without messages after which both ends close a link. */
  silenceMs = 1_500
  /** If set, requests and frames use connections, on which nothing is lost, repeated or reordered. */
  sockets: Sockets | undefined

  constructor (private readonly scheduler: Scheduler, private readonly random: Random, private readonly plan: NetworkPlan, private readonly nodes: () => readonly SimNode[]) {}

  /** Whether acknowledgements use the lane `acks`, which takes longer. */
  get delaysAcks (): boolean { return this.plan.ackLagMs !== undefined && !this.healed }

  /** Returns whether a message from `a` reaches `b` now. */
  open (a: SimNode, b: SimNode): boolean { return this.carries(a, b) && !this.apart(a, b) }

  /** Like `open`, but also for nodes that do not know each other's address yet. */
  carries (a: SimNode, b: SimNode): boolean { return a.up && b.up && !this.cut.has(way(a, b)) && this.routers.hasPath(a, b) }

  reachable (a: SimNode, b: SimNode): boolean { return this.open(a, b) && this.open(b, a) }

  /** Returns whether a cut is noticed at once, because connections are refused or reset. */
  isLoud (a: SimNode, b: SimNode): boolean { return !b.up || this.apart(a, b) || this.cut.get(way(a, b)) === 'loud' || this.cut.get(way(b, a)) === 'loud' }

  isCut (a: SimNode, b: SimNode): boolean { return this.cut.has(way(a, b)) }

  linked (a: SimNode, b: SimNode): boolean { return this.links.get(pair(a, b))?.up === true }

  delay (a: SimNode, b: SimNode): number {
    return 0.05 + this.random.exponential(this.plan.meanMs) + (this.slow.get(way(a, b)) ?? 0)
  }

  /** Returns the delay of a request or a response. */
  requestDelay (a: SimNode, b: SimNode): number {
    if (this.plan.ordersRequests !== true) return this.delay(a, b)
    const { now } = this.scheduler
    const key = `${way(a, b)} requests`
    const at = Math.max(now + this.delay(a, b), (this.lastArrival.get(key) ?? 0) + 0.001)
    this.lastArrival.set(key, at)
    return at - now
  }

  /**
   * Delivers a message. Messages in each direction and lane keep their order, like in a stream, unless the plan reorders or repeats them.
   */
  carry (a: SimNode, b: SimNode, lane: string, arrive: () => void, bytes: () => number): void {
    const { random, plan, sockets } = this
    if (sockets !== undefined) {
      if (this.linked(a, b)) sockets.of(a, b).at(0)?.send(lane, bytes(), () => { if (this.linked(a, b)) arrive() })
      return
    }
    if (!this.linked(a, b) || !this.open(a, b) || (!this.healed && random.chance(plan.loss))) return
    const copies = !this.healed && random.chance(plan.duplicate) ? 2 : 1
    const key = `${way(a, b)} ${lane}`
    const life = b.life
    for (let copy = 0; copy < copies; copy++) {
      let at = this.scheduler.now + this.delay(a, b) + (lane === 'acks' ? plan.ackLagMs ?? 0 : 0)
      if (this.healed || !random.chance(plan.reorder)) {
        at = Math.max(at, this.lastArrival.get(key) ?? 0)
        this.lastArrival.set(key, at)
      }
      this.scheduler.after(at - this.scheduler.now, () => {
        if (b.life === life && this.linked(a, b) && this.open(a, b)) life?.deliver(arrive)
      })
    }
  }

  cutWay (a: SimNode, b: SimNode, quiet: boolean): void {
    this.cut.set(way(a, b), quiet ? 'quiet' : 'loud')
    const link = this.links.get(pair(a, b))
    if (link?.up !== true) return
    this.scheduler.after(quiet ? this.silenceMs : this.delay(a, b), () => { if (this.cut.has(way(a, b))) this.breakLink(a, b) })
  }

  slowWay (a: SimNode, b: SimNode, byMs: number): void { this.slow.set(way(a, b), byMs) }

  healWay (a: SimNode, b: SimNode): void {
    this.cut.delete(way(a, b))
    this.slow.delete(way(a, b))
    this.refresh(a, b)
  }

  /** Connects the two meshes. */
  join (): void {
    this.apart = () => false
    this.refreshAll()
  }

  healAll (): void {
    this.apart = () => false
    this.cut.clear()
    this.slow.clear()
    this.healed = true
    this.refreshAll()
  }

  /** Resets the connection. Both nodes may dial again at once. */
  reset (a: SimNode, b: SimNode): void {
    this.breakLink(a, b)
    this.refresh(a, b)
  }

  /** Closes all connections of a process that has ended. */
  died (node: SimNode): void {
    this.routers.died(node)
    for (const other of this.nodes()) {
      if (other === node) continue
      this.breakLink(node, other)
      // A client has no link, but it has a connection.
      if (node.isClient && !this.cut.has(way(node, other)) && !this.cut.has(way(other, node))) other.disconnected(node)
    }
  }

  refreshAll (): void {
    const nodes = this.nodes()
    for (let i = 0; i < nodes.length; i++) for (let j = i + 1; j < nodes.length; j++) this.refresh(nodes[i], nodes[j])
  }

  /** Lets two nodes meet, and opens a link if one of them wants it. */
  refresh (a: SimNode, b: SimNode): void {
    if (!this.reachable(a, b)) return
    this.meet(a, b)
    this.routers.connected(a, b)
    if (!a.wants(b) && !b.wants(a)) return
    const link = this.linkOf(a, b)
    if (link.up || link.dialling) return
    link.dialling = true
    this.scheduler.after(this.delay(a, b) + this.random.int(1, 20), () => {
      link.dialling = false
      if (link.up || a.network.isClosed || b.network.isClosed || !this.reachable(a, b) || (!a.wants(b) && !b.wants(a))) return
      if (this.sockets?.mayLink(a, b) === false) return
      this.sockets?.link(a, b)
      link.up = true
      this.tell(a, b, 'onPeerUp')
    })
  }

  /** Returns a promise that rejects when the link of two nodes breaks. */
  broken (a: SimNode, b: SimNode): { error: Promise<never>, release: () => void } {
    const { streams } = this.linkOf(a, b)
    let fail = (_error: Error): void => {}
    const error = new Promise<never>((_resolve, reject) => { fail = reject })
    error.catch(() => {})
    streams.add(fail)
    return { error, release: () => { streams.delete(fail) } }
  }

  /** Simulates the identify protocol, and the discovery that follows from it. */
  private meet (a: SimNode, b: SimNode): void {
    for (const [one, other] of [[a, b], [b, a]] as const) {
      one.life?.after(this.delay(one, other) + this.random.int(5, 100), () => { if (this.reachable(one, other)) one.components.met(other) })
    }
  }

  private breakLink (a: SimNode, b: SimNode): void {
    const link = this.links.get(pair(a, b))
    if (link?.up !== true) return
    link.up = false
    for (const fail of [...link.streams]) fail(new Error(`the link of ${a.name} and ${b.name} broke`))
    link.streams.clear()
    this.tell(a, b, 'onPeerDown')
  }

  private tell (a: SimNode, b: SimNode, what: 'onPeerUp' | 'onPeerDown'): void {
    for (const [one, other] of [[a, b], [b, a]] as const) {
      const life = one.life
      life?.deliver(() => { one.network.handler?.[what](other.peer) })
      if (what === 'onPeerDown') one.disconnected(other)
    }
  }

  private linkOf (a: SimNode, b: SimNode): Link {
    const key = pair(a, b)
    let link = this.links.get(key)
    if (link === undefined) {
      link = { up: false, dialling: false, streams: new Set() }
      this.links.set(key, link)
    }
    return link
  }
}

const way = (a: SimNode, b: SimNode): string => `${a.name}>${b.name}`
const pair = (a: SimNode, b: SimNode): string => a.index < b.index ? `${a.name}-${b.name}` : `${b.name}-${a.name}`

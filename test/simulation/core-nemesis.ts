import type { MemberId } from '../../src/raft/types.js'
import type { CoreNetwork } from './core-network.js'
import type { CoreNode } from './core-node.js'
import { TICK_MS } from './plan.js'
import type { Surroundings } from './surroundings.js'

/** The parts of the world that the nemesis needs. */
export interface Harmed extends Surroundings {
  readonly nodes: readonly CoreNode[]
  readonly network: CoreNetwork
  leader: () => CoreNode | undefined
  every: (meanMs: number, run: () => void) => void
}

/** Causes faults according to the plan. */
export class CoreNemesis {
  constructor (private readonly world: Harmed) {}

  start (): void {
    const { world } = this
    const { plan: { every }, random, nodes } = world
    world.every(every.crash, () => this.crash(random.pick(nodes)))
    world.every(every.crashAll, () => { for (const node of nodes) this.crash(node) })
    world.every(every.partition, () => this.partition())
    world.every(every.usurp, () => this.usurp())
    world.every(every.lag, () => this.lag())
    world.every(every.pause, () => {
      const node = random.pick(nodes)
      node.pause()
      world.trace(() => `${node.id} paused`)
      this.outage(() => node.resume())
    })
    world.every(every.hint, () => {
      const [node, other] = random.shuffle(nodes)
      if (other !== undefined) node.link(other.id, !random.chance(0.7))
    })
    world.every(every.stall ?? Infinity, () => this.stall())
    world.every(every.block ?? Infinity, () => this.block())
    world.every(every.lateAppends ?? Infinity, () => this.delayAppends())
    world.every(every.lateAcks ?? Infinity, () => this.delayAcks())
    world.every(every.fullDisk ?? Infinity, () => this.fillDisk())
  }

  /** Call this when a membership change begins, which is the worst moment to lose the leader. */
  changing (leader: CoreNode): void {
    const { world } = this
    const { random } = world
    if (!random.chance(0.25)) return
    const cut = random.chance(0.5)
    world.after(random.exponential(5), () => {
      if (world.healed) return
      if (cut) this.isolate(leader)
      else this.crash(leader)
    })
  }

  /** Schedules the end of a fault. Healing also ends it. */
  private outage (end: () => void): void {
    const { world } = this
    world.after(world.random.exponential(world.plan.outageMs), () => { if (!world.healed) end() })
  }

  private crash (node: CoreNode): void {
    if (!node.up) return
    node.crash()
    this.tellOthers(node.id)
    this.outage(() => {
      if (!node.up) node.start()
      this.tellReachable(node.id)
    })
  }

  /** Closes the links to a failed node. Quiet groups always notice this, because nothing else would wake the followers. */
  private tellOthers (gone: MemberId): void {
    const { world } = this
    const { plan, random } = world
    for (const node of world.nodes) {
      if (node.id === gone || !(plan.quiesce || random.chance(0.3))) continue
      world.after(random.exponential(2 * TICK_MS), () => node.link(gone, false))
    }
  }

  private tellReachable (back: MemberId): void {
    const { world } = this
    for (const node of world.nodes) {
      if (node.id !== back) world.after(world.random.exponential(2 * TICK_MS), () => node.link(back, true))
    }
  }

  /** Cuts off the leader and starts an election at once. The old leader does not know that it was replaced, and may still answer reads. */
  private usurp (): void {
    const { world } = this
    const { random, nodes } = world
    const leader = world.leader()
    const [successor, third] = random.shuffle(nodes.filter(n => n !== leader && n.up))
    if (leader === undefined || successor === undefined) return
    const how = random.pick(['transfer', 'forget', 'campaign', 'hint'] as const)
    world.trace(() => `${successor.id} usurps ${leader.id} by ${how}`)
    // Responses to the old leader may arrive long after the other nodes have elected a new one.
    if (random.chance(0.5)) this.delay(nodes.filter(n => n !== leader).map(n => [n.id, leader.id]))
    if (how === 'transfer') leader.with(raft => raft.transfer(successor.id))
    world.after(1 + random.exponential(3), () => {
      if (world.healed) return
      this.isolate(leader)
      if (how === 'forget' && third?.up === true) {
        third.crash()
        third.start()
      }
      if (how === 'hint') for (const node of nodes) if (node !== leader) node.link(leader.id, false)
    })
    if (how === 'forget' || how === 'campaign') world.after(3 + random.exponential(5), () => successor.with(raft => raft.campaign(false)))
  }

  /** Stops the ticks of the leader, and cuts it off with one or two others. Without ticks, it does not notice that it has no majority. */
  private stall (): void {
    const { world } = this
    const { random, nodes } = world
    const leader = world.leader()
    if (leader === undefined) return
    const side = [leader, ...random.shuffle(nodes.filter(n => n !== leader)).slice(0, random.int(1, 2))]
    world.trace(() => `the ticks of ${leader.id} stop`)
    leader.isStalled = true
    this.outage(() => { leader.isStalled = false })
    this.isolate(...side)
  }

  /** Blocks the leader with a burst of calls. Like the engine, it sends heartbeats without ticks, and then gives up its place. */
  private block (): void {
    const { world } = this
    const { plan, random } = world
    const leader = world.leader()
    if (leader === undefined) return
    world.trace(() => `${leader.id} is blocked`)
    leader.isStalled = true
    leader.with(raft => raft.heartbeat())
    world.after(random.next() * plan.electionTicks * TICK_MS / 2, () => {
      leader.isStalled = false
      if (!world.healed) leader.with(raft => raft.abdicate())
    })
  }

  /** Lets heartbeats and reads overtake the appends. A follower then knows a new leader for long before its log is repaired. */
  private delayAppends (): void {
    const { world } = this
    const { plan, random, network } = world
    network.appendLagMs = random.next() * plan.electionTicks * TICK_MS / 2
    world.trace(() => `appends take ${network.appendLagMs.toFixed(0)} ms more`)
    this.outage(() => { network.appendLagMs = 0 })
  }

  /** Lets voters commit offers long before their leader does. */
  private delayAcks (): void {
    const { world } = this
    const { plan, random, network } = world
    network.ackLagMs = random.next() * 3 * plan.electionTicks * TICK_MS
    world.trace(() => `acknowledgements take ${network.ackLagMs.toFixed(0)} ms more`)
    this.outage(() => { network.ackLagMs = 0 })
  }

  private fillDisk (): void {
    const { world } = this
    const { id } = world.random.pick(world.nodes)
    world.network.full.add(id)
    world.trace(() => `the disk of ${id} is full`)
    this.outage(() => { world.network.full.delete(id) })
  }

  /** Delays all messages to a node, from it, or both, by about the length of an election. */
  private lag (): void {
    const { world } = this
    const { random, nodes } = world
    const node = (random.chance(0.7) ? world.leader() : undefined) ?? random.pick(nodes)
    const others = nodes.filter(n => n !== node)
    const way = random.next()
    this.delay(others.flatMap(n => [...(way < 0.7 ? [[n.id, node.id]] : []), ...(way > 0.5 ? [[node.id, n.id]] : [])]))
  }

  private delay (links: ReadonlyArray<readonly MemberId[]>): void {
    const { world } = this
    const ms = world.random.next() * 1.5 * world.plan.electionTicks * TICK_MS
    world.trace(() => `${links.map(link => link.join('>')).join(' ')} take ${ms.toFixed(0)} ms more`)
    for (const [a, b] of links) world.network.slow(a, b, ms)
    this.outage(() => { for (const [a, b] of links) world.network.slow(a, b, 0) })
  }

  private partition (): void {
    const { world } = this
    const { random, nodes } = world
    const cut: Array<[MemberId, MemberId]> = []
    const kind = random.next()
    const ids = random.shuffle(nodes.map(n => n.id))
    // The leader is the most interesting node to cut off.
    const leader = world.leader()
    const side = kind < 0.4 && leader !== undefined ? [leader.id] : ids.slice(0, random.int(1, ids.length))
    for (const a of ids) {
      for (const b of ids) {
        if (a === b) continue
        const crosses = side.includes(a) !== side.includes(b)
        const oneWay = kind > 0.7 && side.includes(a)
        if (kind > 0.9 ? random.chance(0.3) : crosses && !oneWay) cut.push([a, b])
      }
    }
    this.cut(cut)
  }

  private isolate (...side: readonly CoreNode[]): void {
    const others = this.world.nodes.filter(n => !side.includes(n))
    this.cut(side.flatMap(node => others.flatMap(n => [[node.id, n.id], [n.id, node.id]])))
  }

  private cut (links: ReadonlyArray<readonly MemberId[]>): void {
    const { world } = this
    const { plan, random, network } = world
    world.trace(() => `cut ${links.map(link => link.join('>')).join(' ')}`)
    // In a quiet group, nothing else would wake the followers.
    const told = plan.quiesce || random.chance(0.5)
    for (const [a, b] of links) {
      network.block(a, b)
      if (told) world.after(random.exponential(plan.electionTicks * TICK_MS / 2), () => this.node(b).link(a, false))
    }
    this.outage(() => {
      world.trace(() => 'partition ends')
      for (const [a, b] of links) {
        network.unblock(a, b)
        this.node(b).link(a, true)
      }
      // Cut off the new leader before the nodes exchange messages. The others then have the old log and only a part of the new one.
      const leader = world.leader()
      if (leader !== undefined && random.chance(plan.rotate)) this.isolate(leader)
    })
  }

  private node (id: MemberId): CoreNode {
    const node = this.world.nodes.find(n => n.id === id)
    if (node === undefined) throw new Error(`there is no ${id}`)
    return node
  }
}

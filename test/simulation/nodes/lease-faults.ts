import type { NamespacePlan } from './plan.js'
import type { SimNode } from './sim-node.js'
import type { World } from './world.js'
import type { Random } from '../random.js'

/** Time limit for the start of the election after a transfer, and the interval of the checks, in ms. */
const TRANSFER_MS = 100
const LOOK_MS = 0.2

/** Faults that must meet a certain moment in the life of a lease. The holders cause them, because only they know that moment. */
export class LeaseFaults {
  private isDeposing = false

  constructor (private readonly world: World, private readonly random: Random) {}

  private get isActive (): boolean { return !this.world.mesh.healed }
  private get members (): SimNode[] { return this.world.nodes.filter(node => !node.isClient) }

  /** Cuts a node off silently, so that it can neither renew its leases nor learn of their end. */
  strand (node: SimNode, forMs: number): void { this.separate([node], forMs) }

  /** Delays the responses to a node. Its requests still arrive in time. */
  delayResponses (node: SimNode, byMs: number, forMs: number): void {
    if (!this.isActive) return
    const { mesh, scheduler } = this.world
    const senders = this.members.filter(member => member !== node)
    this.world.trace(`responses to ${node.name} take ${byMs} ms more`)
    for (const sender of senders) mesh.slowWay(sender, node, byMs)
    scheduler.after(forMs, () => { for (const sender of senders) mesh.slowWay(sender, node, 0) })
  }

  /** Resets each connection of a node before its response, so that the node repeats requests that have been applied. */
  loseResponses (node: SimNode, forMs: number): void {
    this.cut(this.members.filter(member => member !== node).map(member => [member, node]), false, forMs)
  }

  /** Stalls the disk of the leader. Its followers then commit and apply entries before it does. */
  stallLeader (namespace: NamespacePlan, forMs: number): void {
    if (this.isActive) this.leaderOf(namespace)?.disk.stall(forMs)
  }

  /**
   * Lets the leader hand over, and cuts it off together with `companion` when the election begins. The others have a new leader at once,
   * while the old one leads on for an election timeout.
   */
  async depose (namespace: NamespacePlan, companion: SimNode, forMs: number): Promise<void> {
    const { world, random } = this
    const leader = this.leaderOf(namespace)
    const statusOf = (node: SimNode) => node.hosts.get(namespace.name)?.group?.status()
    const heirs = this.members.filter(node => node !== leader && node !== companion)
    if (!this.isActive || this.isDeposing || leader === undefined || heirs.length === 0) return
    this.isDeposing = true
    const heir = random.pick(heirs)
    const giveUpAt = world.scheduler.now + TRANSFER_MS
    leader.hosts.get(namespace.name)?.cluster.transferLeadership(heir.peer).catch(() => { /* refused, or the outcome is unknown */ })
    while (statusOf(heir)?.role !== 'candidate' && world.scheduler.now < giveUpAt) await world.sleep(LOOK_MS)
    this.separate([leader, companion], forMs)
    await world.sleep(forMs)
    this.isDeposing = false
  }

  private leaderOf ({ name }: NamespacePlan): SimNode | undefined { return this.members.find(node => node.hosts.get(name)?.leading) }

  private separate (side: readonly SimNode[], forMs: number): void {
    const others = this.world.nodes.filter(node => !side.includes(node))
    this.cut(side.flatMap(node => others.flatMap(other => [[node, other], [other, node]])), true, forMs)
  }

  private cut (ways: ReadonlyArray<readonly SimNode[]>, quiet: boolean, forMs: number): void {
    if (!this.isActive) return
    const { mesh, scheduler } = this.world
    this.world.trace(`cut for ${forMs} ms: ${ways.map(([from, to]) => `${from.name}>${to.name}`).join(' ')}`)
    for (const [from, to] of ways) mesh.cutWay(from, to, quiet)
    scheduler.after(forMs, () => { for (const [from, to] of ways) mesh.healWay(from, to) })
  }
}

import { Damage } from './damage.js'
import { Flushes } from './flushes.js'
import { Foreigner } from './foreigner.js'
import { faultKinds } from './plan.js'
import { StoreCorruptError } from '../../../src/errors.js'
import { isMember } from '../../../src/requests/protocol/group-view.js'
import type { FaultKind } from './plan.js'
import type { SimNode } from './sim-node.js'
import type { World } from './world.js'
import type { Random } from '../random.js'
import type { NamespaceHost } from '../../../src/member/namespace-host.js'

/** Time limit for a removal to reach the log of the removed member, and the interval of the checks. */
const UNHEARD_MS = 400
const LOOK_MS = 0.2

/** Causes each kind of fault at its own rate. It also acts as the operator who repairs what the software cannot. */
export class Nemesis {
  readonly foreigner: Foreigner
  readonly damage: Damage
  readonly flushes: Flushes
  readonly counts = new Map<string, number>()
  /** Set after the clock of a process has stood still. The process then cannot tell how old its data is. */
  clocksStoodStill = false
  private readonly random: Random
  private active = false
  private isEnded = false
  /** Number of lost or damaged disks. A group can only survive a limited number of them. */
  private losses = 0
  private isDeposing = false
  /** Removals that have not ended, with the member that was asked. */
  private readonly removals = new Set<{ readonly host: NamespaceHost }>()

  constructor (private readonly world: World) {
    this.random = world.random.fork()
    this.foreigner = new Foreigner(world, this.random.fork())
    this.damage = new Damage(world, this.random, {
      mayLose: () => this.active && this.mayLose(),
      lost: () => { this.losses++ },
      startLater: node => { this.startLater(node) }
    })
    this.flushes = new Flushes(world, this.random, (kind, node) => { if (this.active) this.strike(kind, node) })
  }

  private get members (): SimNode[] { return this.world.nodes.filter(node => !node.isClient) }

  /** Whether a running node still works on a removal. It can take effect after healing, and interrupt writes then. */
  get isRemoving (): boolean {
    return [...this.removals].some(({ host }) => this.members.some(node => node.hosts.get(host.namespace) === host))
  }

  start (): void {
    this.active = true
    for (const kind of faultKinds) this.plan(kind)
  }

  /** Ends all faults: starts all stopped nodes, and heals the network. */
  heal (): void {
    this.active = false
    const { mesh } = this.world
    mesh.healAll()
    for (const node of this.members) {
      node.life?.resume(false)
      node.disk.heal()
      if (!node.up) this.startNow(node)
    }
  }

  /** Starts no more nodes. The timer of a long outage may still run when the run is over. */
  end (): void { this.isEnded = true }

  /** Handles a permanent failure of a group on this node. The operator reads the error and follows its advice. */
  failed (node: SimNode, error: Error): void {
    const { world } = this
    world.trace(`${node.name} failed: ${error.name}: ${error.message}`)
    const corrupt = error instanceof StoreCorruptError || (error.cause instanceof StoreCorruptError)
    if (corrupt && !node.damaged) {
      world.fail('what was written can be read', `${node.name}: ${error.message}`)
      return
    }
    if (!corrupt && node.disk.store.failure === undefined && error.name !== 'ClosedError') {
      world.fail('no invariant breaks', `${node.name}: ${error.stack ?? error.message}`)
      return
    }
    const { life } = node
    world.scheduler.after(this.random.int(10, 300), () => {
      if (node.life !== life) return
      node.crash()
      if (corrupt) {
        node.disk.wipe()
        node.damaged = false
        node.forgets = new Map()
      }
      this.startLater(node)
    })
  }

  /** Stops a node gracefully, and starts it again later. */
  restart (node: SimNode): void {
    const { life } = node
    node.stop().then(() => { this.startLater(node) }, (error: Error) => {
      // The node crashed while it was stopping.
      if (node.life !== life) return
      // An error because of a failed store is allowed. Any other error is not.
      if (node.disk.store.failure === undefined) this.world.fail('a stop ends', String(error.stack))
      else this.crash(node)
    })
  }

  private plan (kind: FaultKind): void {
    const mean = this.world.plan.every[kind]
    if (mean === Infinity) return
    this.world.scheduler.after(this.random.exponential(mean), () => {
      if (!this.active) return
      this.strike(kind)
      this.plan(kind)
    })
  }

  /** Causes one fault now. By default, it hits any running member. */
  strike (kind: FaultKind, victim?: SimNode): void {
    const { random, world } = this
    const { mesh } = world
    const up = this.members.filter(node => node.up)
    if (up.length === 0) return
    const node = victim ?? (random.chance(0.5) ? this.leader() ?? random.pick(up) : random.pick(up))
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1)
    world.trace(`nemesis: ${kind} (${node.name})`)
    const outage = random.exponential(world.plan.outageMs)
    const quiet = random.chance(world.plan.network.quiet)
    switch (kind) {
      case 'crash': this.crash(node); break
      case 'crashAll': for (const one of up) this.crash(one); break
      case 'restart': this.restart(node); break
      case 'pause': {
        const { life } = node
        const stoodStill = !world.plan.namespaces.some(({ leaseReads }) => leaseReads) && random.chance(0.3)
        life?.pause()
        this.clocksStoodStill ||= stoodStill
        world.scheduler.after(outage, () => { life?.resume(stoodStill) })
        break
      }
      case 'partition': {
        const side = random.chance(0.6) ? [node] : world.nodes.filter(() => random.chance(0.5))
        this.cut(side, world.nodes.filter(other => !side.includes(other)), true, quiet, outage)
        break
      }
      case 'oneWay': this.cut([node], world.nodes.filter(other => other !== node && random.chance(0.7)), false, quiet, outage); break
      case 'slow':
        for (const other of world.nodes) if (other !== node) mesh.slowWay(node, other, random.int(5, 120))
        world.scheduler.after(outage, () => { for (const other of world.nodes) if (other !== node) mesh.slowWay(node, other, 0) })
        break
      case 'reset': for (const other of world.nodes) if (other !== node && random.chance(0.5)) mesh.reset(node, other); break
      case 'stall': node.disk.stall(outage); break
      case 'diskError': node.disk.failNextWrite(); break
      case 'wipe': this.lose(node, () => { node.disk.wipe() }); break
      case 'bitFlip': this.lose(node, () => { node.damaged = node.disk.flipBit() }); break
      case 'lostBlock': this.lose(node, () => {
        const loss = node.disk.loseBlock(world.watch.namespaces)
        if (loss === undefined) return
        node.forgets = new Map(loss.forgets.map(namespace => [namespace, world.watch.imageOf(node, namespace).identity?.incarnation]))
        node.damaged = loss.forgets.length + loss.lacks.length > 0
        world.trace(`${node.name} has lost a block of its disk: ${loss.forgets.join(', ')} cannot go on, ${loss.lacks.join(', ')} may lack a snapshot`)
      }); break
      case 'stoppedRow': this.damage.ofStopped(node); break
      case 'runningRow': this.damage.ofRunning(node); break
      case 'olderCopy': this.damage.olderCopy(node); break
      case 'verify': this.damage.verify(node); break
      case 'flush': this.flushes.flush(node); break
      case 'remove': this.remove(node); break
      case 'removeUnheard': this.removeUnheard(); break
      case 'foreign': this.foreigner.speak(); break
      case 'vote': this.vote(); break
      case 'comeback': void this.comeback(); break
      case 'transfer': this.transfer(); break
      case 'clockJump': node.wallOffset += random.int(-60_000, 60_000); break
      case 'snapshot':
        for (const { group } of node.hosts.values()) group?.snapshot().catch(() => { /* the group has stopped meanwhile */ })
        break
    }
  }

  /** Kills a node, and starts it again later. */
  crash (node: SimNode): void {
    node.crash()
    this.startLater(node)
  }

  private startLater (node: SimNode): void {
    this.world.scheduler.after(1 + this.random.exponential(this.world.plan.outageMs), () => { this.startNow(node) })
  }

  private startNow (node: SimNode): void {
    if (node.up || this.isEnded) return
    this.world.watch.started(node)
    node.start()
  }

  private cut (side: readonly SimNode[], rest: readonly SimNode[], both: boolean, quiet: boolean, forMs: number): void {
    const { mesh, scheduler } = this.world
    for (const a of side) {
      for (const b of rest) {
        mesh.cutWay(a, b, quiet)
        if (both) mesh.cutWay(b, a, quiet)
      }
    }
    scheduler.after(forMs, () => {
      for (const a of side) {
        for (const b of rest) {
          mesh.healWay(a, b)
          mesh.healWay(b, a)
        }
      }
    })
  }

  /**
   * Destroys a disk. The node then returns as a new member, so this is a removal and an addition at the same time. The group survives as
   * long as the other members are a majority, so there must not be a second loss at the same time. A pending removal counts as a loss,
   * even before it is in the log.
   */
  private lose (node: SimNode, how: () => void): void {
    if (!this.mayLose()) return
    this.losses++
    node.crash()
    how()
    this.startLater(node)
  }

  private mayLose (): boolean { return this.losses === 0 && !this.isRemoving && this.members.length >= 3 && this.allSettled() }

  /** Returns whether a member may be removed. A member with damage looks healthy until it finds that. */
  private mayRemove (): boolean { return this.losses === 0 || (!this.members.some(node => node.damaged) && this.allSettled()) }

  /** Returns whether all nodes are members of all their groups, are running and have a leader. No group then depends on a single disk. */
  private allSettled (): boolean {
    return this.world.plan.namespaces.every(plan => this.members.every(other => {
      const group = other.hosts.get(plan.name)?.group
      if (other.wanted.get(plan.name) !== plan) return true
      if (group === undefined || other.life?.paused !== false) return false
      const { configuration, configurationPending, leader } = group.status()
      return leader !== undefined && !configurationPending && configuration.outgoing.length === 0 && configuration.voters.length >= 3 &&
        isMember(configuration, group.self)
    }))
  }

  private leader (): SimNode | undefined {
    const leaders = this.members.filter(node => [...node.hosts.values()].some(host => host.leading))
    return leaders.length === 0 ? undefined : this.random.pick(leaders)
  }

  /** Removes a member, but not while a disk is lost. With three voters, one without data and one removed, there would be no majority. */
  private remove (node: SimNode): void {
    if (!this.mayRemove()) return
    for (const host of this.leader()?.hosts.values() ?? []) {
      if (!host.leading || host.cluster.members().length < 3) continue
      this.removeFrom(host, node)
      return
    }
  }

  /** Removes a member, and cuts it off as soon as its log has the removal. So the leader never tells it that the removal is committed. */
  private removeUnheard (): void {
    if (!this.mayRemove()) return
    const { random, world } = this
    const leader = this.leader()
    const host = [...leader?.hosts.values() ?? []].find(({ leading }) => leading)
    if (leader === undefined || host === undefined || host.cluster.members().length < 3) return
    const { namespace } = host
    const others = this.members.filter(node => node !== leader && node.up && node.wanted.get(namespace) === leader.wanted.get(namespace))
    const learners = others.filter(node => node.wanted.get(namespace)?.learners.includes(node.index))
    if (others.length === 0) return
    const node = random.pick(learners.length > 0 && random.chance(0.7) ? learners : others)
    const outage = random.int(100, 1_400)
    const giveUpAt = world.scheduler.now + UNHEARD_MS
    const look = (): void => {
      const status = node.hosts.get(namespace)?.group?.status()
      if (!this.active || status === undefined || world.scheduler.now > giveUpAt) return
      if (!isMember(status.configuration, status.id)) {
        world.trace(`${node.name} hears nothing more from ${leader.name}`)
        this.cut([leader], [node], random.chance(0.5), true, outage)
      } else world.scheduler.after(LOOK_MS, look)
    }
    this.removeFrom(host, node)
    look()
  }

  /** Removes a member like an operator. Later, the operator may bring it back. */
  private removeFrom (host: NamespaceHost, node: SimNode): void {
    const removal = { host }
    this.removals.add(removal)
    const end = (outcome: string): void => {
      this.removals.delete(removal)
      this.world.trace(`removal of ${node.name}: ${outcome}`)
    }
    host.cluster.removeServer(node.peer, { force: this.random.chance(0.7) }).then(() => { end('ok') }, (error: Error) => { end(error.name) })
    if (this.random.chance(0.7)) this.world.scheduler.after(this.random.int(50, 1_000), () => { bringBack(node) })
  }

  /** Gives a learner a vote like an operator, whatever the number of voters is then. */
  private vote (): void {
    for (const host of this.leader()?.hosts.values() ?? []) {
      const learners = host.leading ? host.cluster.members().filter(({ voter }) => !voter) : []
      if (learners.length === 0) continue
      const end = (outcome: string): void => { this.world.trace(`vote by hand: ${outcome}`) }
      host.cluster.promote(this.random.pick(learners).peer).then(() => { end('ok') }, (error: Error) => { end(error.name) })
    }
  }

  /** Crashes all but the leader, and pauses that until another one leads. Then the old leader goes on, and gets its place back. */
  private async comeback (): Promise<void> {
    const { random, world } = this
    const { name } = world.plan.namespaces[0]
    const leads = (node: SimNode): boolean => node.hosts.get(name)?.leading === true
    const old = this.members.find(leads)
    if (old === undefined || this.isDeposing) return
    this.isDeposing = true
    const { life } = old
    const others = this.members.filter(node => node !== old)
    for (const node of others) if (node.up) this.crash(node)
    await world.sleep(random.int(0, 40))
    if (this.active) life?.pause()
    while (this.active && !others.some(leads)) await world.sleep(5)
    await world.sleep(random.int(0, 50))
    life?.resume(false)
    await world.sleep(random.int(20, 150))
    const leader = this.active ? others.find(leads) : undefined
    leader?.hosts.get(name)?.cluster.transferLeadership(old.peer).catch(() => { /* refused, or the outcome is unknown */ })
    await world.sleep(random.int(100, 300))
    this.isDeposing = false
  }

  private transfer (): void {
    for (const host of this.leader()?.hosts.values() ?? []) if (host.leading) host.cluster.transferLeadership().catch(() => { /* refused, or the outcome is unknown */ })
  }
}

/** Acts as a person who lets this node join its groups again after a removal. */
export function bringBack (node: SimNode): void {
  for (const host of node.hosts.values()) if (host.state === 'removed') host.cluster.joinVoter().catch(() => { /* it keeps asking */ })
}

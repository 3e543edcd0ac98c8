import { equalBytes } from '../../../../src/base/bytes.js'
import { decodeLogStart } from '../../../../src/storage/group/records.js'
import { KeyLayout } from '../../../../src/storage/index.js'
import { FAULTS, NAME, STEPS } from './plan.js'
import { FREE } from '../sim-storage.js'
import type { Aim, Fault, Step } from './plan.js'
import type { Transfer } from './windowed-network.js'
import type { SimNode } from '../sim-node.js'
import type { World } from '../world.js'
import type { Random } from '../../random.js'

/** A step waits at most this long for its fault to take effect, in ms. */
const HOLD_MS = 5_000

/** Causes faults at steps of snapshot transfers. The step waits meanwhile, so a fault that takes time cannot miss it. */
export class AimedFaults {
  /** The faults that took effect during their steps. */
  readonly hits: Array<Aim & { readonly isStreamed: boolean }> = []
  /** The next fault. A random one follows each hit. */
  aim: Aim | undefined
  private isStriking = false

  constructor (private readonly world: World, private readonly random: Random) {}

  get isIdle (): boolean { return !this.isStriking && this.world.nodes.every(node => node.freeBytes === undefined) }

  async around<T> (transfer: Transfer, step: Step, take: () => Promise<T>): Promise<T> {
    if (!transfer.isOver) this.world.trace(`${transfer.to.name} gets from ${transfer.from.name}: ${step}`)
    if (step === 'done' && !transfer.isOver) this.watchInstallation(transfer)
    if (!this.isAimedAt(transfer, step)) return await take()
    const struck = this.strike(transfer)
    // The fault comes before the receiver takes the step, or before the sender learns that it has.
    if (step === 'done' || this.random.chance(0.5)) await struck
    return await take().finally(async () => { await struck })
  }

  private isAimedAt ({ isOver }: Transfer, step: Step): boolean { return this.aim?.step === step && !isOver && !this.isStriking }

  private watchInstallation (transfer: Transfer): void {
    const { to, offer: { manifest: { meta } } } = transfer
    const { logStart } = new KeyLayout(NAME, this.world.watch.imageOf(to, NAME).slot)
    to.disk.onWrite = ({ ops }) => {
      if (!ops.some(op => op.type === 'put' && equalBytes(op.key, logStart) && decodeLogStart(op.key, op.value).index === meta.index)) return
      to.disk.onWrite = undefined
      if (!this.isAimedAt(transfer, 'installing batch')) return
      to.disk.stall(HOLD_MS)
      void this.strike(transfer).then(() => { to.disk.heal() })
    }
  }

  private async strike (transfer: Transfer): Promise<void> {
    const { random, world } = this
    const aim = this.aim as Aim
    world.trace(`aimed at ${aim.step}: ${aim.fault}`)
    this.isStriking = true
    const hasHit = await this.cause(aim.fault, transfer)
    this.isStriking = false
    if (!hasHit) return
    this.hits.push({ ...aim, isStreamed: transfer.offer.isStreamed === true })
    this.aim &&= { fault: random.pick(FAULTS), step: random.pick(STEPS) }
  }

  /** Returns whether the fault has taken effect. */
  private async cause (fault: Fault, transfer: Transfer): Promise<boolean> {
    const { from, to } = transfer
    const { mesh, nemesis } = this.world
    switch (fault) {
      case 'the receiver crashes': return await this.interrupt(transfer, () => { nemesis.crash(to) })
      case 'the sender crashes': return await this.interrupt(transfer, () => { nemesis.crash(from) })
      case 'the connection breaks': return await this.interrupt(transfer, () => { mesh.reset(from, to) })
      case 'the leader changes': return await this.changeLeader(transfer)
      case 'the receiver has no room': return await this.fill(to)
      case 'the sender has no room': return await this.fill(from)
      case 'a write of the receiver fails':
        to.disk.failNextWrite()
        return true
    }
  }

  /** Runs `act` as an event of its own, because a crash cannot happen in a promise reaction. */
  private async interrupt (transfer: Transfer, act: () => void): Promise<boolean> {
    return await new Promise(resolve => {
      this.world.scheduler.after(0, () => {
        const { isOver } = transfer
        if (!isOver) act()
        // The step goes on only when both sides know that the connection is gone.
        this.world.scheduler.after(0, () => { resolve(!isOver) })
      })
    })
  }

  private async changeLeader (transfer: Transfer): Promise<boolean> {
    const { world } = this
    const { from, to } = transfer
    if (from.hosts.get(NAME)?.leading !== true) return false
    const others = world.nodes.filter(node => !node.isClient && node !== from && node !== to)
    for (const giveUpAt = world.scheduler.now + HOLD_MS; world.scheduler.now < giveUpAt && !transfer.isOver; await world.sleep(50)) {
      if (others.some(node => node.hosts.get(NAME)?.leading)) return true
      from.hosts.get(NAME)?.cluster.transferLeadership(this.random.pick(others).peer).catch((error: Error) => { world.trace(error.message) })
    }
    return false
  }

  private async fill (node: SimNode): Promise<boolean> {
    const gauge = node.shared.space?.gauge
    node.freeBytes = FREE.full
    this.world.scheduler.after(this.random.int(50, 600), () => {
      node.freeBytes = undefined
      node.life?.deliver(() => { void node.shared.space?.gauge.measure() })
    })
    await gauge?.measure()
    return gauge?.state === 'full'
  }
}

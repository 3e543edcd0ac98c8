import type { Fleet } from './fleet.js'
import type { EverydayWorld } from '../everyday/everyday-world.js'
import type { FaultKind } from '../plan.js'
import type { Random } from '../../random.js'

const KINDS = ['crash', 'pause', 'partition', 'oneWay', 'slow', 'reset', 'stall', 'transfer', 'clockJump', 'snapshot', 'overload'] as const satisfies ReadonlyArray<FaultKind | 'overload'>

const HIDING: ReadonlyArray<typeof KINDS[number]> = ['crash', 'partition', 'oneWay']

/** Causes the usual faults while the platform works. Each run has its own mix of them. */
export class Faults {
  private readonly random: Random
  private readonly kinds: ReadonlyArray<typeof KINDS[number]>
  private isOn = false
  private endOverload: (() => void) | undefined

  constructor (private readonly world: EverydayWorld, private readonly fleet: Fleet, private readonly everyMs: number) {
    const random = this.random = world.random.fork()
    this.kinds = random.shuffle(KINDS).slice(0, random.int(1, 6))
    world.mesh.healed = true
    this.plan()
  }

  /** Whether new nodes may find no sign of the old ones: nothing accepts their connections, or not for long. */
  get hidesNodes (): boolean { return this.kinds.some(kind => HIDING.includes(kind)) }

  start (): void {
    this.isOn = true
    this.world.mesh.healed = false
  }

  /** Ends all faults, until the next call of `start`. */
  async heal (): Promise<void> {
    const { mesh, nodes, people } = this.world
    this.world.trace('all heals')
    this.isOn = false
    mesh.healed = true
    this.endOverload?.()
    this.endOverload = undefined
    for (const node of nodes) {
      node.life?.resume(false)
      node.disk.heal()
      for (const other of nodes) if (other !== node) mesh.healWay(node, other)
    }
    await people.start(this.fleet.nodes, this.fleet.join)
  }

  private plan (): void {
    this.world.scheduler.after(this.random.exponential(this.everyMs), () => {
      if (this.isOn && this.fleet.running.length > 0) this.strike()
      this.plan()
    })
  }

  private strike (): void {
    const { world, fleet, random } = this
    const kind = random.pick(this.kinds)
    world.disturbed()
    if (kind === 'crash') {
      const node = random.pick(fleet.running)
      node.crash()
      world.ended(node)
      world.scheduler.after(random.exponential(world.plan.outageMs), () => { if (fleet.wanted.has(node)) world.startNode(node, fleet.join) })
    } else if (kind === 'overload') this.endOverload ??= world.people.overload(world.nodes.filter(node => !node.isClient), random.pick([0.5, 1, 2]), 500)
    else world.nemesis.strike(kind)
  }
}

import { COMMAND_SET, commandSetOf } from '../../../src/base/command-set.js'
import { LEAST_COMMAND_SET } from '../../../src/base/old-releases.js'
import type { SimNode } from './sim-node.js'
import type { World } from './world.js'

/**
 * The operator of a rolling upgrade. An older node runs today's code, but names an older command set wherever a node names its own: when it
 * founds a group, asks to join, tells its leader, and leads.
 */
export class Upgrades {
  constructor (private readonly world: World) {
    for (const { index } of world.plan.older) world.nodes[index].installedSet = LEAST_COMMAND_SET
  }

  /** Whether all nodes run the newest version. */
  get isDone (): boolean { return this.world.plan.older.every(({ index }) => this.world.nodes[index].commandSet === COMMAND_SET) }

  /** Whether no leader would refuse a new command: its group has the newest set, or all members have told it that they know that. */
  get isKnown (): boolean {
    return this.world.nodes.every(node => [...node.hosts.values()].every(({ group, leading, membership }) => {
      if (group === undefined || commandSetOf(group.status().configuration) >= COMMAND_SET) return true
      return leading ? membership?.commandSets?.lacking(COMMAND_SET).length === 0 : group.status().leader !== undefined
    }))
  }

  start (): void {
    const { nodes, plan, scheduler } = this.world
    for (const { index, upgradeAtMs } of plan.older) if (upgradeAtMs !== undefined) scheduler.after(upgradeAtMs, () => { this.upgrade(nodes[index]) })
  }

  /** Upgrades the nodes that are still old. */
  finish (): void { for (const node of this.world.nodes) this.upgrade(node) }

  private upgrade (node: SimNode): void {
    if (node.installedSet === COMMAND_SET) return
    this.world.trace(`${node.name} is upgraded from command set ${node.installedSet}`)
    node.installedSet = COMMAND_SET
    if (node.up) this.world.nemesis.restart(node)
  }
}

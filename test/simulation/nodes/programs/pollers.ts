import { Program } from './program.js'
import type { Place } from './program.js'

const WORKERS = 4
/** Calls of a worker at a time. While so many are under way, a leader holds others back for its next round. */
const CALLS = 4

/** Idle workers on the leader poll an empty queue. So it always has commands to stamp, also while it is deposed. */
export class Pollers extends Program {
  readonly name = 'an empty queue has no items'

  start (): void {
    const [namespace] = this.world.plan.namespaces
    for (const index of namespace.founders) {
      for (let i = 0; i < WORKERS; i++) this.run(this.world.nodes[index], namespace, async place => { await this.poll(place) })
    }
  }

  private async poll ({ kv, life, node, namespace }: Place): Promise<void> {
    const { network, disk } = this.world.plan
    while (!this.stopped && node.hosts.get(namespace.name)?.leading === true) {
      const taken = await Promise.all(Array.from({ length: CALLS }, async () => await kv.queue('empty').pop()))
      if (taken.flat().length > 0) this.fail(`${node.name} has taken an item`)
      // Longer than a round, so that some workers wait and others rest when the leader is paused.
      await life.sleep(this.random.exponential(10 + 4 * (network.meanMs + disk.syncMs)))
    }
  }
}

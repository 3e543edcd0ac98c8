import { Program } from './program.js'
import type { Place } from './program.js'

/** Mean time between two polls, in ms. */
const POLL_MS = 4
const MAX_OPEN = 40

/** Idle workers on the leader poll an empty queue. So it always has commands to stamp, also while it is deposed. */
export class Pollers extends Program {
  readonly name = 'an empty queue has no items'

  start (): void {
    const [namespace] = this.world.plan.namespaces
    for (const index of namespace.founders) this.run(this.world.nodes[index], namespace, async place => { await this.poll(place) })
  }

  /** A poll does not wait for the earlier ones, because a leader holds a write back only while others are under way. */
  private async poll ({ kv, life, node, namespace }: Place): Promise<void> {
    const open = new Set<Promise<unknown>>()
    let failure: Error | undefined
    while (!this.stopped && node.hosts.get(namespace.name)?.leading === true) {
      if (open.size < MAX_OPEN) {
        const poll = kv.queue('empty').pop().then(items => {
          if (items.length > 0) this.fail(`${node.name} has taken an item`)
        }, (error: Error) => { failure ??= error }).finally(() => open.delete(poll))
        open.add(poll)
      }
      await life.sleep(this.random.exponential(POLL_MS))
    }
    await Promise.all(open)
    if (failure !== undefined) throw failure
  }
}

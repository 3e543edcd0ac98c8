import { FAILURES, OrderWorld } from './order.js'
import { Sockets } from '../sockets.js'
import { Random } from '../../random.js'
import type { Failure } from './order.js'
import type { SimNode } from '../sim-node.js'

const RATES = [128, 500, 8_000, Infinity]
const GAPS_MS = [0, 300, 2_000]
/** Longest time between the beginning of the faults and a change of address, in ms. */
const SPREAD_MS = 200

/** The callers have thin links, and their addresses change while they write. In half of the seeds, the leader fails too. */
export class MovingOrderWorld extends OrderWorld {
  private readonly sockets = this.mesh.sockets = new Sockets(this)
  private readonly faults = new Random(~this.seed)

  playAny (): ReturnType<OrderWorld['play']> { return this.play(this.faults.pick(FAILURES)) }

  protected override strike (leader: SimNode, failure: Failure): void {
    const { sockets, faults } = this
    const callers = this.nodes.filter(node => node !== leader)
    for (const node of callers) sockets.limit(node, { up: faults.pick(RATES), down: faults.pick(RATES) })
    const leaderFails = faults.chance(0.5)
    if (leaderFails) super.strike(leader, failure)
    // One more member without a network would leave no majority.
    const movers = leaderFails ? this.clients : [...this.clients, faults.pick(this.nodes.filter(({ isClient }) => !isClient))]
    for (const node of movers) this.scheduler.after(faults.next() * SPREAD_MS, () => { sockets.move(node, faults.pick(GAPS_MS)) })
  }
}

/** Returns a line for each caller whose writes have failed or changed their order. */
export function disordersOf (seed: number): string[] {
  return Object.entries(new MovingOrderWorld(seed).playAny())
    .filter(([, results]) => results.some((result, i) => result !== i + 1))
    .map(([caller, results]) => `${caller} in seed ${seed}: ${results.join(', ')}`)
}

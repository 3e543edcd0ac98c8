import { AdoptionStory } from './adoption.js'
import { PoolWorld } from './pool-world.js'
import type { SimNode } from '../sim-node.js'
import type { RunOptions } from '../world.js'
import type { SeedResult } from '../../suites.js'

export const OPERATIONS = ['creation', 'move', 'deletion', 'restore', 'recovery'] as const
/** The node that has just written restarts, or all nodes do, or that node never returns. */
export const CRASHES = ['restart', 'restart of all', 'loss'] as const
/** No operation has more synced writes, on all nodes together. */
export const MAX_STEPS = 160

export interface Step {
  readonly operation: typeof OPERATIONS[number]
  readonly crash: typeof CRASHES[number]
  /** Number of the synced write after which the crash comes, from 1. Or a function that accepts the node that has just written. */
  readonly step: number | ((world: PoolWorld, node: SimNode) => boolean)
}

const OUTAGE_MS = 300
const CALL_MS = 60_000

/**
 * Carries out one operation, with a crash after one of its synced writes. Runs with the same seed are equal up to the crash, so the steps
 * from 1 on try every point. `steps` in the result is the number of synced writes, if there was no crash.
 */
export function crashAtStep (seed: number, { operation, crash, step }: Step, options: RunOptions): SeedResult & { steps?: number } {
  const world = new PoolWorld(seed, { nodes: operation === 'recovery' ? 6 : 5 }, options)
  const { nodes, scheduler } = world
  const [user] = nodes
  world.begin(nodes)
  if (operation !== 'creation') world.await('the name is created', CALL_MS, async () => await world.write(user, 'a'))
  const [placement] = world.whenWhole()
  const adoption = operation === 'restore' || operation === 'recovery' ? new AdoptionStory(world, operation, placement) : undefined

  let steps = 0
  const stop = (node: SimNode): void => {
    if (crash === 'loss') world.lost.add(node)
    for (const victim of crash === 'restart of all' ? nodes : [node]) {
      world.crash(victim)
      scheduler.after(OUTAGE_MS, () => { world.start(victim) })
    }
  }
  let hasCrashed = false
  world.onSync = node => {
    steps++
    if (hasCrashed || !(typeof step === 'number' ? steps === step : step(world, node))) return
    hasCrashed = true
    scheduler.after(0, () => { stop(node) })
  }
  const operate = async (): Promise<void> => {
    if (operation === 'creation') await world.write(user, 'a')
    else if (operation === 'deletion') await world.delete(user, 'a')
    else await world.call(user, 'drain', async pool => { await pool.drain(placement.nodes[seed % placement.nodes.length]) })
  }
  if (adoption === undefined) world.await(`the ${operation} ends`, CALL_MS, operate)
  else adoption.run(typeof step === 'number' && step % 2 === 1)
  world.whenWhole()
  const taken = hasCrashed ? undefined : steps
  if (taken !== undefined && taken > MAX_STEPS) throw new Error(`a ${operation} has ${taken} synced writes: raise MAX_STEPS`)
  world.onSync = () => {}
  world.pass(2 * OUTAGE_MS)
  if (adoption !== undefined) {
    world.whenWhole()
    adoption.check()
  }
  return { ...world.finish(), steps: taken }
}

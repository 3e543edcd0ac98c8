import { Following } from './following.js'
import { LOOK_MS } from './history.js'
import { NAMES, POOL, PoolWorld } from '../pool/pool-world.js'
import { Random } from '../../random.js'
import type { SimNode } from '../sim-node.js'
import type { RunOptions } from '../world.js'
import type { SeedResult } from '../../suites.js'

const CALL_MS = 120_000
/** Longer than a run, so that a node that is away keeps its copies. */
const REPAIR_MS = 3_600_000

/**
 * An operator of a pool drains nodes while another one is away. That node returns, and its program may open the pool a while later. The
 * tenants are idle meanwhile, or in use.
 */
export function operatePool (seed: number, options: RunOptions): SeedResult {
  const random = new Random(~seed)
  const world = new PoolWorld(seed, { nodes: 7, optionsOf: () => ({ repairAfter: REPAIR_MS }) }, options)
  const following = new Following(world)
  const look = (): void => {
    following.look()
    world.scheduler.after(LOOK_MS, look)
  }
  const write = (node: SimNode, name: string): void => { world.await('a write ends', CALL_MS, async () => await world.write(node, name)) }
  world.begin(world.nodes)
  world.whenDirectoryIsFull()
  for (const name of NAMES) write(random.pick(world.nodes), name)
  look()

  const holders = random.shuffle(world.nodes.filter(node => node.hosts.has(`${POOL}/${NAMES[0]}`)))
  const [absent] = holders
  const others = world.nodes.filter(node => node !== absent)
  const isCutOff = random.chance(0.25)
  const ways = others.flatMap(other => [[absent, other], [other, absent]])
  if (isCutOff) for (const [from, to] of ways) world.mesh.cutWay(from, to, random.chance(0.5))
  else world.crash(absent)
  world.pass(random.int(1_000, 15_000))
  const drained = random.chance(0.7) ? holders.slice(1) : random.shuffle(others).slice(0, 2)
  for (const node of drained) {
    world.await('a drain is taken', CALL_MS, async () => await world.call(random.pick(others), `drain ${node.name}`, async pool => { await pool.drain(node.peer) }))
    world.pass(random.int(5_000, 20_000))
    if (random.chance(0.3)) write(random.pick(others), random.pick(NAMES))
  }
  world.pass(random.int(0, 20_000))
  for (const [from, to] of ways) world.mesh.healWay(from, to)
  world.start(absent, random.pick([0, 1_000, 1_000, 5_000]))
  world.pass(25_000)
  for (const name of NAMES) write(absent, name)
  return world.finish()
}

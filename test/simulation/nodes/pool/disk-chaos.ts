import { DISK_FAULTS, DiskWorld } from './disk-world.js'
import { NAMES } from './pool-world.js'
import { Random } from '../../random.js'
import type { RunOptions } from '../world.js'
import type { SeedResult } from '../../suites.js'

const CALL_MS = 120_000

/**
 * Disks fill up, stall and fail under writes, and copies are damaged. Each fault lasts until all tenants are repaired. A second node may be
 * short of space meanwhile, which leaves every group its majority.
 */
export function diskChaos (seed: number, options: RunOptions): SeedResult {
  const random = new Random(~seed)
  const world = new DiskWorld(seed, { nodes: random.int(5, 6), zones: random.pick([undefined, undefined, 3]) }, options)
  const { nodes, scheduler } = world
  world.begin(nodes)
  for (const name of NAMES) world.await('a name is created', CALL_MS, async () => await world.write(random.pick(nodes), name))
  world.whenWhole()

  let isOver = false
  const calls: Array<Promise<unknown>> = []
  const write = (): void => {
    if (isOver) return
    calls.push(world.write(random.pick(world.fit), random.pick(NAMES)))
    scheduler.after(random.exponential(700), write)
  }
  write()
  for (let round = random.int(1, 3); round > 0; round--) {
    const [first, second] = random.shuffle(nodes)
    if (random.chance(0.2)) {
      const name = random.pick(NAMES)
      world.damage(random.pick(world.votersOf(name)), name)
    } else if (random.chance(0.2)) {
      world.crash(first)
    } else {
      world.break(first, random.pick(DISK_FAULTS))
    }
    world.pass(random.pick([0, 1_000, 4_000, 12_500]) * random.next())
    // The move to this node may be under way.
    if (random.chance(0.6)) world.break(second, 'short')
    world.whenRepaired(NAMES)
    for (const node of [first, second]) world.mend(node)
    world.whenWhole()
  }
  isOver = true
  world.await('every call ends', CALL_MS, async () => { await Promise.all(calls) })
  return world.finish()
}

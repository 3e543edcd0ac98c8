import { NAMES, PoolWorld } from './pool-world.js'
import { Random } from '../../random.js'
import type { SimNode } from '../sim-node.js'
import type { RunOptions } from '../world.js'
import type { SeedResult } from '../../suites.js'
import type { BootstrapOptions } from '../../../../src/api/api.js'

/** One node more than the directory has seats. */
export const OLD_NODES = 6
/** Length of the formation phase of a newcomer, in ms. */
export const FORMING_MS = 1_000
const CALLS_MS = 120_000

/** Returns a pool whose old nodes are all off, and whose name `a` has a write. The other nodes have never run. */
export function stoppedPool (seed: number, newcomers: readonly BootstrapOptions[], options: RunOptions): { world: PoolWorld, seatless: SimNode } {
  const world = new PoolWorld(seed, {
    nodes: OLD_NODES + newcomers.length,
    optionsOf: ({ index }) => index < OLD_NODES ? {} : { directory: { preset: 'local', bootstrap: { timeout: FORMING_MS, ...newcomers[index - OLD_NODES] } } }
  }, options)
  const old = world.nodes.slice(0, OLD_NODES)
  world.begin(old.slice(0, -1))
  world.begin(old.slice(-1))
  world.await('a name is written', CALLS_MS, async () => await world.write(old[0], 'a'))
  const seatless = old.find(node => !node.hosts.has(world.plan.namespaces[0].name))
  if (seatless === undefined) throw new Error('all six nodes have a seat')
  for (const node of old) world.crash(node)
  return { world, seatless }
}

/**
 * All nodes of a pool are off, and start in any order, with newcomers that would found a directory by themselves. Each newcomer has the
 * address of one node that has started before it. Users write through every node meanwhile.
 */
export function restarts (seed: number, options: RunOptions): SeedResult {
  const random = new Random(~seed)
  const count = random.int(1, 3)
  const bootstrap = random.pick<BootstrapOptions>([{ mode: 'auto' }, { mode: 'expect', expect: count }, { mode: 'force' }])
  const { world, seatless } = stoppedPool(seed, Array.from({ length: count }, () => bootstrap), options)
  const first = random.chance(0.7) ? seatless : random.pick(world.nodes.slice(0, OLD_NODES))
  const others = world.nodes.filter(node => node !== first)
  const isEarly = random.chance(0.6)
  const order = [first, ...random.shuffle(others).sort((a, b) => isEarly ? Number(b.index >= OLD_NODES) - Number(a.index >= OLD_NODES) : 0)]

  const entries = new Map(order.map((node, i) => [node, random.pick(order.slice(0, Math.max(1, i)))]))
  const knows = (a: SimNode, b: SimNode): boolean => a.index < OLD_NODES ? b.index < OLD_NODES : entries.get(a) === b
  world.mesh.apart = (a, b) => !knows(a, b) && !knows(b, a)
  const calls: Array<Promise<unknown>> = []
  for (const node of order) {
    const entry = entries.get(node) as SimNode
    if (node.index >= OLD_NODES) node.entryPoints = () => [{ address: entry.name, peer: entry.peer, tried: true }]
    world.start(node)
    // A node with the mode `force` founds at once, so it can only heed a peer that knows the directory already.
    world.pass(random.pick([bootstrap.mode === 'force' ? 200 : 0, 200, 1_500, 5 * FORMING_MS]))
    calls.push(world.write(random.pick(order), random.pick(NAMES)))
    if (node.index < OLD_NODES || !random.chance(0.3)) continue
    world.crash(node)
    world.start(node)
    world.pass(200)
  }
  world.mesh.healAll()
  world.await('every call ends', CALLS_MS, async () => { await Promise.all(calls) })
  return world.finish()
}

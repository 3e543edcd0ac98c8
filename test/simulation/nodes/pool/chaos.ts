import { NAMES, PoolWorld } from './pool-world.js'
import { Random } from '../../random.js'
import type { SimNode } from '../sim-node.js'
import type { RunOptions } from '../world.js'
import type { SeedResult } from '../../suites.js'
import type { Client } from '../../../../src/api/api.js'

/** Longer than the lease of a node and `repairAfter` together, in ms. */
const LONG_OUTAGE_MS = 16_000
/** Time limit for the calls that are under way when the faults end. */
const CALLS_MS = 120_000

/** Users create, write and delete names while nodes crash, are cut off, get lost, are added and are drained. Each seed has its own mix. */
export function chaos (seed: number, options: RunOptions): SeedResult {
  const random = new Random(~seed)
  const nodes = random.int(4, 6)
  const world = new PoolWorld(seed, {
    nodes,
    zones: random.pick([undefined, undefined, 2, 3]),
    plan: {
      disk: { writeMs: 0.1, syncMs: random.pick([0.5, 2, 15]) },
      network: { meanMs: random.pick([0.3, 2, 10]), loss: random.pick([0, 0, 0.02]), duplicate: 0, reorder: random.pick([0, 0.05]), quiet: 0 }
    }
  }, options)
  const { scheduler, mesh } = world
  const chaosMs = random.int(5_000, 25_000)
  const members = world.nodes.slice(0, random.chance(0.5) ? nodes - 1 : nodes)
  world.begin(members)

  let isOver = false
  const later = (ms: number, act: () => void): void => { scheduler.after(ms, () => { if (!isOver) act() }) }
  const once = (chance: number, act: () => void): void => { if (random.chance(chance)) later(random.next() * chaosMs, act) }
  const often = (chance: number, meanMs: number, act: () => void): void => {
    const again = (): void => { later(random.exponential(meanMs), () => { act(); again() }) }
    if (random.chance(chance)) again()
  }
  const outage = (): number => random.pick([100, 600, 3_000, 7_000, LONG_OUTAGE_MS]) * (0.5 + random.next())
  const crash = (node: SimNode, ms: number): void => {
    if (!node.up) return
    world.crash(node)
    later(ms, () => { world.start(node) })
  }

  const calls: Array<Promise<unknown>> = []
  const handles: Array<{ node: SimNode, name: string, client: Client, isAlive: () => boolean }> = []
  const write = (node: SimNode, name: string): void => {
    const { life } = node
    calls.push(world.write(node, name).then(client => { if (client !== undefined) handles.push({ node, name, client, isAlive: () => node.life === life }) }))
  }
  often(1, 700, () => { write(random.pick(members), random.pick(NAMES)) })
  often(0.6, 3_000, () => {
    const name = random.pick(NAMES)
    for (const node of random.shuffle(members).slice(0, 2)) write(node, name)
  })
  // An old handle may belong to a group that was deleted, or has moved.
  often(1, 700, () => {
    const kept = handles.length === 0 ? undefined : random.pick(handles)
    if (kept?.isAlive() === true) calls.push(world.write(kept.node, kept.name, kept.client))
  })
  often(0.7, 3_000, () => { calls.push(world.delete(random.pick(members), random.pick(NAMES))) })

  often(0.7, 3_000, () => { crash(random.pick(members), outage()) })
  once(0.2, () => { for (const node of members) crash(node, random.int(100, 2_000)) })
  often(0.3, 4_000, () => {
    const { life, name } = random.pick(members)
    world.trace(`${name} pauses`)
    life?.pause()
    later(outage(), () => { life?.resume(false) })
  })
  often(0.6, 5_000, () => {
    const side = random.shuffle(members).slice(0, random.int(1, 2))
    const ways = side.flatMap(a => world.nodes.filter(b => !side.includes(b)).flatMap(b => [[a, b], [b, a]]))
    const isQuiet = random.chance(0.5)
    world.trace(`${side.map(({ name }) => name).join(' and ')} cut off`)
    for (const [a, b] of ways) mesh.cutWay(a, b, isQuiet)
    later(outage(), () => {
      world.trace(`${side.map(({ name }) => name).join(' and ')} connected again`)
      for (const [a, b] of ways) mesh.healWay(a, b)
    })
  })

  // Three nodes must be left that take copies.
  const [first, second] = random.shuffle(members)
  const drains = random.chance(0.5)
  if (members.length < nodes) {
    later(random.next() * chaosMs, () => {
      members.push(world.nodes[nodes - 1])
      world.start(world.nodes[nodes - 1])
    })
  }
  if (drains) once(1, () => { calls.push(world.call(random.pick(members), `drain ${first.name}`, async pool => { await pool.drain(first.peer) })) })
  if (nodes >= (drains ? 5 : 4)) {
    once(0.4, () => {
      if (world.isNeeded(second)) return
      world.trace(`${second.name} is lost`)
      world.lost.add(second)
      world.crash(second)
    })
  }

  world.pass(chaosMs)
  isOver = true
  for (const node of members) node.life?.resume(false)
  mesh.healAll()
  for (const node of members) world.start(node)
  world.await('every call ends', CALLS_MS, async () => { await Promise.all(calls) })
  return world.finish()
}

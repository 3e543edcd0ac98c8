/** Faults of processes, links and disks. */
import { setTimeout as pause } from 'node:timers/promises'
import { breakUp } from '../inject.js'
import { describeFault, drawPartition } from '../plan.js'
import { victims } from './loads.js'
import { namesOf } from './replica.js'
import type { ShopFault } from './plan.js'
import type { ShopWorld } from './world.js'

export async function kill (world: ShopWorld, fault: ShopFault): Promise<void> {
  const [count, ms] = [fault.random.pick([1, 1, 2, Infinity]), fault.random.int(0, 8_000)]
  const replicas = victims(world, fault).slice(0, fault.mayTakeMajority ? count : 1)
  world.timeline.journal.say(`  ${namesOf(replicas)}: SIGKILL for ${ms} ms`)
  await Promise.all(replicas.map(async replica => { await replica.crash(async () => { await pause(ms) }) }))
}

export async function partition (world: ShopWorld, fault: ShopFault): Promise<void> {
  const { network, machines, timeline } = world
  const drawn = drawPartition(fault.random, { nodes: 3, shapes: network.shapes.filter(shape => shape !== 'reset') })
  // Long enough to outlast a ttl.
  const cut = { ...drawn, forMs: 4 * drawn.forMs, clients: 'all' as const }
  const replicas = victims(world, fault).slice(0, fault.mayTakeMajority ? cut.victims.count : 1)
  timeline.journal.say(`  ${namesOf(replicas)}: ${describeFault(cut)}`)
  const members = [...new Set([...world.platform.replicas.map(({ machine }) => machine), ...machines])]
  const mends = await Promise.all(breakUp({ network, members, outsiders: [] }, cut, replicas))
  await pause(cut.forMs)
  await Promise.all(mends.map(async mend => { await mend() }))
}

/** One replica or a majority stays down until an alert calls somebody. */
export async function outage (world: ShopWorld, fault: ShopFault): Promise<void> {
  const isMajority = fault.random.chance(0.5)
  const replicas = victims(world, fault).slice(0, isMajority ? -1 : 1)
  world.timeline.journal.say(`  ${namesOf(replicas)}: down until an alert fires`)
  const paged = isMajority ? world.monitor.untilPaged(['RaftNoLeader'], ['RaftNodeDown']) : world.monitor.untilPaged(['RaftNodeDown'], [])
  await Promise.all(replicas.map(async replica => { await replica.crash(async () => { await paged }) }))
}

/** Another program fills a disk: below the reserve, below a quarter of it, or to the last bytes. It stays so until an alert calls somebody. */
export async function fillDisk (world: ShopWorld, fault: ShopFault): Promise<void> {
  const room = fault.random.pick([40e6, 8e6, 200e3])
  const replica = victims(world, fault).find(({ machine }) => machine.canFill)
  world.timeline.journal.say(replica === undefined ? '  no replica runs on a machine with a small disk now' : `  ${replica.name}: ${room} bytes are left`)
  if (replica === undefined) return
  await replica.machine.fill(room, world.monitor.untilPaged(['RaftDiskShort', 'RaftNodeDown', 'RaftGroupFailed'], ['RaftNoFaultTolerance']))
}

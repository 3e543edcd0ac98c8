/** Deploys, by the probe alone, and the ones that go wrong. */
import { randomBytes } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { PLAIN } from './replica.js'
import { FOUNDING, SERVICE_MS } from './world.js'
import type { ShopFault } from './plan.js'
import type { Release } from './releases.js'
import type { Replica } from './replica.js'
import type { ShopWorld } from './world.js'

/** Time for which the platform tries a version that does not work. */
const TRIAL_MS = 25_000
/** A group protects the majority of the voters that have run for a minute. */
const OLD_MS = 65_000

export async function restart (world: ShopWorld, replica: Replica, release: Release, version = PLAIN): Promise<void> {
  const { platform } = world
  await platform.stop([replica])
  replica.release = release
  replica.version = version
  replica.mayFail = release !== world.release
  await platform.deploy([replica])
}

/** On a busy machine, a trial could otherwise end before its nodes exist. */
async function untilStarted ({ timeline, ledger }: ShopWorld, replica: Replica): Promise<void> {
  await timeline.expect(`the node of ${replica.name} has started`, SERVICE_MS, () => {
    return ledger.last('started', ({ pid }) => pid === replica.pid) !== undefined
  })
}

/** Upgrades the first replica, takes that back, and then upgrades all. The way back needs an empty disk, because the data format has changed. */
export async function upgrade (world: ShopWorld, { random }: ShopFault): Promise<void> {
  const { platform } = world
  const [first, ...others] = random.shuffle(platform.replicas)
  const old = first.release
  await restart(world, first, world.release)
  const [returned] = await platform.create(1, old)
  returned.mayFail = true
  await platform.deploy([returned])
  await platform.remove([first])
  for (const replica of [returned, ...others]) await restart(world, replica, world.release)
}

export async function rolling (world: ShopWorld, { random }: ShopFault): Promise<void> {
  const { platform, release, timeline } = world
  const keepsDisks = random.chance(0.5)
  timeline.journal.say(`  with ${keepsDisks ? 'the same' : 'empty'} disks`)
  for (const replica of random.shuffle(platform.replicas)) {
    if (keepsDisks) { await restart(world, replica, release); continue }
    await platform.deploy(await platform.create(1, release))
    await platform.remove([replica])
  }
}

/** Some owners never remove the setting of the first deploy. The new replicas must still join the old group. */
export async function blueGreen ({ platform, release, timeline }: ShopWorld, { random }: ShopFault): Promise<void> {
  const [blue, green] = [[...platform.replicas], await platform.create(3, release)]
  if (random.chance(0.5)) {
    timeline.journal.say('  with the right to found the shop')
    for (const replica of green) replica.version = FOUNDING
  }
  await platform.deploy(green)
  await platform.remove(blue)
}

/** After a blue-green deploy, the old replicas return with their outdated disks. */
export async function rollback ({ platform, release }: ShopWorld, { random }: ShopFault): Promise<void> {
  const [blue, green] = [[...platform.replicas], await platform.create(3, release)]
  await platform.deploy(green)
  await platform.stop(blue)
  await pause(random.int(2_000, 15_000))
  await platform.deploy(blue)
  await platform.remove(green)
}

/** Goes up to five or six replicas, down to two or three at once, and back to three. */
export async function scale ({ platform, release, timeline }: ShopWorld, { random }: ShopFault): Promise<void> {
  const [most, fewest] = [random.int(5, 6), random.int(2, 3)]
  timeline.journal.say(`  to ${most} replicas, and then to ${fewest}`)
  await platform.deploy(await platform.create(most - 3, release))
  await pause(random.int(0, 15_000))
  await platform.remove(random.shuffle(platform.replicas).slice(fewest))
  await pause(random.int(0, 5_000))
  await platform.deploy(await platform.create(3 - fewest, release))
}

/** The new replicas must not get ready, or the platform would stop the old ones. They may found the shop, which is the harder case. */
export async function wrongKey (world: ShopWorld): Promise<void> {
  const { platform, release, timeline } = world
  const green = await platform.create(3, release, randomBytes(32).toString('base64'))
  for (const replica of green) {
    replica.mayFail = true
    replica.version = FOUNDING
  }
  platform.start(green)
  await Promise.all(green.map(async replica => { await untilStarted(world, replica) }))
  const endsAt = performance.now() + TRIAL_MS
  while (performance.now() < endsAt && !green.some(({ isReady }) => isReady)) await pause(100)
  if (green.some(({ isReady }) => isReady)) timeline.violation('a replica with a wrong key is ready')
  await platform.remove(green)
}

/** The new replicas die soon after each start, and lose their disks. Then the platform gives up on them. */
export async function crashLoop (world: ShopWorld, { random }: ShopFault): Promise<void> {
  const { platform, release, ledger } = world
  await pause(Math.max(0, (ledger.last('started')?.at ?? 0) + OLD_MS - Date.now()))
  const green = await platform.create(3, release)
  platform.start(green)
  const endsAt = performance.now() + TRIAL_MS
  await Promise.all(green.map(async replica => {
    const own = random.fork()
    while (performance.now() < endsAt) {
      await untilStarted(world, replica)
      await pause(own.int(4_000, 12_000))
      await replica.crash(async () => { await replica.machine.wipe() })
    }
  }))
  await platform.remove(green, 'SIGKILL')
}

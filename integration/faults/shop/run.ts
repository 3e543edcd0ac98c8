import { access, constants, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { hasCommit, LAST_RELEASE } from '../../../test/compatibility/old-version.js'
import { Random } from '../../../test/simulation/random.js'
import { Journal } from '../journal.js'
import { openNetwork } from '../open-network.js'
import { UsageError } from '../options.js'
import { audit } from './audit.js'
import { blueGreen, crashLoop, rollback, rolling, scale, upgrade, wrongKey } from './deploys.js'
import { fillDisk, kill, outage, partition } from './failures.js'
import { block, busyLoops, fillThreadPool, flood, waiters } from './loads.js'
import { newNamespace } from './new-namespace.js'
import { drawPage } from './page.js'
import { LOADS, shopEpisodes } from './plan.js'
import { install } from './releases.js'
import { drill, totalLoss } from './restores.js'
import { Timeline } from './timeline.js'
import { FOUNDING, ShopWorld } from './world.js'
import type { ShopFault, ShopKind } from './plan.js'
import type { Release } from './releases.js'
import type { FaultSpan } from './timeline.js'
import type { ShopOptions } from '../options.js'

const FAULTS: Readonly<Record<ShopKind, (world: ShopWorld, fault: ShopFault) => Promise<void>>> = {
  upgrade, block, threads: fillThreadPool, flood, waiters, busy: busyLoops, kill, partition, rolling, 'blue-green': blueGreen, rollback,
  scaling: scale, 'new-namespace': newNamespace, 'wrong-key': wrongKey, 'crash-loop': crashLoop, outage, disk: fillDisk, drill, 'total-loss': totalLoss
}
const FAILING: readonly ShopKind[] = ['kill', 'partition', 'crash-loop', 'outage', 'disk', 'total-loss']
const KEEPING_LEADER: readonly ShopKind[] = [...LOADS, 'wrong-key', 'drill']

export interface ShopReport {
  readonly timeline: Timeline
  readonly orders: number
  readonly results: number
  /** Directory of the logs, if there were violations. */
  readonly kept: string | undefined
}

/** Installs the shop, takes it through the faults of a seed, judges it, and draws the page. */
export async function runShop (options: ShopOptions, print: (line: string) => void): Promise<ShopReport> {
  await checkOptions(options)
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-shop-'))
  const skip = (why: string): false => { print(`SKIPPED: ${why}`); return false }
  const upgrades = options.kinds.includes('upgrade') && options.release === undefined &&
    (await hasCommit(LAST_RELEASE) || skip(`no upgrade: this clone lacks ${LAST_RELEASE}`))
  const installs = options.installs ?? join(directory, 'installs')
  print(`installing the shop in ${installs}`)
  const [release, old] = await Promise.all([install(installs, options.release), upgrades ? install(installs, LAST_RELEASE) : undefined])

  await using network = await openNetwork(options.network, directory, print)
  // The proxy tells nodes apart by the address that they dial from, which a spawned node cannot choose.
  const kinds = options.kinds.filter(kind => network.name === 'namespaces' || !['partition', 'disk'].includes(kind) || skip(`no ${kind}: it needs namespaces`))
  const timeline = new Timeline(new Journal(directory, print))
  timeline.journal.say(`seed ${options.seed}: the shop on ${release.name} at ${new Date().toISOString()}; data and logs in ${directory}`)
  const random = new Random(options.seed)
  const world = await ShopWorld.create({ timeline, network, release, random: random.fork() })
  try {
    await live(world, old, { ...options, kinds }, random)
  } catch (error) {
    timeline.violation((error as Error).message)
  } finally {
    await world[Symbol.asyncDispose]()
    await timeline.journal.close()
  }
  await writeFile(options.page, drawPage(timeline, `The shop on ${release.name}, seed ${options.seed}`))
  const kept = timeline.violations.length > 0 ? directory : undefined
  if (kept === undefined) await rm(directory, { recursive: true, force: true })
  return { timeline, orders: world.customers.receipts.length, results: world.customers.results, kept }
}

/** The page is written last, so a wrong path would cost the verdict of the whole run. */
async function checkOptions ({ page, release }: ShopOptions): Promise<void> {
  await access(dirname(page), constants.W_OK).catch((error: Error) => { throw new UsageError(`--page needs a folder that can be written: ${error.message}`) })
  if (release !== undefined && !await hasCommit(release)) throw new UsageError(`--release takes a commit of this clone, got "${release}"`)
}

/** Rejects if the shop does not serve again, because nothing can be judged after that. */
async function live (world: ShopWorld, old: Release | undefined, { kinds, ms, orders }: ShopOptions, random: Random): Promise<void> {
  const { platform, customers } = world
  const alone = (kind: ShopKind, own: Random): ShopFault[] => [{ kind, afterMs: 0, mayTakeMajority: true, random: own }]
  const [first, last] = [alone('upgrade', random.fork()), alone('total-loss', random.fork())]
  const replicas = await platform.create(3, old ?? world.release)
  for (const replica of replicas) {
    replica.mayFail = old !== undefined
    replica.version = FOUNDING
  }
  await platform.deploy(replicas)
  await world.untilServing()
  customers.start()
  if (orders > 0) world.timeline.journal.say(`placing ${orders} orders`)
  await customers.placeMany(orders)
  const endsAt = performance.now() + ms
  if (old !== undefined) await runEpisode(world, first)
  for (const episode of shopEpisodes(random.fork(), kinds)) {
    if (performance.now() >= endsAt) break
    await runEpisode(world, episode)
    await pause(random.int(0, 5_000))
  }
  if (kinds.includes('total-loss')) {
    // The restore would hide what has gone wrong since the last backup.
    await audit(world)
    customers.start()
    await runEpisode(world, last)
  }
  await audit(world)
}

async function runEpisode (world: ShopWorld, episode: readonly ShopFault[]): Promise<void> {
  const { journal, faults } = world.timeline
  const spans: FaultSpan[] = []
  const results = await Promise.allSettled(episode.map(async fault => {
    const { kind, afterMs } = fault
    await pause(afterMs)
    const span = { title: kind, from: Date.now(), to: Infinity, servedAt: Infinity, isFailure: FAILING.includes(kind), movesLeader: !KEEPING_LEADER.includes(kind) }
    spans.push(span)
    faults.push(span)
    journal.say(kind)
    await FAULTS[kind](world, fault).finally(() => { span.to = Date.now() })
  }))
  const titles = spans.map(({ title }) => title).join(' + ')
  const ended = Date.now()
  try {
    for (const result of results) if (result.status === 'rejected') throw result.reason
    await world.untilServing()
  } catch (cause) {
    throw new Error(`${titles}: ${(cause as Error).message}`, { cause })
  }
  for (const span of spans) span.servedAt = Date.now()
  world.timeline.longestRecoveryMs = Math.max(world.timeline.longestRecoveryMs, Date.now() - ended)
  journal.say(`the shop serves ${Date.now() - ended} ms after ${titles}; ${world.customers.receipts.length} orders`)
}

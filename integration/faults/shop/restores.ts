/** The restore drill, and the loss of every disk. */
import { readdir, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { judgeOrders } from './judge.js'
import { Replica } from './replica.js'
import { until } from './until.js'
import { BACKUP_EVERY_MS, NAMESPACE, SERVICE_MS } from './world.js'
import type { Machine } from './machine.js'
import type { ShopFault } from './plan.js'
import type { ShopWorld } from './world.js'

/** After this time, the metrics call a backup overdue. */
const OVERDUE_MS = 2 * BACKUP_EVERY_MS + 30_000

/** Returns the newest backup of a group, or of any group. It reads only the names of the files, so the product cannot mislead it. */
async function lastBackup ({ backups }: ShopWorld, cluster?: string): Promise<{ at: number, cluster: string }> {
  const files = (await readdir(backups.to, { recursive: true })).filter(path => path.endsWith('.backup') && path.includes(cluster ?? ''))
  const found = files.map(path => ({
    at: Date.parse(basename(path).replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)([\d.]+Z).*/, '$1-$2-$3T$4:$5:$6')),
    cluster: basename(dirname(path)).slice(1)
  }))
  return found.reduce((a, b) => a.at > b.at ? a : b)
}

async function raftmesh ({ release, key, timeline }: ShopWorld, machine: Machine, ...args: string[]): Promise<void> {
  const keyFile = join(timeline.journal.directory, 'shop.key')
  await writeFile(keyFile, key, { mode: 0o600 })
  timeline.journal.note('platform', `raftmesh ${args.join(' ')}\n${await machine.run(release.commandLine, args, { RAFTMESH_KEY_FILE: keyFile })}`)
}

/** Returns the time of production's last backup, and checks its age. */
async function backedUpAt (world: ShopWorld): Promise<number> {
  await until('there is a backup', OVERDUE_MS, async () => { world.cluster ??= (await lastBackup(world)).cluster; return true })
  const { at } = await lastBackup(world, world.cluster)
  const age = Date.now() - at
  if (age > OVERDUE_MS && !world.timeline.hadFailure(at)) world.timeline.violation(`the last backup is ${age} ms old, although nothing has failed`)
  return at
}

/** Restores the last backup on another machine, and looks for the orders. A careless drill keeps production's name and place of backups. */
export async function drill (world: ShopWorld, { random }: ShopFault): Promise<void> {
  const { drillMachine: machine, timeline, release, key, backups, monitor } = world
  const isCareless = random.chance(0.5)
  const namespace = isCareless ? NAMESPACE : `${NAMESPACE}-drill`
  timeline.journal.say(`  as ${namespace}${isCareless ? ', with the backups in the same place' : ''}`)
  const at = await backedUpAt(world)
  await machine.wipe()
  await raftmesh(world, machine, 'restore', '--from', backups.to, '--source', NAMESPACE, '--namespace', namespace, '--data', machine.dataDir)
  const ledger = join(timeline.journal.directory, 'drill.jsonl')
  const replica = new Replica(machine, { timeline, release, settings: () => ({ peers: [], namespace, key, ledger, backups: isCareless ? backups : undefined }) })
  replica.start()
  try {
    await until('the drill is ready', SERVICE_MS, () => replica.isReady)
    const { orders } = await replica.call('books', {}, SERVICE_MS)
    for (const text of judgeOrders(orders, world.customers.receipts.filter(receipt => receipt.at < at))) timeline.violation(`in the drill, ${text}`)
    if (!isCareless) return
    // The alert on this metric waits for ten minutes.
    await until('production reports that a restore would take the data of the drill', OVERDUE_MS, () => monitor.values('raft_backup_failing').includes(1))
  } finally {
    await replica.stop('SIGTERM')
  }
  await raftmesh(world, machine, 'backup', 'choose', '--from', backups.to, '--namespace', NAMESPACE, '--cluster', world.cluster ?? '')
  await until('the decision ends the alarm', OVERDUE_MS, () => Math.max(...monitor.values('raft_backup_failing')) === 0)
}

/** All machines are lost while customers order. One new replica gets the last backup, and two start empty. */
export async function totalLoss (world: ShopWorld, { random }: ShopFault): Promise<void> {
  const { platform, customers, release, backups } = world
  const [{ at: opened }] = customers.receipts
  await until('a backup has the first order', OVERDUE_MS, async () => await backedUpAt(world) > opened)
  await pause(random.int(3_000, 10_000))
  await Promise.all([customers.stop(), platform.remove([...platform.replicas], 'SIGKILL')])
  world.lost = { from: await backedUpAt(world), to: Date.now() }
  const replicas = await platform.create(3, release)
  const { machine } = replicas[0]
  await raftmesh(world, machine, 'restore', '--from', backups.to, '--namespace', NAMESPACE, '--data', machine.dataDir)
  await platform.deploy(replicas)
  customers.start()
}

/** Measures how long a new member, a restart and a backup take as the history and the state of a group grow, and compares that with etcd. */
import { mkdtemp, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { figure, ms } from '../../test/support/table.js'
import { programsForBaseline } from '../support/baseline.js'
import { diskUse } from '../support/disk-use.js'
import { secretsFor } from '../support/secrets.js'
import { watchUsage } from '../support/usage.js'
import { startGrowingEtcd } from '../systems/growing-etcd.js'
import { startGrowingRaftmesh } from '../systems/growing-raftmesh.js'
import { findEtcdServer } from '../systems/peers.js'
import type { QuietResult } from '../support/growth-load.js'
import type { BenchOptions } from '../support/options.js'
import type { Variant } from '../support/secrets.js'
import type { Usage } from '../support/usage.js'
import type { GrowingGroup, Source } from '../systems/growing-group.js'

/** The CPU time, memory and disk space of one member for a join. `usage` is undefined on a system without /proc. */
export interface MemberCost { readonly usage: Usage | undefined, readonly diskBytes: number }

export interface JoinResult {
  /** Time until the last of the new members was ready. */
  readonly ms: number
  readonly leader: MemberCost
  readonly members: ReadonlyArray<MemberCost & { readonly source: Source }>
  readonly leaderChanged: boolean
  readonly quiet: QuietResult | undefined
}

export interface OrdersResult {
  readonly system: string
  readonly size: number
  readonly join: JoinResult
  /** A second new member, after the leader has deleted its log. */
  readonly withoutLog: JoinResult
}

export interface ValuesResult {
  readonly system: string
  readonly size: number
  readonly writeMs: number
  readonly quietBefore: QuietResult
  readonly join: JoinResult
  /** Three new members at once. Undefined if the system does not admit them. */
  readonly joinOfThree: JoinResult | undefined
  readonly restartMs: number
  readonly backup: { readonly ms: number, readonly bytes: number } | undefined
}

export interface GrowthResult { readonly orders: readonly OrdersResult[], readonly values: readonly ValuesResult[] }

interface Contestant {
  readonly name: string
  readonly start: () => Promise<GrowingGroup>
  /** Whether the leader must delete its log after the values. etcd would otherwise send a short log of large entries. */
  readonly dropsLog: boolean
}

type Say = (text: string) => void

/** Pause after a load, in which the members tidy their stores. */
const REST_MS = 2_000

export async function compareGrowth (options: BenchOptions, say: Say): Promise<GrowthResult> {
  const etcd = options.peers.includes('etcd') ? findEtcdServer(say) : undefined
  await using baseline = options.baseline === undefined ? undefined : await programsForBaseline(options.baseline)
  await using secrets = await secretsFor(options)
  const raftmesh = (name: string, variant: Variant): Contestant => ({ name, start: async () => await startGrowingRaftmesh(variant), dropsLog: false })
  const contestants = [raftmesh('raftmesh', { secrets })]
  if (options.plain) contestants.push(raftmesh('plain', {}))
  if (baseline !== undefined) contestants.push(raftmesh('baseline', { root: baseline.root, secrets }))
  if (etcd !== undefined) contestants.push({ name: `etcd ${etcd.version}`, start: async () => await startGrowingEtcd(etcd, secrets?.tls), dropsLog: true })

  const orders: OrdersResult[] = []
  for (const size of options.growth.orders) {
    for (const contestant of contestants) {
      orders.push(await measureOrders(contestant, size, text => { say(`${contestant.name}, ${figure(size)} orders: ${text}`) }))
    }
  }
  const values: ValuesResult[] = []
  for (const size of options.growth.values) {
    for (const contestant of contestants) {
      values.push(await measureValues(contestant, size, options, text => { say(`${contestant.name}, ${figure(size)} values: ${text}`) }))
    }
  }
  return { orders, values }
}

async function measureOrders ({ name, start }: Contestant, size: number, say: Say): Promise<OrdersResult> {
  await using group = await start()
  say(`finished in ${ms(await time(async () => { await group.finishOrders(size) }))}`)
  await pause(REST_MS)
  const join = await measureJoin(group, { count: 1 }, say)
  await group.dropLog()
  await pause(REST_MS)
  return { system: name, size, join, withoutLog: await measureJoin(group, { count: 1 }, say) }
}

async function measureValues ({ name, start, dropsLog }: Contestant, size: number, { valueBytes, seconds }: BenchOptions, say: Say): Promise<ValuesResult> {
  await using group = await start()
  const writeMs = await time(async () => { await group.writeValues({ count: size, valueBytes }) })
  say(`written in ${ms(writeMs)}`)
  if (dropsLog) await group.dropLog()
  // The writer runs during the rest too, so that its first measured writes do not find cold code.
  await writeQuietly(group, REST_MS)
  const quietBefore = await writeQuietly(group, seconds * 1_000)
  const alone = await measureJoin(group, { count: 1 }, say)
  // The writer has a join of its own, because the leader's work for its writes would count as that of the join.
  const join = { ...alone, quiet: (await measureJoin(group, { count: 1, quietWriter: true }, say)).quiet }
  const joinOfThree = group.maxLearners >= 3 ? await measureJoin(group, { count: 3 }, say) : undefined
  const backup = await measureBackup(group)
  say(backup === undefined ? 'no backup: install etcdctl, so that it is on the PATH' : `a backup took ${ms(backup.ms)}`)
  const restart = await group.killFollower()
  await group.writeMark()
  const restartMs = await time(restart)
  say(`a restart took ${ms(restartMs)}`)
  return { system: name, size, writeMs, quietBefore, join, joinOfThree, restartMs, backup }
}

/** Lets `count` new members join at once, and removes them afterwards. */
async function measureJoin (group: GrowingGroup, { count, quietWriter = false }: { count: number, quietWriter?: boolean }, say: Say): Promise<JoinResult> {
  const prepared = await Promise.all(Array.from({ length: count }, async () => await group.prepareMember()))
  await group.writeMark()
  const leader = await group.leader()
  const endQuietWriter = quietWriter ? await group.startQuietWriter() : undefined
  const began = performance.now()
  const joining = prepared.map(member => member.begin())
  const [endUsage] = await Promise.all([watchUsage([leader, ...joining], { peaks: true }), ...joining.map(async ({ ready }) => { await ready })])
  const elapsed = performance.now() - began
  const [usage, quiet] = await Promise.all([endUsage(), endQuietWriter?.()])
  const [leaderCost, ...costs] = [leader, ...joining].map(({ name, dataDir }) => ({ usage: usage[name], diskBytes: diskUse(dataDir) }))
  const members = await Promise.all(prepared.map(async (member, i) => ({ ...costs[i], source: await member.source() })))
  const leaderChanged = (await group.leader()).name !== leader.name
  for (const member of prepared) await member.remove()
  say(`${count === 1 ? 'a new member was' : `${count} new members were`} ready after ${ms(elapsed)} (${members.map(({ source }) => source).join(', ')})`)
  return { ms: elapsed, leader: leaderCost, members, leaderChanged, quiet }
}

async function measureBackup (group: GrowingGroup): Promise<ValuesResult['backup']> {
  const { backup } = group
  if (backup === undefined) return undefined
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-bench-backup-'))
  try {
    const path = join(directory, 'backup')
    await group.writeMark()
    return { ms: await time(async () => { await backup(path) }), bytes: (await stat(path)).size }
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

async function writeQuietly (group: GrowingGroup, duration: number): Promise<QuietResult> {
  const end = await group.startQuietWriter()
  await pause(duration)
  return await end()
}

/** Returns the duration of a task in ms. */
async function time (task: () => Promise<void>): Promise<number> {
  const began = performance.now()
  await task()
  return performance.now() - began
}

import { assertDrains } from './drain.js'
import { Violation } from './oracle.js'
import { drawPlan, faultKinds } from './plan.js'
import { World } from './world.js'
import { quarantinePrefix } from '../../../src/recovery/merge/import-plan.js'
import { RaftMeshError } from '../../../src/errors.js'
import { Random } from '../random.js'
import { SimulationError, tailOf } from '../replay.js'
import type { FaultKind, Plan } from './plan.js'
import type { SimNode } from './sim-node.js'
import type { SeedResult } from '../suites.js'

const NAME = '/raft/n1'
const MERGE_MS = 60_000
const OPERATOR_MS = 500
const CALM_MS = 10_000
const TAIL = 120
/** Faults without disk damage. If half of a small group is lost, it cannot merge, which is correct. */
const FAULTS: readonly FaultKind[] = ['crash', 'crashAll', 'restart', 'pause', 'partition', 'oneWay', 'slow', 'reset', 'stall', 'transfer', 'clockJump', 'snapshot']

interface Acknowledged { readonly key: string, readonly value: string }

function drawMergePlan (random: Random, kind: Kind): Plan {
  const base = drawPlan(random)
  const size = random.pick([1, 1, 2, 3])
  const [template] = base.namespaces
  return {
    ...base,
    nodes: 2 * size,
    clients: 2,
    // Provisional groups, like those that mode `auto` founds.
    namespaces: ['east', 'west'].map((half, n) => ({
      ...template, join: {}, name: NAME, group: `${NAME} ${half}`, mode: 'auto' as const, provisional: true,
      ...kind === 'settled' ? { join: { onSplit: 'keep-both' } as const } : {},
      founders: Array.from({ length: size }, (_, i) => n * size + i), late: [], learners: []
    })),
    founded: true,
    faultsFromStart: true,
    meetAfterMs: random.int(0, 2_000),
    chaosMs: random.int(2_000, 8_000),
    every: Object.fromEntries(faultKinds.map(kind => [kind, FAULTS.includes(kind) ? 2 * base.every[kind] : Infinity])) as Plan['every'],
    programs: []
  }
}

/**
 * Whether both sides write the same keys, and whether their programs have `onSplit`. Seeds take turns.
 *
 * - `settled`: both. They merge, and one of two values goes to quarantine.
 * - `apart`: neither. They merge.
 * - `conflict`: the same keys without `onSplit`. They do not merge, and one of them waits.
 */
const KINDS = ['conflict', 'settled', 'apart'] as const
type Kind = typeof KINDS[number]

/** Lets two meshes with a provisional group each meet during faults. In the end one group serves, and no acknowledged write is lost. */
export function runMerge (seed: number, { faults = true }: { faults?: boolean } = {}): SeedResult {
  assertDrains()
  const lines: string[] = []
  try {
    const kind = KINDS[seed % KINDS.length]
    const plan = drawMergePlan(new Random(seed), kind)
    const every = Object.fromEntries(faultKinds.map(kind => [kind, Infinity])) as Plan['every']
    return merge(new World(seed, { plan: faults ? plan : { ...plan, every }, smallSegments: true, freeGroups: true, trace: line => { lines.push(line) } }), kind)
  } catch (error) {
    throw new SimulationError(`${(error as Error).message}\n\nseed ${seed}; to replay: npm run test:sim -- --suite merge --seed ${seed}\n\n${tailOf(lines, TAIL)}`, { cause: error })
  }
}

function merge (world: World, kind: Kind): SeedResult {
  const { plan, scheduler, mesh, nemesis, clients } = world
  const members = world.nodes.filter(node => !node.isClient)
  const acknowledged: Acknowledged[] = []
  /** Values whose call began before the groups met, and ended afterwards. They may overwrite the other side's in the merged group. */
  const late = new Set<string>()
  /** The keys of the writes that were acknowledged before the groups met. */
  const early: string[] = []
  let isOver = false
  let open = 0
  world.found()
  for (const node of world.nodes) node.start()

  let haveMet = false
  /** Writes a new key each time. Until the groups meet, every second key is also written by the other side. */
  const write = async (node: SimNode, side: number): Promise<void> => {
    const client = node.client(plan.namespaces[side], { timeouts: { request: plan.requestMs } })
    for (let n = 1; !isOver; n++) {
      const value = `${side}-${n}`
      const key = kind !== 'apart' && n % 2 === 0 && !haveMet ? `both-${n}` : value
      try {
        await client.set(key, value)
        acknowledged.push({ key, value })
        if (!haveMet) early.push(key)
      } catch (error) {
        if (!(error instanceof RaftMeshError)) throw error
      }
      if (haveMet && key !== value) late.add(value)
      await world.sleep(plan.thinkMs)
    }
  }
  for (const [side, node] of clients.entries()) {
    open++
    write(node, side).then(() => { open-- }, (error: Error) => { world.fail('a call ends as documented', error.stack ?? error.message) })
  }

  scheduler.after(plan.meetAfterMs ?? 0, () => {
    haveMet = true
    mesh.join()
  })
  nemesis.start()
  cancelMerges(world, members, () => isOver)
  world.await('time passes', plan.chaosMs + 1, async () => { await world.sleep(plan.chaosMs) })
  world.trace('all heals')
  nemesis.heal()
  const host = (node: SimNode): ReturnType<typeof node.hosts.get> => node.hosts.get(NAME)
  const groups = (nodes: readonly SimNode[]): number => new Set(nodes.map(node => host(node)?.clusterId)).size
  world.await('the two groups become one, or one of them waits because of a conflict', MERGE_MS, async () => {
    // A restart that began before the faults ended may still be under way.
    const runs = (node: SimNode): boolean => !node.isStopping && ['leader', 'follower'].includes(host(node)?.state ?? '')
    const serving = (): SimNode[] => members.filter(node => host(node)?.cluster.stats().waitsFor === undefined)
    // The loser of a merge waits for a moment, too.
    for (let calmMs = 0; calmMs < (groups(members) === 1 ? 1 : CALM_MS); await world.sleep(50)) {
      calmMs = members.every(runs) && groups(serving()) === 1 && (kind === 'conflict' || groups(members) === 1) ? calmMs + 50 : 0
    }
  })
  if (kind === 'conflict' && groups(members) === 1 && new Set(early).size < early.length) {
    throw new Violation('groups with a conflict merge only with onSplit', `both had written ${early.find((key, i) => early.indexOf(key) < i)}`)
  }
  isOver = true
  world.await('every call is answered', MERGE_MS, async () => { while (open > 0) await world.sleep(20) })
  if (groups(members) === 1) checkWrites(world, members, acknowledged, late)
  else checkWritesApart(world, members, acknowledged)
  world.checkSegments()
  world.close()
  return { simulatedMs: scheduler.now, acknowledged: acknowledged.length, reads: 0 }
}

/** Simulates an operator who wrongly treats each silent group as permanently lost. */
function cancelMerges (world: World, members: readonly SimNode[], isOver: () => boolean): void {
  world.scheduler.after(OPERATOR_MS, () => {
    if (isOver()) return
    for (const node of members) {
      const host = node.up ? node.hosts.get(NAME) : undefined
      if (host?.leading !== true) continue
      for (const clusterId of host.cluster.stats().pendingMerges ?? []) {
        host.cluster.cancelMerge(clusterId).then(() => { world.trace(`${node.name} cancelled the merge with ${clusterId}`) }, () => { /* refused, because that group responds */ })
      }
    }
    cancelMerges(world, members, isOver)
  })
}

/** Each side's group must still have the writes of that side. */
function checkWritesApart (world: World, members: readonly SimNode[], acknowledged: readonly Acknowledged[]): void {
  world.await('all is read', MERGE_MS, async () => {
    const clusters = members.flatMap(node => node.hosts.get(NAME)?.cluster ?? [])
    for (const { key, value } of acknowledged) {
      const values = await Promise.all(clusters.map(async cluster => await cluster.getText(key, { consistency: 'stale' })))
      if (!values.includes(value)) throw new Violation('every acknowledged write is in its group', `${key} is ${values.join()}, and not ${value}`)
    }
  })
}

function checkWrites (world: World, members: readonly SimNode[], acknowledged: readonly Acknowledged[], late: ReadonlySet<string>): void {
  const rows = new Map<string, string>()
  world.await('all is read', MERGE_MS, async () => {
    const cluster = members[0].hosts.get(NAME)?.cluster
    if (cluster === undefined) throw new Error('the first node does not serve')
    for (const prefix of ['', '\0merged/']) for await (const { key, value } of cluster.rows({ prefix })) rows.set(Buffer.from(key).toString('latin1'), Buffer.from(value).toString())
  })
  const losers = new Set(members.flatMap(node => node.hosts.get(NAME)?.cluster.stats().setAside ?? []).map(({ clusterId }) => clusterId))
  const prefixes = ['', ...[...losers].map(id => Buffer.from(quarantinePrefix(id)).toString('latin1'))]
  for (const { key, value } of acknowledged) {
    if (late.has(rows.get(key) ?? '')) continue
    if (!prefixes.some(prefix => rows.get(prefix + key) === value)) {
      throw new Violation('every acknowledged write is in the result or in quarantine', `${key} is ${rows.get(key) ?? 'gone'}, and ${value} was acknowledged`)
    }
  }
}

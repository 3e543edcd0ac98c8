import { drawPlan, faultKinds } from '../plan.js'
import { Random } from '../../random.js'
import type { FaultKind, Plan } from '../plan.js'

export const NAME = '/raft/n1'
const CHAOS_MS = 2_500
const FAULTS: readonly FaultKind[] = ['crash', 'crashAll', 'restart', 'pause', 'partition', 'oneWay', 'slow', 'reset', 'stall', 'snapshot']
const TOPICS = ['rights', 'budget', 'machine', 'quota', 'upgrade', 'recovery', 'heirs'] as const

export type Topic = typeof TOPICS[number]

/** Each seed has the next topic, so a few seeds in a row have all. It draws others in addition. */
export function drawRepeats (seed: number): { topics: ReadonlySet<Topic>, plan: Plan } {
  const random = new Random(~seed)
  const main = TOPICS[seed % TOPICS.length]
  const topics = new Set(TOPICS.filter(topic => topic === main || (topic !== 'machine' && random.chance(0.15))))
  // Both need the key-value store.
  if (topics.has('machine')) for (const topic of ['quota', 'recovery'] as const) topics.delete(topic)
  const base = drawPlan(random)
  const nodes = random.pick([3, 3, 3, 5])
  const founders = Array.from({ length: nodes }, (_, i) => i)
  const every = Object.fromEntries(faultKinds.map(kind => [kind, FAULTS.includes(kind) ? 2 * base.every[kind] : Infinity])) as Plan['every']
  const older = founders.slice(0, topics.has('upgrade') ? 2 : 0)
  const snapshots = topics.has('heirs') ? { snapshotEvery: 5, trailing: 0 } : {}
  const plan: Plan = {
    ...base,
    nodes,
    clients: 2,
    namespaces: [{ ...base.namespaces[0], ...snapshots, name: NAME, group: NAME, mode: 'expect', founders, late: [], learners: [], hasRoles: true }],
    network: { ...base.network, ...random.pick([{ meanMs: 0.3 }, { meanMs: 1, roundTripMs: 10 }, { meanMs: 5, roundTripMs: 10 }]) },
    requestMs: random.pick([600, 3_000]),
    outageMs: random.pick([50, 200]),
    founded: true,
    meetAfterMs: undefined,
    chaosMs: CHAOS_MS,
    every: { ...every, transfer: random.int(200, 800) },
    older: older.map(index => ({ index, upgradeAtMs: random.int(300, CHAOS_MS / 2) })),
    writeMemory: { entryBytes: topics.has('budget') ? random.pick([500, 2_000, 8_000]) : 16 << 20, resultBytes: random.pick([0, 600]) }
  }
  return { topics, plan }
}

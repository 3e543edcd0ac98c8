import { explained } from './explained.js'
import { drawPlan, faultKinds } from './plan.js'
import { World } from './world.js'
import { Random } from '../random.js'
import type { FaultKind, Plan } from './plan.js'
import type { SeedResult } from '../suites.js'

/** Faults that may come on top of those of the holders. They are rarer than in other runs, so that the group mostly has a leader. */
const FAULTS: readonly FaultKind[] = ['crash', 'restart', 'pause', 'partition', 'reset', 'transfer']

/** Runs one group with holders of leases, locks and sessions. The faults last for several ttls, so that leases expire during them. */
export function runLeases (seed: number): SeedResult {
  const plan = drawLeasesPlan(new Random(seed))
  return explained(`--suite leases --seed ${seed}`, options => new World(seed, { ...options, plan }).run())
}

function drawLeasesPlan (random: Random): Plan {
  const base = drawPlan(random)
  const nodes = random.pick([3, 3, 5])
  const name = '/raft/n1'
  const founders = Array.from({ length: nodes }, (_, i) => i)
  return {
    ...base,
    nodes,
    clients: 3,
    // A deposed leader can only do harm if it leads on for longer than the grace period of two heartbeats.
    namespaces: [{ ...base.namespaces[0], name, group: name, mode: 'expect', heartbeat: 30, election: 300, founders, late: [], learners: [] }],
    thinkMs: 80,
    drift: random.pick([0, 0.01]),
    disk: { ...base.disk, syncMs: random.pick([0.2, 1, 5]) },
    network: { ...base.network, meanMs: random.pick([0.3, 1, 5]), loss: random.pick([0, 0, 0.02]) },
    staggerMs: 0,
    founded: true,
    faultsFromStart: false,
    meetAfterMs: undefined,
    chaosMs: 3_000,
    every: Object.fromEntries(faultKinds.map(kind => [kind, FAULTS.includes(kind) ? 4 * base.every[kind] : Infinity])) as Plan['every'],
    programs: ['tenants', 'writers']
  }
}

import { faultKinds } from '../plan.js'
import type { Setting } from './story.js'
import type { FaultKind, NamespacePlan, Plan } from '../plan.js'

const NAME = '/raft/n'

/** Returns a plan without random faults. */
export function planOf ({ nodes, later = 0, founded, namespaces = 1, thinkMs = 1_000, faults, plain = [] }: Setting): Plan {
  const all = Array.from({ length: nodes }, (_, i) => i).filter(i => !plain.includes(i))
  return {
    nodes: nodes + later,
    clients: 1,
    namespaces: founded === undefined
      ? Array.from({ length: namespaces }, (_, i) => namespaceOf(`${NAME}${i + 1}`, `${NAME}${i + 1}`, all))
      : founded.map((founders, i) => namespaceOf(`${NAME}1`, `${NAME}1 ${i + 1}`, founders)),
    keys: 2,
    thinkMs: thinkMs * namespaces,
    requestMs: 10_000,
    drift: 0.0001,
    disk: { writeMs: 0.1, syncMs: 2 },
    network: { meanMs: 0.5, loss: 0, duplicate: 0, reorder: 0, quiet: 0 },
    staggerMs: 0,
    founded: founded !== undefined,
    faultsFromStart: true,
    chaosMs: 0,
    outageMs: 0,
    every: Object.fromEntries(faultKinds.map(kind => [kind, Infinity])) as Record<FaultKind, number>,
    programs: [],
    older: [],
    ...faults
  }
}

/** Uses the timings of the default preset. The other options have no effect, because stories pass their own options to `join`. */
function namespaceOf (name: string, group: string, founders: readonly number[]): NamespacePlan {
  return { name, group, mode: 'auto', heartbeat: 150, election: 1_500, snapshotEvery: 8_192, trailing: 10_240, leaseReads: false, uncommitted: 64 << 20, founders, late: [], learners: [] }
}

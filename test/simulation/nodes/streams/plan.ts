import { drawPlan, faultKinds } from '../plan.js'
import type { FaultKind, Plan } from '../plan.js'
import type { Random } from '../../random.js'

export const NAME = '/raft/n1'
export const STEPS = ['offer', 'chunk 0', 'chunk 1', 'chunk 2', 'chunk 3', 'chunk 4', 'end', 'done', 'installing batch'] as const
export const FAULTS = [
  'the receiver crashes', 'the sender crashes', 'the leader changes', 'the connection breaks',
  'the receiver has no room', 'the sender has no room', 'a write of the receiver fails'
] as const
/** Faults that come at random times, once the first aimed one has hit. */
const UNAIMED: readonly FaultKind[] = ['crash', 'crashAll', 'restart', 'pause', 'partition', 'slow', 'reset', 'stall', 'transfer', 'snapshot']

export type Step = typeof STEPS[number] | `chunk ${number}`
export type Fault = typeof FAULTS[number]
export interface Aim { readonly fault: Fault, readonly step: Step }

/** The numbers of faults and of steps have no common divisor, with each other or with 5. So consecutive seeds have all combinations. */
export const firstAim = (seed: number): Aim => ({ fault: FAULTS[seed % FAULTS.length], step: STEPS[seed % STEPS.length] })
export const isStored = (seed: number): boolean => seed % 5 === 0

export function drawStreamsPlan (random: Random): Plan {
  const base = drawPlan(random)
  const nodes = random.pick([3, 3, 3, 5])
  const founders = Array.from({ length: nodes }, (_, i) => i)
  return {
    ...base,
    nodes,
    clients: 1,
    namespaces: [{
      ...base.namespaces[0], name: NAME, group: NAME, mode: 'expect', heartbeat: 50, election: 500, trailing: 0, uncommitted: 64 << 20,
      founders, late: [], learners: []
    }],
    thinkMs: 80,
    requestMs: 3_000,
    disk: { ...base.disk, syncMs: random.pick([0.2, 1, 5]) },
    network: { ...base.network, meanMs: random.pick([0.3, 1, 5]), loss: 0 },
    meetAfterMs: undefined,
    every: Object.fromEntries(faultKinds.map(kind => [kind, UNAIMED.includes(kind) ? 2 * base.every[kind] : Infinity])) as Plan['every'],
    older: [],
    // The small rows then fill several segments, and each large one has its own.
    segments: random.chance(0.7) ? { pageBytes: 1_024, segmentBytes: 16 << 10, fileBytes: random.pick([0, 1_024]) } : undefined
  }
}

import { programKinds } from './programs/index.js'
import type { StepCosts } from './step-costs.js'
import type { ProgramKind } from './programs/index.js'
import type { Random } from '../random.js'
import type { SegmentSizes } from '../../../src/storage/segments/segment-builder.js'
import type { WriteMemoryLimits } from '../../../src/requests/protocol/write-memory.js'

export interface DiskPlan { readonly writeMs: number, readonly syncMs: number }
export interface NetworkPlan {
  readonly meanMs: number
  readonly loss: number
  readonly duplicate: number
  readonly reorder: number
  /** Probability that a cut is silent, instead of closing the connections. */
  readonly quiet: number
  /** Whether the requests to a peer keep their order, as in one stream. Default: false. */
  readonly ordersRequests?: boolean
  /** Additional latency of acknowledgements until the faults end, in ms. Default: 0. */
  readonly ackLagMs?: number
  /** The round trip that streams report, in ms. Only a member with a distant leader asks for offers. Default: `ackLagMs`. */
  readonly roundTripMs?: number
}

export interface NamespacePlan {
  readonly name: string
  /** Name of the group in the plan. Two separate meshes can each have a group for the same namespace. */
  readonly group: string
  readonly mode: 'expect' | 'auto'
  /** For groups that are already on the disks: whether the group is provisional, so that it can merge into another one. */
  readonly provisional?: boolean
  /** Whether the members have an admission function, without which `setRole` limits no peer. */
  readonly hasRoles?: boolean
  readonly heartbeat: number
  readonly election: number
  readonly snapshotEvery: number
  readonly trailing: number
  readonly leaseReads: boolean
  readonly join?: { readonly onSplit?: 'keep-both', readonly admission?: 'open' }
  /** Maximum number of uncommitted bytes. */
  readonly uncommitted: number
  /** Indexes of the nodes that found the group. The others in `late` join later. */
  readonly founders: readonly number[]
  readonly late: readonly number[]
  /** Those of the late nodes that join as learners. */
  readonly learners: readonly number[]
}

/** A node that begins with the least command set. Without `upgradeAtMs`, counted from the start of the programs, it is upgraded after healing. */
export interface OlderNode { readonly index: number, readonly upgradeAtMs?: number }

/** All times are in simulated ms. `every` contains the mean time between two faults of a kind. Infinity means that there are none. */
export interface Plan {
  readonly nodes: number
  readonly clients: number
  readonly namespaces: readonly NamespacePlan[]
  readonly keys: number
  readonly thinkMs: number
  readonly requestMs: number
  readonly drift: number
  readonly disk: DiskPlan
  readonly network: NetworkPlan
  /** Time within which all nodes start. */
  readonly staggerMs: number
  /** Whether the groups are already on the disks, which leaves more time for other events. */
  readonly founded: boolean
  /** Whether faults begin during the formation instead of after it. */
  readonly faultsFromStart: boolean
  readonly chaosMs: number
  readonly outageMs: number
  /** Time after which two separate meshes, each with its own group of the namespace, are connected. Undefined if there is one mesh. */
  readonly meetAfterMs?: number
  readonly every: Readonly<Record<FaultKind, number>>
  /** Programs that use raftmesh during the run. */
  readonly programs: readonly ProgramKind[]
  readonly older: readonly OlderNode[]
  /** A node whose time of day is ahead of that of all others. */
  readonly ahead?: { readonly index: number, readonly ms: number }
  /** Whether every other node has very small budgets of memory. Default: true. */
  readonly tight?: boolean
  /** Default: steps take no time, so work never pauses. */
  readonly stepCosts?: StepCosts | undefined
  /** Default: those of a real node, with which a short run has no files and hardly a fold. */
  readonly segments?: SegmentSizes | undefined
  /** The budget of each node for recent writes. Default: that of a real node. */
  readonly writeMemory?: WriteMemoryLimits
}

export const faultKinds = [
  'crash', 'crashAll', 'restart', 'pause', 'partition', 'oneWay', 'slow', 'reset', 'stall', 'diskError', 'wipe', 'bitFlip', 'lostBlock', 'remove',
  'removeUnheard', 'transfer', 'clockJump', 'snapshot', 'foreign',
  'stoppedRow', 'runningRow', 'olderCopy', 'verify', 'vote', 'comeback', 'flush'
] as const
export type FaultKind = typeof faultKinds[number]

const NO_DAMAGE = { stoppedRow: Infinity, runningRow: Infinity, olderCopy: Infinity, verify: Infinity }

/** Draws a plan. Each seed has its own mix of faults (swarm testing, Groce et al. 2012), because a run with all faults tests none well. */
export function drawPlan (random: Random): Plan {
  const apart = random.chance(0.05)
  const nodes = apart ? 2 * random.pick([1, 3, 3]) : random.pick([1, 3, 3, 3, 3, 3, 4, 5])
  const founded = random.chance(0.6)
  const faultsFromStart = founded || (!apart && random.chance(0.6))
  const leaseReads = random.chance(0.2)
  const chaosMs = random.int(500, 1_300)
  const every = (present: number, low: number, high: number): number => random.chance(present) ? random.int(low, high) : Infinity
  // A node that lost its disk could join either of the two groups.
  const everyLoss = (present: number, low: number, high: number): number => every(apart ? 0 : present, low, high)
  return {
    nodes,
    clients: random.int(1, 3),
    namespaces: apart ? drawHalves(random, nodes, leaseReads) : drawNamespaces(random, nodes, faultsFromStart, leaseReads),
    keys: random.int(1, 4),
    thinkMs: random.pick([5, 20, 80]),
    requestMs: random.pick([600, 1_500, 3_000]),
    drift: random.pick([0, 0.01, 0.04]),
    disk: { writeMs: random.pick([0, 0.2]), syncMs: random.pick([0.2, 1, 5, 15]) },
    network: {
      meanMs: random.pick([0.3, 1, 5, 15]),
      loss: random.pick([0, 0, 0.02, 0.1]),
      duplicate: random.pick([0, 0, 0.05]),
      reorder: random.pick([0, 0, 0.1]),
      quiet: random.pick([0, 0.5, 1])
    },
    staggerMs: random.pick([0, 100, 600]),
    founded,
    faultsFromStart,
    chaosMs,
    outageMs: random.pick([50, 200, 600]),
    meetAfterMs: apart ? random.int(0, chaosMs) : undefined,
    every: {
      crash: every(0.6, 250, 1_200),
      crashAll: every(0.12, 800, 2_000),
      restart: every(0.2, 400, 1_200),
      pause: every(0.3, 300, 1_000),
      partition: every(0.4, 250, 1_000),
      oneWay: every(0.2, 300, 1_000),
      slow: every(0.15, 300, 1_000),
      reset: every(0.2, 150, 600),
      stall: every(0.2, 300, 1_000),
      diskError: every(0.12, 500, 1_500),
      wipe: everyLoss(0.12, 600, 1_500),
      bitFlip: everyLoss(0.12, 600, 1_500),
      lostBlock: everyLoss(0.15, 150, 500),
      remove: every(0.15, 500, 1_200),
      removeUnheard: every(0.12, 300, 900),
      transfer: every(0.25, 200, 800),
      clockJump: every(0.2, 200, 800),
      snapshot: every(0.2, 200, 600),
      foreign: every(0.2, 50, 300),
      vote: Infinity,
      comeback: Infinity,
      flush: Infinity,
      ...NO_DAMAGE
    },
    programs: [],
    older: []
  }
}

/** Adds damage that needs a repair to a plan. It has its own random generator, so that the other seeds keep their runs. */
export function withDamage (plan: Plan, random: Random): Plan {
  // A repaired node could join either of two groups.
  if (plan.meetAfterMs !== undefined || !random.chance(0.3)) return plan
  const kind = random.pick(['stoppedRow', 'stoppedRow', 'runningRow', 'runningRow', 'olderCopy'] as const)
  return { ...plan, every: { ...plan.every, [kind]: random.int(50, 200), verify: random.chance(0.6) ? random.int(100, 600) : Infinity } }
}

/** Draws sizes with which a few rows fill pages and segments, for a share of the seeds. It has its own random generator, too. */
export function drawSegments (random: Random): SegmentSizes | undefined {
  if (random.chance(0.6)) return undefined
  const pageBytes = random.pick([48, 96, 160])
  const segmentBytes = pageBytes * random.pick([2, 5])
  // A sealed segment is about 100 bytes larger than its rows.
  return { pageBytes, segmentBytes, fileBytes: random.pick([0, 0, segmentBytes / 2 + 100, segmentBytes + 100]) }
}

/** Adds frequent flushes and folds to a plan with small segments. */
export function withFlushes (plan: Plan, random: Random): Plan {
  return plan.segments === undefined ? plan : { ...plan, every: { ...plan.every, flush: random.int(20, 70) } }
}

/** Adds an operator who gives votes to learners, so that groups have even numbers of voters. It has its own random generator, too. */
export function withVotes (plan: Plan, random: Random): Plan {
  if (plan.nodes < 4 || plan.meetAfterMs !== undefined || !random.chance(0.6)) return plan
  return { ...plan, every: { ...plan.every, vote: random.int(100, 400) } }
}

/** Delays acknowledgements, so that voters commit offers long before their leader. It has its own random generator, too. */
export function withLateAcks (plan: Plan, random: Random): Plan {
  return plan.nodes > 1 && random.chance(0.25) ? { ...plan, network: { ...plan.network, ackLagMs: random.pick([20, 50, 100]) } } : plan
}

/** Adds leaders that are deposed and lead again, and programs that depend on their clocks. It has its own random generator, too. */
export function withComebacks (plan: Plan, random: Random): Plan {
  if (plan.nodes < 3 || plan.meetAfterMs !== undefined || !random.chance(0.06)) return plan
  const programs = programKinds.filter(kind => plan.programs.includes(kind) || kind === 'pollers' || kind === 'expirers')
  // A comeback takes many steps, and most other faults interrupt it.
  const rare = Object.fromEntries(faultKinds.filter(() => random.chance(0.8)).map(kind => [kind, Infinity]))
  const every = { ...plan.every, ...rare, comeback: random.int(100, 300) }
  return { ...plan, programs, every, chaosMs: plan.chaosMs + 1_500, outageMs: Math.min(plan.outageMs, 200) }
}

/** Sets the time of day of one voter ahead, in runs with jobs that wait for a date. It has its own random generator, too. */
export function withClockAhead (plan: Plan, random: Random): Plan {
  const { programs, every, namespaces: [{ founders }] } = plan
  const hasDates = programs.includes('dispatchers') && !programs.includes('timekeepers') && every.clockJump === Infinity
  // One clock must never be a majority of the voters.
  const staysMinority = plan.namespaces.every(namespace => namespace.founders.length >= 3) && every.remove === Infinity &&
    every.removeUnheard === Infinity
  return hasDates && staysMinority ? { ...plan, ahead: { index: random.pick(founders), ms: random.int(100, 400) } } : plan
}

/** Gives some nodes an older version, and adds programs whose commands depend on the set. It has its own random generator, too. */
export function withOlderNodes (plan: Plan, random: Random): Plan {
  const first = random.int(0, plan.nodes - 1)
  const older = Array.from({ length: plan.nodes }, (_, index) => index).filter(index => index === first || random.chance(0.3)).map(index => ({
    index,
    upgradeAtMs: random.chance(0.85) ? random.int(0, Math.floor(0.7 * plan.chaosMs)) : undefined
  }))
  const added: ProgramKind[] = ['lockers', random.pick(['handlers', 'dispatchers', 'expirers'] as const)]
  return { ...plan, older, programs: programKinds.filter(kind => plan.programs.includes(kind) || added.includes(kind)) }
}

/** Draws the programs. They have their own random generator, so a new kind of program does not change the rest of a seed. */
export function drawPrograms (random: Random): ProgramKind[] {
  // Timekeepers take the most time. Readers only run if the plan has removals, and pollers only with comebacks.
  const chances: Partial<Record<ProgramKind, number>> = { timekeepers: 0.06, readers: 0.7, pollers: 0 }
  return programKinds.filter(kind => random.chance(chances[kind] ?? 0.2))
}

function drawNamespaces (random: Random, nodes: number, faultsFromStart: boolean, leaseReads: boolean): NamespacePlan[] {
  const all = Array.from({ length: nodes }, (_, i) => i)
  return Array.from({ length: random.pick([1, 1, 1, 2, 2, 3]) }, (_, n) => {
    const late = nodes >= 4 && random.chance(0.6) ? [nodes - 1] : []
    const learners = random.chance(0.7) ? late : []
    const founders = all.filter(i => !late.includes(i))
    const heartbeat = random.pick([30, 50])
    // Only mode `expect` guarantees one group despite faults. Mode `auto` depends on which nodes find each other in time.
    const mode = !faultsFromStart && late.length === 0 && random.chance(0.25) ? 'auto' as const : 'expect' as const
    const name = `/raft/n${n + 1}`
    return { name, group: name, mode, ...drawSettings(random, heartbeat), leaseReads, founders, late, learners }
  })
}

function drawHalves (random: Random, nodes: number, leaseReads: boolean): NamespacePlan[] {
  const name = '/raft/n1'
  const settings = drawSettings(random, random.pick([30, 50]))
  return ['east', 'west'].map((half, n) => {
    const founders = Array.from({ length: nodes / 2 }, (_, i) => n * nodes / 2 + i)
    // Neither of two open groups waits, so both go on beside each other.
    const join = { admission: 'open' } as const
    return { name, group: `${name} ${half}`, mode: 'expect' as const, ...settings, leaseReads, founders, late: [], learners: [], join }
  })
}

function drawSettings (random: Random, heartbeat: number): Pick<NamespacePlan, 'heartbeat' | 'election' | 'snapshotEvery' | 'trailing' | 'uncommitted'> {
  const tight = random.chance(0.4)
  return {
    heartbeat,
    election: heartbeat * random.pick([4, 6, 10]),
    snapshotEvery: tight ? random.int(3, 15) : random.int(30, 200),
    trailing: tight ? random.int(0, 5) : random.int(5, 100),
    uncommitted: random.chance(0.2) ? 1_024 : 64 << 20
  }
}

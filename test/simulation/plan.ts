import type { Random } from './random.js'

/** Nominal length of a tick in simulated ms. All other times are also in simulated ms. */
export const TICK_MS = 10

/**
 * The parameters of one run. Each seed draws its own mix (swarm testing, Groce et al. 2012). A run with all faults at once rarely gets far
 * in any direction, and one fault can hide the bugs that another one would show.
 */
export interface Plan {
  readonly founders: number
  readonly learners: number
  /** Nodes that start empty. Membership changes add them. */
  readonly spares: number
  readonly electionTicks: number
  readonly heartbeatTicks: number
  /** Drift of a node's clock, as a fraction of the tick. */
  readonly drift: number
  readonly leaseReads: boolean
  /** Longest time between an input and the next ready, which simulates the batching of the engine. 0 means a ready after each input. */
  readonly gatherMs: number
  /** Whether a member with an empty log gets a snapshot also from a leader that has the whole log. */
  readonly prefersSnapshots?: boolean
  /** Whether leaders make offers. Random members then wait for the writes. */
  readonly offers?: boolean
  readonly limits: {
    readonly maxAppendBytes: number
    readonly maxInflight: number
    readonly maxInflightBytes: number
    readonly maxUncommittedBytes: number
    readonly maxCommittedBytes: number
    readonly maxCachedBytes: number
  }
  readonly network: { readonly loss: number, readonly duplicate: number, readonly minMs: number, readonly meanMs: number, readonly straggle: number, readonly straggleMs: number }
  readonly disk: { readonly syncMs: number, readonly stall: number, readonly ackEach: boolean, readonly applyMs: number }
  /** Mean simulated ms between two events of each kind. Infinity means that there are none. */
  readonly every: {
    readonly crash: number
    readonly crashAll: number
    readonly partition: number
    readonly usurp: number
    readonly lag: number
    readonly pause: number
    readonly hint: number
    readonly propose: number
    readonly read: number
    readonly change: number
    readonly transfer: number
    readonly campaign: number
    /** Only {@link drawReadsPlan} draws these. */
    readonly stall?: number
    readonly block?: number
    readonly lateAppends?: number
    /** Only {@link drawOffersPlan} draws these. */
    readonly lateAcks?: number
    readonly fullDisk?: number
  }
  readonly outageMs: number
  /** Probability that the end of a partition starts another one, which cuts off the current leader. */
  readonly rotate: number
  readonly valueBytes: number
  /** Number of applied entries between two snapshots. `trailing` is the number of entries that stay in the log before a snapshot. */
  readonly snapshotEvery: number
  readonly trailing: number
  readonly snapshotMs: number
  readonly quiesce: boolean
  /** Idle ticks before a leader becomes quiet. */
  readonly quiesceTicks: number
  /** How long faults continue. */
  readonly chaosMs: number
}

/**
 * Returns the duration of a lease. A voter that heard from the leader refuses votes for `electionTicks` ticks. The first one may be short.
 */
export function leaseMs ({ electionTicks, drift }: Plan): number {
  return Math.floor((electionTicks - 1) * TICK_MS * (1 - drift) / (1 + drift))
}

export function drawPlan (random: Random): Plan {
  const plan = drawMix(random)
  const kind = random.next()
  if (kind < 0.3) return { ...plan, ...drawStaleReads(random) }
  return kind < 0.45 ? { ...plan, ...drawChurn(random, plan) } : plan
}

/** Draws a run with constant membership changes, of one or several members at once, and with frequent compaction. */
function drawChurn (random: Random, plan: Plan): Partial<Plan> {
  return {
    founders: random.int(2, 4),
    spares: random.int(1, 3),
    quiesce: false,
    every: { ...plan.every, change: random.int(4, 15) * TICK_MS },
    snapshotEvery: random.pick([5, 20]),
    trailing: random.pick([0, 3])
  }
}

/**
 * Draws a run with everything that stale reads need: leaders that are replaced without noticing it, responses that arrive later than an
 * election, and constant reads.
 */
function drawStaleReads (random: Random): Partial<Plan> {
  const every = (absent: number, low: number, high: number): number => random.chance(absent) ? Infinity : random.int(low, high) * TICK_MS
  return {
    founders: 3,
    learners: 0,
    leaseReads: random.chance(0.4),
    quiesce: false,
    network: { loss: random.pick([0, 0.1, 0.3]), duplicate: 0, minMs: 1, meanMs: random.pick([1, 5, 15]), straggle: random.pick([0, 0.1, 0.3]), straggleMs: random.pick([30, 80, 400]) },
    disk: { syncMs: random.pick([0, 1]), stall: 0, ackEach: true, applyMs: 0 },
    every: {
      crash: every(0.4, 5, 40),
      crashAll: Infinity,
      partition: every(0.3, 10, 30),
      usurp: every(0.1, 8, 30),
      lag: every(0.5, 10, 40),
      pause: every(0.7, 20, 60),
      hint: every(0.5, 10, 60),
      propose: 5,
      read: 3,
      change: Infinity,
      transfer: every(0.4, 5, 30),
      campaign: every(0.4, 5, 30)
    },
    outageMs: random.int(1, 20) * TICK_MS,
    chaosMs: random.int(100, 250) * TICK_MS
  }
}

/**
 * Draws a run of the suite `reads`. Its groups have learners or more than three voters, so a leader and one follower need not be a quorum.
 * All members read all the time, also those that are cut off together with their leader.
 */
export function drawReadsPlan (random: Random): Plan {
  const every = (absent: number, low: number, high: number): number => random.chance(absent) ? Infinity : random.int(low, high) * TICK_MS
  const plan = { ...drawMix(random), ...drawStaleReads(random) }
  const founders = random.pick([3, 4, 5, 5])
  return {
    ...plan,
    founders,
    learners: random.int(founders === 3 ? 1 : 0, 2),
    network: { ...plan.network, loss: random.pick([0, 0, 0.1]), meanMs: random.pick([1, 5]), straggle: random.pick([0, 0.02]) },
    every: {
      ...plan.every,
      crash: every(0.6, 30, 100),
      partition: every(0.7, 30, 100),
      usurp: every(0.6, 30, 100),
      transfer: every(0.7, 30, 100),
      campaign: every(0.7, 30, 100),
      change: every(0.6, 10, 40),
      stall: every(0.1, 20, 60),
      block: every(0.5, 20, 60),
      lateAppends: every(0.3, 10, 40)
    },
    outageMs: random.int(10, 40) * TICK_MS
  }
}

/**
 * Draws a run of the suite `offers`. Acknowledgements often take far longer than other messages, so voters commit long before their leader,
 * while all members read.
 */
export function drawOffersPlan (random: Random): Plan {
  const every = (absent: number, low: number, high: number): number => random.chance(absent) ? Infinity : random.int(low, high) * TICK_MS
  const plan = random.chance(0.5) ? drawReadsPlan(random) : drawPlan(random)
  return {
    ...plan,
    offers: true,
    founders: random.pick([2, 3, 3, 3, 3, 4]),
    learners: random.int(0, 1),
    leaseReads: random.chance(0.1),
    every: {
      ...plan.every,
      read: Math.min(plan.every.read, every(0.2, 1, 2)),
      change: Math.min(plan.every.change, every(0.6, 10, 40)),
      lateAppends: every(0.5, 10, 40),
      lateAcks: every(0.1, 5, 30),
      fullDisk: every(0.5, 20, 60)
    }
  }
}

function drawMix (random: Random): Plan {
  const ticks = (low: number, high: number): number => random.int(low, high) * TICK_MS
  /** The event is absent from a run with probability `absent`. */
  const every = (absent: number, low: number, high: number): number => random.chance(absent) ? Infinity : ticks(low, high)
  const electionTicks = random.int(5, 12)
  const quiet = random.chance(0.15)
  const valueBytes = random.pick([4, 20, 60])
  const tight = random.chance(0.5)
  return {
    founders: random.pick([1, 2, 3, 3, 3, 3, 4, 5, 5]),
    learners: random.chance(0.2) ? 1 : 0,
    spares: random.pick([0, 0, 1, 1, 2]),
    electionTicks,
    heartbeatTicks: random.int(1, Math.max(1, Math.floor(electionTicks / 4))),
    drift: random.pick([0, 0.01, 0.05]),
    leaseReads: random.chance(0.3),
    gatherMs: random.pick([0, 0, 2, 8]),
    limits: {
      maxAppendBytes: tight ? random.pick([1, 100, 300]) : 64 * 1024,
      maxInflight: tight ? random.int(1, 4) : 64,
      maxInflightBytes: tight ? random.pick([200, 1000]) : 1024 * 1024,
      maxUncommittedBytes: tight || random.chance(0.2) ? random.pick([400, 2000]) : 1024 * 1024,
      maxCommittedBytes: random.pick([1, 200, 1024 * 1024]),
      maxCachedBytes: random.pick([0, 300, 1024 * 1024])
    },
    network: {
      loss: random.pick([0, 0, 0.02, 0.1, 0.25]),
      duplicate: random.pick([0, 0, 0.05, 0.2]),
      minMs: random.pick([0, 1, 5]),
      meanMs: random.pick([1, 3, 10, 25]),
      straggle: random.pick([0, 0, 0.005, 0.03]),
      straggleMs: 400
    },
    disk: {
      syncMs: random.pick([0, 1, 5, 20, 50]),
      stall: random.pick([0, 0, 0.02]),
      ackEach: random.chance(0.5),
      applyMs: random.pick([0, 1, 10])
    },
    every: {
      crash: every(0.3, 20, 120),
      crashAll: every(0.85, 80, 200),
      partition: every(0.3, 20, 80),
      usurp: every(0.8, 40, 120),
      lag: every(0.7, 30, 100),
      pause: every(0.6, 30, 100),
      hint: every(0.5, 10, 60),
      propose: quiet ? ticks(30, 80) : ticks(1, 10) / random.pick([1, 4]),
      read: quiet ? every(0.5, 30, 80) : every(0.2, 1, 10),
      change: every(0.5, 10, 80),
      transfer: every(0.6, 15, 80),
      campaign: every(0.7, 15, 80)
    },
    outageMs: ticks(5, 60),
    rotate: random.pick([0, 0.3, 0.9]),
    valueBytes,
    snapshotEvery: random.pick([5, 20, 60, Infinity]),
    trailing: random.pick([0, 0, 3, 20]),
    snapshotMs: ticks(0, 10),
    quiesce: random.chance(quiet ? 0.9 : 0.3),
    quiesceTicks: random.int(1, 10),
    chaosMs: ticks(150, 400)
  }
}

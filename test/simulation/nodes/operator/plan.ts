import type { Random } from '../../random.js'

/** The deployment of one seed, and the acts of its operator. */
export interface OperatorPlan {
  readonly voters: number
  readonly learners: number
  readonly hasKey: boolean
  readonly hasOnSplit: boolean
  /** Whether groups remove an absent member within a long wait. */
  readonly removesSoon: boolean
  /** Whether the machines find each other one by one at a meeting, and one of them may crash meanwhile. */
  readonly meetsRoughly: boolean
  /** Whether the clocks of the machines differ by up to two hours. No rule may compare them. */
  readonly clocksDiffer: boolean
  readonly acts: readonly Act[]
}

export type Act = Recovery | Restore | Founding | { readonly kind: 'drill' | 'absence' } | { readonly kind: 'routine', readonly events: readonly Event[] }

/** The recovery of one disk, with or without need. */
export interface Recovery {
  readonly kind: 'recovery'
  /** The node whose disk is recovered. A retired one was removed from the group before. */
  readonly source: 'voter' | 'learner' | 'retired'
  /** The failure of the old group. With `none`, the group works, and only the source is cut off. */
  readonly outage: 'crash' | 'stop' | 'freeze' | 'none'
  /** Whether members that cannot form a majority keep running through the outage. */
  readonly hasSurvivors: boolean
  /** The voters that never return. */
  readonly loses: 'none' | 'minority' | 'majority'
  /** When the recovered node starts: before the old nodes return, after `meanwhile`, or in a later act if at all. */
  readonly starts: 'first' | 'late' | 'shelved'
  /** Whether the recovered node cannot reach the old nodes until `meanwhile` is over. */
  readonly isCutOff: boolean
  /** Whether the operator insists if the recovered node refuses to start. */
  readonly insists: boolean
  /** A second recovery: of another old disk, or of the recovered disk after it has served. */
  readonly again: 'no' | 'other-disk' | 'same-disk'
  /** Whether all programs are off from before the outage until the groups have met. */
  readonly isIdle: boolean
  /** The old nodes return this long after each other, in ms. */
  readonly returnGapMs: number
  /** Events in the old group between its return and the meeting. */
  readonly meanwhile: readonly Event[]
}

/** The restore of a backup under the name of the group. */
export interface Restore {
  readonly kind: 'restore'
  /** A new backup of the group, or any earlier one. That may be of a drill, or of a group that has ended. */
  readonly backup: 'new' | 'any'
  readonly original: 'runs' | 'down' | 'lost'
  readonly isCutOff: boolean
  readonly size: number
}

/** Nodes that cannot reach the group found another one of its name. */
export interface Founding {
  readonly kind: 'founding'
  readonly size: number
  readonly mode: 'force' | 'auto'
  /** A third group that reaches neither: founded too, or restored from a backup of one of the two. */
  readonly third: 'none' | 'founded' | 'restored'
}

const EVENTS = ['election', 'rolling-restart', 'rolling-crash', 'restart-of-all', 'crash-of-all', 'partition', 'replacement', 'removal', 'long-wait'] as const
export type Event = typeof EVENTS[number]

export function drawOperatorPlan (random: Random): OperatorPlan {
  const acts = Array.from({ length: random.pick([1, 2, 2, 3]) }, () => drawAct(random))
  return {
    voters: random.pick([1, 3, 3, 3, 5]),
    learners: random.pick([0, 0, 1]),
    hasKey: random.chance(0.5),
    hasOnSplit: random.chance(0.6),
    clocksDiffer: random.chance(0.5),
    removesSoon: random.chance(0.4),
    meetsRoughly: random.chance(0.5),
    acts
  }
}

function drawAct (random: Random): Act {
  const kind = random.pick(['recovery', 'recovery', 'recovery', 'recovery', 'recovery', 'restore', 'restore', 'founding', 'founding', 'drill', 'absence', 'routine'] as const)
  if (kind === 'recovery') return drawRecovery(random)
  if (kind === 'founding') {
    const third = random.pick(['none', 'none', 'founded', 'restored'] as const)
    return { kind, size: random.pick([1, 1, 3]), mode: random.pick(['force', 'auto'] as const), third }
  }
  if (kind === 'routine') return { kind, events: drawEvents(random) }
  if (kind !== 'restore') return { kind }
  const original = random.pick(['runs', 'runs', 'down', 'lost'] as const)
  return { kind, backup: random.pick(['new', 'any'] as const), original, isCutOff: random.chance(0.5), size: random.pick([1, 1, 3]) }
}

function drawRecovery (random: Random): Recovery {
  const outage = random.pick(['crash', 'crash', 'crash', 'stop', 'freeze', 'none', 'none'] as const)
  const loses = outage === 'none' || outage === 'stop' ? 'none' : random.pick(['none', 'none', 'minority', 'majority'] as const)
  return {
    kind: 'recovery',
    source: random.pick(['voter', 'voter', 'voter', 'learner', 'retired'] as const),
    outage,
    hasSurvivors: random.chance(0.4),
    loses,
    starts: loses === 'majority' ? random.pick(['first', 'late'] as const) : random.pick(['first', 'first', 'first', 'late', 'late', 'shelved'] as const),
    isCutOff: random.chance(0.7),
    insists: random.chance(0.3),
    again: random.pick(['no', 'no', 'no', 'no', 'no', 'other-disk', 'same-disk'] as const),
    isIdle: random.chance(0.12),
    returnGapMs: random.pick([0, 0, 1_000, 12_000]),
    meanwhile: drawEvents(random)
  }
}

const drawEvents = (random: Random): Event[] => random.shuffle(EVENTS).filter(event => random.chance(event === 'long-wait' ? 0.45 : 0.15))

import type { Random } from '../../random.js'

/** The course of one recovery. */
export interface RecoveryPlan {
  readonly voters: number
  readonly learners: number
  /** The node whose disk is recovered. A retired one was removed from the group before. */
  readonly source: 'voter' | 'learner' | 'retired'
  /** The failure of the old group before the recovery. Undefined: the group works, and the recovery is needless. */
  readonly outage: 'crash' | 'stop' | 'freeze' | undefined
  /** Whether members that cannot form a majority keep running through the outage. */
  readonly hasSurvivors: boolean
  /** Whether a minority of the voters never returns. */
  readonly losesDisks: boolean
  /** The old nodes return up to this long after each other, in ms. */
  readonly returnGapMs: number
  /** Whether the old nodes cannot reach the new group until all have returned, and `meanwhile` is over. */
  readonly meetsLate: boolean
  /** Events in the old group between the recovery and the meeting. */
  readonly meanwhile: readonly Event[]
}

const EVENTS = ['election', 'rolling-restart', 'rolling-crash', 'restart-of-all', 'crash-of-all', 'replacement', 'removal'] as const
export type Event = typeof EVENTS[number]

export function drawRecoveryPlan (random: Random): RecoveryPlan {
  const outage = random.pick(['crash', 'crash', 'stop', 'freeze', undefined, undefined] as const)
  const voters = random.pick([1, 3, 3, 5])
  const source = random.pick(voters === 1 && outage === undefined ? ['learner', 'retired'] as const : ['voter', 'learner', 'learner', 'retired'] as const)
  const meetsLate = outage === undefined || random.chance(0.7)
  return {
    voters,
    learners: random.int(source === 'learner' || voters === 1 ? 1 : 0, 2),
    source,
    outage,
    hasSurvivors: random.chance(0.4),
    losesDisks: random.chance(0.3),
    returnGapMs: random.pick([0, 1_000, 15_000]),
    meetsLate,
    meanwhile: meetsLate ? EVENTS.filter(() => random.chance(0.3)) : []
  }
}

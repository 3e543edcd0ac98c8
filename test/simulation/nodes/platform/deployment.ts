import { Random } from '../../random.js'

/** How fast the platform works. All times are in ms. */
export interface Pace {
  /** Time between two readiness probes of a node. */
  readonly probeMs: number
  /** Time between two signals, when several nodes stop. With 0, they stop at the same moment. */
  readonly gapMs: number
  /** Time between the end of a process and its restart. */
  readonly downMs: number
  /** Pause before the next step. */
  readonly restMs: number
}

/** A reason why fewer voters may fail. */
export type Cause = 'frozen disk' | 'cut pair' | 'crash' | 'pause'

/** A test of what the members say about their health. */
export interface Trial {
  readonly what: 'trial'
  readonly causes: readonly Cause[]
  /** Whether as many nodes are killed as the group says may fail. */
  readonly kills: boolean
}

/** A deploy that goes wrong. `count` is the number of new nodes. */
export type Mistake =
  /** The platform restarts the new nodes when they fail, and gives up after `ms`. */
  | { readonly what: 'wrong key', readonly count: number, readonly isMissing: boolean, readonly keepsDisks: boolean, readonly ms: number }
  /** All old nodes, or half of them, are blocked for `ms` while the new ones start. */
  | { readonly what: 'frozen', readonly count: number, readonly all: boolean, readonly ms: number }
  /** The new nodes crash together after each of their `lives`, in ms. In the end they are gone, with their disks. */
  | { readonly what: 'crash loop', readonly count: number, readonly keepsDisks: boolean, readonly lives: readonly number[] }
  /** After a blue-green deploy, the old nodes return with their disks over slow links, and the disks of the new ones go. */
  | { readonly what: 'rollback', readonly writes: number, readonly delayMs: number }

export const isMistake = (step: Step): step is Mistake => ['wrong key', 'frozen', 'crash loop', 'rollback'].includes(step.what)

/** `batch` is the number of nodes that the platform replaces at a time, as far as enough others remain. */
export type Step =
  /** With `reuses`, nodes of earlier steps return with their disks, as far as there are any. */
  | { readonly what: 'scale', readonly to: number, readonly reuses: boolean }
  | { readonly what: 'rolling restart', readonly batch: number }
  /** New nodes have empty disks and new peer ids. With `surge`, they are ready before the old ones get their signal. */
  | { readonly what: 'rolling replacement', readonly batch: number, readonly surge: boolean }
  | { readonly what: 'blue-green' }
  | { readonly what: 'restart of all', readonly startGapMs: number }
  | Trial
  | Mistake

/** The life of an application on a platform, as plain data. */
export interface Deployment {
  readonly nodes: number
  /** Undefined means the default. */
  readonly minVoters?: 1
  /** Mean time between two calls of a client, in ms. */
  readonly thinkMs: number
  /** Mean time between two faults, in ms. Undefined means that there are none. */
  readonly faultMs?: number
  /** Whether the namespace has a key. A rollback needs one. */
  readonly key?: boolean
  /** Whether the nodes expect a number of founders. */
  readonly expects?: boolean
  /** Whether the nodes make scheduled backups. */
  readonly backups?: boolean
  readonly pace: Pace
  readonly steps: readonly Step[]
}

const MAX_NODES = 7
/** A client with this pause leaves its group idle. */
export const IDLE_MS = 3_600_000

/** Returns the smallest number of running nodes with which the group must work. */
export const fewestOf = ({ minVoters }: Pick<Deployment, 'minVoters'>): number => minVoters ?? 2

export function drawDeployment (seed: number): Deployment {
  const random = new Random(seed)
  const minVoters = random.chance(0.25) ? 1 : undefined
  // The cost of a seed grows with the square of its nodes.
  const size = (): number => random.chance(0.6) ? random.pick([2, 3, 3, 3, 5]) : random.int(fewestOf({ minVoters }), MAX_NODES)
  const steps = Array.from({ length: random.pick([1, 2, 2, 3]) }, () => random.chance(0.3) ? drawMistake(random) : drawStep(random, size()))
  return {
    nodes: size(),
    minVoters,
    thinkMs: random.pick([500, 3_000, IDLE_MS, IDLE_MS]),
    faultMs: random.chance(0.3) ? random.pick([500, 2_000, 5_000]) : undefined,
    pace: {
      probeMs: random.pick([5, 100, 1_000]),
      gapMs: random.pick([0, 0, 3, 50, 1_000]),
      downMs: random.pick([0, 300, 3_000]),
      restMs: random.pick([0, 0, 0, 1_000, 4_000, 12_000])
    },
    steps,
    key: steps.some(({ what }) => what === 'rollback') || random.chance(0.5),
    expects: random.chance(0.5),
    backups: random.chance(0.3)
  }
}

function drawMistake (random: Random): Mistake {
  const [count, keepsDisks] = [random.pick([1, 2, 3, 3, 4]), random.chance(0.5)]
  return random.pick<Mistake>([
    { what: 'wrong key', count, keepsDisks, isMissing: random.chance(0.5), ms: random.pick([20_000, 40_000, 80_000]) },
    { what: 'frozen', count, all: random.chance(0.7), ms: random.pick([8_000, 20_000, 45_000]) },
    { what: 'crash loop', count, keepsDisks, lives: Array.from({ length: random.int(1, 3) }, () => random.pick([300, 3_000, 6_000, 12_000])) },
    { what: 'rollback', writes: random.pick([0, 50, 300]), delayMs: random.pick([0, 50, 200]) }
  ])
}

function drawStep (random: Random, size: number): Step {
  const what = random.pick<Exclude<Step, Mistake>['what']>(['scale', 'scale', 'scale', 'rolling restart', 'rolling replacement', 'blue-green', 'restart of all', 'trial'])
  const batch = random.pick([1, 1, 1, 2, 3])
  switch (what) {
    case 'scale': return { what, to: size, reuses: random.chance(0.4) }
    case 'rolling restart': return { what, batch }
    case 'rolling replacement': return { what, batch, surge: random.chance(0.6) }
    case 'blue-green': return { what }
    case 'restart of all': return { what, startGapMs: random.pick([0, 0, 500, 4_000]) }
    case 'trial': {
      const causes = Array.from({ length: random.pick([0, 1, 1, 1, 2, 3]) }, () => random.pick<Cause>(['frozen disk', 'frozen disk', 'cut pair', 'cut pair', 'crash', 'pause']))
      return { what, causes, kills: random.chance(0.6) }
    }
  }
}

/** Returns the largest number of new nodes that the steps can need. */
export function newNodesOf ({ nodes, steps }: Deployment): number {
  let size = nodes
  let needed = 0
  for (const step of steps) {
    if (step.what === 'rolling replacement' || step.what === 'blue-green' || step.what === 'rollback') needed += size
    if ('count' in step) needed += step.count
    if (step.what === 'frozen') size += step.count
    if (step.what !== 'scale') continue
    needed += Math.max(0, step.to - size)
    size = step.to
  }
  return needed
}

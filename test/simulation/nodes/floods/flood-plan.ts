import { Random } from '../../random.js'

/** `everybody` is the clients and all members together. */
const SOURCES = ['client', 'leader', 'follower', 'other namespace', 'clients', 'everybody'] as const
/** A patient burst has a `timeouts.request` in which all of it fits. */
const SHAPES = ['open loop', 'burst', 'patient burst'] as const

export interface FloodPlan {
  readonly source: typeof SOURCES[number]
  readonly shape: typeof SHAPES[number]
  readonly operation: 'set' | 'push'
  /** Time that a member needs to apply one command. It is many times that of a real one, so that a flood needs fewer calls. */
  readonly applyMs: number
  /** The calls of an open loop as a multiple of the capacity, and those of a burst as a multiple of what fits into the default timeout. */
  readonly excess: number
  readonly syncMs: number
  /** Mean delay of a message. */
  readonly networkMs: number
  /** The handle that the bystander uses. It is a client's if all members flood. */
  readonly bystander: 'client' | 'follower'
}

/** Every 18 seeds in a row have each source with each shape. The first six have all sources and all shapes. */
export function drawFlood (seed: number): FloodPlan {
  const random = new Random(seed)
  const turn = seed + SOURCES.length * SHAPES.length - 1
  const source = SOURCES[turn % SOURCES.length]
  const shape = SHAPES[(turn + Math.floor(turn / SOURCES.length)) % SHAPES.length]
  return {
    source,
    shape,
    operation: random.pick(['set', 'push'] as const),
    applyMs: random.pick([0.5, 1]),
    excess: shape === 'patient burst' ? 2 : random.pick([2, 5]),
    syncMs: random.pick([0.5, 2, 5]),
    networkMs: random.pick([0.2, 1, 3]),
    bystander: source !== 'everybody' && random.chance(0.3) ? 'follower' : 'client'
  }
}

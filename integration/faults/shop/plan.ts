import type { Random } from '../../../test/simulation/random.js'

/** Too much work. Nothing fails. */
export const LOADS = ['block', 'threads', 'flood', 'waiters', 'busy'] as const
/** Failures that end by themselves. */
export const FAILURES = ['kill', 'partition'] as const
/** Deploys that must succeed, also beside the failure of one replica. */
export const DEPLOYS = ['rolling', 'blue-green', 'rollback', 'new-namespace', 'scaling'] as const
/** Events that only load accompanies, because a further failure would exceed what three replicas can stand. */
export const INCIDENTS = ['wrong-key', 'crash-loop', 'outage', 'disk', 'drill'] as const

/** `upgrade` begins a run, and `total-loss` ends it. */
export const SHOP_KINDS = ['upgrade', ...LOADS, ...FAILURES, ...DEPLOYS, ...INCIDENTS, 'total-loss'] as const
export type ShopKind = typeof SHOP_KINDS[number]

export interface ShopFault {
  readonly kind: ShopKind
  readonly afterMs: number
  /** Whether a failure may hit several replicas. */
  readonly mayTakeMajority: boolean
  /** Draws the details, so that one fault does not change those of another. */
  readonly random: Random
}

/** Generates endless episodes of overlapping faults. Each kind leads one episode before any kind leads another. */
export function * shopEpisodes (random: Random, kinds: readonly ShopKind[]): Generator<ShopFault[], void> {
  const among = (...lists: ReadonlyArray<readonly ShopKind[]>): ShopKind[] => lists.flat().filter(kind => kinds.includes(kind))
  const leading = among(LOADS, FAILURES, DEPLOYS, INCIDENTS)
  while (leading.length > 0) {
    for (const first of random.shuffle(leading)) {
      const isDeploy = among(DEPLOYS).includes(first)
      const company = isDeploy || among(FAILURES).includes(first) ? among(LOADS, FAILURES) : among(LOADS)
      const others = random.shuffle(company.filter(kind => kind !== first)).slice(0, random.pick([0, 1, 1, 2, 2]))
      // Two failures could hit two replicas.
      const allowed = others.filter((kind, i) => !(isDeploy && i > 0 && [others[0], kind].every(each => among(FAILURES).includes(each))))
      yield [first, ...allowed].map((kind, i) => ({ kind, afterMs: i === 0 ? 0 : random.int(0, 10_000), mayTakeMajority: !isDeploy, random: random.fork() }))
    }
  }
}

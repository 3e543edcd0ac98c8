import { inspect } from 'node:util'
import * as fc from 'fast-check'
import type { World } from './world.js'

/** One call, fault or wait of a run. `Ledger` has what the program has called, and what it has seen. */
export type Step<Ledger extends object> = fc.AsyncCommand<Ledger, World>

/** Returns a generator of steps. `fits` says whether the step can run now: if not, it is left out. */
export function step<Ledger extends object, Drawn> (
  name: string, drawn: fc.Arbitrary<Drawn>, run: (ledger: Ledger, world: World, drawn: Drawn) => Promise<unknown>,
  fits: (ledger: Readonly<Ledger>, drawn: Drawn) => boolean = () => true
): fc.Arbitrary<Step<Ledger>> {
  return drawn.map(value => ({
    check: ledger => fits(ledger, value),
    run: async (ledger, world) => {
      await run(ledger, world, value)
      if (world.violations.length > 0) throw world.violations[0]
    },
    toString: () => `\n  ${name} ${inspect(value, { depth: 6, breakLength: Infinity, maxArrayLength: 12, maxStringLength: 80, compact: true })}`
  }))
}

/** Returns `steps` that many times, so that they are drawn more often. */
export function often<T> (times: number, ...steps: T[]): T[] { return Array.from({ length: times }, () => steps).flat() }

/** Draws options, each of which may be absent. */
export function someOf<T> (options: { [K in keyof T]: fc.Arbitrary<T[K]> }): fc.Arbitrary<Partial<T>> {
  return fc.record(options, { requiredKeys: [], noNullPrototype: true }) as fc.Arbitrary<Partial<T>>
}

/**
 * Returns the sequences for a seed. An even seed leaves out half of the kinds of steps. The others then meet more often, and a fault in one
 * kind does not hide the faults of the rest.
 */
export async function sequencesOf<Ledger extends object, Real> (
  steps: ReadonlyArray<fc.Arbitrary<fc.AsyncCommand<Ledger, Real>>>, seed: number, maxCommands: number
): Promise<fc.Arbitrary<Iterable<fc.AsyncCommand<Ledger, Real>>>> {
  const kinds = [...new Set(steps)]
  const half = Math.ceil(kinds.length / 2)
  const [kept] = seed % 2 === 1 ? [kinds] : await fc.sample(fc.subarray(kinds, { minLength: half, maxLength: half }), { seed, numRuns: 1 })
  return fc.commands(steps.filter(step => kept.includes(step)), { maxCommands, size: 'max', disableReplayLog: true })
}

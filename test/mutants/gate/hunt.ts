import { firstLine } from '../../simulation/runner/protocol.js'
import type { SeedFailure } from '../../simulation/runner/protocol.js'
import type { Mutant } from '../mutant.js'
import type { Catcher } from './catchers.js'
import type { TestReport } from './test-worker.js'

export type Outcome =
  /** `by` is the name of an oracle, an assertion of the core, or a test file. */
  | { readonly result: 'caught', readonly by: string, readonly catcher: Catcher }
  | { readonly result: 'survived', readonly detail: string }
  /** The run failed in another way, or also fails without the bug, so it proves nothing. */
  | { readonly result: 'invalid', readonly detail: string }

/** Runs seeds and tests, with a bug or without any. */
export interface Trials {
  /** Returns the first failure of these seeds of the bug's suite. */
  seedsWith: (mutant: Mutant, from: number, to: number) => Promise<SeedFailure | undefined>
  seedWithout: (suite: string, seed: number) => Promise<SeedFailure | undefined>
  /** Runs one test of the bug's test file, or all of them. */
  testsWith: (mutant: Mutant, name: string | undefined) => Promise<TestReport>
  /** Returns why the test does not pass. Undefined if it does. */
  testWithout: (file: string, name: string) => Promise<string | undefined>
}

/** Tries the known catcher of a bug. Only if that misses, tries all seeds of its budget, or all tests of its file. */
export async function hunt (mutant: Mutant, known: Catcher | undefined, trials: Trials): Promise<Outcome> {
  return mutant.caughtBy.endsWith('.test.ts') ? await huntByTests(mutant, known, trials) : await huntBySeeds(mutant, known, trials)
}

async function huntBySeeds (mutant: Mutant, known: Catcher | undefined, trials: Trials): Promise<Outcome> {
  if (mutant.seeds === undefined) return { result: 'invalid', detail: 'it has no budget of seeds' }
  let failure = typeof known === 'number' ? await trials.seedsWith(mutant, known, known) : undefined
  if (failure === undefined || oracleOf(failure) === undefined) failure = await trials.seedsWith(mutant, 1, mutant.seeds)
  if (failure === undefined) return { result: 'survived', detail: `${mutant.seeds} seeds` }
  const by = oracleOf(failure)
  if (by === undefined) return { result: 'invalid', detail: `seed ${failure.seed} fails, but by no oracle and no assertion: ${failure.kind}: ${firstLine(failure.message)}\n${failure.stack}` }
  const without = await trials.seedWithout(mutant.caughtBy, failure.seed)
  if (without !== undefined) return { result: 'invalid', detail: `seed ${failure.seed} fails without the bug too: ${firstLine(without.message)}` }
  return { result: 'caught', by, catcher: failure.seed }
}

async function huntByTests (mutant: Mutant, known: Catcher | undefined, trials: Trials): Promise<Outcome> {
  const file = mutant.caughtBy
  let report = typeof known === 'string' ? await trials.testsWith(mutant, known) : undefined
  if (report?.failed === undefined) report = await trials.testsWith(mutant, undefined)
  const { failed, errors } = report
  if (failed === undefined) return errors.length === 0 ? { result: 'survived', detail: file } : { result: 'invalid', detail: `${file} fails without a failed test: ${errors.join('\n')}` }
  const without = await trials.testWithout(file, failed)
  if (without !== undefined) return { result: 'invalid', detail: `"${failed}" does not pass without the bug: ${without}` }
  return { result: 'caught', by: file, catcher: failed }
}

function oracleOf ({ kind, message }: SeedFailure): string | undefined {
  if (kind === 'Violation') return message.slice(0, message.indexOf(':'))
  return kind === 'InvariantError' || kind === 'LostEntriesError' ? 'an assertion' : undefined
}

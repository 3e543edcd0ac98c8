import { parseArgs } from 'node:util'
import type { Suite } from '../suites.js'
import { freshSeed } from './budget.js'

/** Seeds have 32 bits. Larger numbers would repeat earlier seeds. */
export const LAST_SEED = 0xffffffff

/** An invalid command line. Nothing was run. */
export class UsageError extends Error {
  override readonly name = 'UsageError'
}

export interface RunnerOptions {
  /** `replay` runs one seed in this process. `range` runs several seeds in workers. */
  readonly mode: 'range' | 'replay'
  readonly suites: readonly string[]
  readonly from: number
  /** Undefined means the number that each suite defines. */
  readonly seeds: number | undefined
  /** Use the number of seeds that each suite defines for `npm run test:long`. */
  readonly long: boolean
  /** The time for all suites together. Undefined means a fixed number of seeds. */
  readonly minutes: number | undefined
  readonly jobs: number
  readonly keepGoing: boolean
}

export const USAGE = `npm run test:sim -- [options]
  --seeds N     how many seeds of each suite (what npm test runs of it)
  --from S      the first of them (1, and a random one with --minutes)
  --suite NAME  only this suite; may be given again
  --long        all suites, with as many seeds as npm run test:long runs of each
  --minutes M   all suites, for this time together, after the seeds of past faults
  --jobs J      worker processes (2), at most one for each core
  --keep-going  go on after a failure
  --seed S      run one seed again, here, and print the end of its trace`

export function parseArguments (args: readonly string[], suites: ReadonlyArray<Pick<Suite, 'name' | 'seeds'>>, cores: number): RunnerOptions {
  const { seeds, from, suite, long = false, minutes, jobs, seed, 'keep-going': keepGoing } = parse(args)
  const known = suites.map(({ name }) => name)
  const chosen = suite ?? (long || minutes !== undefined ? known : suites.filter(({ seeds }) => seeds > 0).map(({ name }) => name))
  const unknown = chosen.find(name => !known.includes(name))
  if (unknown !== undefined) throw new UsageError(`there is no suite '${unknown}': choose from ${known.join(', ')}`)
  if (seed !== undefined && (seeds !== undefined || from !== undefined)) throw new UsageError('--seed runs one seed: it goes with neither --seeds nor --from')
  if (minutes !== undefined && (seed !== undefined || seeds !== undefined || long)) throw new UsageError('--minutes decides the number of seeds: it goes with none of --seed, --seeds and --long')
  return {
    mode: seed !== undefined ? 'replay' : 'range',
    suites: known.filter(name => chosen.includes(name)),
    from: count(seed === undefined ? '--from' : '--seed', seed ?? from, minutes === undefined ? 1 : freshSeed(), 1),
    long,
    minutes: minutes === undefined ? undefined : minutesOf(minutes),
    seeds: seed !== undefined ? 1 : seeds === undefined ? undefined : count('--seeds', seeds, 1, 1),
    jobs: Math.min(count('--jobs', jobs, 2, 1), cores),
    keepGoing: keepGoing === true
  }
}

function parse (args: readonly string[]) {
  const text = { type: 'string' } as const
  try {
    return parseArgs({
      args: [...args],
      options: { seeds: text, from: text, suite: { type: 'string', multiple: true }, long: { type: 'boolean' }, minutes: text, jobs: text, seed: text, 'keep-going': { type: 'boolean' } }
    }).values
  } catch (error) {
    throw new UsageError((error as Error).message)
  }
}

function minutesOf (given: string): number {
  if (!/^\d+(\.\d+)?$/.test(given) || Number(given) === 0) throw new UsageError(`--minutes is '${given}': a number above 0 is needed, such as 8 or 0.5`)
  return Number(given)
}

export function count (option: string, given: string | undefined, otherwise: number, least: number): number {
  if (given === undefined) return otherwise
  const value = Number(given)
  if (!/^\d+$/.test(given) || value < least || value > LAST_SEED) throw new UsageError(`${option} is '${given}': a whole number from ${least} to ${LAST_SEED} is needed`)
  return value
}

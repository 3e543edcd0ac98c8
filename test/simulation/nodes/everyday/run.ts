import { draw, tell } from './draw.js'
import { EverydayWorld } from './everyday-world.js'
import { assertDrains } from '../drain.js'
import { Violation } from '../oracle.js'
import { digestOf, failedRun, tailOf } from '../../replay.js'
import type { Script } from './script.js'
import type { Story } from './story.js'
import type { RunOptions, RunResult } from '../world.js'

const TAIL = 80
/** Maximum number of runs to shrink a failure. */
const BUDGET = 12

/** Runs one story. Call it from a macrotask. The error contains the end of the trace. */
export function runStory (story: Story, seed: number, options: RunOptions = {}): RunResult {
  return run(story, seed, options, () => `"${story.name}", seed ${seed}. Its trace:\n${traceOf(story, seed, options)}`)
}

/** Runs the random story of this seed. Shrinks it if it fails. */
export function runEveryday (seed: number, options: RunOptions = {}): RunResult {
  const drawn = draw(seed)
  return runDrawn({ suite: 'everyday', drawn, tell, shrink: take => { if ('steps' in drawn) shrinkScript(drawn, take) } }, seed, options)
}

/** Returns whether a smaller candidate fails in the same way. */
export type Take<T> = (candidate: T) => boolean

/** The random story of a seed, as plain data. */
export interface Drawn<T> {
  readonly suite: string
  readonly drawn: T
  readonly tell: (drawn: T) => Story
  /** Offers smaller and smaller candidates. The last one that is taken is printed. */
  readonly shrink: (take: Take<T>) => void
}

/** Runs a random story. If it fails, the error has the trace of the smallest story that fails in the same way. */
export function runDrawn<T> ({ suite, drawn, tell, shrink }: Drawn<T>, seed: number, options: RunOptions): RunResult {
  return run(tell(drawn), seed, options, failure => {
    let smallest = drawn
    let runs = 0
    shrink(candidate => {
      if (runs++ >= BUDGET || failureOf(tell(candidate), seed, options) !== kindOf(failure)) return false
      smallest = candidate
      return true
    })
    return `seed ${seed}; to replay: npm run test:sim -- --suite ${suite} --seed ${seed}\n\nMade smaller: ${JSON.stringify(smallest)}. Its trace:\n${traceOf(tell(smallest), seed, options)}`
  })
}

/**
 * Runs one story of a list: the first one with seed 1, the second one with seed 2, and so on. Higher seeds start from the beginning again.
 */
export const runOneOf = (all: readonly Story[], seed: number): RunResult => runStory(all[(seed - 1) % all.length], seed)

/** Returns a hash of the complete trace of a run. */
export function everydayDigest (seed: number): number {
  return digestOf(trace => { new EverydayWorld(seed, tell(draw(seed)), { trace }).run() })
}

function run (story: Story, seed: number, options: RunOptions, explain: (error: unknown) => string): RunResult {
  assertDrains()
  const { stackTraceLimit } = Error
  try {
    // The simulation creates many errors, and their stack traces would take most of the time.
    Error.stackTraceLimit = 0
    return new EverydayWorld(seed, story, options).run()
  } catch (error) {
    throw failedRun(error, () => explain(error))
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}

/** Removes all parts that are not needed for the same failure. */
function shrinkScript (script: Script, stillFails: Take<Script>): void {
  let smallest = script
  const take = (candidate: Script): void => { if (stillFails(candidate)) smallest = candidate }
  for (const step of script.steps) take({ ...smallest, steps: smallest.steps.filter(other => other !== step) })
  if (script.opening.load > 0) take({ ...smallest, opening: { ...smallest.opening, load: 0 } })
  if (script.opening.order !== 'at once') take({ ...smallest, opening: { ...smallest.opening, order: 'at once' } })
  if (script.expect) take({ ...smallest, expect: false })
  for (const nodes of [1, 2, 3, 5]) if (nodes < smallest.nodes) take({ ...smallest, nodes })
}

function failureOf (story: Story, seed: number, options: RunOptions): string | undefined {
  try {
    new EverydayWorld(seed, story, options).run()
    return undefined
  } catch (error) {
    return kindOf(error)
  }
}

function traceOf (story: Story, seed: number, options: RunOptions): string {
  const lines: string[] = []
  try {
    new EverydayWorld(seed, story, { ...options, trace: line => { lines.push(line) } }).run()
    lines.push('(this run did not fail again: the simulation is not deterministic)')
  } catch {
    // This is the same failure, but now with its trace.
  }
  return tailOf(lines, TAIL)
}

const kindOf = (error: unknown): string => error instanceof Violation ? error.oracle : (error as Error).name

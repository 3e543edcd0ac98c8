import { Operator } from './operator.js'
import { OperatorWorld } from './operator-world.js'
import { drawOperatorPlan } from './plan.js'
import { operatePool } from './pool-operator.js'
import { explained } from '../explained.js'
import { Random } from '../../random.js'
import type { OperatorPlan } from './plan.js'
import type { RunOptions } from '../world.js'
import type { SeedResult } from '../../suites.js'

/** One of this many seeds has a pool. */
const POOL_EVERY = 8

/** Runs the acts of one seed, or those of `plan`. Call it from a macrotask. */
export function runOperator (seed: number, plan?: Partial<OperatorPlan>): SeedResult {
  return explained(`--suite operator --seed ${seed}`, options => operate(seed, options, plan))
}

export function operate (seed: number, options: RunOptions, plan?: Partial<OperatorPlan>): SeedResult {
  if (plan === undefined && seed % POOL_EVERY === 0) return operatePool(seed, options)
  return new Operator(new OperatorWorld(seed, { ...drawOperatorPlan(new Random(seed)), ...plan }, options)).run()
}

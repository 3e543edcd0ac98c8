import { drawDeployment } from './deployment.js'
import { storyOfDeployment } from './platform.js'
import { runDrawn } from '../everyday/run.js'
import type { Deployment } from './deployment.js'
import type { Take } from '../everyday/run.js'
import type { RunOptions, RunResult } from '../world.js'

/** Runs the deployment of this seed. Call it from a macrotask. Shrinks the deployment if it fails. */
export function runPlatform (seed: number, options: RunOptions = {}): RunResult {
  const drawn = drawDeployment(seed)
  return runDrawn({ suite: 'platform', drawn, tell: storyOfDeployment, shrink: take => { shrink(drawn, take) } }, seed, options)
}

function shrink (deployment: Deployment, stillFails: Take<Deployment>): void {
  let smallest = deployment
  const take = (candidate: Deployment): void => { if (stillFails(candidate)) smallest = candidate }
  for (const step of deployment.steps.toReversed()) take({ ...smallest, steps: smallest.steps.filter(other => other !== step) })
  if (deployment.faultMs !== undefined) take({ ...smallest, faultMs: undefined })
}

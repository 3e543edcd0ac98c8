import type { Steps, View } from '../commands/kv-types.js'

/** Minimum number of operations between two pauses. */
const STEP_OPS = 1_000
/** Maximum number of steps of a command. It is decoded again after each pause, so the work would otherwise grow with the square. */
const MAX_STEPS = 10

/** Returns whether a command of `count` operations pauses before the one at `index`. */
export function pausesBefore (index: number, count: number): boolean {
  return index >= STEP_OPS && index % Math.max(STEP_OPS, Math.ceil(count / MAX_STEPS)) === 0
}

/** Runs steps to their end, with pauses if the view can pause. See {@link View.inSteps}. */
export function runSteps<T> (view: View, steps: Steps<T>): T {
  if (view.inSteps !== undefined) return view.inSteps(steps)
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
  }
}

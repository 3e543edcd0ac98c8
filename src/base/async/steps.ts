import type { Share } from './scheduler.js'

/** Work that yields wherever it may pause. Its result must not depend on whether it does. */
export type Steps<T> = Generator<void, T, void>

/** Number of items, such as rows, that are cheap enough to be handled without a look at the clock. */
const FEW_ITEMS = 16

/** Returns whether a loop offers a pause before the item at `index`. A short loop offers none, so a small call never waits. */
export const mayPauseAt = (index: number): boolean => index > 0 && index % FEW_ITEMS === 0

/** Runs steps to their end, without a pause. */
export function finishSteps<T> (steps: Steps<T>): T {
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
  }
}

/** Runs steps until they end, or until the share's time is over. Returns the last step. */
export function advanceSteps<T> (steps: Steps<T>, share: Pick<Share, 'isOver'>): IteratorResult<void, T> {
  for (;;) {
    const step = steps.next()
    if (step.done === true || share.isOver) return step
  }
}

/** Runs steps to their end, and waits for a turn whenever the share's time is over. */
export async function runInTurns<T> (steps: Steps<T>, share: Share): Promise<T> {
  for (;;) {
    const step = advanceSteps(steps, share)
    if (step.done === true) return step.value
    await share.turn()
  }
}

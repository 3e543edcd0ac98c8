import type { Share } from './scheduler.js'

/** Work that yields wherever it may pause. Its result must not depend on whether it does. */
export type Steps<T> = Generator<void, T, void>

/** A result, or the steps that lead to it. Short work returns the result, because generators would slow it down by a third. */
export type Work<T> = T | Steps<T>

export function isSteps<T> (work: Work<T>): work is Steps<T> { return typeof (work as Partial<Steps<T>> | undefined)?.next === 'function' }

/** Runs `work` up to its first pause. If it has ended by then, calls `next` with its result at once, and otherwise after its last step. */
export function andThen<T, U> (work: Work<T>, next: (result: T) => Work<U>): Work<U> {
  if (!isSteps(work)) return next(work)
  const step = work.next()
  return step.done === true ? next(step.value) : afterPause(work, next)
}

function * afterPause<T, U> (rest: Steps<T>, next: (result: T) => Work<U>): Steps<U> {
  yield
  const work = next(yield * rest)
  return isSteps(work) ? yield * work : work
}

/** Number of items, such as rows, that are cheap enough to be handled without a look at the clock. */
export const FEW_ITEMS = 16

/** Returns whether a loop offers a pause before the item at `index`. A short loop offers none, so a small call never waits. */
export const mayPauseAt = (index: number): boolean => index > 0 && index % FEW_ITEMS === 0

/**
 * Maximum number of messages in a frame that begin without a pause between them. They are mostly the calls of one turn, such as a push
 * and an acknowledgement, and a pause would cost a second log entry.
 */
export const FEW_MESSAGES = 4

/** Runs steps to their end, without a pause. */
export function finishSteps<T> (work: Work<T>): T {
  if (!isSteps(work)) return work
  for (;;) {
    const step = work.next()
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

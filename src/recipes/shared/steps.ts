import { RaftMeshError, withMessage } from '../../errors.js'

/** The number of items that the finished steps of a call have changed. */
export interface Tally { count: number }

/**
 * Runs a call that takes several writes, and resolves with its tally. If it fails after it has changed something, the error keeps its
 * class, but says so and is no refusal any more. `what` names the call.
 */
export async function inSteps (what: string, run: (tally: Tally) => Promise<unknown>): Promise<number> {
  const tally = { count: 0 }
  try {
    await run(tally)
    return tally.count
  } catch (error) {
    if (tally.count === 0 || !(error instanceof RaftMeshError)) throw error
    const message = `${what} has stopped after ${tally.count} item${tally.count === 1 ? '' : 's'}. Its next step failed: ${error.message}`
    throw Object.assign(withMessage(error, message), { outcome: 'unknown' })
  }
}

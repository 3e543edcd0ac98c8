import { FreshRuns } from '../../base/async/fresh-runs.js'
import type { RecipeContext } from '../shared/context.js'

/** The index of each event that gets a checkpoint, by the number of the event. */
export type Checkpoints = ReadonlyMap<number, number>

interface Waiting {
  checkpoints: Map<number, number>
  store: (checkpoints: Checkpoints) => Promise<void>
  readonly runs: FreshRuns<void>
}

const waiting = new WeakMap<RecipeContext['kv'], Map<string, Waiting>>()

/**
 * Resolves when a checkpoint of a log is stored. The appends of one handle share one call of `store` at a time. Otherwise those of a burst
 * would all trim at once, and none would find the checkpoints of the others.
 */
export async function addCheckpoint (
  { kv, clock }: RecipeContext, log: string, [number, index]: readonly [number, number], store: Waiting['store']
): Promise<void> {
  const logs = waiting.getOrInsertComputed(kv, () => new Map())
  const own: Waiting = logs.getOrInsertComputed(log, () => ({
    checkpoints: new Map(),
    store,
    runs: new FreshRuns(clock, 0, async () => {
      const { checkpoints } = own
      own.checkpoints = new Map()
      try {
        await own.store(checkpoints)
      } finally {
        if (own.checkpoints.size === 0) logs.delete(log)
      }
    })
  }))
  own.checkpoints.set(number, index)
  own.store = store
  await own.runs.run()
}

import { FreshRuns } from '../../../base/async/fresh-runs.js'
import { LinkedSignal, unlessAborted } from '../../../base/async/signals.js'
import { UnavailableError } from '../../../errors.js'
import type { RecipeContext } from '../../../recipes/shared/context.js'

/** A mirror, as a barrier sees it. */
export interface CoveredMirror {
  /** Resolves once no read of the mirror can show an older state than that of a revision. */
  reach: (revision: number, signal: AbortSignal) => Promise<void>
}

/** The mirrors of a handle and of its sessions that have been loaded, and have not ended. */
export class OpenMirrors extends Set<CoveredMirror> {
  readonly #runs: FreshRuns<void>

  constructor (
    namespace: string, context: Pick<RecipeContext, 'clock' | 'requestMs' | 'signal'>,
    latestRevision: (signal: AbortSignal) => Promise<number>
  ) {
    super()
    const { clock, requestMs } = context
    this.#runs = new FreshRuns(clock, 0, async () => {
      using limit = new LinkedSignal([context.signal])
      limit.limit(clock, requestMs, () => new UnavailableError(`A mirror of ${namespace} has not caught up within ${requestMs} ms: ` +
        'try the barrier again, because many keys may have changed or expired. If its schema calls barrier(), remove that call'))
      const revision = await latestRevision(limit.signal)
      await Promise.all(this.values().map(async mirror => { await mirror.reach(revision, limit.signal) }))
    })
  }

  /** Resolves once all mirrors show everything that was committed before the call. */
  async catchUp (signal: AbortSignal | undefined): Promise<void> {
    if (this.size > 0) await unlessAborted(this.#runs.run(), signal)
  }
}

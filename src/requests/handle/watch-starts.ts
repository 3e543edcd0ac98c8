import { nextTurn } from '../../base/async/clock.js'
import { Gatherer } from '../../base/async/gatherer.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import type { Clock } from '../../base/async/clock.js'

/** Number of watches that begin in one turn of the event loop. Ten thousand would block a leader for an election timeout. */
const AT_ONCE = 128

/** Paces the watches of a handle that begin together, and gets their revision with one request. */
export class WatchStarts {
  readonly #revisions: Gatherer<undefined, undefined, number>
  readonly #turns = new TaskLimit(AT_ONCE)
  #beginning = 0

  constructor (private readonly clock: Clock, latestRevision: (signal: AbortSignal | undefined) => Promise<number>) {
    this.#revisions = new Gatherer({
      clock: { setImmediate: fire => Promise.resolve().then(fire) },
      maxCalls: Infinity,
      maxBytes: Infinity,
      sendBatch: async ({ length }, _options, signal) => new Array<number>(length).fill(await latestRevision(signal) + 1),
      givenUp: (_input, reason) => reason
    })
  }

  /** Resolves with the first revision of a watch when that may begin. Default of `first`: the revision after the latest one. */
  async begin (first: number | undefined, signal: AbortSignal | undefined): Promise<number> {
    const isCrowded = ++this.#beginning > AT_ONCE
    try {
      const revision = await (first ?? this.#revisions.call(undefined, { kind: 'revision', options: undefined, size: 0, signal }))
      if (isCrowded) await this.#turns.run(async () => { await nextTurn(this.clock) })
      return revision
    } finally {
      this.#beginning--
    }
  }
}

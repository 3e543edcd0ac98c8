import { nextTurn } from '../../base/async/clock.js'
import { unlessAborted } from '../../base/async/signals.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import type { Clock } from '../../base/async/clock.js'

/** Number of watches that begin in one turn of the event loop. Ten thousand would block a leader for an election timeout. */
const AT_ONCE = 128

/** Paces the watches of a handle that begin together, and gets their revision with one request. */
export class WatchStarts {
  readonly #turns = new TaskLimit(AT_ONCE)
  #beginning = 0
  /** The request that has not left yet. It has a signal only if all of its watches have that one. */
  #next: { readonly latest: Promise<number>, signal: AbortSignal | undefined } | undefined

  constructor (private readonly clock: Clock, private readonly latestRevision: (signal: AbortSignal | undefined) => Promise<number>) {}

  /** Resolves with the first revision of a watch when that may begin. Default of `first`: the revision after the latest one. */
  async begin (first: number | undefined, signal: AbortSignal | undefined): Promise<number> {
    const isCrowded = ++this.#beginning > AT_ONCE
    try {
      const revision = await (first ?? this.#latest(signal).then(latest => latest + 1))
      if (isCrowded) await this.#turns.run(async () => { await nextTurn(this.clock) })
      return revision
    } finally {
      this.#beginning--
    }
  }

  #latest (signal: AbortSignal | undefined): Promise<number> {
    signal?.throwIfAborted()
    const next = this.#next ??= { signal, latest: Promise.resolve().then(() => this.#request()) }
    if (next.signal !== signal) next.signal = undefined
    return unlessAborted(next.latest, signal)
  }

  #request (): Promise<number> {
    const signal = this.#next?.signal
    this.#next = undefined
    return this.latestRevision(signal)
  }
}

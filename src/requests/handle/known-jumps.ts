import { unlessAborted } from '../../base/async/signals.js'
import type { KeySpan } from '../../machine/types.js'
import type { JumpList } from '../../recipes/shared/positions.js'
import type { Lister } from './list-pages.js'
import type { AskOptions } from './handle-context.js'

/** Reads how far the group of a handle has got, and where its numbers have jumped. Remembers the answer, because the past is fixed. */
export class KnownJumps {
  #known: JumpList & { readonly clusterId: string | undefined } | undefined
  /** Thousands of watches may begin together, and one answer nearly always serves them all. */
  #asking: Promise<unknown> | undefined
  /** The request that a burst of writes shares. It resolves with undefined if it has failed, perhaps for its own signal or rights. */
  #askingLatest: Promise<JumpList | undefined> | undefined

  constructor (private readonly handle: Lister, private readonly clusterId: () => string | undefined) {}

  /**
   * Returns the jumps up to `revision` at least, or the latest ones if the group has not reached it. Needs a leader only if the member that
   * answers is behind that revision. The handle must have the right to read `span`.
   */
  async upTo (revision: number, span: KeySpan, options: AskOptions): Promise<JumpList> {
    if (revision === Infinity) return await this.#latest(span, options)
    if (this.#asking !== undefined && this.#reaching(revision) === undefined) await unlessAborted(this.#asking, options.signal)
    const known = this.#reaching(revision)
    if (known !== undefined) return known
    const asked = this.#ask('stale', span, options)
    this.#asking ??= Promise.allSettled([asked]).then(() => { this.#asking = undefined })
    const found = await asked
    return found.revision >= revision ? found : await this.#ask('linearizable', span, options)
  }

  async #latest (span: KeySpan, options: AskOptions): Promise<JumpList> {
    const shared = this.#askingLatest && await unlessAborted(this.#askingLatest, options.signal)
    if (shared !== undefined) return shared
    const asked = this.#ask('linearizable', span, options)
    this.#askingLatest ??= asked.catch(() => undefined).finally(() => { this.#askingLatest = undefined })
    return await asked
  }

  #reaching (revision: number): JumpList | undefined {
    const known = this.#known
    return known !== undefined && known.clusterId === this.clusterId() && known.revision >= revision ? known : undefined
  }

  async #ask (consistency: 'stale' | 'linearizable', span: KeySpan, options: AskOptions): Promise<JumpList> {
    const before = this.clusterId()
    const query = { type: 'rows', span, limit: 1, keysOnly: true, reverse: false, consistency, maxAge: 0, jumps: true } as const
    const { revision, jumps = [] } = await this.handle.ask(query, options)
    const clusterId = this.clusterId()
    if ((before ?? clusterId) === clusterId && this.#reaching(revision) === undefined) this.#known = { clusterId, revision, jumps }
    return { revision, jumps }
  }
}

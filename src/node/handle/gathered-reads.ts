import { Gatherer } from '../../base/async/gatherer.js'
import { asError } from '../../errors.js'
import { withRefused } from '../protocol/refused-items.js'
import type { AskOptions } from './handle.js'
import type { Clock } from '../../base/async/clock.js'
import type { Answer, Query, RequiredFreshness } from '../protocol/queries.js'

type Shared = RequiredFreshness & Pick<AskOptions, 'timeoutMs' | 'peer'>

/** Sends a query of one key, or of many. */
export interface SendRead {
  (query: Query<'row'>, options: AskOptions): Promise<Answer<'row'>>
  (query: Query<'rowsOf'>, options: AskOptions): Promise<Answer<'rowsOf'>>
}

/**
 * Maximum number of keys in one request. With hundreds in one, the caller and the member would wait for each other: one works only while
 * the other is idle.
 */
const MAX_KEYS = 64
/** Maximum bytes of the keys in one request. */
const MAX_KEY_BYTES = 1 << 20

/** Sends the reads of single keys of a turn together, which needs one read index. Reads with different options do not share a request. */
export class GatheredReads {
  readonly #gatherer: Gatherer<Uint8Array, Shared, Answer<'row'>>

  constructor (clock: Pick<Clock, 'setImmediate'>, private readonly send: SendRead) {
    this.#gatherer = new Gatherer({
      clock,
      maxCalls: MAX_KEYS,
      maxBytes: MAX_KEY_BYTES,
      send: (keys, shared, signal) => this.#send(keys, shared, signal),
      givenUp: (_key, reason) => reason
    })
  }

  ask ({ key, consistency, maxAge }: Query<'row'>, { signal, timeoutMs, peer }: AskOptions = {}): Promise<Answer<'row'>> {
    const isPlain = timeoutMs === undefined && peer === undefined && consistency !== 'bounded'
    const kind = isPlain ? consistency : `${consistency} ${maxAge} ${timeoutMs} ${String(peer)}`
    return this.#gatherer.call(key, { kind, options: { consistency, maxAge, timeoutMs, peer }, size: key.byteLength, signal })
  }

  async #send (
    keys: readonly Uint8Array[], { consistency, maxAge, timeoutMs, peer }: Shared, signal: AbortSignal | undefined
  ): Promise<ReadonlyArray<Answer<'row'> | Error>> {
    const options = { signal, timeoutMs, peer }
    if (keys.length === 1) return [await this.send({ type: 'row', key: keys[0], consistency, maxAge }, options)]
    const found: Array<Answer<'row'> | Error> = []
    // Large values take several responses.
    while (found.length < keys.length) {
      try {
        const query = { type: 'rowsOf', keys: keys.slice(found.length), consistency, maxAge } as const
        const { rows, refused, revision, age } = await this.send(query, options)
        found.push(...withRefused(rows.map((row): Answer<'row'> => ({ row, revision, age })), refused))
      } catch (error) {
        // The keys that were read before still have their rows.
        if (found.length === 0) throw error
        return [...found, ...keys.slice(found.length).map(() => asError(error))]
      }
    }
    return found
  }
}

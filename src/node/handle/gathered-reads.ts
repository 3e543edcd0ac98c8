import { Gatherer } from '../../base/async/gatherer.js'
import { asError } from '../../errors.js'
import { withRefused } from '../protocol/refused-items.js'
import { ONE_UNIT } from '../protocol/write-load.js'
import { Backlog } from './backlog.js'
import { SingleRequests } from './single-requests.js'
import type { BacklogContext } from './backlog.js'
import type { AskOptions } from './handle.js'
import type { WindowLimits } from '../../base/load/work-window.js'
import type { Answer, Query, QueryType, RequiredFreshness } from '../protocol/queries.js'

type Shared = RequiredFreshness & Pick<AskOptions, 'timeoutMs' | 'peer'>

export type SendRead = <K extends QueryType>(query: Query<K>, options?: AskOptions) => Promise<Answer<K>>

/**
 * Maximum number of keys in one request. With hundreds in one, the caller and the member would wait for each other: one works only while
 * the other is idle.
 */
const MAX_KEYS = 64
/** Maximum bytes of the keys in one request. */
const MAX_KEY_BYTES = 1 << 20
/** Unanswered reads of keys. */
const KEYS_WINDOW: WindowLimits = { least: 256, first: 2_048, most: 16_384, delayMs: 100 }
/** Unanswered queries of one other type. The first window has as many as a member reads pages for one peer at a time. */
const QUERIES_WINDOW: WindowLimits = { least: 36, first: 144, most: 4_608, delayMs: 100 }

const atPeer = (kind: string, peer: AskOptions['peer']): string => peer === undefined ? kind : `${kind} ${String(peer)}`

/**
 * Sends the reads of single keys of a turn together, which needs one read index. Reads with different options do not share a request.
 *
 * Queries wait in one backlog for each type, consistency and chosen peer, so that none waits for a leader or a peer that it does not
 * need. Renewals and long polls never wait.
 */
export class GatheredReads {
  readonly #keys: Partial<Record<string, Gatherer<Uint8Array, Shared, Answer<'row'>>>> = {}
  readonly #queries: Partial<Record<string, SingleRequests>> = {}

  constructor (private readonly context: BacklogContext, private readonly send: SendRead) {}

  ask<K extends QueryType> (query: Query<K>, options: AskOptions = {}): Promise<Answer<K>> {
    this.context.engine?.noteCall()
    if (query.type === 'row') return this.#askRow(query as Query<'row'>, options) as Promise<Answer<K>>
    if (query.type === 'keepAlive' || ('waitMs' in query && query.waitMs > 0)) return this.send(query, options)
    const kind = atPeer('consistency' in query ? `${query.type} ${query.consistency}` : query.type, options.peer)
    return (this.#queries[kind] ??= new SingleRequests(this.context, QUERIES_WINDOW)).run(limits => this.send(query, limits), options)
  }

  #askRow ({ key, consistency, maxAge }: Query<'row'>, { signal, timeoutMs, peer }: AskOptions): Promise<Answer<'row'>> {
    const gatherer = this.#keys[atPeer(consistency, peer)] ??= new Gatherer({
      dispatcher: new Backlog<Uint8Array, Shared>(this.context, { window: KEYS_WINDOW, loadOf: () => ONE_UNIT }),
      clock: this.context.clock,
      maxCalls: MAX_KEYS,
      maxBytes: MAX_KEY_BYTES,
      send: (keys, shared, signal) => this.#send(keys, shared, signal),
      givenUp: (_key, reason) => reason
    })
    const isPlain = timeoutMs === undefined && peer === undefined && consistency !== 'bounded'
    const kind = isPlain ? '' : `${maxAge} ${timeoutMs} ${String(peer)}`
    return gatherer.call(key, { kind, options: { consistency, maxAge, timeoutMs, peer }, size: key.byteLength, signal })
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

import { withRefused } from '../protocol/refused-items.js'
import { Backlog } from './backlog.js'
import type { BacklogContext } from './backlog.js'
import type { WindowLimits } from '../../scheduling/work-window.js'
import type { Answer, Query, QueryType, RequiredFreshness } from '../protocol/queries.js'
import type { AskOptions } from './handle-context.js'

type Shared = RequiredFreshness & Pick<Query<'row'>, 'ttls'> & Pick<AskOptions, 'timeoutMs' | 'peer' | 'signal'>

export type SendRead = <K extends QueryType>(query: Query<K>, options?: AskOptions) => Promise<Answer<K>>
/** Resolves with the index of the barrier. */
export type SendBarrier = (options: AskOptions) => Promise<number>

/**
 * Maximum number of keys in one request. With hundreds in one, the caller and the member would wait for each other: one works only while
 * the other is idle.
 */
const MAX_KEYS = 64
/** Maximum bytes of the keys in one request. */
const MAX_KEY_BYTES = 1 << 20
/** Unanswered reads of keys, or barriers. */
const KEYS_WINDOW: WindowLimits = { least: 256, first: 2_048, most: 16_384, delayMs: 100 }
/** Unanswered queries of one other type. The first window has as many as a member reads pages for one peer at a time. */
const QUERIES_WINDOW: WindowLimits = { least: 36, first: 144, most: 4_608, delayMs: 100 }

const atPeer = (kind: string, peer: AskOptions['peer']): string => peer === undefined ? kind : `${kind} ${String(peer)}`

/**
 * Sends the reads of single keys of a turn together, which needs one read index, and so its barriers. Calls with different options do not
 * share a request.
 *
 * Queries wait in one backlog for each type, consistency and chosen peer, so that none waits for a leader or a peer that it does not
 * need. Renewals and long polls never wait.
 */
export class GatheredReads {
  readonly #keys: Partial<Record<string, Backlog<Uint8Array, Shared, Answer<'row'>>>> = {}
  readonly #barriers: Partial<Record<string, Backlog<undefined, AskOptions, number>>> = {}
  readonly #queries: Partial<Record<string, Backlog<Query, AskOptions, Answer<QueryType>>>> = {}

  constructor (private readonly context: BacklogContext, private readonly sendQuery: SendRead, private readonly sendBarrier: SendBarrier) {}

  ask<K extends QueryType> (query: Query<K>, options: AskOptions = {}): Promise<Answer<K>> {
    this.context.engine?.noteCall()
    if (query.type === 'row') return this.#askRow(query as Query<'row'>, options) as Promise<Answer<K>>
    if (query.type === 'keepAlive' || ('waitMs' in query && query.waitMs > 0)) return this.sendQuery(query, options)
    const kind = atPeer('consistency' in query ? `${query.type} ${query.consistency}` : query.type, options.peer)
    const backlog = this.#queries[kind] ??= new Backlog(this.context, {
      window: QUERIES_WINDOW,
      maxCalls: 1,
      send: async ([one], limits) => [await this.sendQuery<QueryType>(one, limits)]
    })
    return backlog.call(query as Query, { options, signal: options.signal }) as Promise<Answer<K>>
  }

  barrier ({ signal, timeoutMs, peer }: AskOptions = {}): Promise<number> {
    const backlog = this.#barriers[atPeer('', peer)] ??= new Backlog(this.context, {
      window: KEYS_WINDOW,
      maxCalls: Infinity,
      send: async ({ length }, options) => new Array<number>(length).fill(await this.sendBarrier(options))
    })
    return backlog.call(undefined, { kind: String(timeoutMs), options: { timeoutMs, peer }, signal })
  }

  #askRow ({ key, consistency, maxAge, ttls }: Query<'row'>, { signal, timeoutMs, peer }: AskOptions): Promise<Answer<'row'>> {
    const backlog = this.#keys[atPeer(consistency, peer)] ??= this.#makeKeys()
    const isPlain = timeoutMs === undefined && peer === undefined && consistency !== 'bounded' && ttls === undefined
    const kind = isPlain ? '' : `${maxAge} ${timeoutMs} ${String(peer)} ${ttls}`
    return backlog.call(key, { kind, options: { consistency, maxAge, ttls, timeoutMs, peer }, size: key.byteLength, signal })
  }

  #makeKeys (): Backlog<Uint8Array, Shared, Answer<'row'>> {
    return new Backlog(this.context, {
      window: KEYS_WINDOW,
      maxCalls: MAX_KEYS,
      mayGrowTo: bytes => bytes <= MAX_KEY_BYTES,
      send: async (keys, { consistency, maxAge, ttls, timeoutMs, peer, signal }, settle) => {
        const options = { signal, timeoutMs, peer }
        if (keys.length === 1) return [await this.sendQuery({ type: 'row', key: keys[0], consistency, maxAge, ttls }, options)]
        // Large values take several responses. Each goes to its callers at once, who may then drop it.
        for (let left = keys; left.length > 0;) {
          left = left.slice(await this.#readPage({ type: 'rowsOf', keys: left, consistency, maxAge, ttls }, options, settle))
        }
        return []
      }
    })
  }

  /** Resolves with the number of keys that the response has covered. */
  async #readPage (query: Query<'rowsOf'>, options: AskOptions, settle: (page: Array<Answer<'row'> | Error>) => void): Promise<number> {
    const { rows, refused, revision, age } = await this.sendQuery(query, options)
    const page = withRefused(rows.map((row): Answer<'row'> => ({ row, revision, age })), refused)
    settle(page)
    return page.length
  }
}

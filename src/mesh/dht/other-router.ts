import { raceSignal } from 'race-signal'
import { limited } from '../../base/async/signals.js'
import { asError, ClosedError } from '../../errors.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { ContentRouter } from '../libp2p/content-routers.js'
import type { PeerId } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'

/** Maximum number of queries at the same time. */
const AT_ONCE = 4
/** Timeout of one query, in ms. */
const QUERY_LIMIT_MS = 20_000
/** Time after which failed announcements are repeated, in ms. */
const RETRY_MS = 60_000

type Query = (signal: AbortSignal) => Promise<void>

/**
 * A content router of the program, such as a second DHT. raftmesh announces and searches through it in the background, so a router that
 * hangs or fails delays nothing. The queue has at most one announcement and one search for each key.
 */
export class OtherRouter {
  readonly #queue = new Map<string, Query>()
  /** The keys that are announced and not withdrawn, and those of them whose last announcement has failed. */
  readonly #provided = new Set<string>()
  readonly #failed = new Map<string, CID>()
  readonly #stopping = new AbortController()
  #running = 0
  #retry: Timer | undefined

  constructor (private readonly router: ContentRouter, private readonly clock: Clock, private readonly log: Log) {}

  stop (): void {
    this.#stopping.abort(new ClosedError('The node is stopping'))
    this.#retry?.cancel()
  }

  announce (cid: CID): void {
    const key = cid.toString()
    this.#provided.add(key)
    this.#failed.delete(key)
    this.#add(`announce ${key}`, async signal => {
      try {
        await raceSignal(this.router.provide(cid, { signal }), signal)
      } catch (error) {
        this.#retryLater(cid)
        throw error
      }
    })
  }

  search (cid: CID, onFound: (peer: PeerId) => void): void {
    this.#add(`search ${cid.toString()}`, async signal => {
      for await (const { id } of this.router.findProviders(cid, { signal })) if (!signal.aborted) onFound(id)
    })
  }

  withdraw (cid: CID): void {
    const key = cid.toString()
    this.#provided.delete(key)
    this.#failed.delete(key)
    for (const kind of ['announce', 'search']) this.#queue.delete(`${kind} ${key}`)
    this.router.cancelReprovide(cid).catch(this.#onError)
  }

  #retryLater (cid: CID): void {
    if (!this.#provided.has(cid.toString()) || this.#stopping.signal.aborted) return
    this.#failed.set(cid.toString(), cid)
    this.#retry ??= this.clock.setTimer(RETRY_MS, () => {
      this.#retry = undefined
      for (const failed of [...this.#failed.values()]) this.announce(failed)
    })
  }

  #add (name: string, query: Query): void {
    this.#queue.set(name, query)
    this.#pump()
  }

  #pump (): void {
    for (const [name, query] of this.#queue) {
      if (this.#running >= AT_ONCE || this.#stopping.signal.aborted) return
      this.#queue.delete(name)
      this.#running++
      // A router may ignore the signal.
      void limited(this.clock, QUERY_LIMIT_MS, this.#stopping.signal, async signal => { await raceSignal(query(signal), signal) })
        .catch(this.#onError)
        .finally(() => {
          this.#running--
          this.#pump()
        })
    }
  }

  readonly #onError = (error: unknown): void => {
    if (!this.#stopping.signal.aborted) this.log('a content router of the program has failed: %s', asError(error).message)
  }
}

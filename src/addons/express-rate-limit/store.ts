import { toString } from 'uint8arrays/to-string'
import { checkNumber, checkOptions } from '../../base/arguments.js'
import { printAs } from '../../base/print-as.js'
import { MAX_KEY_TTL } from '../../base/size-limits.js'
import { InvalidArgumentError } from '../../errors.js'
import { deletePrefix } from '../../recipes/shared/bulk-writer.js'
import { checkHandle } from '../../recipes/shared/check-handle.js'
import { checkName } from '../../recipes/shared/names.js'
import type { KeyValue } from '../../recipes/key-value.js'

export interface RaftmeshRateLimitStoreOptions {
  /**
   * Beginning of all keys of the store. Stores with the same prefix share their counts. Default `rate-limit/`, which only one store of a
   * handle may use.
   */
  readonly prefix?: string | undefined
}

/** The hits of one caller in its current window, and the end of that window. */
export interface RateLimitHits { totalHits: number, resetTime: Date }

/** The handles that have a store with the default prefix. */
const withDefaultPrefix = new WeakSet<KeyValue>()

/**
 * A store for express-rate-limit on a member or a client. A caller's window begins with its first hit. Each hit is one write, and a failed
 * write fails the request. The store never closes the handle.
 */
export class RaftmeshRateLimitStore {
  static { printAs(this, 'RaftmeshRateLimitStore', ['prefix']) }

  /** Tells express-rate-limit that other instances see the same counts. */
  readonly localKeys = false
  readonly prefix: string
  readonly #handle: KeyValue
  #windowMs: unknown
  /** The highest revision of an increment. Undefined unless the limiter itself takes hits back. */
  #revision: number | undefined

  constructor (handle: KeyValue, options: RaftmeshRateLimitStoreOptions = {}) {
    checkOptions(options, ['prefix'], 'the options of RaftmeshRateLimitStore')
    this.#handle = checkHandle(handle, 'RaftmeshRateLimitStore')
    this.prefix = checkName(options.prefix ?? 'rate-limit/', 'prefix')
    if (options.prefix !== undefined) return
    if (withDefaultPrefix.has(handle)) {
      throw new InvalidArgumentError(`${handle.namespace} already has a RaftmeshRateLimitStore without a prefix, and both limiters would ` +
        "count each other's requests: give this one a prefix, such as { prefix: 'login-limit/' }")
    }
    withDefaultPrefix.add(handle)
  }

  /** express-rate-limit calls this with its options. */
  init (options: { readonly windowMs: number, readonly skipFailedRequests?: boolean, readonly skipSuccessfulRequests?: boolean }): void {
    this.#windowMs = options.windowMs
    if (options.skipFailedRequests === true || options.skipSuccessfulRequests === true) this.#revision ??= 0
  }

  async increment (key: string): Promise<RateLimitHits> {
    const askedAt = Date.now()
    const { value, ttl, revision } = await this.#handle.increment(this.prefix + key, 1, { ttl: this.#window })
    if (this.#revision !== undefined) this.#revision = Math.max(this.#revision, revision)
    return this.#hits(value, askedAt, ttl)
  }

  /** Takes a hit back, if the caller has any. */
  async decrement (key: string): Promise<void> {
    const own = this.prefix + key
    // The limiter calls this only within the window of the hit. The write may arrive in the next one, whose key is younger than every hit.
    const ofWindow = this.#revision === undefined ? {} : { createRevision: { below: this.#revision + 1 } }
    await this.#handle.txn({ compare: [{ key: own, counter: { above: 0 }, ...ofWindow }], then: [{ type: 'increment', key: own, by: -1 }] })
  }

  /** Returns undefined if the caller has no window. */
  async get (key: string): Promise<RateLimitHits | undefined> {
    const askedAt = Date.now()
    const { row } = await this.#handle.read(this.prefix + key, { ttls: true })
    return row && this.#hits(Number(toString(row.value)), askedAt, row.ttl)
  }

  async resetKey (key: string): Promise<void> { await this.#handle.delete(this.prefix + key) }

  /** Deletes all keys with the prefix. Many keys take several writes. */
  async resetAll (): Promise<void> { await deletePrefix(this.#handle, this.prefix) }

  /** Checked at each use, because express-rate-limit only logs an error of `init`. */
  get #window (): number {
    if (this.#windowMs === undefined) throw new InvalidArgumentError('No limiter uses this store yet: pass it to rateLimit() first')
    return checkNumber(this.#windowMs, 0, 'windowMs', { min: 1, max: MAX_KEY_TTL })
  }

  /** Counts from the request, so that a late response cannot move the end into the next window. A group with 0.8.0 reports no `ttl`. */
  #hits (totalHits: number, askedAt: number, ttl = this.#window): RateLimitHits { return { totalHits, resetTime: new Date(askedAt + ttl) } }
}

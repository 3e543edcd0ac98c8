import { setMaxListeners } from 'node:events'
import { SessionExpiredError } from '../../errors.js'
import { checkOptions } from '../../base/arguments.js'
import { retry } from '../../base/async/backoff.js'
import { isTransient } from '../../base/failures.js'
import { MAX_LEASE_TTL } from '../../kv/commands/kv-types.js'
import { BULK } from '../../recipes/shared/bulk-writer.js'
import { KvHandle } from './handle.js'
import { SessionWrites } from './session-writes.js'
import { printAs } from '../../base/print-as.js'
import type { Proposed } from '../protocol/proposed.js'
import type { BulkOptions } from '../../recipes/shared/bulk-writer.js'
import type { GrantedLease } from '../../recipes/shared/granting-group.js'
import type { Answer, Query, QueryType } from '../protocol/queries.js'
import type { SessionWritesInit } from './session-writes.js'
import type { WriteOptions } from '../../recipes/key-value.js'
import type { Session as SessionApi, SessionOptions } from '../../recipes/session.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { AskOptions, HandleContext } from './handle-context.js'

/** How long a session for bulk writes retries one write: this many ms, or this many request timeouts if that is longer. */
const BULK_TIMEOUT = { ms: 120_000, requests: 4 }
const BULK_RETRY = { minMs: 100, maxMs: 1_000 }

export interface SessionInit {
  readonly handle: KvHandle
  readonly context: HandleContext
  readonly pollMs: number
  readonly requestMs: number
  readonly attemptMs: number
  readonly propose: SessionWritesInit['propose']
}

/** Opens a session. If the response of the grant is lost, that lease expires by itself. */
export async function openSession (init: SessionInit, options: SessionOptions & BulkOptions = {}): Promise<SessionApi> {
  checkOptions(options, ['ttl', 'signal'], 'the options of session')
  if (options[BULK] === true) return await openBulkSession(init, options.signal)
  return new Session(init, await init.handle.lease(options))
}

async function openBulkSession (init: SessionInit, signal: AbortSignal | undefined): Promise<SessionApi> {
  const { clock, random } = init.context
  const requestMs = Math.max(BULK_TIMEOUT.ms, BULK_TIMEOUT.requests * init.requestMs)
  // The lease must outlast the retries of a write, even if no keep-alive succeeds in that time.
  const ttl = Math.min(Math.ceil(2 * requestMs), MAX_LEASE_TTL)
  const lease = await retry(async () => await init.handle.lease({ ttl, signal }), {
    clock, random, signal, backoff: BULK_RETRY, deadline: { at: clock.now() + requestMs, error: ({ last }) => last },
    check: error => { if (!isTransient(error)) throw error }
  })
  // The first try gets the time of a plain write, so that a large one on a slow link is sent only once.
  return new Session({ ...init, context: { ...init.context, requestMs }, requestMs, attemptMs: init.requestMs }, lease)
}

/** A handle whose writes happen exactly once; see {@link SessionWrites}. It reads through the handle that opened it. */
class Session extends KvHandle implements SessionApi {
  static { printAs(this, 'Session', ['namespace'], ['id']) }

  readonly namespace: string
  readonly id: number
  protected readonly context: HandleContext
  protected readonly pollMs: number
  readonly #over = new AbortController()
  readonly #writes: SessionWrites

  constructor (private readonly init: SessionInit, private readonly held: GrantedLease) {
    super()
    this.namespace = init.handle.namespace
    this.id = held.id
    this.pollMs = init.pollMs
    this.context = { ...init.context, signal: this.#over.signal }
    setMaxListeners(0, this.#over.signal)
    this.#writes = new SessionWrites({
      ...init,
      ...init.context,
      namespace: this.namespace,
      lease: held.id,
      clusterId: held.clusterId,
      secret: newSecret(init.context.newId),
      onOver: error => { this.#onOver(error) }
    })
    const { signal } = held
    const onLost = (): void => {
      const why = (signal.reason as Error).message
      const message = `The session ${this.id} of ${this.namespace} is over, or may be: ${why}`
      this.#end(new SessionExpiredError(message, 'refused', { cause: signal.reason }))
    }
    if (signal.aborted) onLost()
    else signal.addEventListener('abort', onLost, { once: true })
  }

  /** Has the lease check the clock first; see `HeldLease.signal`. */
  get signal (): AbortSignal {
    void this.held.signal
    return this.#over.signal
  }

  protected override get base (): KvHandle { return this.init.handle }

  async propose (what: string, command: Uint8Array, options?: WriteOptions): Promise<Proposed> {
    // Only new writes are refused. One that was sent before the end goes on, because the group may still have its result.
    this.signal.throwIfAborted()
    return await this.#writes.propose(what, command, options)
  }

  async ask<K extends QueryType> (query: Query<K>, options?: AskOptions): Promise<Answer<K>> {
    return await this.init.handle.ask(query, options)
  }

  async barrier (options?: AbortOptions): Promise<number> { return await this.init.handle.barrier(options) }
  async latestRevision (options?: AbortOptions): Promise<number> { return await this.init.handle.latestRevision(options) }

  async close (options?: AbortOptions): Promise<void> {
    this.#end(new SessionExpiredError(`The session ${this.id} of ${this.namespace} was closed by its holder: open another`))
    await this.held.revoke(options)
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    this.#end(new SessionExpiredError(`The session ${this.id} of ${this.namespace} was closed by its holder: open another`))
    await this.held[Symbol.asyncDispose]()
  }

  /**
   * Ends the session, and revokes its lease. That may still exist, if another client was the first to write in the session's name. It would
   * be kept alive with its keys for as long as the handle is open.
   */
  #onOver (error: SessionExpiredError): void {
    this.#end(error)
    void this.held[Symbol.asyncDispose]()
  }

  #end (error: SessionExpiredError): void { this.#over.abort(error) }
}

/** Returns 16 random bytes. */
const newSecret = (newId: () => string): Uint8Array => Uint8Array.from(Buffer.from(newId() + newId(), 'hex'))

import { BusyError, InvalidArgumentError, NamespaceDeletedError, NotAuthorizedError, UnknownNamespaceError } from '../../errors.js'
import type { Clock } from '../../base/async/clock.js'
import type { Client } from '../../api/api.js'
import type { Pooled } from './served-pools.js'
import type { SharedClient } from './shared-clients.js'

/** `share` begins another use, which may last longer than this one. */
export interface TokenUse extends SharedClient { readonly share: () => SharedClient }

interface TokenClient {
  readonly client: Promise<Client>
  /** The newest check of the token. It rejects if the token has no role. */
  check: Promise<void>
  /** When that check succeeded. Infinity while it runs. */
  checkedAt: number
  users: number
}

/** Maximum number of unknown tokens that are checked at the same time. Bounded, because anybody can send something like a token. */
const MAX_NEW = 256
/** The same for one namespace. Checks of a tenant without a leader take long, and must leave room for the other tenants. */
const MAX_NEW_OF_ONE = 64
/** How long a check is used, in ms. It only decides between 401 and 403: the members judge every request themselves. */
const CHECKED_MS = 1_000
/** Clients that nobody has used for this long are closed, in ms. */
const UNUSED_MS = 30_000

/**
 * Serves access tokens for namespaces of a pool that this node does not host. Each token has a client that shows it to the members with
 * every request. So the members judge it by their policy, and the rights of this node play no part.
 */
export class PoolTokens {
  /** By pool, name and token. */
  readonly #entries = new Map<string, TokenClient>()
  /** The namespace of each token that gets its first check. */
  readonly #new = new Map<TokenClient, string>()
  #isClosed = false

  constructor (private readonly clock: Clock) {}

  /** Returns the client of a token. The caller must release it. Undefined if there is no such namespace, or the token has no role in it. */
  async take (token: string, pooled: Pooled): Promise<TokenUse | undefined> {
    const key = JSON.stringify([pooled.pool.name, pooled.name, token])
    const entry = this.#entries.get(key) ?? this.#add(key, token, pooled)
    if (this.clock.now() - entry.checkedAt >= CHECKED_MS) entry.check = this.#check(entry)
    entry.users++
    const release = (): void => {
      entry.users--
      if (this.#isClosed || this.#entries.get(key) !== entry) this.#retire(key, entry)
    }
    try {
      await entry.check
      const client = await entry.client
      const share = (): SharedClient => {
        entry.users++
        return { client, release }
      }
      return { client, release, share }
    } catch (error) {
      this.#retire(key, entry)
      release()
      if (isRefusal(error)) return undefined
      throw error
    }
  }

  /** Closes the clients that have not been used for a while. */
  sweep (): void {
    for (const [key, entry] of this.#entries) {
      if (entry.users === 0 && this.clock.now() - entry.checkedAt >= UNUSED_MS) this.#retire(key, entry)
    }
  }

  /** Closes each client when its requests have ended. */
  close (): void {
    this.#isClosed = true
    for (const [key, entry] of this.#entries) this.#retire(key, entry)
  }

  #add (key: string, accessToken: string, { pool, name }: Pooled): TokenClient {
    const namespace = JSON.stringify([pool.name, name])
    if (this.#new.size >= MAX_NEW || [...this.#new.values()].filter(other => other === namespace).length >= MAX_NEW_OF_ONE) {
      throw new BusyError('This gateway checks too many new access tokens already: try again in a moment')
    }
    const entry: TokenClient = { client: pool.client(name, { accessToken }), check: Promise.resolve(), checkedAt: Infinity, users: 0 }
    this.#new.set(entry, namespace)
    entry.check = this.#check(entry).finally(() => { this.#new.delete(entry) })
    this.#entries.set(key, entry)
    return entry
  }

  async #check (entry: TokenClient): Promise<void> {
    entry.checkedAt = Infinity
    await (await entry.client).stats()
    entry.checkedAt = this.clock.now()
  }

  #retire (key: string, entry: TokenClient): void {
    if (this.#entries.get(key) === entry) this.#entries.delete(key)
    if (entry.users === 0) void entry.client.then(async client => { await client.close() }, () => { /* there is none to close */ })
  }
}

/** These get the same answer, because a token must not learn which namespaces exist. */
function isRefusal (error: unknown): boolean {
  return [NotAuthorizedError, UnknownNamespaceError, NamespaceDeletedError, InvalidArgumentError].some(type => error instanceof type)
}

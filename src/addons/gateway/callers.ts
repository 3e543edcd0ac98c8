import { hash, randomBytes } from 'node:crypto'
import { UnavailableError } from '../../errors.js'
import { HttpError, stillStarting } from './http-errors.js'
import { isLoopbackHost } from './connection.js'
import { matcherOf, parseBearer } from './secret.js'
import { isToken } from '../../access/policy.js'
import { expiryOf, principalOf, publicPartOf } from '../../access/tokens.js'
import { dropOldest } from '../../base/drop-oldest.js'
import type { Connection } from './connection.js'
import type { ResolvedGatewayOptions } from './options.js'
import type { Clock } from '../../base/async/clock.js'
import type { RequestHead } from './exchange.js'

/** Who sent a request. */
export interface Caller {
  /** The peer id of this node for its operator, or the name of an access token. The group judges requests by the rights of this name. */
  readonly principal: string
  /** Whether the caller may do everything that this node may. */
  readonly isOperator: boolean
  /** Returns false once the caller's session has ended, or its token has expired or was revoked. */
  readonly isValid: () => boolean
  /** For a token: the namespace against whose limits its request counts, and whether the gateway serves others too. */
  readonly tenant?: { readonly namespace: string, readonly hasNeighbours: boolean }
}

export interface CallersInit {
  readonly options: Pick<ResolvedGatewayOptions, 'secret' | 'limits'>
  /** Peer id of this node. */
  readonly self: string
  readonly clock: Clock
  /** Returns whether a namespace of this node gives the token any role. */
  readonly isGranted: (principal: string) => boolean
  /** Returns whether the node has yet to join a namespace, which may grant a token that is unknown now. */
  readonly isStarting: () => boolean
  /** Returns whether the node learns of no new tokens, because its disk takes no log entries. */
  readonly isBehind: () => boolean
}

interface Session { readonly caller: Caller, readonly endsAt: number }

const SESSION_MS = 12 * 60 * 60_000
const MAX_SESSIONS = 1_000
const MINUTE = 60_000
/** Maximum number of addresses whose failed logins are counted. Bounded, because an attacker can have any number of IPv6 addresses. */
const MAX_ADDRESSES = 10_000

/** Finds out who sent a request, and keeps the sessions of browsers. */
export class Callers {
  readonly #operator: Caller
  readonly #isSecret: ((credential: string) => boolean) | undefined
  /** Set if the secret itself has the form of a token. A credential with the same label and end is then a guess at the secret. */
  readonly #secretPublicPart: string | undefined
  readonly #sessions = new Map<string, Session>()
  /** Failed logins by address, in the present minute. */
  readonly #failures = new Map<string, number>()
  #minute = 0
  /** Cookies of all ports of a host are shared, so each node has a name of its own. */
  readonly #cookie: string

  constructor (private readonly init: CallersInit) {
    const { options: { secret }, self } = init
    this.#operator = { principal: self, isOperator: true, isValid: () => true }
    this.#isSecret = typeof secret === 'string' ? matcherOf(secret) : undefined
    this.#secretPublicPart = typeof secret === 'string' ? publicPartOf(secret) : undefined
    this.#cookie = `raftmesh-${self.slice(-12)}`
  }

  /** Whether a login is needed at all. With `secret: false`, requests from this machine need none. */
  get needsLogin (): boolean { return this.init.options.secret !== false }

  /**
   * Returns who sent a request.
   *
   * @throws HttpError if the caller is unknown, or if the request may come from a page of another website
   */
  identify (request: RequestHead, connection: Connection): Caller {
    if (!connection.isPrivate) {
      throw new HttpError(403, 'InsecureError', 'This request came over the network without TLS: use HTTPS, or name the proxy')
    }
    const credential = bearerOf(request)
    if (credential !== undefined) return this.#check(credential, connection)
    // From here on, a browser adds the credentials by itself, whichever page makes it send the request.
    const session = this.#sessionOf(request)
    if (session !== undefined) {
      checkSameSite(request, connection)
      return session.caller
    }
    if (!this.needsLogin && connection.isLocal) {
      checkSameSite(request, connection)
      if (!isLoopbackHost(connection.host)) {
        throw new HttpError(421, 'UnknownHostError', 'Without a secret, the gateway answers only to localhost: open it by that name')
      }
      return this.#operator
    }
    if (this.init.options.secret === undefined) throw unauthorized(SECRET_MISSING)
    throw unauthorized(this.needsLogin ? 'Send the secret or an access token as a bearer token' : NO_SECRET)
  }

  /** Returns whether a credential is the secret, or a guess at it that has the form of a token. It must not leave this node. */
  mayBeSecret (credential: string): boolean {
    return this.#secretPublicPart !== undefined && publicPartOf(credential) === this.#secretPublicPart
  }

  /** Begins a session for a browser. Returns the value of `Set-Cookie`. */
  login (credential: string, request: RequestHead, connection: Connection): string {
    if (!connection.isPrivate) throw new HttpError(403, 'InsecureError', 'Log in over HTTPS: others could read the secret')
    checkSameSite(request, connection)
    const caller = this.#check(credential, connection)
    this.#dropEnded()
    dropOldest(this.#sessions, MAX_SESSIONS - 1)
    const id = randomBytes(32).toString('base64url')
    const key = hashOf(id)
    const isValid = (): boolean => caller.isValid() && this.#isOpen(key)
    this.#sessions.set(key, { caller: { ...caller, isValid }, endsAt: this.init.clock.now() + SESSION_MS })
    return this.#cookieWith(id, SESSION_MS / 1_000, connection)
  }

  /** Ends the session of a browser. Returns the value of `Set-Cookie` that deletes the cookie. */
  logout (request: RequestHead, connection: Connection): string {
    checkSameSite(request, connection)
    this.#sessions.delete(hashOf(this.#cookieOf(request)))
    return this.#cookieWith('', 0, connection)
  }

  #check (credential: string, { client }: Connection): Caller {
    // Before the limit on failed logins, because callers behind a proxy share its address. Tokens are too long to be guessed.
    const principal = principalOf(credential)
    if (principal !== undefined && this.#isTokenValid(principal)) {
      return { principal, isOperator: false, isValid: () => this.#isTokenValid(principal) }
    }
    // A program that retries with a revoked token must not lock the operator out. So its token is neither compared nor counted.
    if (principal !== undefined && publicPartOf(credential) !== this.#secretPublicPart) {
      if (this.init.isBehind()) throw new UnavailableError('This node is behind its group, and may not know the token: use another node')
      throw this.init.isStarting() ? stillStarting() : unauthorized(WRONG)
    }
    const failures = this.#failuresOf(client)
    if (this.#isSecret?.(credential) === true) return this.#operator
    this.#failures.set(client, failures + 1)
    throw unauthorized(this.init.options.secret === undefined ? SECRET_MISSING : WRONG)
  }

  /** Tokens are looked up by their hash, so the time that this takes reveals nothing about a token. */
  #isTokenValid (principal: string): boolean {
    const { clock, isGranted } = this.init
    return isToken(principal) && expiryOf(principal) > clock.wall() && isGranted(principal)
  }

  /** Returns the number of failed logins of an address. Throws HttpError if there are too many. */
  #failuresOf (client: string): number {
    const minute = Math.floor(this.init.clock.now() / MINUTE)
    if (minute !== this.#minute || this.#failures.size >= MAX_ADDRESSES) this.#failures.clear()
    this.#minute = minute
    const failures = this.#failures.get(client) ?? 0
    if (failures >= this.init.options.limits.failedLogins) {
      throw new HttpError(429, 'BusyError', 'Too many failed logins from this address: try again in a minute', { 'Retry-After': '60' })
    }
    return failures
  }

  #sessionOf (request: RequestHead): Session | undefined {
    if (this.#sessions.size === 0) return undefined
    const key = hashOf(this.#cookieOf(request))
    const session = this.#isOpen(key) ? this.#sessions.get(key) : undefined
    return session?.caller.isValid() === true ? session : undefined
  }

  #isOpen (key: string): boolean { return (this.#sessions.get(key)?.endsAt ?? 0) > this.init.clock.now() }

  #dropEnded (): void {
    for (const key of this.#sessions.keys()) if (!this.#isOpen(key)) this.#sessions.delete(key)
  }

  #cookieOf (request: RequestHead): string {
    const pairs = (request.headers.get('cookie') ?? '').split(';').map(pair => pair.trim().split('='))
    return pairs.find(([name]) => name === this.#cookie)?.[1] ?? ''
  }

  /** Without `Path`, the cookie is for the folder of the API only, also if the gateway is mounted under a path of its own. */
  #cookieWith (id: string, seconds: number, { isHttps }: Connection): string {
    return `${this.#cookie}=${id}; Max-Age=${seconds}; HttpOnly; SameSite=Strict${isHttps ? '; Secure' : ''}`
  }
}

/** Returns the secret or the access token in the header of a request. */
export function bearerOf ({ headers }: RequestHead): string | undefined {
  return parseBearer(headers.get('authorization'))
}

const WRONG = 'The secret or access token is wrong, has expired or was revoked'
// A plain proxy on this machine makes the request of a stranger look local.
const SECRET_MISSING = 'The gateway has no secret, so it serves only its probes: give it one (the option secret, or --secret-file). ' +
  'If no proxy leads to it, secret: false or --no-secret opens it to every program on its machine'
const NO_SECRET = 'The gateway has no secret, so it serves only this machine, and no proxy: start the node with a secret'

const hashOf = (id: string): string => hash('sha256', id, 'base64url')

const unauthorized = (message: string): HttpError => new HttpError(401, 'NotAuthorizedError', message, { 'WWW-Authenticate': 'Bearer' })

/**
 * Refuses requests that a page of another website may have caused. Browsers say so in `Sec-Fetch-Site`, and old ones at least name the
 * `Origin` of the page if a request changes something.
 *
 * @throws HttpError
 */
function checkSameSite ({ method, headers }: RequestHead, { host }: Connection): void {
  const site = headers.get('sec-fetch-site')
  const origin = headers.get('origin')
  const isSame = site !== null
    ? site === 'same-origin' || (site === 'none' && method === 'GET')
    : origin === null || (URL.canParse(origin) && new URL(origin).host === host.toLowerCase())
  if (!isSame) throw new HttpError(403, 'CrossSiteError', 'This request comes from a page of another website, and was refused')
}

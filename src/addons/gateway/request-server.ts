import { z } from 'zod'
import { isPromise } from '../../base/realms.js'
import { InvalidArgumentError, UnavailableError } from '../../errors.js'
import { defaultLimits } from '../../api/options.js'
import { expiryOf, principalOf } from '../../access/tokens.js'
import { accepts } from './accepts.js'
import { checkNoContent, mayHaveBody, parseJsonBody, readBody } from './body.js'
import { bearerOf } from './callers.js'
import { retryLater } from './event-stream.js'
import { isRead } from './exchange.js'
import { FairStarts } from './fair-starts.js'
import { describeTemporary, HttpError } from './http-errors.js'
import { accessOf, servingMember, tokenAccess } from './namespace-access.js'
import { NamespaceRates } from './namespace-rates.js'
import { checkStillConnected, Pauses } from './pauses.js'
import { checkWriteWithoutEtag } from './preconditions.js'
import { json, Reply } from './reply.js'
import { ResentRequests } from './resent-requests.js'
import { busy, SharedLimit } from './shared-limit.js'
import { UrlParser } from './url-parser.js'
import { whenCleanedUp } from '../../recipes/shared/clean-up.js'
import { LinkedSignal, untilSettled } from '../../base/async/signals.js'
import type { Caller } from './callers.js'
import type { Call, Endpoint } from './endpoint.js'
import type { EventSource } from './event-stream.js'
import type { Exchange, RequestHead, Responder } from './exchange.js'
import type { GatewayContext } from './gateway-context.js'
import type { NamespaceAccess } from './namespace-access.js'
import type { Backlog } from './reply.js'
import type { Client } from '../../api/api.js'
import type { JsonShape } from '../../base/json-limits.js'
import type { Clock } from '../../base/async/clock.js'

const login = z.strictObject({ secret: z.string().max(1_000) })
const MAX_LOGIN_BYTES = 2_000
/** The bodies of all requests together may need as much memory as this number of bodies of the maximum size. */
const MAX_LARGE_BODIES = 32
/** Maximum number of clients that outlast their requests. The tickets and items of further ones end after their ttl. */
const MAX_CLEANING_CLIENTS = 1_000

/** A request whose caller is known. */
interface Running {
  readonly exchange: Exchange
  readonly caller: Caller
  /** Set if other nodes of a pool have accepted the caller's token for the namespace of the request. */
  readonly access: NamespaceAccess | undefined
  /** Bytes of the body that have been read. */
  bodyBytes: number
}

/** A caller whose token other nodes of a pool have accepted. */
interface Accepted { readonly caller: Caller, readonly access: NamespaceAccess, readonly release: () => void }

const CROWDED = 'This node has no connections left for more requests: use another node, or give it more file descriptors (ulimit -n)'

/** The limits for one kind of requests. */
interface Lane { readonly running: SharedLimit, readonly rates: NamespaceRates | undefined, readonly starts: FairStarts }

/** Longest delay of a stop, in ms. Without a leader, tickets and items end after their ttl. */
const END_MS = 2_000

/** The requests that acquire a lock or take items. Their callers do not know their leases yet, so only this node can end those. */
class Acquisitions {
  readonly #ending = new AbortController()
  readonly #running = new Set<Promise<unknown>>()

  constructor (private readonly clock: Clock) {}

  async run<T> (client: Client, caller: AbortSignal, acquire: (signal: AbortSignal) => T | Promise<T>): Promise<T> {
    using linked = new LinkedSignal([caller, this.#ending.signal])
    linked.signal.throwIfAborted()
    const result = acquire(linked.signal)
    const ended = Promise.allSettled([result]).then(() => whenCleanedUp(client)).finally(() => this.#running.delete(ended))
    this.#running.add(ended)
    return await result
  }

  /** Refuses all present and later requests, and waits until they have given back their tickets and items. */
  async end (): Promise<void> {
    this.#ending.abort(new UnavailableError('This node is stopping: use another node'))
    if (this.#running.size > 0) await untilSettled(this.clock, END_MS, this.whenEnded())
  }

  async whenEnded (): Promise<void> { await Promise.all(this.#running) }
}

/**
 * Carries out requests: finds out who the caller is, checks the parameters, and only then reads the body. So nobody without credentials can
 * make the gateway read or parse anything large.
 */
export class RequestServer {
  readonly acquisitions: Acquisitions
  readonly pauses: Pauses
  readonly #lanes: Record<NonNullable<Endpoint['lane']> | 'requests', Lane>
  #cleaningClients = 0
  readonly #bodyBytes: SharedLimit
  readonly #resent = new ResentRequests()

  constructor (private readonly context: GatewayContext, private readonly isCrowded: () => boolean) {
    this.acquisitions = new Acquisitions(context.clock)
    this.pauses = new Pauses(context.clock)
    const { requests, body, namespaceRequests, namespaceBytes, namespaceRate } = context.options.limits
    const laneOf = (what: string): Lane => ({
      running: new SharedLimit(requests, `${what} at the same time`, namespaceRequests),
      rates: namespaceRate === undefined ? undefined : new NamespaceRates(context.clock, namespaceRate),
      starts: new FairStarts()
    })
    const plain = laneOf('requests')
    this.#lanes = {
      requests: plain,
      renewals: laneOf('renewals'),
      endings: { ...laneOf('acknowledgements and releases'), rates: plain.rates },
      metrics: { ...laneOf('requests for metrics'), rates: plain.rates }
    }
    this.#bodyBytes = new SharedLimit(MAX_LARGE_BODIES * body, 'bytes in the bodies of requests', namespaceBytes)
  }

  /** Returns the function that serves one path of an endpoint. */
  responderOf (endpoint: Endpoint): Responder {
    const contents = [endpoint.answers[200]?.body].flat()
    const urls = new UrlParser(endpoint)
    const lane = this.#lanes[endpoint.lane ?? 'requests']
    return async (exchange, delivery) => {
      const { request, connection } = exchange
      let running: Running | undefined
      let accepted: Accepted | undefined
      try {
        const accepting = endpoint.scope === 'namespace' ? this.#askPool(exchange) : undefined
        if (accepting !== undefined) accepted = await accepting
        const caller = this.#withTenant(accepted?.caller ?? this.context.callers.identify(request, connection), request, accepted?.access)
        if (endpoint.method !== 'GET') this.#resent.check(request)
        // Before the limits, so that a flood that repeats its refused requests at once has to wait as well.
        const turn = this.#turnOf(lane, caller, endpoint, request)
        if (turn !== undefined) await turn
        if (caller.tenant !== undefined) lane.rates?.take(caller.tenant.namespace)
        if (endpoint.lane === undefined && this.isCrowded()) throw busy(CROWDED)
        lane.running.take(caller)
        const started = running = { exchange, caller, access: accepted?.access, bodyBytes: 0 }
        const reply = await delivery.build(caller, async () => {
          const result = await this.#carryOut(endpoint, urls, started)
          return result instanceof Reply ? result : json(result)
        })
        if (contents.length > 1) reply.headers['vary'] = 'Accept'
        return reply
      } catch (error) {
        const temporary = contents.includes('events') && accepts(request, 'text/event-stream') ? describeTemporary(error) : undefined
        if (temporary === undefined) throw error
        return retryLater(temporary)
      } finally {
        accepted?.release()
        if (running !== undefined) {
          lane.running.release(running.caller)
          this.#bodyBytes.release(running.caller, running.bodyBytes)
        }
      }
    }
  }

  /** Reads the secret that a browser sends to log in. */
  async readSecret (exchange: Exchange): Promise<string> {
    return login.parse(parseJsonBody(await readBody(exchange, MAX_LOGIN_BYTES))).secret
  }

  /** Adds the namespace for which the request of a token counts. A token cannot choose one in which it has no role. */
  #withTenant (caller: Caller, request: RequestHead, access: NamespaceAccess | undefined): Caller {
    if (caller.isOperator) return caller
    const { served } = this.context
    const named = access?.namespace ?? namespaceIn(request)
    const namespace = access !== undefined || served.isOpenTo(caller, named) ? named : served.openTo(caller).at(0)
    return namespace === undefined ? caller : { ...caller, tenant: { namespace, hasNeighbours: served.hasSeveral } }
  }

  /** Returns undefined if a request may start now, and otherwise a promise of its turn. */
  #turnOf ({ starts }: Lane, { tenant }: Caller, { scope, admin }: Endpoint, request: RequestHead): Promise<void> | undefined {
    if (!this.context.served.hasSeveral) return undefined
    if (tenant !== undefined) return starts.enter(tenant.namespace)
    // The operator must not wait behind a flood that it wants to end.
    return scope === 'node' || admin === true ? undefined : starts.enter(namespaceIn(request))
  }

  /** Lets the members check an access token for a namespace of a pool, unless this node can serve it. Undefined if there is no need. */
  #askPool ({ request, connection }: Exchange): Promise<Accepted | undefined> | undefined {
    const { context } = this
    const { pools, poolTokens, callers, served, clock } = context
    if (pools.all().length === 0 || !connection.isPrivate) return undefined
    const token = bearerOf(request) ?? ''
    const principal = principalOf(token)
    if (principal === undefined || callers.mayBeSecret(token)) return undefined
    const caller = { principal, isOperator: false, isValid: () => expiryOf(principal) > clock.wall() }
    const namespace = namespaceIn(request)
    const pooled = pools.locate(namespace)
    if (pooled === undefined || !caller.isValid()) return undefined
    if (servingMember(context, namespace) !== undefined && served.isOpenTo(caller, namespace)) return undefined
    return poolTokens.take(token, pooled).then(shared => {
      return shared && { caller, access: tokenAccess(namespace, pooled, token, shared), release: shared.release }
    })
  }

  async #carryOut (endpoint: Endpoint, urls: UrlParser, running: Running): Promise<Reply | object> {
    const { context } = this
    const { exchange, caller } = running
    const { request } = exchange
    const { ns, params, query } = urls.parse(request.url)
    if (endpoint.scope === 'node') {
      if (endpoint.admin === true) await this.#checkAdmin(() => caller.isOperator, 'use the secret of the gateway')
      checkConditions(endpoint, request)
      const stream: Call['stream'] = (source, backlog) => this.#stream(caller, source, backlog)
      const body = readsBody(endpoint, exchange) ? await this.#bodyOf(endpoint, running) : undefined
      if (!isRead(request) && this.pauses.isRecent) await checkStillConnected(exchange.signal())
      return await endpoint.handle({ caller, request, context, body, signal: exchange.signal(), params, query, stream })
    }
    const { namespace, cluster, share, connect, isAdmin } = running.access ?? accessOf(context, caller, ns)
    if (endpoint.admin === true) await this.#checkAdmin(isAdmin)
    checkConditions(endpoint, request)
    const sharing = endpoint.ownClient === true ? undefined : share()
    const shared = isPromise(sharing) ? await sharing : sharing
    const client = shared?.client ?? await connect()
    const release = async (): Promise<void> => { await (shared === undefined ? this.#closeOwn(client) : shared.release()) }
    let isStreaming = false
    try {
      const stream: Call['stream'] = (source, backlog) => {
        const reply = this.#stream(caller, source, backlog, release)
        isStreaming = true
        return reply
      }
      const shape = endpoint.shapeOf?.(cluster ?? { limits: defaultLimits })
      const body = readsBody(endpoint, exchange) ? await this.#bodyOf(endpoint, running, shape) : undefined
      const signal = exchange.signal()
      if (!isRead(request) && this.pauses.isRecent) await checkStillConnected(signal)
      const call = { caller, request, context, body, signal, params, query, stream, namespace, cluster, client, share }
      if (shared !== undefined) return await endpoint.handle(call)
      return await this.acquisitions.run(client, signal, async linked => await endpoint.handle({ ...call, signal: linked }))
    } finally {
      if (!isStreaming) await release()
    }
  }

  /** A request that has failed may still have to remove its ticket, or to give back its items. The response does not wait for that. */
  async #closeOwn (client: Client): Promise<void> {
    const cleaning = this.#cleaningClients < MAX_CLEANING_CLIENTS ? whenCleanedUp(client) : undefined
    if (cleaning === undefined) return await client.close()
    this.#cleaningClients++
    cleaning.then(async () => { await client.close() }).catch(() => { /* its node has stopped */ }).finally(() => this.#cleaningClients--)
  }

  async #bodyOf ({ query, body, needsBody }: Endpoint, running: Running, shape?: JsonShape): Promise<unknown> {
    const bytes = await readBody(running.exchange, this.context.options.limits.body, count => {
      this.#bodyBytes.take(running.caller, count)
      running.bodyBytes += count
    })
    if (body === undefined) return checkNoContent(bytes, query instanceof z.ZodObject ? Object.keys(query.shape) : [])
    if (needsBody === true && bytes.byteLength === 0) {
      throw new InvalidArgumentError('The body is empty: send JSON, as GET /openapi.json describes it')
    }
    return body === 'bytes' ? bytes : body.parse(parseJsonBody(bytes, shape))
  }

  /** @throws HttpError if the caller may not change members, leadership, access tokens and pools */
  async #checkAdmin (
    isAdmin: NamespaceAccess['isAdmin'], advice = 'use the secret of the gateway, or an access token with the role admin'
  ): Promise<void> {
    const { options } = this.context
    if (options.admin && await isAdmin()) return
    throw new HttpError(403, 'NotAuthorizedError', options.admin
      ? `Only administrators may do this: ${advice}`
      : 'This gateway does not offer changes of members, leadership, tokens and pools: give it a secret, or see its option admin')
  }

  /** `release`: called at the end of the stream. */
  #stream (caller: Caller, source: EventSource, backlog?: Backlog, release?: () => Promise<void>): Reply {
    return this.context.streams.respond(caller, signal => {
      signal.addEventListener('abort', () => { void release?.() }, { once: true })
      return source(signal)
    }, backlog)
  }
}

/** A write that takes no body reads it too, in order to refuse it. */
function readsBody ({ body }: Endpoint, exchange: Exchange): boolean {
  return body !== undefined || (!isRead(exchange.request) && mayHaveBody(exchange))
}

const namespaceIn = (request: RequestHead): string => new URL(request.url).searchParams.get('ns') ?? ''

/** Keeps a write from ignoring its conditions, if its handler does not judge them. */
function checkConditions ({ headers, mayCreate }: Endpoint, request: RequestHead): void {
  if (headers?.['If-Match'] === undefined && !isRead(request)) checkWriteWithoutEtag(request, mayCreate)
}

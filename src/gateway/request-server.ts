import { z } from 'zod'
import { InvalidArgumentError } from '../errors.js'
import { accepts } from './accepts.js'
import { parseJsonBody, readBody } from './body.js'
import { retryLater } from './event-stream.js'
import { describeTemporary, HttpError, stillStarting, unknownNamespace } from './http-errors.js'
import { json, Reply } from './reply.js'
import { SharedLimit } from './shared-limit.js'
import { UrlParser } from './url-parser.js'
import type { Caller } from './callers.js'
import type { Endpoint } from './endpoint.js'
import type { EventSource } from './event-stream.js'
import type { Exchange, Responder } from './exchange.js'
import type { GatewayContext } from './gateway-context.js'
import type { JsonShape } from '../base/json-limits.js'
import type { Client } from '../api/api.js'

const login = z.strictObject({ secret: z.string().max(1_000) })
const MAX_LOGIN_BYTES = 2_000
/** The bodies of all requests together may need as much memory as this number of bodies of the maximum size. */
const MAX_LARGE_BODIES = 32

/** A request whose caller is known. */
interface Running {
  readonly exchange: Exchange
  readonly caller: Caller
  /** Bytes of the body that have been read. */
  bodyBytes: number
}

/**
 * Carries out requests: finds out who the caller is, checks the parameters, and only then reads the body. So nobody without credentials can
 * make the gateway read or parse anything large.
 */
export class RequestServer {
  readonly #running: SharedLimit
  readonly #bodyBytes: SharedLimit

  constructor (private readonly context: GatewayContext) {
    const { requests, body } = context.options.limits
    this.#running = new SharedLimit(requests, 'requests at the same time')
    this.#bodyBytes = new SharedLimit(MAX_LARGE_BODIES * body, 'bytes in the bodies of requests')
  }

  /** Returns the function that serves one path of an endpoint. */
  responderOf (endpoint: Endpoint, path: string): Responder {
    const contents = [endpoint.answers[200]?.body].flat()
    const urls = new UrlParser(endpoint, path)
    return async exchange => {
      const { request, connection } = exchange
      let running: Running | undefined
      try {
        const caller = this.context.callers.identify(request, connection)
        this.#running.take(caller)
        running = { exchange, caller, bodyBytes: 0 }
        const result = await this.#carryOut(endpoint, urls, running)
        const reply = result instanceof Reply ? result : json(result)
        if (contents.length > 1) reply.headers['vary'] = 'Accept'
        return reply
      } catch (error) {
        const temporary = contents.includes('events') && accepts(request, 'text/event-stream') ? describeTemporary(error) : undefined
        if (temporary === undefined) throw error
        return retryLater(temporary)
      } finally {
        if (running !== undefined) {
          this.#running.release(running.caller)
          this.#bodyBytes.release(running.caller, running.bodyBytes)
        }
      }
    }
  }

  /** Reads the secret that a browser sends to log in. */
  async readSecret (exchange: Exchange): Promise<string> {
    return login.parse(parseJsonBody(await readBody(exchange, MAX_LOGIN_BYTES))).secret
  }

  async #carryOut (endpoint: Endpoint, urls: UrlParser, running: Running): Promise<Reply | object> {
    const { context } = this
    const { exchange, caller } = running
    const { request } = exchange
    const { ns, params, query } = urls.parse(request.url)
    if (endpoint.scope === 'node') {
      const stream = (source: EventSource): Reply => this.#stream(caller, source)
      const body = await this.#bodyOf(endpoint, running)
      return await endpoint.handle({ caller, request, context, body, signal: exchange.signal(), params, query, stream })
    }
    const namespace = this.#namespaceOf(ns, caller)
    const cluster = context.served.find(namespace)
    if (cluster === undefined) throw unknownNamespace(namespace)
    if (endpoint.admin === true) this.#checkAdmin(caller, namespace)
    const shared = endpoint.ownClient === true ? undefined : context.clients.take(caller.principal, cluster)
    const client = shared?.client ?? context.node.raft.clientFor(caller.principal, namespace)
    let own = shared === undefined ? client : undefined
    try {
      const stream = (source: EventSource): Reply => {
        const reply = this.#stream(caller, source, own)
        own = undefined
        return reply
      }
      const body = endpoint.body === undefined ? undefined : await this.#bodyOf(endpoint, running, endpoint.shapeOf?.(cluster))
      const signal = exchange.signal()
      return await endpoint.handle({ caller, request, context, body, signal, params, query, stream, namespace, cluster, client })
    } finally {
      shared?.release()
      if (own !== undefined) await own.close()
    }
  }

  async #bodyOf ({ body, needsBody }: Endpoint, running: Running, shape?: JsonShape): Promise<unknown> {
    if (body === undefined) return undefined
    const bytes = await readBody(running.exchange, this.context.options.limits.body, count => {
      this.#bodyBytes.take(running.caller, count)
      running.bodyBytes += count
    })
    if (needsBody === true && bytes.byteLength === 0) {
      throw new InvalidArgumentError('The body is empty: send JSON, as GET /openapi.json describes it')
    }
    return body === 'bytes' ? bytes : body.parse(parseJsonBody(bytes, shape))
  }

  /** @throws HttpError if the caller may not change members, leadership and access tokens */
  #checkAdmin (caller: Caller, namespace: string): void {
    const { options, served } = this.context
    if (options.admin && served.isAdmin(caller, namespace)) return
    throw new HttpError(403, 'NotAuthorizedError', options.admin
      ? 'Only administrators may do this: use the secret of the gateway, or an access token with the role admin'
      : 'This gateway does not offer changes of members, leadership and tokens: see its option admin')
  }

  /** `client`: closed at the end of the stream. */
  #stream (caller: Caller, source: EventSource, client?: Client): Reply {
    return this.context.streams.respond(caller, signal => {
      signal.addEventListener('abort', () => { void client?.close() }, { once: true })
      return source(signal)
    })
  }

  /** Returns the namespace of a request. Without the parameter `ns`, it is the only one that the caller may use. */
  #namespaceOf (ns: string | undefined, caller: Caller): string {
    const { served } = this.context
    if (ns !== undefined) {
      if (served.find(ns) !== undefined && served.isOpenTo(caller, ns)) return ns
      // Tokens get this for every name, because they must not learn which namespaces exist.
      throw served.isStarting(caller.isOperator ? ns : undefined) ? stillStarting() : unknownNamespace(ns)
    }
    const open = served.openTo(caller)
    if (open.length === 1) return open[0]
    if (open.length === 0 && served.isStarting()) throw stillStarting()
    throw new InvalidArgumentError(`The parameter ns is missing: name a namespace, such as ?ns=${open.sort()[0] ?? '/raft/demo'}`)
  }
}

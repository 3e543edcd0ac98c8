import { isUtf8 } from 'node:buffer'
import { z } from 'zod'
import { InvalidArgumentError } from '../errors.js'
import { accepts } from './accepts.js'
import { parseJsonBody, readBody } from './body.js'
import { hasNames, pathEncodingQuery, PathParams, percentDecode } from './endpoint.js'
import { retryLater } from './event-stream.js'
import { describeTemporary, HttpError, stillStarting, unknownNamespace } from './http-errors.js'
import { SharedLimit } from './shared-limit.js'
import type { Caller } from './callers.js'
import type { Call, Endpoint } from './endpoint.js'
import type { EventSource } from './event-stream.js'
import type { GatewayContext } from './gateway-context.js'
import type { JsonShape } from '../base/json-limits.js'
import type { Client } from '../api/api.js'

const login = z.strictObject({ secret: z.string().max(1_000) })
const MAX_LOGIN_BYTES = 2_000
/** The bodies of all requests together may need as much memory as this number of bodies of the maximum size. */
const MAX_LARGE_BODIES = 32

/** A request with everything that is known before its body is read. */
interface Given {
  readonly endpoint: Endpoint
  /** Path of the endpoint, such as `/v1/queues/{name}`. */
  readonly path: string
  readonly request: Request
  readonly url: URL
  readonly caller: Caller
  readonly readBody: () => Promise<Uint8Array>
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

  async serve (endpoint: Endpoint, path: string, request: Request): Promise<Response> {
    const contents = [endpoint.answers[200]?.body].flat()
    try {
      const response = await this.#serve(endpoint, path, request)
      if (contents.length > 1) response.headers.set('Vary', 'Accept')
      return response
    } catch (error) {
      const temporary = contents.includes('events') && accepts(request, 'text/event-stream') ? describeTemporary(error) : undefined
      if (temporary === undefined) throw error
      return retryLater(temporary)
    }
  }

  /** Reads the secret that a browser sends to log in. */
  async readSecret (request: Request): Promise<string> {
    return login.parse(parseJsonBody(await readBody(request, MAX_LOGIN_BYTES))).secret
  }

  async #serve (endpoint: Endpoint, path: string, request: Request): Promise<Response> {
    const { callers, connectionOf, options: { limits } } = this.context
    const caller = callers.identify(request, connectionOf(request))
    let bodyBytes = 0
    const readLimited = async (): Promise<Uint8Array> => await readBody(request, limits.body, bytes => {
      this.#bodyBytes.take(caller, bytes)
      bodyBytes += bytes
    })
    this.#running.take(caller)
    try {
      return toResponse(await this.#carryOut({ endpoint, path, request, caller, url: new URL(request.url), readBody: readLimited }))
    } finally {
      this.#running.release(caller)
      this.#bodyBytes.release(caller, bodyBytes)
    }
  }

  async #carryOut (given: Given): Promise<Response | object> {
    const { endpoint, path, request, url, caller } = given
    const { ns, ...parameters } = parametersOf(url)
    const { pathEncoding } = hasNames(path) ? pathEncodingQuery.parse(parameters) : {}
    if (pathEncoding !== undefined) delete parameters['pathEncoding']
    const params = new PathParams(path, url.pathname, pathEncoding)
    if (endpoint.scope === 'node') {
      const query = endpoint.query?.parse(ns === undefined ? parameters : { ...parameters, ns })
      const stream = (source: EventSource): Response => this.#stream(caller, request, source)
      return await endpoint.handle({ ...await this.#callOf(given), params, query, stream })
    }
    const query = endpoint.query?.parse(parameters)
    const namespace = this.#namespaceOf(ns, caller)
    const cluster = this.context.served.find(namespace)
    if (cluster === undefined) throw unknownNamespace(namespace)
    if (endpoint.admin === true) this.#checkAdmin(caller, namespace)
    const client = this.context.node.raft.clientFor(caller.principal, namespace)
    let isStreaming = false
    try {
      const stream = (source: EventSource): Response => {
        const response = this.#stream(caller, request, source, client)
        isStreaming = true
        return response
      }
      const call = await this.#callOf(given, endpoint.shapeOf?.(cluster))
      return await endpoint.handle({ ...call, params, query, stream, namespace, cluster, client })
    } finally {
      if (!isStreaming) await client.close()
    }
  }

  async #callOf (given: Given, shape?: JsonShape): Promise<Omit<Call, 'params' | 'query' | 'stream'>> {
    const { request, caller } = given
    return { caller, request, context: this.context, body: await bodyOf(given, shape), signal: request.signal }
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
  #stream (caller: Caller, request: Request, source: EventSource, client?: Client): Response {
    const response = this.context.streams.respond(caller, signal => {
      signal.addEventListener('abort', () => { void client?.close() }, { once: true })
      return source(signal)
    })
    // The body is dropped unread, so the stream would keep its place until it counts as stalled.
    if (request.method === 'HEAD') void response.body?.cancel()
    return response
  }

  /** Returns the namespace of a request. Without the parameter `ns`, it is the only one that the caller may use. */
  #namespaceOf (ns: string | undefined, caller: Caller): string {
    const { served } = this.context
    if (ns !== undefined) {
      if (served.find(ns) !== undefined && served.isOpenTo(caller, ns)) return ns
      // Tokens get this for every name, because they must not learn which namespaces exist.
      throw served.isStarting(caller.isOperator ? ns : undefined) ? stillStarting() : unknownNamespace(ns)
    }
    const open = served.all().filter(({ namespace }) => served.isOpenTo(caller, namespace))
    if (open.length === 1 && open[0] !== undefined) return open[0].namespace
    if (open.length === 0 && served.isStarting()) throw stillStarting()
    throw new InvalidArgumentError(`The parameter ns is missing: name a namespace, such as ?ns=${open[0]?.namespace ?? '/raft/demo'}`)
  }
}

async function bodyOf ({ endpoint: { body, needsBody }, readBody }: Given, shape: JsonShape | undefined): Promise<unknown> {
  if (body === undefined) return undefined
  const bytes = await readBody()
  if (needsBody === true && bytes.byteLength === 0) {
    throw new InvalidArgumentError('The body is empty: send JSON, as GET /openapi.json describes it')
  }
  return body === 'bytes' ? bytes : body.parse(parseJsonBody(bytes, shape))
}

/** @throws InvalidArgumentError if a parameter is there twice, or is not text: it would not be clear what is meant */
function parametersOf ({ search, searchParams }: URL): Record<string, string> {
  if (search.includes('%') && !isUtf8(percentDecode(search))) {
    throw new InvalidArgumentError('A parameter is not UTF-8: send other bytes in a parameter such as prefixBase64')
  }
  const found: Record<string, string> = {}
  for (const [name, value] of searchParams) {
    if (Object.hasOwn(found, name)) throw new InvalidArgumentError(`The parameter ${name.slice(0, 40)} is there twice`)
    found[name] = value
  }
  return found
}

function toResponse (result: Response | object): Response {
  return result instanceof Response ? result : Response.json(result)
}

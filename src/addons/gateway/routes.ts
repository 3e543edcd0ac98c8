import { RegExpRouter } from 'hono/router/reg-exp-router'
import { SmartRouter } from 'hono/router/smart-router'
import { TrieRouter } from 'hono/router/trie-router'
import { getPath } from 'hono/utils/url'
import { Delivery, PAGE_BYTES } from './delivery.js'
import { clientGone, errorResponse, HttpError } from './http-errors.js'
import { isRead } from './exchange.js'
import { lingering } from './linger.js'
import { pipelineOf } from './pipeline.js'
import { judgeReadWithoutEtag } from './preconditions.js'
import { discard, Reply } from './reply.js'
import type { IncomingMessage } from 'node:http'
import type { Method } from './endpoint.js'
import type { Exchange, Responder } from './exchange.js'
import type { Pipeline } from './pipeline.js'
import type { RouteUse, SendBudget } from './send-budget.js'

const METHODS: readonly Method[] = ['GET', 'PUT', 'POST', 'PATCH', 'DELETE']
/** A deeper path gets no link to the description of the API, because proxies refuse long headers. */
const MAX_LINK_DEPTH = 32

interface Route extends RouteUse { readonly responder: Responder }

const routeOf = (responder: Responder): Route => ({ responder, held: 0, expected: PAGE_BYTES })

/** The paths of a gateway. Passes each request to its responder, and adds what all responses have in common. */
export class Routes {
  readonly #router = new SmartRouter<Route>({ routers: [new RegExpRouter(), new TrieRouter()] })
  /** Counts the refusals of requests that reach no route. */
  readonly #noRoute: RouteUse = { held: 0, expected: 0 }

  /**
   * @param report - gets errors that nobody expected
   * @param maxPipelined - maximum number of requests of one connection that wait for earlier ones
   */
  constructor (
    private readonly report: (error: unknown) => void, private readonly maxPipelined: number, private readonly budget: SendBudget
  ) {}

  /** In `path`, `{name}` matches a segment, and `{key*}` also slashes and line breaks. */
  add (method: Method, path: string, responder: Responder): void {
    const pattern = path.replace(/\{(\w+)(\*?)\}/g, (_, name: string, rest: string) => rest === '*' ? `:${name}{[^]+}` : `:${name}`)
    this.#router.add(method, pattern, routeOf(responder))
  }

  readonly respond = async (exchange: Exchange): Promise<Reply> => {
    const { request } = exchange
    let reply: Reply
    let entered: Pipeline | undefined
    let delivery: Delivery | undefined
    try {
      checkHead(exchange)
      const route = this.#find(exchange)
      delivery = new Delivery(this.budget, exchange, route)
      const pipeline = pipelineOf(exchange.incoming)
      const turn = pipeline?.enter(isRead(request), this.maxPipelined)
      entered = pipeline
      if (turn !== undefined) await turn
      reply = await route.responder(exchange, delivery)
      if (reply.status === 200 && reply.headers['etag'] === undefined && isRead(request)) reply = judgeReadWithoutEtag(request, reply)
    } catch (error) {
      // The reason of an aborted `Request` may be any value, and is no fault of the gateway.
      const { aborted, reason } = exchange.signal()
      reply = errorResponse(aborted && error === reason ? clientGone() : error, this.report)
    } finally {
      entered?.leave()
    }
    const { status, headers } = reply
    headers['x-content-type-options'] = 'nosniff'
    // Also for errors: a cache may keep a 404 that has no such header.
    headers['cache-control'] ??= 'no-store'
    delivery ??= new Delivery(this.budget, exchange, this.#noRoute)
    if (request.method !== 'HEAD') return lingering(delivery.send(reply), exchange)
    discard(reply)
    return delivery.send(new Reply(status, headers))
  }

  /** @throws HttpError if there is no such path, or if it has only other methods */
  #find ({ request, incoming }: Exchange): Route {
    const path = getPath(request as Request)
    const folder = path === '/' ? folderWithoutSlash(incoming) : undefined
    if (folder !== undefined) return routeOf(() => new Reply(308, { location: folder }))
    const found = this.#match(request.method === 'HEAD' ? 'GET' : request.method, path)
    if (found !== undefined) return found
    const methods = METHODS.filter(method => this.#match(method, path) !== undefined)
    if (methods.length === 0) throw noSuchPath(new URL(request.url).pathname)
    const allow = (methods.includes('GET') ? [...methods, 'HEAD'] : methods).join(', ')
    throw new HttpError(405, 'NotFoundError', `This path has only the methods ${allow}`, { Allow: allow })
  }

  #match (method: string, path: string): Route | undefined { return this.#router.match(method, path)[0][0]?.[0] }
}

/** The link is relative, because a proxy or a framework may have removed a prefix from the path. */
function noSuchPath (path: string): HttpError {
  const depth = path.split('/').length - 2
  const link: Record<string, string> = depth > MAX_LINK_DEPTH ? {} : { Link: `<./${'../'.repeat(depth)}openapi.json>; rel="service-desc"` }
  const message = `There is no such path: the gateway got ${path.slice(0, 200)}. Its /openapi.json describes the API. ` +
    'A proxy must remove its own prefix from the path. The names "." and ".." need pathEncoding=base64url'
  return new HttpError(404, 'NotFoundError', message, link)
}

/**
 * Returns the relative URL of the folder under which a framework has mounted the gateway, if the request names it without a slash at its
 * end. The files of the dashboard have relative paths, so a browser would not find them from there.
 */
function folderWithoutSlash (incoming: IncomingMessage & { originalUrl?: string } | undefined): string | undefined {
  // Express changes `url`, and keeps the first one in `originalUrl`. Hono leaves it as it is.
  const [, folder, query = ''] = /^(?=\/)[^?]*\/([^/?]+)(\?.*)?$/.exec(incoming?.originalUrl ?? incoming?.url ?? '') ?? []
  return folder === undefined ? undefined : `./${folder}/${query}`
}

/**
 * Refuses a request whose headers no route can accept.
 *
 * @throws HttpError
 */
function checkHead ({ request, incoming }: Exchange): void {
  // A proxy and the gateway could believe different lines (RFC 9112, section 3.2).
  if (countHosts(incoming?.rawHeaders) > 1) {
    throw new HttpError(400, 'InvalidArgumentError', 'The request has more than one Host header: send exactly one')
  }
  // RFC 9110, section 14.5. Other methods must ignore this header.
  if (request.method === 'PUT' && request.headers.has('content-range')) {
    throw new HttpError(400, 'InvalidArgumentError', 'PUT cannot change a part of a value: send the whole value, without Content-Range')
  }
}

/** Node keeps only the first `Host` in `headers`. Imitations of a request may lack `rawHeaders`. */
function countHosts (rawHeaders: readonly string[] = []): number {
  let count = 0
  for (let i = 0; i < rawHeaders.length; i += 2) if (rawHeaders[i].length === 4 && rawHeaders[i].toLowerCase() === 'host') count++
  return count
}

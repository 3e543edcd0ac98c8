import { RegExpRouter } from 'hono/router/reg-exp-router'
import { SmartRouter } from 'hono/router/smart-router'
import { TrieRouter } from 'hono/router/trie-router'
import { getPath } from 'hono/utils/url'
import { errorResponse, HttpError } from './http-errors.js'
import { Reply } from './reply.js'
import type { Method } from './endpoint.js'
import type { Exchange, RequestHead, Responder } from './exchange.js'

const METHODS: readonly Method[] = ['GET', 'PUT', 'POST', 'DELETE']

/** The paths of a gateway. Passes each request to its responder, and adds what all responses have in common. */
export class Routes {
  readonly #router = new SmartRouter<Responder>({ routers: [new RegExpRouter(), new TrieRouter()] })

  /** `report` gets errors that nobody expected. */
  constructor (private readonly report: (error: unknown) => void) {}

  /** In `path`, `{name}` matches a segment, and `{key*}` also slashes and line breaks. */
  add (method: Method, path: string, responder: Responder): void {
    const pattern = path.replace(/\{(\w+)(\*?)\}/g, (_, name: string, rest: string) => rest === '*' ? `:${name}{[^]+}` : `:${name}`)
    this.#router.add(method, pattern, responder)
  }

  readonly respond = async (exchange: Exchange): Promise<Reply> => {
    let reply: Reply
    try {
      reply = await this.#find(exchange.request)(exchange)
    } catch (error) {
      // The reason of an aborted `Request` may be any value. Its client is gone.
      if (!(error instanceof Error)) throw error
      reply = errorResponse(error, this.report)
    }
    const { status, headers, body } = reply
    headers['x-content-type-options'] = 'nosniff'
    // Also for errors: a cache may keep a 404 that has no such header.
    headers['cache-control'] ??= 'no-store'
    if (exchange.request.method !== 'HEAD') return reply
    // An event stream that nobody reads would keep its place until it counts as stalled.
    if (body instanceof ReadableStream) void body.cancel()
    return new Reply(status, headers)
  }

  /** @throws HttpError if there is no such path, or if it has only other methods */
  #find (request: RequestHead): Responder {
    const path = getPath(request as Request)
    const found = this.#match(request.method === 'HEAD' ? 'GET' : request.method, path)
    if (found !== undefined) return found
    const methods = METHODS.filter(method => this.#match(method, path) !== undefined)
    if (methods.length === 0) throw new HttpError(404, 'NotFoundError', 'There is no such path: GET /openapi.json describes the API')
    const allow = (methods.includes('GET') ? [...methods, 'HEAD'] : methods).join(', ')
    throw new HttpError(405, 'NotFoundError', `This path has only the methods ${allow}`, { Allow: allow })
  }

  #match (method: string, path: string): Responder | undefined { return this.#router.match(method, path)[0][0]?.[0] }
}

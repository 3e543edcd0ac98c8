import { format } from 'node:util'
import { getRequestListener } from '@hono/node-server'
import { Hono } from 'hono'
import { systemClock } from '../base/async/clock.js'
import { Repeater } from '../base/async/repeater.js'
import { escapeEntry } from '../base/escape-line.js'
import { Callers } from './callers.js'
import { describeConnection } from './connection.js'
import { dashboardFiles } from './dashboard-files.js'
import { endpoints } from './endpoints/index.js'
import { toChangeEvent } from './endpoints/watch.js'
import { EventStreams } from './event-stream.js'
import { checkAlive, checkReady, checkSafeToStop } from './health.js'
import { errorResponse, HttpError } from './http-errors.js'
import { MeshView } from './mesh-view.js'
import { prometheusMetrics } from './metrics.js'
import { describeApi } from './openapi.js'
import { resolveGatewayOptions } from './options.js'
import { packageVersion } from './package-files.js'
import { RequestServer } from './request-server.js'
import { ServedNamespaces } from './served-namespaces.js'
import { SharedWatches } from './shared-watches.js'
import type { GatewayContext } from './gateway-context.js'
import type { GatewayNode, GatewayOptions } from './options.js'
import type { Health } from './health.js'
import type { HttpBindings } from '@hono/node-server'
import type { IncomingMessage, ServerResponse } from 'node:http'

/** The HTTP API and dashboard of a node, to mount in a server. */
export interface Gateway extends AsyncDisposable {
  /** For `node:http`, and for frameworks that accept its handlers, such as Express. Mount it before anything that reads bodies. */
  readonly listener: (request: IncomingMessage, response: ServerResponse) => void
  /**
   * For frameworks that use the web's own `Request` and `Response`, such as Hono. `bindings` are those of `@hono/node-server`. Without them
   * the gateway does not know where a request comes from, and refuses all that need a login.
   */
  readonly fetch: (request: Request, bindings?: { readonly incoming?: IncomingMessage | undefined }) => Promise<Response>
  /** Ends all event streams. The node goes on. */
  close: () => void
}

type Env = { Bindings: Partial<HttpBindings> }

/**
 * Creates the HTTP gateway of a node.
 *
 * @example
 *
 * ```ts
 * const web = gateway(node, { secret: process.env.RAFTMESH_SECRET })
 * createServer(web.listener).listen(8080, '127.0.0.1')
 * ```
 *
 * @throws InvalidArgumentError for a wrong option
 */
export function gateway (node: GatewayNode, options?: GatewayOptions): Gateway {
  const context = makeContext(node, options)
  const app = new Hono<Env>()
  const requests = new RequestServer(context)
  for (const endpoint of endpoints) {
    for (const path of [endpoint.path, ...endpoint.aliases ?? []]) {
      app.on(endpoint.method, toPattern(path), async c => await requests.serve(endpoint, path, c.req.raw))
    }
  }
  addSessions(app, context, requests)
  addHealthChecks(app, context)
  app.get('/openapi.json', () => Response.json(context.openapi))
  if (context.options.dashboard) for (const { path, respond } of dashboardFiles()) app.get(path, respond)
  const nowhere = new HttpError(404, 'NotFoundError', 'There is no such path: GET /openapi.json describes the API')
  app.notFound(({ req }) => errorResponse(wrongMethod(app, req.path) ?? nowhere, report))
  app.onError(error => errorResponse(error, report))

  const fetch: Gateway['fetch'] = async (request, bindings = {}) => {
    context.connections.set(request, describeConnection(bindings.incoming, context.options.proxies))
    const response = await app.fetch(request, bindings)
    response.headers.set('X-Content-Type-Options', 'nosniff')
    // Also for errors: a cache may keep a 404 that has no such header.
    if (!response.headers.has('Cache-Control')) response.headers.set('Cache-Control', 'no-store')
    return response
  }
  const listen = getRequestListener(fetch as Parameters<typeof getRequestListener>[0], { overrideGlobalObjects: false })
  const listener: Gateway['listener'] = (request, response) => {
    const folder = folderWithoutSlash(request)
    if (folder === undefined) void listen(request, response)
    else response.writeHead(308, { Location: `./${folder}/` }).end()
  }
  const close = startRefresh(context)
  return { fetch, listener, close, [Symbol.asyncDispose]: async () => { close() } }
}

/**
 * Returns the last part of the path under which a framework has mounted the gateway, if the request names it without a slash at its end.
 * The files of the dashboard have relative paths, so a browser would not find them from there.
 */
function folderWithoutSlash ({ url, originalUrl }: IncomingMessage & { originalUrl?: string }): string | undefined {
  return url === '/' ? /\/([^/?]+)$/.exec(originalUrl ?? '')?.[1] : undefined
}

/** Returns the error for a path that exists with other methods. Undefined if there is no such path. */
function wrongMethod (app: Hono<Env>, path: string): HttpError | undefined {
  const methods = ['GET', 'PUT', 'POST', 'DELETE'].filter(method => app.router.match(method, path)[0].length > 0)
  if (methods.length === 0) return undefined
  const allow = (methods.includes('GET') ? [...methods, 'HEAD'] : methods).join(', ')
  return new HttpError(405, 'NotFoundError', `This path has only the methods ${allow}`, { Allow: allow })
}

/** Lets browsers log in with the secret or a token, and keep a cookie instead. */
function addSessions (app: Hono<Env>, { callers, connectionOf }: GatewayContext, requests: RequestServer): void {
  const withCookie = (cookie: string): Response => Response.json({}, { headers: { 'Set-Cookie': cookie } })
  app.post('/v1/session', async ({ req: { raw } }) => withCookie(callers.login(await requests.readSecret(raw), raw, connectionOf(raw))))
  app.delete('/v1/session', ({ req: { raw } }) => withCookie(callers.logout(raw, connectionOf(raw))))
}

/** Public, because the programs that ask (systemd, Kubernetes, load balancers) have no secret. So they learn no reasons. */
function addHealthChecks (app: Hono<Env>, context: GatewayContext): void {
  const add = (path: string, check: () => Health): void => {
    app.get(path, ({ req: { raw } }) => {
      const { ok, reasons } = check()
      const isKnown = !ok && isIdentified(context, raw)
      return Response.json({ ok, ...(isKnown ? { reasons } : {}) }, { status: ok ? 200 : 503 })
    })
  }
  add('/health', () => checkAlive(context.node.raft))
  add('/ready', () => checkReady(context.node.raft, context.served))
  add('/safe-to-stop', () => checkSafeToStop(context.served))
}

/** How often the gateway looks for namespaces that the node has joined, and advances the ids of quiet watches, in ms. */
const REFRESH_MS = 1_000

/** Returns the function that closes the gateway. */
function startRefresh ({ served, streams, watches, mesh, clock }: GatewayContext): () => void {
  const refreshing = new Repeater(clock, async () => {
    served.refresh()
    watches.reportProgress()
    return REFRESH_MS
  }, report)
  refreshing.kick()
  return () => {
    void refreshing.stop()
    streams.close()
    watches.close()
    mesh.close()
    served.close()
  }
}

type Connections = { connections: WeakMap<Request, ReturnType<typeof describeConnection>> }

function makeContext (node: GatewayNode, given: GatewayOptions | undefined): GatewayContext & Connections {
  const options = resolveGatewayOptions(given)
  const clock = systemClock
  const served = new ServedNamespaces(node.raft, options.namespaces, clock)
  const connections: Connections['connections'] = new WeakMap()
  return {
    node,
    options,
    clock,
    served,
    connections,
    callers: new Callers({
      options, clock, self: node.peerId.toString(), isGranted: token => served.isGranted(token), isStarting: () => served.isStarting()
    }),
    streams: new EventStreams(clock, options.limits.streams, report),
    watches: new SharedWatches(clock, (principal, namespace) => node.raft.clientFor(principal, namespace), toChangeEvent),
    mesh: new MeshView(node, served, clock),
    connectionOf: request => connections.get(request) ?? describeConnection(undefined, options.proxies),
    metrics: prometheusMetrics(node.raft, served),
    openapi: describeApi(endpoints, packageVersion())
  }
}

function isIdentified ({ callers, connectionOf }: GatewayContext, request: Request): boolean {
  try {
    return callers.identify(request, connectionOf(request)).isOperator
  } catch {
    return false // The check itself is for everybody.
  }
}

/** Errors that nobody expected, for the log of the process. */
function report (error: unknown): void { console.error(escapeEntry(format('raftmesh gateway:', error))) }

/** Turns the path of an endpoint into a pattern of Hono: `{name}` matches a segment, `{key*}` also slashes and line breaks. */
function toPattern (path: string): string {
  return path.replace(/\{(\w+)(\*?)\}/g, (_, name: string, rest: string) => rest === '*' ? `:${name}{[^]+}` : `:${name}`)
}

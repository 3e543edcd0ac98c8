import { format } from 'node:util'
import { withSummary } from '../../base/print-as.js'
import { systemClock } from '../../base/async/clock.js'
import { Repeater } from '../../base/async/repeater.js'
import { escapeEntry } from '../../base/escape-line.js'
import { guardStandardError } from '../../base/warn.js'
import { addBeforeStop } from '../../node/stop/before-stop.js'
import { Callers } from './callers.js'
import { describeConnection } from './connection.js'
import { dashboardFiles } from './dashboard-files.js'
import { endpoints } from './endpoints/index.js'
import { toChangeEvent } from './endpoints/watch.js'
import { EventStreams } from './event-stream.js'
import { checkAlive, checkReady, checkSafeToStop } from './health.js'
import { MeshView } from './mesh-view.js'
import { prometheusMetrics } from './metrics.js'
import { nodeListener } from './node-listener.js'
import { describeApi } from './openapi.js'
import { resolveGatewayOptions } from './options.js'
import { packageVersion } from './package-files.js'
import { PoolTokens } from './pool-tokens.js'
import { checkWriteWithoutEtag } from './preconditions.js'
import { json, Reply, toResponse } from './reply.js'
import { RequestServer } from './request-server.js'
import { Routes } from './routes.js'
import { SendBudget } from './send-budget.js'
import { ServedNamespaces } from './served-namespaces.js'
import { ServedPools } from './served-pools.js'
import { SharedClients } from './shared-clients.js'
import { SharedWatches } from './shared-watches.js'
import { WebExchange } from './web-exchange.js'
import type { GatewayContext } from './gateway-context.js'
import type { GatewayNode } from './options.js'
import type { GatewayOptions } from '../../api/api.js'
import type { Health } from './health.js'
import type { Exchange } from './exchange.js'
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
export function gateway (node: GatewayNode, options?: GatewayOptions): Gateway { return gatewayOfServer(node, options, () => false) }

/** Like {@link gateway}. It refuses ordinary requests while `isCrowded` says that its server runs out of connections. */
export function gatewayOfServer (
  node: GatewayNode, options: GatewayOptions | undefined, isCrowded: () => boolean, budget = new SendBudget(systemClock)
): Gateway {
  const context = makeContext(node, options)
  const routes = new Routes(report, context.options.limits.requests, budget)
  const requests = new RequestServer(context, isCrowded)
  for (const endpoint of endpoints) routes.add(endpoint.method, endpoint.path, requests.responderOf(endpoint))
  addSessions(routes, context, requests)
  addHealthChecks(routes, context)
  const openapi = Buffer.from(JSON.stringify(describeApi(endpoints, packageVersion())))
  routes.add('GET', '/openapi.json', () => new Reply(200, { 'content-type': 'application/json' }, openapi))
  if (context.options.dashboard) for (const { path, respond } of dashboardFiles()) routes.add('GET', path, respond)

  const { proxies } = context.options
  const fetch: Gateway['fetch'] = async (request, { incoming } = {}) => {
    return toResponse(await routes.respond(new WebExchange(request, describeConnection(incoming, proxies), incoming)))
  }
  const close = startRefresh(context, requests)
  const listener = nodeListener(routes.respond, proxies)
  return withSummary('Gateway', [], { fetch, listener, close, [Symbol.asyncDispose]: async () => { close() } })
}

/** Lets browsers log in with the secret or a token, and keep a cookie instead. */
function addSessions (routes: Routes, { callers }: GatewayContext, requests: RequestServer): void {
  const withCookie = (cookie: string): Reply => json({}, 200, { 'set-cookie': cookie })
  routes.add('POST', '/v1/session', async exchange => {
    checkWriteWithoutEtag(exchange.request)
    return withCookie(callers.login(await requests.readSecret(exchange), exchange.request, exchange.connection))
  })
  routes.add('DELETE', '/v1/session', ({ request, connection }) => {
    checkWriteWithoutEtag(request)
    return withCookie(callers.logout(request, connection))
  })
}

/** Public, because the programs that ask (systemd, Kubernetes, load balancers) have no secret. So they learn no reasons. */
function addHealthChecks (routes: Routes, context: GatewayContext): void {
  const add = (path: string, check: () => Health | Promise<Health>): void => {
    routes.add('GET', path, async exchange => {
      const { ok, reasons } = await check()
      const isKnown = !ok && isIdentified(context, exchange)
      return json({ ok, ...(isKnown ? { reasons } : {}) }, ok ? 200 : 503)
    })
  }
  add('/health', () => checkAlive(context))
  add('/ready', () => checkReady(context))
  add('/safe-to-stop', async () => await checkSafeToStop(context))
}

/** How often the gateway looks for new namespaces, closes unused clients, and advances the ids of quiet watches, in ms. */
const REFRESH_MS = 1_000

/** Returns the function that closes the gateway. */
function startRefresh (context: GatewayContext, { acquisitions, pauses }: RequestServer): () => void {
  const { node, served, clients, poolTokens, streams, watches, mesh, clock } = context
  const removeStep = addBeforeStop(node.raft, async () => {
    served.noteStop()
    await acquisitions.end()
  })
  const refreshing = new Repeater(clock, async () => {
    pauses.tick()
    served.refresh()
    clients.sweep()
    poolTokens.sweep()
    watches.reportProgress()
    return REFRESH_MS
  }, report)
  refreshing.kick()
  return () => {
    void refreshing.stop()
    // A program may stop its node right after its server, while the requests that this has cut off still give up their tickets.
    void acquisitions.whenEnded().then(removeStep)
    streams.close()
    watches.close()
    mesh.close()
    clients.close()
    poolTokens.close()
    served.close()
  }
}

function makeContext (node: GatewayNode, given: GatewayOptions | undefined): GatewayContext {
  const options = resolveGatewayOptions(given)
  const clock = systemClock
  const pools = new ServedPools(node, options, clock)
  const served = new ServedNamespaces(node.raft, options.namespaces, clock, pools)
  return {
    node,
    options,
    clock,
    served,
    pools,
    poolTokens: new PoolTokens(clock),
    clients: new SharedClients(node.raft),
    callers: new Callers({
      options, clock, self: node.peerId.toString(), isGranted: token => served.isGranted(token), isStarting: () => served.isStarting(),
      isBehind: () => served.isBehind()
    }),
    streams: new EventStreams(clock, options.limits.streams, report, options.limits.namespaceStreams),
    watches: new SharedWatches(clock, toChangeEvent),
    mesh: new MeshView(node, served, clock),
    metrics: prometheusMetrics(node.raft, served),
    report
  }
}

function isIdentified ({ callers }: GatewayContext, { request, connection }: Exchange): boolean {
  try {
    return callers.identify(request, connection).isOperator
  } catch {
    return false // The check itself is for everybody.
  }
}

/** Errors that nobody expected, for the log of the process. */
function report (error: unknown): void {
  guardStandardError()
  console.error(escapeEntry(format('raftmesh gateway:', error)))
}

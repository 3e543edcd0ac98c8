import { checkOptions, describe } from '../../base/arguments.js'
import { InvalidArgumentError } from '../../errors.js'
import { createBareServer } from './bare-server.js'
import { isLoopbackAddress } from './connection.js'
import { gatewayOfServer } from './gateway.js'
import { handleClientErrors } from './client-errors.js'
import { ConnectionBudget, processBudget } from '../../base/connection-budget.js'
import { limitConnections } from './connection-limit.js'
import { DEFAULT_STREAMS, GATEWAY_OPTIONS, resolveGatewayOptions } from './options.js'
import { serveMetrics } from './metrics-server.js'
import type { GatewayNode } from './options.js'
import type { GatewayOptions, HttpServer, HttpServerOptions } from '../../api/api.js'

/** A client that needs longer for its TLS handshake, its headers or its body is cut off, in ms. */
const HEADERS_MS = 5_000
const REQUEST_MS = 60_000
/**
 * Connections that are not in use are closed after this time, in ms. A proxy must close first, or it may send a request into a connection
 * that is closing. nginx keeps them for a minute, and some load balancers for ten.
 */
const IDLE_MS = 620_000
/** TCP probes a connection after this silence, in ms, so that routers do not forget an idle one, and those of dead clients end. */
const PROBE_MS = 30_000
/**
 * A client that reads nothing for this long is cut off, in ms, because its responses need memory. Node may notice it only after twice this
 * time. It must be longer than a request can wait for a lock.
 */
const STALLED_MS = 75_000
export const MAX_HEADER_BYTES = 16 << 10
/** More than the event streams and requests that a gateway accepts by default. */
const MAX_CONNECTIONS = 8_000
/** Part of the process's connections that event streams may take by default. They are never idle, so they would lock requests out. */
const STREAMS_PART = 1 / 2

/**
 * Starts an HTTP server with the gateway of a node.
 *
 * @throws InvalidArgumentError if other machines could reach it, but it has no secret, or neither TLS nor a proxy that speaks it
 */
export async function serveHttp (node: GatewayNode, given: HttpServerOptions = {}): Promise<HttpServer> {
  checkIsObject(given)
  checkOptions(given, ['host', 'port', 'tls', 'tlsFiles', 'metricsOnly', ...GATEWAY_OPTIONS], 'the options of serveHttp')
  const { host = '127.0.0.1', port = 0, tls, tlsFiles, metricsOnly = false, ...options } = given
  // Any other value would give a scraper's secret the whole API.
  if (typeof metricsOnly !== 'boolean') throw new InvalidArgumentError('The option metricsOnly of serveHttp must be true or false')
  if (tls !== undefined && tlsFiles !== undefined) throw new InvalidArgumentError('serveHttp has both tls and tlsFiles: leave one out')
  if (metricsOnly) return await serveMetrics(node, given)
  checkExposure(host, (tls ?? tlsFiles) !== undefined, options)
  const limits = [new ConnectionBudget(MAX_CONNECTIONS), processBudget()]
  // Before the first await, so that the error for a wrong argument has the caller's line.
  const web = gatewayOfServer(node, withStreamLimit(options), () => limits.some(limit => limit.isCrowded))
  const { server, listen } = await createBareServer({ tls, tlsFiles }, {
    headersTimeout: HEADERS_MS, requestTimeout: REQUEST_MS, keepAliveTimeout: IDLE_MS, connectionsCheckingInterval: 1_000,
    handshakeTimeout: HEADERS_MS, maxHeaderSize: MAX_HEADER_BYTES, keepAlive: true, keepAliveInitialDelay: PROBE_MS
  }).catch((error: unknown) => {
    web.close()
    throw error
  })
  server.on('request', web.listener)
  server.timeout = STALLED_MS
  handleClientErrors(server)
  limitConnections(server, limits)
  // Node would send "100 Continue" at once. Ask for the body only when the request has passed its checks, and the gateway begins to read.
  server.on('checkContinue', (request, response) => {
    request.once('resume', () => { if (!response.headersSent) response.writeContinue() })
    server.emit('request', request, response)
  })
  // With Node's backlog of 511, a burst of connections is reset, and the outcomes of their writes are unknown.
  return await listen('HTTP', { host, port, backlog: MAX_CONNECTIONS }, () => { web.close() })
}

function withStreamLimit (options: GatewayOptions): GatewayOptions {
  // Check first, because the copy would hide limits that are no object.
  resolveGatewayOptions(options)
  const streams = options.limits?.streams ?? Math.min(DEFAULT_STREAMS, Math.ceil(processBudget().most * STREAMS_PART))
  return { ...options, limits: { ...options.limits, streams } }
}

function checkIsObject (given: unknown): void {
  if (typeof given === 'object' && given !== null && !Array.isArray(given)) return
  throw new InvalidArgumentError(`The options of serveHttp must be an object such as { port: 8080 }, got ${describe(given)}`)
}

/** A name other than localhost may mean any address, so it counts as one that others can reach. */
function checkExposure (host: string, hasTls: boolean, { secret, proxies = [] }: GatewayOptions): void {
  if (host === 'localhost' || isLoopbackAddress(host)) return
  const where = `HTTP on ${host} can be reached from other machines`
  if (typeof secret !== 'string') throw new InvalidArgumentError(`${where}: set a secret, or listen on 127.0.0.1`)
  if (!hasTls && proxies.length === 0) {
    throw new InvalidArgumentError(`${where}, and they would send the secret unencrypted: ` +
      'set a TLS certificate, or name the reverse proxy that speaks TLS')
  }
}

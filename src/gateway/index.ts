/** The HTTP gateway: `import { gateway } from 'raftmesh/gateway'`. */
export { gateway } from './gateway.js'
export { serveMetrics } from './metrics-server.js'
export { serveHttp } from './server.js'
export type { Gateway } from './gateway.js'
export type { GatewayNode } from './options.js'
export type { GatewayLimits, GatewayOptions, HttpServer, HttpServerOptions, MetricsServerOptions } from '../api/http.js'

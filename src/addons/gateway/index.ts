/** The HTTP gateway: `import { gateway } from 'raftmesh/gateway'`. */
export { gateway } from './gateway.js'
export { serveHttp } from './server.js'
export type { Gateway } from './gateway.js'
export type { GatewayNode } from './options.js'
export type { GatewayLimits, GatewayOptions, HttpServer, HttpServerOptions } from '../../api/http.js'

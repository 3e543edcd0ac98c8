/** The HTTP gateway: `import { gateway } from 'raftmesh/gateway'`. */
export { gateway } from './gateway.js'
export { serveHttp } from './server.js'
export type { Gateway } from './gateway.js'
export type { GatewayLimits, GatewayNode, GatewayOptions } from './options.js'
export type { HttpServer, HttpServerOptions } from './server.js'

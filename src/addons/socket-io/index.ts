import '../../base/polyfill.js'

export { createAdapter } from './adapter.js'
export type { SocketIoAdapterOptions } from './adapter.js'

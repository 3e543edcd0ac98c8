import '../../base/polyfill.js'

export { RaftmeshSessionStore } from './store.js'
export type { RaftmeshSessionStoreOptions, SessionCallback } from './store.js'

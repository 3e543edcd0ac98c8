import '../../base/polyfill.js'

export { RaftmeshStore } from './store.js'
export type { RaftmeshStoreOptions } from './store.js'

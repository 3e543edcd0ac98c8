import '../../base/polyfill.js'

export { RaftmeshRateLimitStore } from './store.js'
export type { RaftmeshRateLimitStoreOptions, RateLimitHits } from './store.js'

import '../../base/polyfill.js'

export { RaftmeshCoordinator } from './coordinator.js'
export type { RaftmeshCoordinatorOptions } from './coordinator.js'

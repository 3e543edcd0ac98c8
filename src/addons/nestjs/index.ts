import '../../base/polyfill.js'

export { CronHandler, InjectRaftmesh, InjectRaftNode, QueueHandler, RAFTMESH_HANDLE, RAFTMESH_NODE } from './decorators.js'
export type { CronHandlerOptions, QueueHandlerOptions } from './decorators.js'
export { RaftmeshHealthIndicator } from './health.js'
export type { HealthOptions, RaftmeshHealth } from './health.js'
export { RaftmeshModule } from './module.js'
export type { RaftmeshModuleAsyncOptions } from './module.js'
export type { RaftmeshModuleOptions } from './running-node.js'

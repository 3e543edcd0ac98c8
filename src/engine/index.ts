export { Engine } from './engine.js'
export { defaultEngineOptions, defaultGroupLimits } from './loop/options.js'
export type { EngineInit, EngineOptions, GroupInit, GroupLimits } from './loop/options.js'
export type * from './loop/types.js'

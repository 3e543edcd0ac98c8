import '../base/polyfill.js'

export { checkMachine } from './check-machine.js'
export type { CheckMachineOptions, TestCommand } from './check-machine.js'
export { testMesh } from './mesh.js'
export type { TestJoinOptions, TestMesh, TestMeshOptions, TestNode, TestNodeOptions, TestWaitOptions } from './types.js'

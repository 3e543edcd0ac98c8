import '../base/polyfill.js'

export { checkMachine } from './check-machine.js'
export type { CheckMachineOptions, TestCommand } from './check-machine.js'
export { testMesh } from './mesh.js'
export type { TestClientOptions, TestJoinOptions, TestMesh, TestMeshOptions, TestNode, TestNodeOptions, TestWaitOptions } from './types.js'

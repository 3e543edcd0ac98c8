import '../base/polyfill.js'

export { testMesh } from './mesh.js'
export type { TestJoinOptions, TestMesh, TestMeshOptions, TestNode, TestNodeOptions, TestWaitOptions } from './types.js'

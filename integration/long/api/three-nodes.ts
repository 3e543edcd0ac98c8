import { afterAll, afterEach, beforeAll } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'

export const options = { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } } as const
export let mesh: Mesh

/** Starts three nodes. They leave all namespaces after each test. */
export function useThreeNodes (): void {
  beforeAll(async () => {
    mesh = await Mesh.create({ prefix: 'raftmesh-namespaces-' })
    await mesh.startAll(['a', 'b', 'c'])
  })
  afterAll(async () => { await mesh?.[Symbol.asyncDispose]() })
  afterEach(async () => {
    for (const node of mesh.nodes) await Promise.all((await node.call('namespaces', null)).map(async namespace => { await node.call('leave', { namespace }) }))
  })
}

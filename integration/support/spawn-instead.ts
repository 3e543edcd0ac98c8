/** Makes tests that call `createNode` run against `spawnNode`, in their own process and in those of a `Mesh`. */
import { vi } from 'vitest'
import type { CreateNodeOptions } from '../../src/index.js'

process.env.SPAWN_NODES = '1'

vi.mock('../../src/create-node.js', async importOriginal => {
  const { spawnNode } = await import('../../src/spawn/index.js')
  return { ...await importOriginal<object>(), createNode: async (options?: CreateNodeOptions) => await spawnNode(options) }
})

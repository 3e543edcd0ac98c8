import { createNode } from '../../../../src/index.js'
import { POOL } from '../../../../test/support/pool-nodes.js'
import { serve } from '../../../../test/support/rpc.js'
import { tenantWork } from './tenant-work.js'
import type { PoolWorker } from '../../../../src/index.js'

let worker: PoolWorker | undefined

const methods = {
  async start ({ name, dataDir, bootstrap }: { name: string, dataDir: string, bootstrap: string[] }): Promise<void> {
    const node = await createNode({ name, dataDir, bootstrap })
    const pool = await node.pool(POOL, { directory: { preset: 'local' }, namespaces: { preset: 'local' } })
    worker = await pool.work('jobs', tenantWork(name), { ttl: 4_000 })
  },
  async names (_: object): Promise<string[]> { return worker?.names() ?? [] }
}

export type WorkerMethods = typeof methods

serve(methods)

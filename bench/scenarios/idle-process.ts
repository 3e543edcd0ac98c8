/** An application with a node of either kind. It keeps a handle for each of its namespaces, or for each tenant of a pool. */
import { serve } from '../../test/support/rpc.js'
import { keyOption } from '../support/key-option.js'
import type { Client, Cluster, RaftNode } from '../../src/index.js'
import type { SpawnedNode } from '../../src/spawn/index.js'

export interface IdleLoad {
  readonly kind: 'createNode' | 'spawnNode'
  readonly what: 'namespaces' | 'tenants'
  readonly count: number
}

const AT_ONCE = 8
const BOOTSTRAP = { mode: 'expect', expect: 3 } as const

let node: RaftNode | SpawnedNode
const handles: Array<Cluster | Client> = []

const methods = {
  start: async ({ kind, ...options }: Pick<IdleLoad, 'kind'> & { dataDir: string, bootstrap: string[] }) => {
    node = kind === 'spawnNode'
      ? await (await import('../../src/spawn/index.js')).spawnNode(options)
      : await (await import('../../src/index.js')).createNode(options)
    return { address: String(node.addresses().at(0)), pids: 'pid' in node ? [process.pid, node.pid] : [process.pid] }
  },
  open: async ({ what, count, encryptionKey }: IdleLoad & { encryptionKey: string | undefined }) => {
    const directory = { bootstrap: BOOTSTRAP }
    const pool = what === 'tenants' ? await node.pool('/raft/idle', { ...keyOption(encryptionKey), directory }) : undefined
    await pool?.ready()
    let next = 0
    await Promise.all(Array.from({ length: AT_ONCE }, async () => {
      while (next < count) {
        const name = `n${next++}`
        const handle = await (pool?.open(name) ?? node.join(`/raft/${name}`, { ...keyOption(encryptionKey), bootstrap: BOOTSTRAP }))
        handles.push(handle)
        await handle.set('key', 'value')
      }
    }))
  }
}

export type IdleMethods = typeof methods

serve(methods)

import { NAMESPACE } from './settings.js'
import type { Child } from '../../test/support/child.js'
import type { BatchOperation, KeyValue } from '../../src/index.js'
import type { FaultNodeMethods } from './node-api.js'

/** Receives the operations: a client outside the group, or a node of it. */
export interface Target {
  readonly set: (key: string, value: string) => Promise<unknown>
  readonly get: (key: string) => Promise<string | undefined>
  /** Adds 1, and resolves with the new value. */
  readonly increment: (key: string) => Promise<number>
  readonly delete: (key: string) => Promise<unknown>
  readonly batch: (operations: readonly BatchOperation[]) => Promise<unknown>
}

/** A target in this process. */
export function clientTarget (client: KeyValue): Target {
  return {
    set: async (key, value) => await client.set(key, value),
    get: async key => {
      const bytes = await client.get(key)
      return bytes === undefined ? undefined : new TextDecoder().decode(bytes)
    },
    increment: async key => (await client.increment(key)).value,
    delete: async key => await client.delete(key),
    batch: async operations => await client.batch(operations)
  }
}

/** A target in another process, which may change between calls. */
export function processTarget (child: () => Child<FaultNodeMethods>): Target {
  const namespace = NAMESPACE
  return {
    set: async (key, value) => await child().call('set', { namespace, key, value }),
    get: async key => await child().call('get', { namespace, key }),
    increment: async key => await child().call('increment', { namespace, key }),
    delete: async key => await child().call('delete', { namespace, key }),
    batch: async operations => await child().call('batch', { namespace, operations })
  }
}

import { StoreCorruptError } from '../../errors.js'
import { prefixEnd } from '../../base/bytes.js'
import { firstKey, KeyLayout } from '../../storage/index.js'
import type { OrderedStore } from '../../storage/index.js'

const utf8 = new TextEncoder()

/** Returns the namespaces that have data in the store of a node, sorted. See `KeyLayout` for its keys. */
export async function storedNamespaces (store: OrderedStore): Promise<string[]> {
  const found = new Set<string>()
  const end = prefixEnd(utf8.encode('g'))
  for (let gte: Uint8Array = utf8.encode('g'); ;) {
    const key = await firstKey(store, { gte, lt: end })
    if (key === undefined) return [...found].sort()
    const [group, namespace = ''] = /^g\d*(\/[^\0]*)\0/.exec(new TextDecoder().decode(key)) ?? []
    if (group === undefined) throw new Error('The store has a key of an unknown kind: run the raftmesh version that wrote it')
    found.add(namespace)
    gte = prefixEnd(utf8.encode(group))
  }
}

/** Returns whether a node is a member of any group, by the data on its disk. */
export async function hasAnyGroup (store: OrderedStore): Promise<boolean> {
  try {
    for (const namespace of await storedNamespaces(store)) if (await store.get(new KeyLayout(namespace).identity) !== undefined) return true
    return false
  } catch (error) {
    // The rows of a group are damaged, which its `join` repairs.
    if (error instanceof StoreCorruptError) return true
    throw error
  }
}

import { prefixEnd } from '../../base/bytes.js'
import { firstKey } from '../../storage/index.js'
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

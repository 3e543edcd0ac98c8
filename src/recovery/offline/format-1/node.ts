import { prefixRange } from '../../../base/bytes.js'
import { nodeKey } from '../../../storage/index.js'
import { storedNamespaces } from '../../restore/stored-groups.js'
import type { OrderedStore } from '../../../storage/index.js'

const text = new TextDecoder()

export async function isFormat1 (store: OrderedStore): Promise<boolean> {
  return text.decode(await store.get(nodeKey('format'))) === 'raftmesh 1'
}

/** Returns the namespaces of a node, sorted. */
export async function oldNamespaces (store: OrderedStore): Promise<string[]> {
  const found = new Set(await storedNamespaces(store))
  // A removed member deleted its data before it joined again. In between, only this record shows that the group exists.
  const marks = prefixRange(nodeKey('rejoin'))
  for await (const page of store.range({ ...marks, keysOnly: true })) {
    for (const [key] of page) found.add(text.decode(key.subarray(marks.gte.length)))
  }
  return [...found].sort()
}

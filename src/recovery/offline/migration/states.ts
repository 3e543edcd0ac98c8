import { fromString } from 'uint8arrays/from-string'
import { prefixRange, utf8Bytes } from '../../../base/bytes.js'
import { decodeStored } from '../../../storage/damage.js'
import { nodeKey } from '../../../storage/index.js'
import { decodeNamed, encodeNamed } from '../../../storage/group/records.js'
import { Slots } from '../../../storage/group/slots.js'
import type { OrderedStore, StoreOp } from '../../../storage/index.js'

/** How far a namespace of format 1 is migrated on this node. `successor`, a stored name, is its new cluster id in hex. */
export type MigrationState =
  | { readonly state: 'waiting', readonly successor?: undefined }
  | { readonly state: 'kept' | 'followed', readonly successor: string }

/** Keys of the records in the node's store: this, then the namespace. */
const PREFIX = 'migration'

const text = new TextDecoder()

/** Returns the state of each namespace that the directory had in format 1. */
export async function readStates (store: OrderedStore): Promise<Map<string, MigrationState>> {
  const states = new Map<string, MigrationState>()
  const range = prefixRange(nodeKey(PREFIX))
  for await (const page of store.range(range)) {
    for (const [key, stored] of page) {
      const namespace = text.decode(key.subarray(range.gte.length))
      const record = decodeStored(namespace, 'the record of its migration', () => decodeNamed(key, stored))
      states.set(namespace, JSON.parse(text.decode(record)) as MigrationState)
    }
  }
  return states
}

/** Returns the namespaces that are not migrated yet. */
export function waitingOf (states: ReadonlyMap<string, MigrationState>): string[] {
  return [...states].filter(([, { state }]) => state === 'waiting').map(([namespace]) => namespace)
}

/** Returns the operations that give a namespace a state. While it is `waiting`, a node refuses to join it. */
export function setState (store: OrderedStore, namespace: string, state: MigrationState): StoreOp[] {
  const key = nodeKey(`${PREFIX}${namespace}`)
  const record: StoreOp = { type: 'put', key, value: encodeNamed(key, utf8Bytes(JSON.stringify(state))) }
  const slots = new Slots(store, namespace)
  if (state.state === 'waiting') return [record, ...slots.beginMigration()]
  return [record, ...slots.endMigration(state.state === 'followed' ? fromString(state.successor, 'base16') : undefined)]
}

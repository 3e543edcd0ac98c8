import { createHash } from 'node:crypto'
import { nodeKey } from '../../storage/index.js'
import { nodeRows } from './node-rows.js'
import type { OrderedStore, StoreOp } from '../../storage/index.js'

/** Keys in the node's store: this, then a digest of the namespace. */
const PREFIX = 'members/'
/** How long the members of a group count after a merge or a recovery has replaced it, in ms. They may return, and must find this node. */
const REPLACED_MS = 30 * 24 * 60 * 60_000

/** The members of a group, by peer id. */
export interface GroupMembers { readonly clusterId: string, readonly peers: readonly string[] }

interface Row extends GroupMembers {
  /** The members of the groups that this one has replaced, and the wall time of the last replacement. */
  readonly replaced?: { readonly peers: readonly string[], readonly at: number } | undefined
}

const digestOf = (namespace: string): string => createHash('sha256').update(namespace).digest('hex').slice(0, 32)
const keyOf = (digest: string): Uint8Array => nodeKey(PREFIX + digest)

function decode (value: Uint8Array | undefined): Row | undefined {
  try {
    const row = JSON.parse(Buffer.from(value ?? []).toString()) as Row
    return Array.isArray(row.peers) && Array.isArray(row.replaced?.peers ?? []) ? row : undefined
  } catch {
    return undefined
  }
}

const replacedPeers = (row: Row, now: number): readonly string[] => {
  return row.replaced !== undefined && now - row.replaced.at < REPLACED_MS ? row.replaced.peers : []
}

/**
 * Returns the writes that record the members of a namespace. The group's own data has them too, but may be encrypted with a key that the
 * node gets only when the program joins.
 */
export async function recordMembers (store: OrderedStore, namespace: string, group: GroupMembers, now: number): Promise<StoreOp[]> {
  const key = keyOf(digestOf(namespace))
  const last = decode(await store.get(key))
  if (last?.clusterId === group.clusterId && last.peers.join() === group.peers.join()) return []
  const isReplaced = last !== undefined && last.clusterId !== group.clusterId
  const replaced = isReplaced ? { peers: [...new Set([...last.peers, ...replacedPeers(last, now)])], at: now } : last?.replaced
  return [{ type: 'put', key, value: Buffer.from(JSON.stringify({ ...group, replaced } satisfies Row)) }]
}

/** Returns the members of the groups that the present group of a namespace has lately replaced on this node. */
export async function readReplacedMembers (store: OrderedStore, namespace: string, now: number): Promise<readonly string[]> {
  const row = decode(await store.get(keyOf(digestOf(namespace))))
  return row === undefined ? [] : replacedPeers(row, now)
}

/**
 * Returns the recorded members of `namespaces`, and the writes that delete the rows of all others. `peers` is undefined if a namespace has
 * no row, as when only an earlier version has opened it.
 */
export async function readMembers (
  store: OrderedStore, namespaces: readonly string[], now: number
): Promise<{ readonly peers: Set<string> | undefined, readonly unused: StoreOp[] }> {
  const missing = new Set(namespaces.map(digestOf))
  const [peers, unused] = [new Set<string>(), [] as StoreOp[]]
  for await (const [digest, value] of nodeRows(store, PREFIX)) {
    const row = decode(value)
    if (row === undefined || !missing.delete(digest)) unused.push({ type: 'del', key: keyOf(digest) })
    else for (const peer of [...row.peers, ...replacedPeers(row, now)]) peers.add(peer)
  }
  return { peers: missing.size === 0 ? peers : undefined, unused }
}

import type { Lease, Txn } from '../key-value.js'

/**
 * A lease id is a revision, so it means something only in the group that has granted it. After a merge or a recovery, a handle uses
 * another group, in which the same id may be the lease of another holder.
 */
export interface OfGroup {
  /** Cluster id of the group that has granted the lease. Undefined if the handle does not know its group. */
  readonly clusterId?: string | undefined
}

export type GrantedLease = Lease & OfGroup

/** Returns whether the handle now uses the group `present`, which is not the one of this lease. */
export function hasMoved ({ clusterId }: OfGroup, present: string | undefined): boolean {
  return clusterId !== undefined && present !== undefined && clusterId !== present
}

/** The keys of fences and the signals of taken items. A program that copies a comparison or an item still has the same key or signal. */
const groups = new WeakMap<object, string>()

/** Makes a comparison of this key fail in any group but the lease's. The same for the acknowledgement of an item with this signal. */
export function onlyInGroup<T extends Uint8Array | AbortSignal> (mark: T, { clusterId }: OfGroup): T {
  if (clusterId !== undefined) groups.set(mark, clusterId)
  return mark
}

/** Lets the copy of a key stand for the same group. */
export function keepGroup (key: unknown, copy: unknown): void {
  const clusterId = groups.get(key as object)
  if (clusterId !== undefined) groups.set(copy as object, clusterId)
}

export interface TxnGroup { readonly clusterId: string, readonly isFenced: boolean }

/** Returns the group that a transaction names by a fence or an item, if it does. The transaction must be valid. */
export function groupOfTxn (txn: Txn): TxnGroup | undefined {
  for (const { key } of txn.compare ?? []) {
    const clusterId = groups.get(key as object)
    if (clusterId !== undefined) return { clusterId, isFenced: true }
  }
  for (const op of [...txn.then ?? [], ...txn.else ?? []]) {
    const clusterId = op.type === 'ack' ? groups.get((op.item as { signal?: object }).signal as object) : undefined
    if (clusterId !== undefined) return { clusterId, isFenced: false }
  }
  return undefined
}

/** An address through which this node connects to the mesh (`bootstrap` of createNode). */
export interface EntryPoint {
  readonly address: string
  /** Peer id of the node last reached at this address, or the one in the address itself. */
  readonly peer?: string | undefined
  /** At least one dial has ended, successfully or not. */
  readonly tried: boolean
  /** Something accepts connections at the address, but does not answer: a node whose process is blocked, or a proxy without a node. */
  readonly isSilent?: boolean | undefined
}

export interface EntryQuorum {
  /** True if this node and the reached entry peers are a majority of this node and all entry peers. */
  readonly reached: boolean
  /** Addresses that have not been reached. */
  readonly missing: readonly string[]
  /** Number of entry peers, without this node itself. An address whose peer is not known yet counts as one. */
  readonly total: number
}

/**
 * Returns whether a node has reached enough entry peers to found a group: a majority, counting itself. These peers know an existing group,
 * or other nodes that are looking for one. A node without entry peers is the first of its mesh.
 */
export function entryQuorum (self: string, entries: readonly EntryPoint[], isReached: (peer: string) => boolean): EntryQuorum {
  // Several addresses may belong to one node, and some may be this node's own.
  const nodes = new Map(entries.filter(({ peer }) => peer !== self).map(entry => [entry.peer ?? entry.address, entry]))
  const missing = [...nodes.values()].filter(({ peer }) => peer === undefined || !isReached(peer)).map(({ address }) => address)
  const total = nodes.size
  return { reached: 1 + total - missing.length > (total + 1) / 2, missing, total }
}

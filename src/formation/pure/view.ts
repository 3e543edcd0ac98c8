import type { FormationRecord } from './proposal.js'

/** A peer that a node has recently received a message from, and how long ago. */
export interface SeenPeer {
  readonly peer: string
  readonly incarnation: string
  readonly ageMs: number
}

/**
 * The knowledge and the promise of a node. This is the only message of the formation protocol. Its record must be on disk before the view
 * is sent.
 */
export interface PeerView {
  readonly record: FormationRecord
  /** How the node forms a group. Only nodes with equal policies found a group together, except that `auto` nodes also found with others. */
  readonly policy: string
  readonly contacts: readonly SeenPeer[]
  /** Time since the node reached enough of its entry peers to found a group, in ms. Undefined if it has not yet. */
  readonly readyMs?: number
  /** Number of the newest command set that the node knows. Absent: 1. */
  readonly commandSet?: number
  /** Highest version of its own state machine that the node's program knows. Absent: 0. */
  readonly machineVersion?: number | undefined
  /** Whether the node has the built-in state machine. Absent if it does not say so. */
  readonly isBuiltIn?: boolean | undefined
  /** Set once the node is a member of a group. */
  readonly clusterId?: Uint8Array
  /** The node knows that the namespace has a group, although it has not reached it. */
  readonly knowsGroup?: true
  /** Many namespaces of the node wait for a search of the DHT. */
  readonly hasBacklog?: true
  /** The group of the node waits for another one of its name. */
  readonly groupWaits?: true
}

/** Policy of a node that founds with all nodes that it finds. */
export const AUTO = 'auto'
/** Policy of a node that only joins an existing group. */
export const JOIN = 'join'
/** Policy of a node that founds a group alone, even if another one exists. */
export const FORCE = 'force'

/** Returns whether the policy fixes the number of founders or their names. */
export function isFixed (policy: string): boolean {
  return policy.startsWith('expect:') || policy.startsWith('founders:')
}

import type { ForeignClusterError } from '../errors.js'
import type { PeerId } from '@libp2p/interface'

/** Key of an internal option of `join` and `client`, whose value is a {@link GroupBinding}. */
export const BINDING = Symbol('binding')

/**
 * Ties the member and the clients of a namespace on one node to the same group, which the node may know before it has met that group. A
 * pool binds its directory like this. All ids are cluster ids in hex.
 */
export interface GroupBinding {
  /** The only group that may be joined or used. Undefined: the first one that is met. */
  readonly id: string | undefined
  /** Whether the namespace has a group, even if its id is not known. No other one is founded then. */
  readonly exists: boolean
  /** Returns whether a group is known to be deleted, so that it must not be joined. */
  readonly isDeleted: (id: string) => boolean
  /** A client has met its first group, or one that has taken over the state of its group. */
  readonly bind: (id: string) => void
  /** This peer of the group has served a request. */
  readonly served: (peer: PeerId) => void
  /** Returns whether the marker of this peer counts. A marker is not sealed, so anybody can claim to have one. */
  readonly believes: (peer: PeerId) => Promise<boolean>
  /** A peer has the marker of this group. Returns true if that ends the clients, and false if they may meet another group. */
  readonly deleted: (id: string) => boolean
  /** Returns the error for a request that finds only this other group. */
  readonly foreign: (otherId: string) => ForeignClusterError
}

/** Returns the binding in the options of `join` or `client`, as fields of the checked options. */
export function bindingIn (options: object): { binding?: GroupBinding } {
  return BINDING in options ? { binding: options[BINDING] as GroupBinding } : {}
}

import type { Role } from './api.js'
import type { ForeignClusterError } from '../errors.js'
import type { PeerId } from '@libp2p/interface'

/** Key of an internal option of `join` and `client`, whose value is {@link PoolHooks}. */
export const POOL_HOOKS = Symbol('pool hooks')
/** Key of an internal option of `client`: true for a handle of a pool, which administers its namespace in the name of the pool. */
export const FOR_POOL = Symbol('for pool')

/** How a pool takes part in the life of a namespace. A client uses only `binding`. */
export interface PoolHooks {
  readonly binding?: GroupBinding
  /** A stop of the node moves no vote, because the pool decides who votes. */
  readonly keepsVotes?: boolean
  /** Data of another group than `clusterId` is not set aside, and `join` throws ForeignClusterError. */
  readonly keepsOtherGroup?: boolean
  /** Returns whether the pool may still discard the group. Its leader refuses writes meanwhile. */
  readonly isTentative?: () => boolean
  readonly poolRights?: PoolRights
  /** Whether the pool serves only this machine. Its namespaces inherit that, whatever their own admission is. */
  readonly isLocalOnly?: boolean
  /** Returns the settings for the header of a backup. */
  readonly poolSettings?: () => object
  /** For the directory of a pool: selects the rows that may use the reserve of the disks. */
  readonly isBookkeeping?: BookkeepingTest
  /** For the directory of a pool: the key of a row that each directory derives for itself. A merge leaves out that of the other one. */
  readonly derivedKey?: string
}

export type BookkeepingTest = (key: Uint8Array, value: Uint8Array) => boolean

/** Returns an option of `join` or `client` with these hooks. */
export const withHooks = (hooks: PoolHooks): object => ({ [POOL_HOOKS]: hooks })

export const hooksIn = (options: object): PoolHooks => POOL_HOOKS in options ? options[POOL_HOOKS] as PoolHooks : {}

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

/** The rights that the directory of a pool gives to peers in all namespaces of that pool, as far as this node knows them. */
export interface PoolRights {
  /** Name of the pool. */
  readonly pool: string
  /** False until this node has read the rules for the first time. No peer has a role until then. */
  readonly isKnown: boolean
  /** Returns the role of a peer. The pool's own nodes have `admin`. */
  roleOf: (peer: string) => Role
  /** Returns whether the directory shuts this peer out by name. No rule of a namespace lets it in again. */
  isBanned: (peer: string) => boolean
  /** Returns whether the peer may write the directory like everybody else, and so could become a node of the pool. */
  isOpenTo: (peer: string) => boolean
}

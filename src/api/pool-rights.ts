import type { Role } from './api.js'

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

/** Key of an internal option of `join`: the {@link PoolRights} that guard the namespace. */
export const POOL_RIGHTS = Symbol('pool rights')
/** Key of an internal option of `client`: true for a handle of a pool, which administers its namespace in the name of the pool. */
export const FOR_POOL = Symbol('for pool')

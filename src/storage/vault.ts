import type { StoreOp } from './types.js'

/** Converts a group's records for the store and back. With encryption at rest, it seals and opens them. */
export interface Vault {
  /**
   * Returns the operation that stores `value` under `key`. The store reads the operation's value when it accepts it, and only then is the
   * value sealed.
   */
  put: (key: Uint8Array, value: Uint8Array) => StoreOp
  /**
   * Returns the value that was put.
   *
   * @throws CodecError
   */
  open: (key: Uint8Array, stored: Uint8Array) => Uint8Array
}

/** Stores values as they are, without encryption. */
export const plainVault: Vault = {
  put: (key, value) => ({ type: 'put', key, value }),
  open: (_key, stored) => stored
}

/** State of a group's encryption at rest on this node. */
export interface AtRest {
  /** Id of the key that new records are sealed with; undefined without encryption. */
  readonly key?: string | undefined
  /**
   * Ids of all keys that are needed to read the namespace's data on this node, including data of earlier memberships. There is more than
   * one, or `plain` is true, while older data is being encrypted again.
   */
  readonly needs: readonly string[]
  /** Whether unencrypted records may be left from before encryption was turned on. */
  readonly plain: boolean
  /** Bytes that this process has encrypted again. */
  readonly rewritten: number
  /** Why encrypting older data again has stopped. The next start tries again. */
  readonly failure?: string | undefined
}

export const NOT_ENCRYPTED: AtRest = { needs: [], plain: true, rewritten: 0 }

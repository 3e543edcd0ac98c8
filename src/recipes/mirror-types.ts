import type { AbortOptions } from '../base/async/signals.js'
import type { Duration, Size } from '../base/values.js'

export interface MirrorOptions extends AbortOptions {
  /** The mirror has all keys that begin with it. Default: all keys, except the reserved ones. */
  prefix?: string | Uint8Array | undefined
  /** Maximum bytes of the keys and values, with 200 more for each key. Default 64 MiB. */
  maxBytes?: Size | undefined
  /** Time in ms between two read indexes that confirm the mirror. Each wakes a quiet group. Default 1,000; from 10 to 24 hours. */
  confirmEvery?: Duration | undefined
  /** How fresh the first load must be. `stale` needs no majority, so it works on a site that is offline. Default `linearizable`. */
  consistency?: 'linearizable' | 'stale' | undefined
}

/**
 * A read-only copy of some keys in this process, which follows their changes. Its reads are synchronous, and show one whole revision.
 * Keys include the prefix. Each read returns a copy of the value, so the caller may change it.
 *
 * Reads throw TooLargeError while the keys exceed `maxBytes`, and NotAuthorizedError while the handle may not read them. They work again
 * when the cause is gone. After the mirror or its handle is closed, they throw ClosedError, or the reason of the aborted `signal`.
 */
export interface Mirror<V> extends Iterable<[string, V]>, AsyncDisposable {
  /** The mirror shows the keys as they were at this revision. It can fall only when the handle moves to another group. Never throws. */
  readonly revision: number
  /**
   * Time in ms since a read index has confirmed the mirror: it contains everything that was committed before that time. Infinity until the
   * first confirmation of a `stale` load. Never throws.
   */
  readonly age: number
  /** Number of keys. */
  readonly size: number
  /**
   * Returns the value, or undefined if there is no such key.
   *
   * @throws InvalidArgumentError if the key does not have the prefix; in a JSON view, InvalidValueError if the value is invalid
   */
  get: (key: string | Uint8Array) => V | undefined
  /** Returns whether the key exists, even if its value is invalid. */
  has: (key: string | Uint8Array) => boolean
  /** Iterates over the keys in byte order, as of the call. Throws InvalidArgumentError at a key that is not UTF-8. */
  keys: () => IteratorObject<string, undefined>
  /** Like `keys`, for the values. Leaves out an invalid one, with a warning of the process. `get` of its key throws the reason. */
  values: () => IteratorObject<V, undefined>
  /** Like `values`, for pairs of key and value. */
  entries: () => IteratorObject<[string, V], undefined>
  /** Stops following the changes, and frees the copy. */
  close: () => Promise<void>
}

/** The {@link Mirror} of a handle, whose values are bytes. */
export interface BytesMirror extends Mirror<Uint8Array> {
  /** Returns the value decoded as UTF-8, or undefined if there is no such key. */
  getText: (key: string | Uint8Array) => string | undefined
}

/** Converts a value when it reaches a mirror. The result returns a new copy at each call, or throws if the value is invalid. */
export type PrepareValue<V> = (bytes: Uint8Array, key: Uint8Array) => Promise<() => V>

import type { ByteRange } from '../base/bytes.js'

/** One operation of an atomic batch. Keys are bytes and sort as bytes. */
export type StoreOp =
  | { readonly type: 'put', readonly key: Uint8Array, readonly value: Uint8Array }
  | { readonly type: 'del', readonly key: Uint8Array }

/** Keys to read: from `gte` (inclusive) to `lt` (exclusive). */
export interface RangeOptions {
  gte: Uint8Array
  lt: Uint8Array
  reverse?: boolean
  limit?: number
  /** Whether to leave the values out. They are then empty bytes. */
  keysOnly?: boolean
  /** Whether to pass over rows that were lost to damage, and not throw StoreCorruptError. Never use the result as an answer. */
  skipDamaged?: boolean
  signal?: AbortSignal
}

/** Converts a group's records for the store and back. With encryption at rest, it seals and opens them. */
export interface Vault {
  /**
   * Returns the operation that stores `value` under `key`. The store reads the operation's value when it accepts it, and only then is the
   * value sealed. A value that is marked with `markFreeable` may be freed then.
   */
  put: (key: Uint8Array, value: Uint8Array) => StoreOp
  /** Number of the epoch in which records are sealed now. 0 without encryption. */
  readonly epoch: number
  /**
   * Returns the value that was put.
   *
   * @throws CodecError
   */
  open: (key: Uint8Array, stored: Uint8Array) => Uint8Array
}

/** Some ranges of the store, which later writes don't change. Close it, or LevelDB keeps the files of that moment for ever. */
export interface StoreSnapshot {
  /** Returns the pages of one of the ranges that the snapshot was made for. Each can be read once. */
  range: (range: ByteRange) => AsyncIterable<Array<[Uint8Array, Uint8Array]>>
  close: () => Promise<void>
}

/**
 * Keys and values in order: LevelDB on a node, a simulated store in tests. Batches are atomic, and those of one group land in the order of
 * the calls. If a write or sync fails, `failure` is set for ever, and every later call throws StorePoisonedError. Only after the loss of
 * the directory do reads go on.
 */
export interface EntryStore {
  /** The store may free values that are marked with `markFreeable`. */
  batch: (ops: readonly StoreOp[], options: { sync: boolean }) => Promise<void>
  /**
   * Changes values, after all earlier batches have landed. The store calls `change` with each value as those batches have left it, and
   * writes the result before any later batch. Keys without a value are skipped. If `change` returns undefined, the value stays as it is. If
   * it throws, nothing is changed, and the caller gets the error.
   */
  rewrite: (
    keys: readonly Uint8Array[], change: (key: Uint8Array, value: Uint8Array) => Uint8Array | undefined, options: { sync: boolean }
  ) => Promise<void>
  get: (key: Uint8Array) => Promise<Uint8Array | undefined>
  /**
   * Reads a value synchronously. It is for state machines, which cannot continue without the value, and values that are most likely in
   * memory.
   */
  getNow: (key: Uint8Array) => Uint8Array | undefined
  /**
   * Returns pages of [key, value] in key order, or in reverse. The size of a page is limited. All pages show the store as it was when the
   * first one was asked for.
   */
  range: (options: RangeOptions) => AsyncIterable<Array<[Uint8Array, Uint8Array]>>
  /**
   * Reads a range in advance, so that scans of its parts are cheap until the returned function is called. A large range is not kept. Writes
   * are seen as without this.
   */
  preload: (range: ByteRange) => Promise<() => void>
  snapshot: (ranges: readonly ByteRange[]) => StoreSnapshot
  /**
   * Removes from the disk every value of the range that was replaced or deleted before the call. Waits until the open ranges and snapshots
   * are closed, because they may still read such values.
   */
  compact: (range: ByteRange, options: { signal: AbortSignal }) => Promise<void>
  /** Makes a range readable again that had lost rows to damage. Call it when all other rows of the range are deleted. */
  forgetDamage?: (range: ByteRange) => Promise<void>
  /** Whether the start has found a sign of damage that may have hidden rows. Each namespace is then scrubbed whole before it serves. */
  readonly isSuspect?: boolean
  /** The error of the write or sync that failed, or undefined. */
  readonly failure: Error | undefined
  /** Calls `listener` when a write or sync fails. This happens at most once. */
  onFailure: (listener: (error: Error) => void) => void
  close: () => Promise<void>
}

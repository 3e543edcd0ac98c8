import { KeyOwners } from '../keys.js'
import type { StoreOp } from '../types.js'
import type { Level } from 'level'

/** The methods that abstract-level requires of each implementation of a chained batch. Unlike the public ones, they allow many writes. */
interface NativeBatch {
  _put: (key: Uint8Array, value: Uint8Array) => void
  _del: (key: Uint8Array) => void
  _clear: () => void
  _write: (options: { sync: boolean }) => Promise<void>
  close: () => Promise<void>
}

/** A batch that has held more bytes than this is not kept, because its memory never shrinks. */
const MAX_KEPT_BYTES = 24 * 1024 * 1024

/**
 * Keeps a few LevelDB batches for reuse.
 *
 * classic-level frees the memory of a batch only when V8 collects its small JavaScript object. V8 does not know about that memory, so
 * batches of many megabytes would pile up between two full collections.
 */
export class LevelBatchPool {
  readonly #spare: NativeBatch[] = []

  /** @param size - maximum number of unused batches to keep */
  constructor (readonly level: Level<Uint8Array, Uint8Array>, private readonly size: number) {}

  /** Returns an empty batch. Release it after use. */
  take (): LevelBatch { return new LevelBatch(this, this.#spare.pop() ?? this.level.batch() as unknown as NativeBatch) }

  async giveBack (native: NativeBatch, bytes: number): Promise<void> {
    native._clear()
    if (this.#spare.length < this.size && bytes <= MAX_KEPT_BYTES) this.#spare.push(native)
    else await native.close()
  }
}

/** Operations that LevelDB writes atomically. They are copied when they are added. */
export class LevelBatch {
  readonly owners = new KeyOwners()
  #bytes = 0

  constructor (private readonly pool: LevelBatchPool, private readonly native: NativeBatch) {}

  /** Size of all keys and values. */
  get bytes (): number { return this.#bytes }

  put (key: Uint8Array, value: Uint8Array): void {
    this.native._put(key, value)
    this.owners.add(key)
    this.#bytes += key.length + value.length
  }

  del (key: Uint8Array): void {
    this.native._del(key)
    this.owners.add(key)
    this.#bytes += key.length
  }

  add (ops: readonly StoreOp[]): void {
    for (const op of ops) {
      if (op.type === 'put') this.put(op.key, op.value)
      else this.del(op.key)
    }
  }

  async write (options: { sync: boolean }): Promise<void> {
    // The native code does not check this, and would crash the process.
    if (this.pool.level.status !== 'open') throw new Error('the database is not open')
    if (this.#bytes > 0) await this.native._write(options)
  }

  /** Returns the batch to its pool. It must not be used afterwards. */
  async release (): Promise<void> { await this.pool.giveBack(this.native, this.#bytes) }
}

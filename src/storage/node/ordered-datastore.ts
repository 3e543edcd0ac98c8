import { NotFoundError } from '@libp2p/interface'
import { LevelDatastore } from 'datastore-level'
import { Key } from 'interface-datastore'
import { byteString, isWithin, prefixRange } from '../../base/bytes.js'
import { DirectoryLostError } from '../directory/disk-errors.js'
import type { RootLevel } from './level-iterators.js'
import type { OrderedStore, StoreOp } from '../types.js'
import type { AbortOptions } from '@libp2p/interface'
import type { Batch, Pair } from 'interface-datastore'

const SUBLEVEL = 'libp2p'
const utf8 = new TextEncoder()
const text = new TextDecoder()

/**
 * The datastore for libp2p. All its reads and writes go through raftmesh's store.
 *
 * Writes queue up with raftmesh's own. A write that fails half-way, as on a full disk, leaves a torn record in LevelDB's log, and LevelDB
 * continues after it. The next start then silently drops everything after the torn record, even if it was synced and acknowledged. So a
 * failed write of libp2p must end all writing too, and no other path may write to LevelDB.
 *
 * Reads keep replaced files on disk until they end. The store must know about them to tell when such a file is gone.
 */
export class OrderedDatastore extends LevelDatastore {
  readonly #store: OrderedStore
  readonly #keyOf: (key: string) => Uint8Array
  /** Changes since the directory was lost, by their keys. Without them libp2p would serve no peer, so nobody could fetch a backup. */
  readonly #unstored = new Map<string, StoreOp>()

  constructor (level: RootLevel, store: OrderedStore) {
    const sublevel = level.sublevel<string, Uint8Array>(SUBLEVEL, { keyEncoding: 'utf8', valueEncoding: 'view' })
    super(sublevel as never)
    this.#store = store
    this.#keyOf = key => utf8.encode(sublevel.prefixKey(key, 'utf8', false))
  }

  override async get (key: Key, options?: AbortOptions): Promise<Uint8Array> {
    options?.signal?.throwIfAborted()
    const value = await this.#read(key)
    if (value === undefined) throw new NotFoundError()
    return value
  }

  override async has (key: Key, options?: AbortOptions): Promise<boolean> {
    options?.signal?.throwIfAborted()
    return await this.#read(key) !== undefined
  }

  override async put (key: Key, value: Uint8Array, options?: AbortOptions): Promise<Key> {
    options?.signal?.throwIfAborted()
    await this.#write([{ type: 'put', key: this.#keyOf(key.toString()), value }])
    return key
  }

  override async delete (key: Key, options?: AbortOptions): Promise<void> {
    options?.signal?.throwIfAborted()
    await this.#write([{ type: 'del', key: this.#keyOf(key.toString()) }])
  }

  override batch (): Batch {
    const ops: StoreOp[] = []
    return {
      put: (key, value) => { ops.push({ type: 'put', key: this.#keyOf(key.toString()), value }) },
      delete: key => { ops.push({ type: 'del', key: this.#keyOf(key.toString()) }) },
      commit: async options => {
        options?.signal?.throwIfAborted()
        await this.#write(ops)
      }
    }
  }

  /** Returns the pairs that `query` and `queryKeys` filter and sort. */
  override async * _query ({ values, prefix = '' }: { values: boolean, prefix?: string }): AsyncGenerator<Pair> {
    const start = this.#keyOf('').length
    const range = prefixRange(this.#keyOf(prefix))
    const pairOf = (key: Uint8Array, value: Uint8Array): Pair => ({ key: new Key(text.decode(key.subarray(start)), false), value })
    for await (const page of this.#store.range({ ...range, keysOnly: !values })) {
      for (const [key, value] of page) if (!this.#unstored.has(byteString(key))) yield pairOf(key, value)
    }
    const within = { from: range.gte, to: range.lt }
    for (const op of [...this.#unstored.values()]) if (op.type === 'put' && isWithin(op.key, within)) yield pairOf(op.key, op.value)
  }

  async #read (key: Key): Promise<Uint8Array | undefined> {
    const stored = this.#keyOf(key.toString())
    const op = this.#unstored.get(byteString(stored))
    return op === undefined ? await this.#store.get(stored) : op.type === 'put' ? op.value : undefined
  }

  async #write (ops: readonly StoreOp[]): Promise<void> {
    try {
      await this.#store.batch(ops, { sync: false })
    } catch (error) {
      if (!(error instanceof DirectoryLostError)) throw error
      for (const op of ops) this.#unstored.set(byteString(op.key), op)
    }
  }
}

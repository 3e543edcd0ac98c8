import { EventEmitter } from 'node:events'
import { printAs } from '../../base/print-as.js'
import { checkBoolean, checkOptions, describe, quote } from '../../base/arguments.js'
import { InvalidArgumentError } from '../../errors.js'
import { deletePrefix } from '../../recipes/shared/bulk-writer.js'
import { checkHandle } from '../../recipes/shared/check-handle.js'
import { checkName } from '../../recipes/shared/names.js'
import { MAX_KEY_TTL } from '../../base/size-limits.js'
import type { KeyValue } from '../../recipes/key-value.js'

export interface RaftmeshStoreOptions {
  /** Beginning of all keys of the store. Default `keyv/`. */
  readonly prefix?: string | undefined
  /**
   * Whether `getMany` of Keyv 5 fails if a read fails. Otherwise that key is a miss, and the store emits `error`. Default false. Set it
   * together with Keyv's option of this name, which Keyv 5 does not apply to `getMany`. Keyv 6 does not need it.
   */
  readonly throwOnErrors?: boolean | undefined
}

/** Maximum number of keys that `clear` deletes in one write. */
const CLEAR_STEP = 1_000
/** Maximum number of keys that `getMany` reads at the same time. A member refuses a client that has too many requests. */
const READ_STEP = 100

/** A store for Keyv 5 or 6 on a member or a client. Keyv 5 needs a store for each namespace. The store never closes the handle. */
export class RaftmeshStore extends EventEmitter {
  static { printAs(this, 'RaftmeshStore', ['namespace'], ['opts']) }

  // Do not add all of has, hasMany, setMany and deleteMany: Keyv 6 would name its keys differently, and miss the stored ones.

  /** Keyv offers `iterator()` only for the dialects on its list. It uses the dialect for nothing else. */
  readonly opts: { dialect: string } = { dialect: 'etcd' }
  #namespace: string | undefined
  readonly #handle: KeyValue
  readonly #prefix: string
  readonly #throwOnErrors: boolean

  constructor (handle: KeyValue, options: RaftmeshStoreOptions = {}) {
    super()
    checkOptions(options, ['prefix', 'throwOnErrors'], 'the options of RaftmeshStore')
    this.#handle = checkHandle(handle, 'RaftmeshStore')
    this.#prefix = checkName(options.prefix ?? 'keyv/', 'prefix')
    this.#throwOnErrors = checkBoolean(options.throwOnErrors, false, 'throwOnErrors')
  }

  /** Keyv 5 sets this to its own namespace, which is not the namespace of the group. */
  get namespace (): string | undefined { return this.#namespace }

  set namespace (namespace: string | undefined) {
    if (namespace !== this.#namespace && this.#isShared) {
      throw new InvalidArgumentError('Another Keyv uses this RaftmeshStore, and a store has only one namespace: give each Keyv a new store')
    }
    this.#namespace = namespace
  }

  /** A Keyv tells its store nothing about itself. But it listens for errors and emits them again, before it sets its namespace. */
  get #isShared (): boolean { return this.listeners('error').filter(listener => String(listener).includes('.emit(')).length > 1 }

  /** Returns the text that Keyv has stored, or undefined. The read is linearizable. */
  async get<Value = string> (key: string): Promise<Value | undefined> {
    try {
      return await this.#handle.getText(this.#keyOf(key)) as Value | undefined
    } catch (error) {
      // Keyv turns a failed read into a miss, and reports it only if the store does.
      this.#report(error)
      throw error
    }
  }

  /** Returns the stored text of each key, or undefined. Without this method, Keyv 5 would turn every failed read into a miss. */
  async getMany<Value = string> (keys: readonly string[]): Promise<Array<Value | undefined>> {
    const values: Array<Value | undefined> = []
    for (let start = 0; start < keys.length; start += READ_STEP) {
      const reads = keys.slice(start, start + READ_STEP).map(async key => await this.#handle.getText(this.#keyOf(key)))
      for (const read of await Promise.allSettled(reads)) {
        if (read.status === 'rejected') {
          this.#report(read.reason)
          if (this.#throwOnErrors) throw read.reason
        }
        values.push(read.status === 'fulfilled' ? read.value as Value | undefined : undefined)
      }
    }
    return values
  }

  /** Writes a value. The group deletes it after `ttl` ms. */
  async set (key: string, value: string, ttl?: number): Promise<void> {
    if (typeof (ttl ?? 0) !== 'number') throw new InvalidArgumentError(`The ttl of Keyv must be a number of ms, got ${describe(ttl)}`)
    // For Keyv 5, 0 and Infinity mean no expiry, and a negative ttl means that the value has expired.
    const expires = typeof ttl === 'number' && ttl !== 0 && ttl !== Infinity
    await this.#handle.set(this.#keyOf(key), value, { ttl: expires ? Math.min(Math.max(1, ttl), MAX_KEY_TTL) : undefined })
  }

  /** Returns whether the key existed. */
  async delete (key: string): Promise<boolean> { return (await this.#handle.delete(this.#keyOf(key))).deleted > 0 }

  /**
   * Deletes all keys of Keyv's namespace. More than 1,000 keys take several writes.
   *
   * @throws InvalidArgumentError if it would delete keys that belong to a namespace of Keyv 6
   */
  async clear (): Promise<void> {
    const prefix = this.#keyOf('')
    if ((this.#namespace ?? '') === '' || this.#isShared) await this.#checkOwn(prefix)
    await deletePrefix(this.#handle, prefix, { limit: CLEAR_STEP })
  }

  /** Iterates over the keys of Keyv's namespace with their stored text. */
  async * iterator<Value = string> (): AsyncGenerator<[string, Awaited<Value>], void> {
    const prefix = this.#keyOf('')
    for await (const { key, value } of this.#handle.rows({ prefix })) {
      yield [Buffer.from(key).toString().slice(prefix.length), Buffer.from(value).toString() as Awaited<Value>]
    }
  }

  /** Keyv 6 puts its namespace into the keys, and calls `clear` only if it has none. */
  async #checkOwn (prefix: string): Promise<void> {
    for await (const { key } of this.#handle.rows({ prefix, keysOnly: true })) {
      const name = Buffer.from(key).toString().slice(prefix.length)
      if (!name.includes('::')) continue
      throw new InvalidArgumentError(`Nothing was cleared, because the key ${quote(name)} may belong to another Keyv: give each Keyv a ` +
        `namespace and a store of its own. To delete the values of all, call deleteRange({ prefix: ${quote(prefix)} })`)
    }
  }

  /** Passes an error to Keyv. Keyv 6 throws it from here unless it has a listener for `error`, and so decides whether the call fails. */
  #report (error: unknown): void {
    if (this.listenerCount('error') > 0) this.emit('error', error)
  }

  /** Includes the namespace, because Keyv may be set to leave it out of its keys. It is escaped, so that `a` does not contain `a/b`. */
  #keyOf (key: string): string { return `${this.#prefix}${encodeURIComponent(this.namespace ?? '')}/${key}` }
}

import { EventEmitter } from 'node:events'
import { checkOptions } from '../base/arguments.js'
import { checkHandle } from '../recipes/shared/check-handle.js'
import { checkName } from '../recipes/shared/names.js'
import type { KeyValue } from '../recipes/key-value.js'

export interface RaftmeshStoreOptions {
  /** Beginning of all keys of the store. Default `keyv/`. */
  readonly prefix?: string | undefined
}

/** Maximum number of keys that `clear` deletes in one write. */
const CLEAR_STEP = 1_000

/** A store for Keyv 5 on a member or a client. Each Keyv needs a store of its own. The store never closes the handle. */
export class RaftmeshStore extends EventEmitter {
  /** Keyv offers `iterator()` only for the dialects on its list. It uses the dialect for nothing else. */
  readonly opts: { dialect: string } = { dialect: 'etcd' }
  /** Keyv sets this to its own namespace, which is not the namespace of the group. */
  namespace: string | undefined
  readonly #handle: KeyValue
  readonly #prefix: string

  constructor (handle: KeyValue, options: RaftmeshStoreOptions = {}) {
    super()
    checkOptions(options, ['prefix'], 'the options of RaftmeshStore')
    this.#handle = checkHandle(handle, 'RaftmeshStore')
    this.#prefix = checkName(options.prefix ?? 'keyv/', 'prefix')
  }

  /** Returns the text that Keyv has stored, or undefined. The read is linearizable. */
  async get<Value = string> (key: string): Promise<Value | undefined> {
    try {
      return await this.#handle.getText(this.#keyOf(key)) as Value | undefined
    } catch (error) {
      // Keyv turns a failed read into a miss, and reports it only if the store does.
      if (this.listenerCount('error') > 0) this.emit('error', error)
      throw error
    }
  }

  /** Writes a value. The group deletes it after `ttl` ms. */
  async set (key: string, value: string, ttl?: number): Promise<void> {
    // For Keyv, 0 and Infinity mean no expiry, and a negative ttl means that the value has expired.
    const expires = typeof ttl === 'number' && ttl !== 0 && ttl !== Infinity
    await this.#handle.set(this.#keyOf(key), value, { ttl: expires ? Math.max(1, ttl) : undefined })
  }

  /** Returns whether the key existed. */
  async delete (key: string): Promise<boolean> { return (await this.#handle.delete(this.#keyOf(key))).deleted > 0 }

  /** Deletes all keys of Keyv's namespace. More than 1,000 keys take several writes. */
  async clear (): Promise<void> {
    const prefix = this.#keyOf('')
    for (;;) {
      const { deleted } = await this.#handle.deleteRange({ prefix, limit: CLEAR_STEP })
      if (deleted < CLEAR_STEP) return
    }
  }

  /** Iterates over the keys of Keyv's namespace with their stored text. */
  async * iterator<Value = string> (): AsyncGenerator<[string, Awaited<Value>], void> {
    const prefix = this.#keyOf('')
    for await (const { key, value } of this.#handle.rows({ prefix })) {
      yield [Buffer.from(key).toString().slice(prefix.length), Buffer.from(value).toString() as Awaited<Value>]
    }
  }

  /** Includes the namespace, because Keyv may be set to leave it out of its keys. It is escaped, so that `a` does not contain `a/b`. */
  #keyOf (key: string): string { return `${this.#prefix}${encodeURIComponent(this.namespace ?? '')}/${key}` }
}

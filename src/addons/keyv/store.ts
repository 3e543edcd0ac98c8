import { EventEmitter } from 'node:events'
import { traceCalls } from '../../base/caller-stack.js'
import { printAs } from '../../base/print-as.js'
import { checkBoolean, checkOptions, describe, quote } from '../../base/arguments.js'
import { looksLikeDate, YEAR_MS } from '../../base/values.js'
import { InvalidArgumentError } from '../../errors.js'
import { deletePrefix } from '../../recipes/shared/bulk-writer.js'
import { checkHandle } from '../../recipes/shared/check-handle.js'
import { checkName } from '../../recipes/shared/names.js'
import { MAX_KEY_TTL } from '../../base/size-limits.js'
import type { Duration } from '../../base/values.js'
import type { KeyValue, SetOptions } from '../../recipes/key-value.js'

export interface RaftmeshStoreOptions {
  /** Beginning of all keys of the store. Default `keyv/`. */
  readonly prefix?: string | undefined
  /**
   * Whether `getMany`, `has` and `hasMany` fail if a read fails. With false, that key is a miss, and the store emits `error`. Default true.
   * Keyv 5 does not apply its own option of this name to these calls.
   */
  readonly throwOnErrors?: boolean | undefined
}

/** Maximum number of calls that start together, and so share a request. Each step has a timeout of its own. */
const CALL_STEP = 1_000
/** Keyv 6 subtracts the time that has passed from a ttl. A ttl that is at most this many ms below whole years was meant as those years. */
const YEAR_SLACK_MS = 60_000

/** A store for Keyv 5 or 6 on a member or a client. Keyv 5 needs a store for each namespace. The store never closes the handle. */
export class RaftmeshStore extends EventEmitter {
  static {
    printAs(this, 'RaftmeshStore', ['namespace'], ['opts'])
    traceCalls(this.prototype, { except: ['get', 'set', 'delete', 'clear'] })
  }

  // Keyv 6 must put its namespace into the keys itself: stored keys are named like that, and several Keyvs may share a store. It does so
  // unless the store declares `capabilities.expires`, or `'namespace' in store` is true. So the property works, but `in` does not find it.
  static {
    const { prototype } = this
    const namespace = Object.getOwnPropertyDescriptor(prototype, 'namespace') as PropertyDescriptor
    const parent = Object.create(EventEmitter.prototype, { namespace }) as object
    Reflect.deleteProperty(prototype, 'namespace')
    Object.setPrototypeOf(prototype, new Proxy(parent, { has: (target, name) => name !== 'namespace' && name in target }))
  }

  /** Keyv offers `iterator()` only for the dialects on its list. It uses the dialect for nothing else. */
  readonly opts: { dialect: string } = { dialect: 'etcd' }
  #namespace: string | undefined
  #servesKeyv5 = false
  readonly #handle: KeyValue
  readonly #prefix: string
  readonly #throwOnErrors: boolean

  constructor (handle: KeyValue, options: RaftmeshStoreOptions = {}) {
    super()
    checkOptions(options, ['prefix', 'throwOnErrors'], 'the options of RaftmeshStore')
    this.#handle = checkHandle(handle, 'RaftmeshStore')
    this.#prefix = checkName(options.prefix ?? 'keyv/', 'prefix')
    this.#throwOnErrors = checkBoolean(options.throwOnErrors, true, 'throwOnErrors')
  }

  /** Keyv 5 sets this to its own namespace, which is not the namespace of the group. */
  get namespace (): string | undefined { return this.#namespace }

  set namespace (namespace: string | undefined) {
    if (namespace !== this.#namespace && this.#keyvs > 1) {
      throw new InvalidArgumentError('Another Keyv uses this RaftmeshStore, and a store has only one namespace: give each Keyv a new store')
    }
    this.#namespace = namespace
    this.#servesKeyv5 = this.#keyvs > 0
  }

  /**
   * Number of Keyvs that use the store. A Keyv tells its store nothing about itself. But it listens for errors and emits them again.
   * Then Keyv 5 sets its namespace, and Keyv 6 does not.
   */
  get #keyvs (): number { return this.listeners('error').filter(listener => String(listener).includes('.emit(')).length }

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

  /** Returns the stored text of each key, or undefined. */
  async getMany<Value = string> (keys: readonly string[]): Promise<Array<Value | undefined>> {
    const values: Array<Value | undefined> = []
    for await (const read of settleAll(keys, async key => await this.#handle.getText(this.#keyOf(key)))) {
      if (read.status === 'rejected') {
        this.#report(read.reason)
        if (this.#throwOnErrors) throw read.reason
      }
      values.push(read.status === 'fulfilled' ? read.value as Value | undefined : undefined)
    }
    return values
  }

  /** Returns whether the key exists. */
  async has (key: string): Promise<boolean> { return (await this.hasMany([key]))[0] }

  /** Returns for each key whether it exists. */
  async hasMany (keys: readonly string[]): Promise<boolean[]> { return (await this.getMany(keys)).map(value => value !== undefined) }

  /**
   * Writes a value, and returns true. The group deletes it after `ttl` ms.
   *
   * If no Keyv uses the store, `ttl` may also be a date in ms since 1970, like the `expires` of Keyv 6.
   */
  async set (key: string, value: string, ttl?: number): Promise<boolean> {
    const isDate = typeof ttl === 'number' && looksLikeDate(ttl) && this.#keyvs === 0
    return await this.#write(key, value, isDate ? ttlUntil(ttl) : ttlOf(ttl))
  }

  /** Writes values, and returns true for each. An entry has a `ttl` in ms, or `expires` in ms since 1970. The writes are not atomic. */
  setMany (
    entries: ReadonlyArray<{ key: string, value: unknown, ttl?: number | undefined, expires?: number | undefined }>
  ): Promise<boolean[]>
  /** The type that Keyv 5 declares. */
  setMany (entries: ReadonlyArray<{ key: string, value: unknown, ttl?: number | undefined }>): Promise<void>
  async setMany (entries: ReadonlyArray<{ key: string, value: unknown, ttl?: unknown, expires?: unknown }>): Promise<unknown> {
    return await callAll(entries, async ({ key, value, ttl, expires }) => {
      return await this.#write(key, value, expires === undefined ? ttlOf(ttl) : ttlUntil(expires))
    })
  }

  /** Returns whether the key existed. */
  async delete (key: string): Promise<boolean> { return (await this.#handle.delete(this.#keyOf(key))).deleted > 0 }

  /** Returns for each key whether it existed. The deletions are not atomic. */
  deleteMany (keys: readonly string[]): Promise<boolean[]>
  /** If Keyv 5 uses the store, the result says whether all keys existed. */
  deleteMany (keys: string[]): Promise<boolean>
  async deleteMany (keys: readonly string[]): Promise<boolean[] | boolean> {
    const existed = await callAll(keys, async key => await this.delete(key))
    return this.#servesKeyv5 ? existed.every(Boolean) : existed
  }

  /**
   * Deletes all keys of Keyv's namespace. More than 1,000 keys take several writes.
   *
   * @throws InvalidArgumentError if a Keyv would delete keys that belong to another namespace of Keyv 6
   */
  async clear (): Promise<void> {
    const prefix = this.#keyOf('')
    if (this.#keyvs > 1 || (this.#keyvs === 1 && (this.#namespace ?? '') === '')) await this.#checkOwn(prefix)
    await deletePrefix(this.#handle, prefix)
  }

  /** Iterates over the keys of Keyv's namespace with their stored text. */
  async * iterator<Value = string> (): AsyncGenerator<[string, Awaited<Value>], void> {
    const prefix = this.#keyOf('')
    for await (const { key, value } of this.#handle.rows({ prefix })) {
      yield [Buffer.from(key).toString().slice(prefix.length), Buffer.from(value).toString() as Awaited<Value>]
    }
  }

  async #write (key: string, value: unknown, ttl: SetOptions['ttl']): Promise<true> {
    if (ttl === 0) await this.delete(key)
    else await this.#handle.set(this.#keyOf(key), value as string, { ttl })
    return true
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
  #keyOf (key: string): string { return `${this.#prefix}${encodeURIComponent(this.#namespace ?? '')}/${key}` }
}

/** Converts a ttl of Keyv, for which 0 and Infinity mean no expiry. Returns 0 if the value has expired. */
function ttlOf (ttl: unknown): Duration | undefined {
  const ms = ttl ?? 0
  if (typeof ms !== 'number') throw new InvalidArgumentError(`The ttl of Keyv must be a number of ms, got ${describe(ttl)}`)
  if (ms === 0 || ms === Infinity) return undefined
  if (ms < 0) return 0
  // The handle would take the shortened number for a date, and refuse it.
  const years = Math.ceil(ms / YEAR_MS) * YEAR_MS
  return looksLikeDate(ms) && years - ms <= YEAR_SLACK_MS ? years : Math.min(Math.max(1, ms), MAX_KEY_TTL)
}

/** Returns the time until a date on this machine's clock, or 0 if the date has passed. */
function ttlUntil (expires: unknown): Duration | undefined {
  if (typeof expires !== 'number' || Number.isNaN(expires)) {
    throw new InvalidArgumentError(`The expires of Keyv must be a number of ms since 1970, got ${describe(expires)}`)
  }
  if (expires === Infinity) return undefined
  const ms = Math.min(Math.ceil(expires - Date.now()), MAX_KEY_TTL)
  // With its unit, because the handle refuses a bare number that looks like a date.
  return ms > 0 ? `${ms}ms` : 0
}

/** Makes a call for each item, and yields the outcomes in order. */
async function * settleAll<Item, Result> (
  items: readonly Item[], call: (item: Item) => Promise<Result>
): AsyncGenerator<PromiseSettledResult<Result>> {
  if (!Array.isArray(items)) throw new InvalidArgumentError(`RaftmeshStore needs an array of keys or entries, got ${describe(items)}`)
  for (let start = 0; start < items.length; start += CALL_STEP) {
    yield * await Promise.allSettled(items.slice(start, start + CALL_STEP).map(call))
  }
}

/** Returns the result of a call for each item. Throws the first error, when no call is in flight any more. */
async function callAll<Item, Result> (items: readonly Item[], call: (item: Item) => Promise<Result>): Promise<Result[]> {
  return await Array.fromAsync(settleAll(items, call), outcome => {
    if (outcome.status === 'rejected') throw outcome.reason
    return outcome.value
  })
}

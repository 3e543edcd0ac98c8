import { ConflictError, InvalidArgumentError, NotFoundError, QuotaExceededError } from '../../errors.js'
import { traceCalls } from '../../base/caller-stack.js'
import { checkInteger, checkObject, checkOneOf, checkOptions, describe, toBytes } from '../../base/arguments.js'
import { checkConditions } from '../../base/conditions.js'
import { checkList } from '../../base/list-limits.js'
import { MAX_RANGE_DELETE, MAX_TXN_RANGES } from '../../kv/commands/kv-types.js'
import { MAX_TXN_OPS } from '../../kv/commands/txn-codec.js'
import { configKeys, countOf, decodeStored, encodeStored, isMetadata, versionAt } from './config-rows.js'
import { checkName, numberOfKey } from '../shared/names.js'
import { scanRows } from '../shared/follow-rows.js'
import { decodeRetention, Retention } from '../shared/retention.js'
import { retryTransient } from '../shared/waiting.js'
import { ClosableIterator } from '../shared/closable-iterator.js'
import { LinkedSignal, whenAborted } from '../../base/async/signals.js'
import { printAs } from '../../base/print-as.js'
import type { ConfigKeys, ConfigMetadata } from './config-rows.js'
import type { Jump } from '../../kv/commands/jumps.js'
import type { Changes, ReadOptions, Row, TxnOperation, Value, Watch, WriteOptions } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'

export interface ConfigOptions {
  /**
   * Number of versions to keep for each key, at most 10,000, or Infinity for all. A write stores it with the configuration. Default: all
   * versions. If a number is stored, the default is that number, but at least 100.
   */
  history?: number | undefined
}

/** A key with its current value. */
export interface ConfigEntry {
  readonly key: string
  readonly value: Uint8Array
  /**
   * Rises by one with each write of the key, from 1. Deletions count, and a key that is created again continues with the next version. At
   * the first write after a restore, a recovery or a merge, it jumps to up to 16 digits.
   */
  readonly version: number
  /** Revision of the last write. */
  readonly revision: number
  /** Metadata of the last write. Empty if it had none. */
  readonly metadata: ConfigMetadata
}

/** An earlier version of a key. `value` is undefined if that version was a deletion. */
export interface ConfigVersion {
  readonly version: number
  readonly revision: number
  readonly value: Uint8Array | undefined
  readonly metadata: ConfigMetadata
}

/** Result of a write: the key's new version, and the revision of the write. */
export interface ConfigWritten { readonly version: number, readonly revision: number }

export interface ConfigList {
  /** Sorted by the bytes of their keys. */
  readonly entries: readonly ConfigEntry[]
  /** Start a watch at `revision + 1` to get all changes since this list. */
  readonly revision: number
}

export type ConfigEvent =
  | { readonly type: 'set' } & ConfigEntry
  | { readonly type: 'delete' } & Omit<ConfigEntry, 'value'>

export interface ConfigWriteOptions extends WriteOptions {
  /** Fields of your own to store with this version, such as its author. Strings only. Default: none. */
  metadata?: Changes<ConfigMetadata> | undefined
}
export interface UpdateOptions extends ConfigWriteOptions { expectedVersion: number }
export interface ConfigDeleteOptions extends ConfigWriteOptions { expectedVersion?: number | undefined }

/** One change of a batch. It is subject to the same checks as the method of that name. */
export type ConfigChange = { key: string, metadata?: Changes<ConfigMetadata> | undefined } & (
  | { type: 'create', value: Value }
  | { type: 'update', value: Value, expectedVersion: number }
  | { type: 'delete', expectedVersion?: number | undefined }
)

export interface ConfigWatchOptions extends AbortOptions {
  prefix?: string | undefined
  /** First revision to deliver. Default: changes committed after the call. */
  revision?: number | undefined
}

const WRITE = ['signal', 'forward', 'peer']
const HISTORY = { name: 'history', fallback: 100, max: 10_000 }

/** The current value and version of a key. Version 0 means that it was never written. */
interface Head { readonly version: number, readonly value: Uint8Array | undefined }
const NO_HEAD: Head = { version: 0, value: undefined }
/** A checked change. `check` throws if the key's current version does not allow it. */
interface Change { readonly key: string, readonly stored: Uint8Array, readonly check: (head: Head) => void }

/**
 * The configuration of a project: versioned keys with their history. A change names the version that it replaces, and is refused if another
 * version is current. So nobody overwrites a value that they have not seen.
 */
export class Config {
  static { printAs(this, 'Config', [], ['project']) }
  static { traceCalls(this.prototype, { except: ['get'] }) }

  /** @internal Like `list`, one page at a time. */
  static async * pagesOf (
    config: Config, { prefix = '', ...read }: { prefix?: string | undefined } & ReadOptions
  ): AsyncGenerator<ConfigList & { more: boolean }> {
    for await (const { rows, revision, more } of config.#context.pagesOf({ ...read, prefix: config.#heads(prefix) })) {
      const jumps = await config.#jumpsFor(rows, read)
      yield { entries: rows.flatMap(row => config.#entry(row, jumps) ?? []), revision, more }
    }
  }

  readonly project: string
  readonly #context: RecipeContext
  readonly #keys: ConfigKeys
  readonly #retention: Retention

  constructor (context: RecipeContext, project: string, options: ConfigOptions = {}) {
    checkOptions(options, ['history'], 'the options of a configuration')
    this.project = checkName(project, 'The name of a project')
    this.#context = context
    this.#keys = configKeys(project)
    this.#retention = new Retention(HISTORY, options.history, `The configuration "${project}"`)
  }

  /** Creates a key. Throws ConflictError if it exists. */
  async create (key: string, value: Value, options: ConfigWriteOptions = {}): Promise<ConfigWritten> {
    checkOptions(options, ['metadata', ...WRITE], 'the options of create')
    const { metadata, ...writing } = options
    return await this.#writeOne({ type: 'create', key, value, metadata }, writing)
  }

  /**
   * Replaces a value. Throws ConflictError if the key has another version than `expectedVersion`, and NotFoundError if it does not exist.
   */
  async update (key: string, value: Value, changing: UpdateOptions): Promise<ConfigWritten> {
    checkOptions(changing, ['expectedVersion', 'metadata', ...WRITE], 'the options of update')
    // JavaScript callers may omit the argument. The check of the change then throws a helpful error.
    const { expectedVersion, metadata, ...options }: Partial<UpdateOptions> = changing ?? {}
    return await this.#writeOne({ type: 'update', key, value, expectedVersion: expectedVersion as number, metadata }, options)
  }

  /** Deletes a key, whatever its version unless `expectedVersion` is given. The deletion is a version of its own. Throws like `update`. */
  async delete (key: string, deleting: ConfigDeleteOptions = {}): Promise<ConfigWritten> {
    checkOptions(deleting, ['expectedVersion', 'metadata', ...WRITE], 'the options of delete')
    const { expectedVersion, metadata, ...options } = deleting
    const condition = 'expectedVersion' in deleting ? { expectedVersion } : {}
    return await this.#writeOne({ type: 'delete', key, ...condition, metadata }, options)
  }

  /**
   * Makes several changes together, each to another key. If one of them is refused, none is made, and the error is the same as for that
   * change alone. Resolves with the new version of each key, in the same order.
   */
  async batch (changes: readonly ConfigChange[], options: WriteOptions = {}): Promise<ConfigWritten[]> {
    checkOptions(options, WRITE, 'the options of batch')
    if (!Array.isArray(changes) || changes.length === 0) throw new InvalidArgumentError('A batch must be an array with at least one change')
    checkList(changes, MAX_TXN_OPS, 'The batch')
    const checked = changes.map((change: ConfigChange) => this.#change(change))
    const keys = new Set(checked.map(({ key }) => key))
    if (keys.size < checked.length) throw new InvalidArgumentError('A batch may change each key only once')
    return await this.#write(checked, options)
  }

  async get (key: string, options?: ReadOptions): Promise<ConfigEntry | undefined> {
    const { row } = await this.#context.kv.read(this.#keys.head(key), options)
    return row && this.#entry(row, await this.#jumpsFor([row], options))
  }

  async list (options: { prefix?: string | undefined } & ReadOptions = {}): Promise<ConfigList> {
    checkObject(options, 'the options of list')
    const entries: ConfigEntry[] = []
    let revision = 0
    for await (const page of Config.pagesOf(this, options)) {
      entries.push(...page.entries)
      revision = page.revision
    }
    return { entries, revision }
  }

  /** Returns the versions that are kept, newest first. Also works for deleted keys. */
  async history (key: string, reading: { limit?: number | undefined } & ReadOptions = {}): Promise<ConfigVersion[]> {
    checkObject(reading, 'the options of history')
    const { limit = Infinity, ...options } = reading
    if (limit !== Infinity) checkInteger(limit, 1, Number.MAX_SAFE_INTEGER, 'limit')
    const versions: ConfigVersion[] = []
    const rows = scanRows(this.#context.kv, { ...options, prefix: this.#keys.history(key), reverse: true, limit: Math.min(limit, 1_000) })
    for await (const row of rows) {
      versions.push(toVersion(numberOfKey(row.key), row, await this.#jumpsFor([row], options)))
      if (versions.length >= limit) break
    }
    return versions
  }

  /** Returns one version. Throws NotFoundError if it does not exist or is no longer kept. */
  async getVersion (key: string, version: number, options?: ReadOptions): Promise<ConfigVersion> {
    checkInteger(version, 1, Number.MAX_SAFE_INTEGER, 'version')
    const { row: head } = await this.#context.kv.read(this.#keys.head(key), options)
    const jumps = await this.#jumpsFor([head], options)
    const count = countOf(version, jumps)
    // A merge writes no history.
    const row = count === head?.version ? head : (await this.#context.kv.read(this.#keys.version(key, count), options)).row
    const found = row && toVersion(count, row, jumps)
    if (found?.version === version) return found
    const kept = this.#retention.kept(await this.#storedRetention(options))
    const trimmed = kept === Infinity ? '' : `, or not any more: only the last ${kept} are kept`
    throw new NotFoundError(`${this.#name(key)} has no version ${version}${trimmed}`)
  }

  /**
   * Watches all changes, in order and without gaps. Resolves when its first revision is fixed. Throws CompactedError like `KeyValue.watch`.
   */
  async watch (options: ConfigWatchOptions = {}): Promise<AsyncIterableIterator<ConfigEvent>> {
    checkOptions(options, ['prefix', 'revision', 'signal'], 'the options of watch')
    const { prefix = '', revision, signal } = options
    const watch = await this.#context.kv.watch({ prefix: this.#heads(prefix), revision, signal })
    return new ClosableIterator(left => {
      // Also if the generator has not begun.
      whenAborted(left, () => { void watch.return?.() })
      return this.#events(watch, [signal, this.#context.signal, left])
    })
  }

  async * #events (watch: Watch, signals: ReadonlyArray<AbortSignal | undefined>): AsyncGenerator<ConfigEvent, void, undefined> {
    using ended = new LinkedSignal(signals)
    for await (const { row } of watch) {
      if (row === undefined) continue
      const jumps = await retryTransient(this.#context, ended.signal, async () => await this.#jumpsFor([row], { signal: ended.signal }))
      const [key, { value, ...rest }] = [this.#keyOf(row.key), toVersion(row.version, row, jumps)]
      yield value === undefined ? { type: 'delete', key, ...rest } : { type: 'set', key, value, ...rest }
    }
  }

  /** Checks the arguments of a change. */
  #change (change: ConfigChange): Change {
    checkOptions(change ?? null, ['type', 'key', 'value', 'expectedVersion', 'metadata'], 'a change')
    checkOneOf(change.type, ['create', 'update', 'delete'], undefined, 'The type of a change')
    const { key, type } = change
    const metadata = checkMetadata(change.metadata)
    const value = type === 'delete' ? undefined : toBytes(change.value, 'The value')
    const stored = encodeStored({ value, metadata })
    if (type === 'create') return { key, stored, check: head => { this.#checkNew(key, head) } }
    if (type === 'delete') checkConditions(change, ['expectedVersion'], 'delete')
    const { expectedVersion } = change
    if (type === 'update' || expectedVersion !== undefined) checkInteger(expectedVersion, 1, Number.MAX_SAFE_INTEGER, 'expectedVersion')
    return { key, stored, check: head => { this.#checkAt(key, head, expectedVersion) } }
  }

  async #writeOne (change: ConfigChange, options: WriteOptions): Promise<ConfigWritten> {
    const [written] = await this.#write([this.#change(change)], options)
    return written
  }

  async #write (changes: readonly Change[], options: WriteOptions): Promise<ConfigWritten[]> {
    const reading = { signal: options.signal, peer: options.peer }
    for (let hasRoom = true; ;) {
      const [retention, latest, ...rows] = await Promise.all([
        this.#storedRetention(reading), this.#context.jumpsUpTo(Infinity, this.#keys.retention, reading),
        ...changes.map(async ({ key }) => (await this.#context.kv.read(this.#keys.head(key), reading)).row)
      ])
      const isLatest = rows.every(row => row === undefined || row.modRevision <= latest.revision)
      const jumps = isLatest ? latest.jumps : await this.#jumpsFor(rows, reading)
      for (const [i, row] of rows.entries()) changes[i].check(row === undefined ? NO_HEAD : toVersion(row.version, row, jumps))
      const counts = rows.map(row => (row?.version ?? 0) + 1)
      const kept = this.#retention.kept(retention)
      // Not the count, which may stand for another value in the group that gets the write.
      const compare = changes.map(({ key }, i) => ({ key: this.#keys.head(key), modRevision: rows[i]?.modRevision ?? 0 }))
      const then = changes.flatMap(({ key, stored }, i) => [
        ...this.#newVersion(key, counts[i], stored), ...this.#trim(key, counts[i] - kept, i < MAX_TXN_RANGES)
      ])
      const value = hasRoom ? this.#retention.toStore(retention) : undefined
      if (value !== undefined) then.push({ type: 'set', key: this.#keys.retention, value })
      try {
        const { succeeded, revision, results } = await this.#context.kv.txn({ compare, then }, options)
        // If another writer was faster, read the keys again and check whether these changes are still allowed.
        if (!succeeded) continue
        this.#retention.warnIfLowered(retention, results.some(result => result.type === 'deleteRange' && result.deleted > 1))
        return counts.map(count => ({ version: versionAt(count, revision, jumps), revision }))
      } catch (error) {
        // At a full quota, the changes may still fit without the row for the option.
        if (value === undefined || !(error instanceof QuotaExceededError)) throw error
        hasRoom = false
      }
    }
  }

  async #storedRetention (options: ReadOptions | undefined): Promise<number | undefined> {
    return decodeRetention((await this.#context.kv.read(this.#keys.retention, options)).row?.value)
  }

  /** Returns the jumps up to the last write of these rows. */
  async #jumpsFor (rows: ReadonlyArray<Row | undefined>, options: ReadOptions | undefined): Promise<readonly Jump[]> {
    const newest = rows.reduce((a, b) => (b?.modRevision ?? 0) > (a?.modRevision ?? 0) ? b : a, undefined)
    return newest === undefined ? [] : (await this.#context.jumpsUpTo(newest.modRevision, newest.key, options ?? {})).jumps
  }

  #newVersion (key: string, count: number, stored: Uint8Array): TxnOperation[] {
    return [{ type: 'set', key: this.#keys.head(key), value: stored }, { type: 'set', key: this.#keys.version(key, count), value: stored }]
  }

  /**
   * Deletes the version with the count `last`. A range also deletes older ones, which are left if a writer keeps fewer versions than the
   * previous one. A transaction has only a few ranges, and later writes delete the rest.
   */
  #trim (key: string, last: number, hasRange: boolean): TxnOperation[] {
    if (last < 1) return []
    const { version } = this.#keys
    const limit = Math.floor(MAX_RANGE_DELETE / MAX_TXN_RANGES)
    if (!hasRange) return [{ type: 'delete', key: version(key, last) }]
    return [{ type: 'deleteRange', from: version(key, 0), to: version(key, last + 1), limit }]
  }

  #checkNew (key: string, { version, value }: Head): void {
    if (value !== undefined) throw new ConflictError(`${this.#name(key)} already exists, at version ${version}: use update`)
  }

  #checkAt (key: string, { version, value }: Head, expected: number | undefined): void {
    if (value === undefined) throw new NotFoundError(`${this.#name(key)} does not exist`)
    if (expected !== undefined && version !== expected) {
      throw new ConflictError(`${this.#name(key)} is at version ${version}, not ${expected}: read it again`)
    }
  }

  #entry (row: Row, jumps: readonly Jump[]): ConfigEntry | undefined {
    const { value, version, revision, metadata } = toVersion(row.version, row, jumps)
    return value && { key: this.#keyOf(row.key), value, version, revision, metadata }
  }

  #heads (prefix: unknown): Uint8Array {
    if (typeof prefix !== 'string') throw new InvalidArgumentError(`prefix must be a string, got ${typeof prefix}`)
    return prefix === '' ? this.#keys.heads : this.#keys.head(prefix)
  }

  #keyOf (key: Uint8Array): string { return new TextDecoder('utf-8', { ignoreBOM: true }).decode(key.subarray(this.#keys.heads.length)) }

  #name (key: string): string { return `${key} of project ${this.project}` }
}

function toVersion (count: number, { modRevision, value }: Row, jumps: readonly Jump[]): ConfigVersion {
  return { version: versionAt(count, modRevision, jumps), revision: modRevision, ...decodeStored(value) }
}

/** Returns the metadata without the fields that are undefined. */
function checkMetadata (metadata: unknown = {}): ConfigMetadata {
  const isObject = typeof metadata === 'object' && metadata !== null
  const given = isObject ? Object.fromEntries(Object.entries(metadata).filter(([, field]) => field !== undefined)) : undefined
  if (!isMetadata(given)) throw new InvalidArgumentError(`metadata must be an object whose values are strings, got ${describe(metadata)}`)
  checkObject(metadata, 'metadata')
  return given
}

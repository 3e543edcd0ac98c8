import { randomBytes } from 'node:crypto'
import { equalBytes, hex, keyAfter, prefixRange } from '../../base/bytes.js'
import { checkCommandSet, commandSetOf } from '../../base/command-set.js'
import { EncryptionKeyError, StoreCorruptError } from '../../errors.js'
import { corruptError, decodeStored } from '../damage.js'
import { deleteRange, firstKey } from '../delete-range.js'
import { RecordLog, termAt } from './record-log.js'
import { KeyLayout } from '../keys.js'
import { decodeHardState, decodeIdentity, decodeNamed, encodeHardState, encodeIdentity, encodeNamed } from './records.js'
import { refuseSealed, SealedVault } from '../at-rest/sealed-vault.js'
import { forgetOldRows } from './old-rows.js'
import { SetAsideData } from './set-aside-data.js'
import { Slots } from './slots.js'
import { Snapshots } from './snapshots.js'
import { NOT_ENCRYPTED, plainVault } from '../vault.js'
import { silentLog } from '../../base/log.js'
import { shell } from '../../base/shell.js'
import type { KeyRing } from '../../crypto/index.js'
import type { LogContents } from './record-log.js'
import type { HardStateRecord } from './records.js'
import type { MigrateRows } from './set-aside-data.js'
import type {
  AtRest, GroupIdentity, GroupStorage, OrderedStore, SetAside, SnapshotChunk, SnapshotManifest, SnapshotStaging, StoreOp, Vault
} from '../types.js'
import type { Configuration, Entry, InitialState, SnapshotMeta, StorageWrite } from '../../raft/types.js'
import type { ResealPace } from '../at-rest/reseal.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { Log } from '../../base/log.js'

export interface GroupStorageOptions extends ResealPace {
  /** Number of snapshots to keep when one arrives from a peer. Default 3. */
  readonly retain?: number
  /** Returns 16 random hex digits, for snapshot ids and incarnations. Default: the system's randomness. A simulator provides its own. */
  readonly randomId?: () => string
  /** Turns encryption at rest on. New records are sealed with the ring's current key. */
  readonly keys?: KeyRing
  readonly log?: Log
  /** Opens slot 0 of a namespace that is not migrated yet. Only for the migration, which fills it. */
  readonly migrating?: boolean
  /** Without it, data that was set aside keeps the rows of an older format. */
  readonly migrateRows?: MigrateRows
}

/**
 * Opens this node's storage of a group and checks it. The log must have no gaps, intact checksums, and all entries that the vote, the
 * commit index and the newest snapshot refer to. Every snapshot must have all its chunks. After `setAside` with a group to rejoin, this
 * creates the new incarnation.
 *
 * Damaged log records are never cut off here. A crash can only tear a batch that was not acknowledged yet, and LevelDB drops that batch as
 * a whole. So a log record in the store was once written completely, and its entries may have been acknowledged.
 *
 * @throws StoreCorruptError with the namespace and the damage
 * @throws EncryptionKeyError if the data needs a key that the ring does not have
 */
export async function openGroupStorage (store: OrderedStore, namespace: string, options: GroupStorageOptions = {}): Promise<GroupStorage> {
  return await DiskGroupStorage.open(store, namespace, options)
}

/** The part of a group's storage that works although its data is damaged. It is enough to set that data aside. */
export type DamagedStorage = Pick<GroupStorage,
  'atRest' | 'close' | 'dropSetAside' | 'getStable' | 'identity' | 'namespace' | 'putStable' | 'setAside' | 'setAsideData' |
  'storedConfiguration'>

/**
 * Opens a group's storage without checking it, and without starting any work on it.
 *
 * @throws StoreCorruptError if not even the identity can be read
 */
export async function openDamagedStorage (store: OrderedStore, namespace: string, options: GroupStorageOptions): Promise<DamagedStorage> {
  return await DiskGroupStorage.openDamaged(store, namespace, options)
}

/**
 * Opens and checks the storage of a membership that has ended, without starting any work on it. Opening writes to the store, so pass a
 * `CopyOnWriteStore`.
 *
 * @throws the errors of {@link openGroupStorage}
 */
export async function openEndedStorage (
  store: OrderedStore, namespace: string, slot: number, options: GroupStorageOptions
): Promise<GroupStorage> {
  return await DiskGroupStorage.openEnded(store, namespace, slot, options)
}

/**
 * Reads the records of a namespace in advance if they are few, as those of most are. Opening its storage and its state machine is then much
 * cheaper. Call the returned function after that.
 */
export async function preloadGroup (store: OrderedStore, namespace: string): Promise<() => void> {
  const { slot } = await new Slots(store, namespace).current()
  return await store.preload(new KeyLayout(namespace, slot).all)
}

class DiskGroupStorage implements GroupStorage, DamagedStorage {
  /** Set only by `openDamaged`. */
  #readableConfiguration: Configuration | undefined
  readonly #store: OrderedStore
  readonly #keys: KeyLayout
  /** Dropped once the group is open, because a node may have thousands. */
  #share: Share | undefined
  readonly #snapshotOptions: { retain: number, randomId: () => string }
  /** Undefined without encryption. */
  #sealed: SealedVault | undefined
  #identity: GroupIdentity | undefined
  #setAside!: SetAsideData
  #log!: RecordLog
  #snapshots!: Snapshots
  #hard: HardStateRecord | undefined
  /** Result of the scan at open. Undefined after the first append. */
  #contents: LogContents | undefined

  private constructor (store: OrderedStore, readonly namespace: string, readonly slot: number, options: GroupStorageOptions) {
    this.#store = store
    this.#keys = new KeyLayout(namespace, slot)
    this.#share = options.share
    this.#snapshotOptions = { retain: options.retain ?? 3, randomId: options.randomId ?? (() => randomBytes(8).toString('hex')) }
  }

  static async open (store: OrderedStore, namespace: string, options: GroupStorageOptions): Promise<DiskGroupStorage> {
    const slots = new Slots(store, namespace)
    const { slot, rejoin } = options.migrating === true ? { slot: 0, rejoin: undefined } : await slots.current()
    const storage = new DiskGroupStorage(store, namespace, slot, options)
    await storage.#finishDestroy()
    await storage.#openVault(options).catch(async (error: unknown) => { throw await storage.#withWayOut(error, slots) })
    await storage.#load()
    const { randomId } = storage.#snapshotOptions
    if (storage.#identity === undefined && rejoin !== undefined) await storage.create({ clusterId: rejoin, incarnation: randomId() })
    await storage.#openSetAside(slots, options)
    storage.#sealed?.start()
    return storage
  }

  static async openEnded (store: OrderedStore, namespace: string, slot: number, options: GroupStorageOptions): Promise<DiskGroupStorage> {
    const storage = new DiskGroupStorage(store, namespace, slot, options)
    await storage.#openVault(options)
    await storage.#load()
    const [slots, { randomId }] = [new Slots(store, namespace), storage.#snapshotOptions]
    storage.#setAside = SetAsideData.none({ store, namespace, slots, ring: undefined, randomId, log: silentLog })
    return storage
  }

  static async openDamaged (store: OrderedStore, namespace: string, options: GroupStorageOptions): Promise<DamagedStorage> {
    const slots = new Slots(store, namespace)
    const storage = new DiskGroupStorage(store, namespace, (await slots.current()).slot, options)
    await storage.#openVault(options)
    await storage.#loadIdentity()
    const parts = [store, storage.#keys, namespace, storage.vault] as const
    const inLog = (await unlessDamaged(RecordLog.load(...parts, options.share)))?.contents.configurations.at(-1)
    const inSnapshot = (await unlessDamaged(Snapshots.load(...parts, storage.#snapshotOptions)))?.base
    storage.#readableConfiguration = (inLog ?? inSnapshot)?.configuration
    await storage.#openSetAside(slots, options)
    return storage
  }

  get identity (): GroupIdentity | undefined { return this.#identity }
  get base (): SnapshotMeta | undefined { return this.#snapshots.base }
  get isEmpty (): boolean { return this.base === undefined && this.logBytes === 0 }
  get logBytes (): number { return this.#log.bytes }
  logBytesAfter (index: number): number { return this.#log.bytesAfter(index) }
  logTailStart (latest: number, maxBytes: number): number { return this.#log.tailStart(latest, maxBytes) }
  get vault (): Vault { return this.#sealed ?? plainVault }
  get atRest (): AtRest { return this.#sealed === undefined ? NOT_ENCRYPTED : this.#setAside.status(this.#sealed.status) }
  get setAsideData (): readonly SetAside[] { return this.#setAside.list }

  get storedConfiguration (): Configuration | undefined {
    return this.#readableConfiguration ?? (this.#contents && (this.#contents.configurations.at(-1) ?? this.base)?.configuration)
  }

  async initial (applied: number): Promise<InitialState> {
    const hard = this.#hard
    const contents = this.#contents
    if (hard === undefined || contents === undefined) {
      throw new Error(`Call initial() of ${this.namespace} after the group was created or found, and before its first append`)
    }
    const { start, lastIndex } = this.#log
    const snapshot = this.base
    if (applied > lastIndex) throw this.#corrupt(`its state machine has applied index ${applied}, but its log ends at ${lastIndex}`)
    if (applied < start.index) {
      throw this.#corrupt(
        `its state machine has applied index ${applied}, but its log begins after ${start.index}: entries between them are missing`)
    }
    const entries = await this.#log.read(this.#log.tailStart(applied, 0), Number.MAX_SAFE_INTEGER, this.#share)
    this.#share = undefined
    const known = snapshot !== undefined ? [{ index: snapshot.configurationIndex, configuration: snapshot.configuration }] : []
    return {
      // The commit index on disk may be old. Entries that are applied, or in a snapshot, were committed.
      hardState: { ...hard.hardState, commit: Math.max(hard.hardState.commit, applied, snapshot?.index ?? 0) },
      snapshot,
      prevIndex: start.index,
      prevTerm: start.term,
      entries,
      terms: contents.terms,
      lastIndex,
      configurations: [...known, ...contents.configurations.filter(({ index }) => index > (snapshot?.configurationIndex ?? 0))],
      applied
    }
  }

  async create (identity: GroupIdentity, genesis?: Entry): Promise<void> {
    if (this.#identity !== undefined) {
      throw new Error(`${this.namespace} already exists on this node, as incarnation ${this.#identity.incarnation}`)
    }
    if (genesis !== undefined && genesis.index !== 1) throw new Error(`A genesis entry has index 1, not ${genesis.index}`)
    const ops: StoreOp[] = [this.vault.put(this.#keys.identity, encodeIdentity(this.#keys.identity, identity))]
    if (genesis !== undefined) this.#log.append(ops, [genesis])
    // All founders have agreed on the same genesis entry before there is a log, so it is committed.
    const hard = {
      hardState: { term: genesis?.term ?? 0, commit: genesis?.index ?? 0 }, lastIndex: this.#log.lastIndex, lastTerm: this.#log.lastTerm
    }
    ops.push(this.vault.put(this.#keys.hardState, encodeHardState(this.#keys.hardState, hard)))
    await this.#store.batch(ops, { sync: true })
    await this.#load()
  }

  refound (ops: StoreOp[], identity: GroupIdentity, write: Pick<StorageWrite, 'snapshot' | 'entries' | 'hardState'>): void {
    this.#identity = identity
    this.#hard ??= { hardState: { term: 0, commit: 0 }, lastIndex: 0, lastTerm: 0 }
    ops.push(this.vault.put(this.#keys.identity, encodeIdentity(this.#keys.identity, identity)))
    this.append(ops, write)
  }

  append (ops: StoreOp[], write: Pick<StorageWrite, 'snapshot' | 'entries' | 'hardState'>): void {
    const { snapshot, entries, hardState } = write
    const stored = this.#hard
    if (stored === undefined) throw new Error(`${this.namespace} does not exist on this node yet: create it first`)
    this.#contents = undefined
    if (snapshot !== undefined) this.#log.reset(ops, { index: snapshot.index, term: snapshot.term })
    const truncated = entries.length > 0 && this.#log.append(ops, entries)
    // The stored hard state names the last entry of the log, so it must be written again whenever the log gets shorter.
    if (hardState === undefined && snapshot === undefined && !truncated) return
    this.#hard = { hardState: hardState ?? stored.hardState, lastIndex: this.#log.lastIndex, lastTerm: this.#log.lastTerm }
    ops.push(this.vault.put(this.#keys.hardState, encodeHardState(this.#keys.hardState, this.#hard)))
  }

  async read (from: number, maxBytes: number): Promise<Entry[]> {
    return await this.#log.read(from, maxBytes)
  }

  compact (ops: StoreOp[], prevIndex: number, prevTerm: number): void {
    this.#contents = undefined
    this.#log.compact(ops, { index: prevIndex, term: prevTerm })
  }

  async getStable (name: string): Promise<Uint8Array | undefined> {
    const key = this.#keys.named(name)
    const stored = await this.#store.get(key)
    return stored === undefined ? undefined : decodeStored(this.namespace, `the value kept as '${name}'`,
      () => decodeNamed(key, this.vault.open(key, stored)))
  }

  putStable (ops: StoreOp[], name: string, value: Uint8Array | undefined): void {
    const key = this.#keys.named(name)
    ops.push(value !== undefined ? this.vault.put(key, encodeNamed(key, value)) : { type: 'del', key })
  }

  async saveSnapshot (
    meta: SnapshotMeta, source: AsyncIterable<Uint8Array>, options: { retain: number, signal?: AbortSignal }
  ): Promise<SnapshotManifest> {
    return await this.#snapshots.save(meta, source, options)
  }

  async saveCheckpoint (meta: SnapshotMeta, { keepFrom }: { keepFrom: number }): Promise<void> {
    await this.#snapshots.saveCheckpoint(meta, keepFrom)
  }

  putCheckpoint (ops: StoreOp[], meta: SnapshotMeta): () => void { return this.#snapshots.putCheckpoint(ops, meta) }

  snapshots (): SnapshotManifest[] { return this.#snapshots.list() }

  holdSnapshot (manifest: SnapshotManifest): () => void { return this.#snapshots.hold(manifest) }

  chunks (manifest: SnapshotManifest, from: number): AsyncIterable<SnapshotChunk> { return this.#snapshots.chunks(manifest, from) }

  openSnapshot (manifest: SnapshotManifest): AsyncIterable<Uint8Array> { return this.#snapshots.bytes(manifest) }

  async stage (manifest: SnapshotManifest): Promise<SnapshotStaging> { return await this.#snapshots.stage(manifest) }

  openStaged (manifest: SnapshotManifest): AsyncIterable<Uint8Array> { return this.#snapshots.bytes(manifest) }

  promoteStaged (ops: StoreOp[], manifest: SnapshotManifest): () => void { return this.#snapshots.promote(ops, manifest) }

  get stagedIndex (): number | undefined { return this.#snapshots.stagedIndex }

  async discardStaged (): Promise<void> { await this.#snapshots.discard() }

  async setAside ({ reason, at, rejoin }: { reason: string, at: number, rejoin?: Uint8Array }): Promise<void> {
    const identity = this.#identity
    if (identity === undefined) throw new Error(`${this.namespace} does not exist on this node: there is no data to set aside`)
    this.#identity = undefined
    // The next storage that is opened will seal this data, and two vaults must not work on it.
    await this.#sealed?.close()
    await this.#setAside.add(this.slot, { clusterId: hex(identity.clusterId), incarnation: identity.incarnation, at, reason }, rejoin)
  }

  async abandon (rejoin: Uint8Array): Promise<void> {
    if (!this.isEmpty) throw new Error(`${this.namespace} has data on this node, which must be set aside`)
    await this.close()
    await this.#store.segments.deleteFiles(this.namespace, this.slot)
    const ops = [...await new Slots(this.#store, this.namespace).reuse(this.slot, rejoin), forgetOldRows(this.namespace, this.slot)]
    for await (const page of this.#store.range({ ...this.#keys.all, keysOnly: true })) {
      for (const [key] of page) ops.push({ type: 'del', key })
    }
    await this.#store.batch(ops, { sync: true })
  }

  async unseal (name: string, value: Uint8Array | undefined): Promise<void> {
    await this.close()
    const [key, { epochs, all }] = [this.#keys.named(name), this.#keys]
    for await (const page of this.#store.range({ ...all, keysOnly: true })) {
      if (page.some(([other]) => !equalBytes(other, key) && !equalBytes(other, epochs))) return
    }
    const op: StoreOp = value === undefined ? { type: 'del', key } : plainVault.put(key, encodeNamed(key, value))
    await this.#store.batch([op, { type: 'del', key: epochs }], { sync: true })
  }

  async dropSetAside (incarnation?: string): Promise<void> { await this.#setAside.drop(incarnation) }

  async close (): Promise<void> {
    await this.#sealed?.close()
    await this.#setAside.close()
  }

  async #openVault ({ keys: ring, log = silentLog, share, reseals }: GroupStorageOptions): Promise<void> {
    const { namespace } = this
    if (ring === undefined) await refuseSealed(this.#store, namespace, this.#keys)
    else this.#sealed = await SealedVault.open(
      { store: this.#store, namespace, keys: this.#keys, ring, randomId: this.#snapshotOptions.randomId, log, share, reseals })
  }

  /** Adds advice to the refusal of a key, if the namespace has no data on this node. Its records may be a promise, so a person decides. */
  async #withWayOut (error: unknown, slots: Slots): Promise<unknown> {
    if (!(error instanceof EncryptionKeyError) || (await slots.old()).some(({ isDropped }) => !isDropped)) return error
    const { namespace } = this
    for (const prefix of [this.#keys.log, this.#keys.snapshots]) {
      if (await firstKey(this.#store, prefixRange(prefix)) !== undefined) return error
    }
    return new EncryptionKeyError(`${error.message}. This node has only waited for a group so far, and has no log of ${namespace}. ` +
      `If the earlier key was a mistake, call dropData('${namespace}') ` +
      shell`or run "raftmesh drop-data ${namespace} --yes" on this node, and join again`, { cause: error })
  }

  async #openSetAside (slots: Slots, { keys: ring, log = silentLog, share, migrateRows }: GroupStorageOptions): Promise<void> {
    const [{ namespace }, { randomId }] = [this, this.#snapshotOptions]
    this.#setAside = await SetAsideData.open({ store: this.#store, namespace, slots, ring, randomId, log, share, migrateRows }, this.slot)
  }

  /** Finishes a deletion that a crash interrupted. Earlier versions wrote a mark, and then deleted a removed member's data in place. */
  async #finishDestroy (): Promise<void> {
    const { all: { gte, lt }, destroying } = this.#keys
    if (await this.#store.get(destroying) === undefined) return
    // Synced, because data that returned after a power cut would be taken for the next incarnation's.
    await deleteRange(this.#store, { gte, lt: destroying }, { sync: true })
    await deleteRange(this.#store, { gte: keyAfter(destroying), lt }, { sync: true })
    await this.#store.batch([{ type: 'del', key: destroying }], { sync: true })
  }

  async #load (): Promise<void> {
    const { log, contents } = await RecordLog.load(this.#store, this.#keys, this.namespace, this.vault, this.#share)
    const [hard] = await Promise.all([this.#store.get(this.#keys.hardState), this.#loadIdentity()])
    this.#log = log
    this.#contents = contents
    this.#hard = hard === undefined ? undefined : decodeStored(this.namespace, 'its vote',
      () => decodeHardState(this.#keys.hardState, this.vault.open(this.#keys.hardState, hard)))
    this.#snapshots = await Snapshots.load(this.#store, this.#keys, this.namespace, this.vault, this.#snapshotOptions)
    this.#check(contents)
    const { configuration } = contents.configurations.at(-1) ?? this.base ?? {}
    if (configuration !== undefined) checkCommandSet(commandSetOf(configuration))
  }

  async #loadIdentity (): Promise<void> {
    const key = this.#keys.identity
    const stored = await this.#store.get(key)
    this.#identity = stored && decodeStored(this.namespace, 'its identity', () => decodeIdentity(key, this.vault.open(key, stored)))
  }

  #check (contents: LogContents): void {
    const { start, lastIndex, isEmpty } = this.#log
    const hard = this.#hard
    if (this.#identity === undefined || hard === undefined) {
      if (this.#identity === undefined && hard === undefined && isEmpty && start.index === 0 && this.base === undefined) return
      throw this.#corrupt(`its ${this.#identity === undefined ? 'identity' : 'vote'} is missing, but other data is there`)
    }
    const term = (index: number): number | undefined => termAt(contents, start, lastIndex, index)
    if (hard.lastIndex > lastIndex) throw this.#corrupt(`its log ends at index ${lastIndex}, but reached ${hard.lastIndex} before`)
    if (hard.lastIndex >= start.index && term(hard.lastIndex) !== hard.lastTerm) {
      throw this.#corrupt(`index ${hard.lastIndex} of its log has term ${term(hard.lastIndex)}, but had ${hard.lastTerm} before`)
    }
    if (hard.hardState.commit > lastIndex) {
      throw this.#corrupt(`its log ends at index ${lastIndex}, but was committed up to ${hard.hardState.commit}`)
    }
    if (this.#log.lastTerm > hard.hardState.term) {
      throw this.#corrupt(`its log has entries of term ${this.#log.lastTerm}, but its vote is of term ${hard.hardState.term}`)
    }
    const newest = this.base
    if (newest === undefined) {
      if (start.index > 0) throw this.#corrupt(`its log begins after index ${start.index}, but there is no snapshot of the entries before`)
      return
    }
    if (newest.index < start.index) {
      throw this.#corrupt(`its newest snapshot is of index ${newest.index}, but its log begins after ${start.index}`)
    }
    if (newest.index > lastIndex) throw this.#corrupt(`its newest snapshot is of index ${newest.index}, but its log ends at ${lastIndex}`)
    if (term(newest.index) !== newest.term) {
      throw this.#corrupt(`index ${newest.index} has term ${newest.term} in the snapshot, but ${term(newest.index)} in the log`)
    }
  }

  #corrupt (what: string): Error { return corruptError(this.namespace, what) }
}

async function unlessDamaged<T> (loading: Promise<T>): Promise<T | undefined> {
  try {
    return await loading
  } catch (error) {
    if (error instanceof StoreCorruptError) return undefined
    throw error
  }
}

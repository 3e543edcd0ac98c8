import { pipe } from 'it-pipe'
import { systemClock } from '../../base/async/clock.js'
import { LazyAbortController } from '../../base/async/lazy-abort-controller.js'
import { ClosedError, StoreCorruptError } from '../../errors.js'
import { plainVault, prefixRange } from '../../storage/index.js'
import { ApplyRun } from './apply-run.js'
import { BackgroundDeletion, findGenerations } from './store/background-deletion.js'
import { ChangeList } from './history/change-list.js'
import { cellName, isDeleted } from './rows/overlay.js'
import { History } from './history/history.js'
import { HISTORY_BATCH_BYTES } from './kv-budgets.js'
import { KvReads } from './store/kv-reads.js'
import { KvTables } from './store/kv-tables.js'
import { RowCache } from './rows/row-cache.js'
import { decodeMeta } from './rows/kv-rows.js'
import { LeaseTable } from './rules/lease-table.js'
import { LogReferences } from './store/log-references.js'
import { decodeLease, leaseIdOf } from './rules/leases.js'
import { restoreInto } from './store/kv-restore.js'
import { ROW_OVERHEAD_BYTES, scrubState } from './store/kv-scrub.js'
import { StateCheck } from './rows/state-check.js'
import { StateDigest } from './rows/state-digest.js'
import { Tally } from './rows/tally.js'
import { decodeKvSnapshot, encodeKvSnapshot } from './store/kv-snapshot.js'
import { WriteBehind } from './write-behind.js'
import { writeOverlay } from './store/write-overlay.js'
import type { RangeRequest } from './rows/buffered-view.js'
import type { ApplyState } from './apply-run.js'
import type { FlushOptions } from './store/flush-plan.js'
import type { Changes, ChangesOptions, HistoryChunk } from './history/history.js'
import type { KvBudgets } from './kv-budgets.js'
import type { KvMeta } from './rows/kv-rows.js'
import type { ScrubOptions, ScrubPace, StateView } from './store/kv-scrub.js'
import type { Tallied } from './rows/tally.js'
import type { ReadableLog } from './history/logged-values.js'
import type { KvChange, KvRow } from './commands/kv-types.js'
import type { Cell, NamedCell, Overlay } from './rows/overlay.js'
import type { HostedMachine, KvObserver, KvState, PreparedRestore, RowsOptions, RowsPage } from '../types.js'
import type { Clock } from '../../base/async/clock.js'
import type { OrderedStore, StoreSnapshot, Vault } from '../../storage/index.js'
import type { Entry, SnapshotMeta } from '../../raft/types.js'

export interface KvMachineOptions extends FlushOptions {
  readonly store: OrderedStore
  readonly namespace: string
  /** Encryption of the namespace's storage. Default: none. */
  readonly vault?: Vault
  /** Slot of the namespace's storage (see `KeyLayout`). Default 0. */
  readonly slot?: number
  /** The group's log. With it, values that are in the log are not written to the history, too. */
  readonly log?: ReadableLog
  readonly clock?: MachineClock
  /** Limits the memory of all machines of a node together. Default: only the limits of this machine apply. */
  readonly budgets?: KvBudgets | undefined
  /** Limits the scrub in `open`, which is given up if it would read more. Default: no limit. */
  readonly openingScrub?: ScrubAllowance | undefined
  /** Called when a read or a scrub finds damage, before its caller gets the error. The machine writes nothing from then on. */
  readonly onDamage?: (damage: StoreCorruptError) => void
}

/** Bytes that scrubs may read before their namespaces serve. */
export interface ScrubAllowance {
  readonly bytes: number
  /** Uses up a part. Returns false if less was left. */
  take: (bytes: number) => boolean
}

/** The parts of the clock that the machine uses: timers, and the duration of a run. */
export type MachineClock = Pick<Clock, 'setTimer' | 'now' | 'setImmediate'>

/**
 * The built-in key-value machine.
 *
 * A command is applied in memory, and its result is returned at once. The command is already durable in the logs of a majority. Rows are
 * written to the store later, many in one batch with the applied index. So a restart finds both or neither, and replays the rest from the
 * log.
 */
export class KvMachine implements HostedMachine, KvState, ApplyState {
  readonly #store: OrderedStore
  readonly #namespace: string
  readonly #vault: Vault
  readonly #log: ReadableLog | undefined
  readonly #writes: WriteBehind
  readonly #cacheBudget: KvBudgets['caches'] | undefined
  readonly #historyBatchBytes: number
  readonly clock: MachineClock
  readonly #closing = new LazyAbortController()
  readonly #history: History
  readonly #logReferences: LogReferences
  #madeReads: KvReads | undefined
  readonly #observers = new Set<KvObserver>()
  readonly #openingScrub: ScrubAllowance | undefined
  readonly #onDamage: KvMachineOptions['onDamage']

  #tables: KvTables
  #leases = new LeaseTable()
  #rows = new RowCache()
  #tally = new Tally()
  /** False for data of an older format until its first scrub. The tally has only the changes since the start then. */
  #isTallied = true
  #isScrubbed = false
  /** Generations that were found without a record that names the valid one. They may be the last copy, until a write replaces them. */
  #unclaimed: readonly number[] | undefined
  /** Whether nothing was applied since the caches were dropped. A late write must not fill them again then. */
  #isCold = false
  /** A generation that was never used, not even by an aborted restore, whose rows may not all be deleted yet. */
  #nextGeneration = 2
  #applied = 0
  #revision = 0
  /**
   * The index of an entry of which some commands are applied, and others wait. Nothing may be written then, because a restart would run the
   * first ones again.
   */
  #incomplete: number | undefined
  /** Resolves when the entries that are being applied are. */
  #applying: Promise<unknown> = Promise.resolve()
  readonly #deletion: BackgroundDeletion
  /** Leases that were granted and that ended since observers were last called. */
  #granted: Array<{ id: number, ttl: number }> = []
  #ended: number[] = []
  /** The compacted revision that observers know. */
  #reportedCompacted = 0

  constructor (options: KvMachineOptions) {
    this.#store = options.store
    this.#namespace = options.namespace
    this.#vault = options.vault ?? plainVault
    this.#log = options.log
    this.#openingScrub = options.openingScrub
    this.#onDamage = options.onDamage
    const { store, namespace, slot = 0, log } = options
    this.#tables = new KvTables({ store, namespace, slot, log, vault: this.#vault }, 1)
    this.#history = new History(options.namespace)
    this.#logReferences = new LogReferences({ store, history: this.#history, tables: () => this.#openTables() })
    this.#deletion = new BackgroundDeletion(options.store, this.#closing, error => { this.#writes.fail(error) })
    this.clock = options.clock ?? systemClock
    this.#writes = new WriteBehind(this, options, options.budgets?.pending)
    this.#cacheBudget = options.budgets?.caches
    this.#historyBatchBytes = options.budgets?.historyBatchBytes ?? HISTORY_BATCH_BYTES
  }

  get isInStore (): boolean { return true }
  get appliedIndex (): number { return this.#applied }
  get durableIndex (): number { return this.#writes.durable }
  get revision (): number { return this.#revision }
  set revision (revision: number) { this.#revision = revision }
  get compacted (): number { return this.#history.compacted }
  set compacted (revision: number) { this.#history.compacted = revision }
  get history (): KvState['history'] { return this.#history }

  /** Whether the state was checked since the machine was opened. */
  get isScrubbed (): boolean { return this.#isScrubbed }

  /**
   * Loads the state from the store, and scrubs it unless it is too large for that. It needs no snapshot.
   *
   * @throws StoreCorruptError
   */
  async open (): Promise<number> {
    const { keys } = this.#tables
    const meta = await this.#store.get(keys.meta)
    const found = await findGenerations(this.#store, keys, this.#namespace)
    if (meta !== undefined) {
      await this.#load(decodeMeta(this.#namespace, meta, stored => this.#vault.open(keys.meta, stored)))
      this.#deleteGenerations(found.filter(other => other !== this.#tables.generation))
    } else {
      this.#tables = this.#tables.of(Math.max(0, ...found) + 1)
      this.#isScrubbed = true
      if (found.length > 0) this.#unclaimed = found
    }
    this.#nextGeneration = Math.max(this.#tables.generation, ...found) + 1
    return this.#applied
  }

  async #load ({ generation, applied, revision, compacted, contents }: KvMeta): Promise<void> {
    this.#tables = this.#tables.of(generation)
    this.#applied = applied
    this.#writes.reset(applied)
    this.#revision = revision
    this.#tally = new Tally(contents)
    this.#isTallied = contents !== undefined
    await this.#loadHistory(revision, compacted)
    if (contents !== undefined) this.#history.lastChange = contents.lastChange
    const allowance = this.#openingScrub
    if (this.#tally.count * ROW_OVERHEAD_BYTES <= (allowance?.bytes ?? Infinity)) {
      // Without a snapshot, because nothing is written before the machine is open. A small namespace is in memory then. Without
      // lookups, which would double the time, because the node has just verified the files that they use.
      const view = { tables: this.#tables, layers: [], recent: [], check: this.#makeCheck() }
      await this.#scrub(view, { pace: bytes => allowance?.take(bytes) ?? true })
    }
    await this.#loadLeases()
  }

  apply (entries: readonly Entry[]): Uint8Array[] | Promise<Uint8Array[]> {
    this.#assertUsable()
    this.#isCold = false
    const run = new ApplyRun(this, entries)
    const results = run.run()
    if (Array.isArray(results)) return this.#finishApply(run, results)
    const done = results.then(settled => this.#finishApply(run, settled))
    // This copy is only for waiting. The caller gets the error.
    this.#applying = done.catch(() => {})
    return done
  }

  /** Calls the observers with all changes of one `apply`, and starts a flush if necessary. */
  #finishApply (run: ApplyRun, results: Uint8Array[]): Uint8Array[] | Promise<Uint8Array[]> {
    const [granted, ended] = [this.#granted, this.#ended]
    if (granted.length > 0 || ended.length > 0) {
      this.#granted = []
      this.#ended = []
    }
    const isCompacted = this.compacted !== this.#reportedCompacted
    this.#reportedCompacted = this.compacted
    for (const observer of this.#observers) {
      if (run.changes.length > 0) observer.changed?.(run.changes)
      if (isCompacted) observer.compacted?.(this.compacted)
      if (granted.length > 0 || ended.length > 0) observer.leases?.({ granted, ended })
    }
    if (this.#history.windowBytes > 0) this.#reportCaches()
    const room = this.#writes.applied()
    return room === undefined ? results : this.#returnAfter(room, results)
  }

  async #returnAfter (room: Promise<void>, results: Uint8Array[]): Promise<Uint8Array[]> {
    await room
    this.#assertUsable()
    return results
  }

  async flush (): Promise<void> {
    if (this.#incomplete !== undefined) await this.#assertWhole()
    const target = this.#applied
    while (this.#writes.durable < target) {
      // Nothing can be written while a later entry is applied in part. Without this wait, the loop would block the process.
      if (this.#incomplete !== undefined) await this.#assertWhole()
      this.#assertUsable()
      if (this.#writes.held) throw new Error(`Cannot flush ${this.#namespace} while a restore is ready: commit or abort the restore first`)
      this.#writes.start()
      await this.#writes.settled()
    }
  }

  async #assertWhole (): Promise<void> {
    if (!await this.#isWhole()) throw new Error(`Cannot flush ${this.#namespace}: only a part of entry ${this.#incomplete} was applied`)
  }

  /** Waits until no entry is applied in part. Resolves with false if one stays so, because a command has failed. */
  async #isWhole (): Promise<boolean> {
    if (this.#incomplete !== undefined) await this.#applying
    return this.#incomplete === undefined
  }

  // The state that ApplyRun reads and changes.

  get isPartial (): boolean { return this.#incomplete !== undefined }

  get leaseCount (): number { return this.#leases.ttls.size }

  leasesOf (owner: string): number { return this.#leases.ownedBy(owner) }

  cell (name: string, table: Cell['table'], key: Uint8Array): Cell | undefined {
    const pending = this.#writes.get(name, key)
    if (pending !== undefined) return pending
    const at = this.#tables.storeKey({ table, key })
    const stored = this.#store.getNow(at)
    return stored === undefined ? undefined : this.#tables.decode(table, key, at, stored)
  }

  rowMetadata (name: string, key: Uint8Array): KvRow | undefined {
    return (this.#writes.metadata(name) ?? this.#rows.metadata(name) ?? this.cell(name, 'row', key))?.row
  }

  dropCache (): void {
    this.#isCold = true
    this.#rows.clear()
    this.#history.clearWindow()
    this.#tables.dropCache()
    this.#madeReads = undefined
    this.#reportCaches()
  }

  #reportCaches (): void { this.#cacheBudget?.set(this, this.#closing.aborted ? 0 : this.#rows.bytes + this.#history.windowBytes) }

  get #reads (): KvReads {
    return this.#madeReads ??= new KvReads({
      store: this.#store,
      history: this.#history,
      tables: () => this.#tables,
      layers: () => this.#writes.layers,
      pending: (name, key) => this.#writes.get(name, key),
      revision: () => this.#revision,
      holdLog: () => this.#logReferences.hold(this.durableIndex)
    })
  }

  loadRange (request: RangeRequest): Promise<NamedCell[]> { return this.#reads.loadRange(request) }

  begin (index: number): void {
    if (index !== this.#applied + 1) throw new Error(`Cannot apply entry ${index} of ${this.#namespace} after entry ${this.#applied}`)
    this.#incomplete = index
  }

  end (): void {
    this.#applied = this.#incomplete as number
    this.#incomplete = undefined
  }

  setCell (name: string, cell: Cell, before: Tallied | undefined): void {
    this.#tally.replace(before, cell)
    // The keys of locks and queues often end before they are stored. Each later read of their range would step over their tombstones.
    if (isDeleted(cell) && this.#isUnstored(name, cell)) this.#writes.newest.forget(name)
    else this.#writes.newest.set(name, cell)
    if (cell.table === 'lease') this.#setLease(leaseIdOf(cell.key), cell.value)
  }

  #isUnstored (name: string, cell: Cell): boolean {
    return this.#writes.isOnlyInNewest(name) && this.#store.getNow(this.#tables.storeKey(cell)) === undefined
  }

  addChanges (changes: readonly KvChange[], entry: Entry): void {
    const refersToLog = this.#log !== undefined && entry.data.length >= REFERRED_ENTRY_BYTES
    const list = changes.length === 0 ? undefined : new ChangeList(changes, refersToLog ? entry : undefined)
    this.#writes.newest.change(list, entry.data.length, this.#history.lastChange)
    if (list !== undefined) this.#history.add(list)
  }

  #setLease (id: number, record: Uint8Array | undefined): void {
    if (record === undefined) {
      if (this.#leases.delete(id)) this.#ended.push(id)
      return
    }
    // Only the number of its keys can have changed.
    if (this.#leases.has(id)) return
    const lease = decodeLease(record)
    this.#granted.push({ id, ttl: lease.ttl })
    this.#leases.add(id, lease)
  }

  // Reads.

  row (key: Uint8Array): Promise<KvRow | undefined> { return this.#reported(this.#reads.row(key)) }

  rowNow (key: Uint8Array): KvRow | undefined {
    const name = cellName('row', key)
    const known = this.#writes.get(name, key) ?? this.#rows.whole(name, key)
    if (known !== undefined) return known.row
    try {
      const row = this.cell(name, 'row', key)?.row
      this.#rows.read(name, row)
      this.#reportCaches()
      return row
    } catch (error) {
      return this.#report(error)
    }
  }

  async get (key: Uint8Array): Promise<Uint8Array | undefined> { return (await this.row(key))?.value }

  rows (options: RowsOptions): Promise<RowsPage> { return this.#reported(this.#reads.rows(options)) }

  keys (prefix: Uint8Array, options: { limit: number, after?: Uint8Array }): Promise<Uint8Array[]> {
    return this.#reported(this.#reads.keys(prefix, options))
  }

  changes (options: ChangesOptions): Promise<Changes> { return this.#reported(this.#reads.changes(options)) }

  leaseKeys (lease: number, limit: number): Promise<Uint8Array[]> { return this.#reported(this.#reads.leaseKeys(lease, limit)) }

  leases (): ReadonlyMap<number, number> { return this.#leases.ttls }

  leaseOwner (lease: number): string | undefined { return this.#leases.ownerOf(lease) }

  observe (observer: KvObserver): () => void {
    this.#observers.add(observer)
    return () => { this.#observers.delete(observer) }
  }

  // Damage.

  /**
   * Checks the state as it is at the call, while later commands are applied. Returns its digest. It waits for `pace` after each
   * part that it has read, and ends if that rejects.
   *
   * @throws StoreCorruptError
   */
  async scrub (pace?: (bytes: number, rows: number) => Promise<void>): Promise<string> {
    const view = this.#view()
    const digest = new StateDigest(view.check.expected)
    try {
      const goOn: ScrubPace = async (bytes, rows) => {
        await pace?.(bytes, rows)
        return true
      }
      await this.#reported(this.#scrub(view, { pace: goOn, probe: true, digest }))
      return digest.finish()
    } finally {
      await view.snapshot.close()
    }
  }

  async #scrub (view: StateView, options: ScrubOptions): Promise<void> {
    const [tally, counted] = [this.#tally, this.#tally.value]
    if (!await scrubState(view, options)) return
    this.#isScrubbed = true
    // A restore has a tally of its own, and another scrub may have finished first.
    if (!this.#isTallied) tally.adjust(counted, view.check.found)
    this.#isTallied = true
  }

  #makeCheck (): StateCheck {
    const { compacted, lastChange } = this.#history
    const tally = this.#isTallied ? this.#tally.value : undefined
    return new StateCheck(this.#namespace, { revision: this.#revision, compacted, lastChange, tally })
  }

  /** Returns the present state. Close its snapshot. */
  #view (): StateView & { readonly snapshot: StoreSnapshot } {
    this.#assertUsable()
    const { layers } = this.#writes
    return {
      tables: this.#tables,
      snapshot: this.#store.snapshot(),
      // The layers must be copied now, because later commands change them while the store is being read.
      layers: layers.map(layer => layer.copyCells()),
      recent: layers.flatMap(({ history }) => [...history.chunks()]),
      check: this.#makeCheck()
    }
  }

  #reported<T> (reading: Promise<T>): Promise<T> { return reading.catch((error: unknown) => this.#report(error)) }

  /** Throws the error of a read. Reports it first, if it is damage. */
  #report (error: unknown): never {
    if (error instanceof StoreCorruptError && !this.#closing.aborted) {
      this.#writes.fail(error)
      this.#onDamage?.(error)
    }
    throw error
  }

  // Snapshots.

  async snapshot (): Promise<{ index: number, source: AsyncIterable<Uint8Array>, close: () => Promise<void> }> {
    const view = this.#view()
    const items = view.tables.items(view, view.check, view.recent)
    const releaseLog = this.#logReferences.hold(this.durableIndex)
    const close = async (): Promise<void> => {
      releaseLog()
      await view.snapshot.close()
    }
    return { index: this.#applied, source: pipe(items, encodeKvSnapshot), close }
  }

  async releaseLog (index: number): Promise<number> { return await this.#logReferences.release(index) }

  #openTables (): KvTables {
    this.#assertUsable()
    return this.#tables
  }

  async prepareRestore (source: AsyncIterable<Uint8Array>, meta: SnapshotMeta): Promise<PreparedRestore> {
    this.#assertUsable()
    await this.cleaned()
    const generation = this.#nextGeneration++
    const tables = this.#tables.of(generation)
    let restored: Awaited<ReturnType<typeof restoreInto>>
    try {
      restored = await pipe(source, decodeKvSnapshot, async items => await restoreInto(tables, this.#store, items, this.#closing.signal))
      if (this.#writes.held) throw new Error(`Another restore of ${this.#namespace} is already prepared: commit or abort it first`)
      await this.#writes.hold()
      this.#assertUsable()
    } catch (error) {
      this.#deleteGenerations([generation])
      throw error
    }
    const contents = { ...restored.tally.value, lastChange: restored.chunks.at(-1)?.last ?? 0 }
    return {
      ops: [tables.putMeta({ applied: meta.index, revision: restored.revision, compacted: restored.compacted, contents })],
      commit: async () => {
        const old = this.#tables.generation
        this.#tables = tables
        this.#rows = new RowCache()
        this.#applied = meta.index
        this.#revision = restored.revision
        this.#writes.reset(meta.index)
        this.#history.reset(restored.chunks, restored.revision, restored.compacted)
        this.#leases = restored.leases
        this.#tally = restored.tally
        this.#isTallied = true
        this.#deleteGenerations([old])
        this.#deleteUnclaimed()
        for (const observer of this.#observers) observer.replaced?.()
      },
      abort: async () => {
        this.#writes.release()
        this.#deleteGenerations([generation])
        await this.cleaned()
        this.#writes.start()
      }
    }
  }

  async close (): Promise<void> {
    if (this.#closing.aborted) return
    try {
      const canFlush = await this.#isWhole() && this.#failure === undefined && !this.#writes.held
      if (canFlush) await this.flush()
    } finally {
      this.#closing.abort()
      // A large write that has paused could otherwise land after the namespace's data is deleted.
      await this.#writes.settled()
      this.#writes.close()
      this.#reportCaches()
      await this.cleaned()
    }
  }

  /** Resolves when all rows of earlier generations are deleted. */
  async cleaned (): Promise<void> { await this.#deletion.done() }

  async #loadLeases (): Promise<void> {
    // Without a snapshot, because nothing is written before the machine is open.
    for await (const { cell } of this.#tables.scan({ layers: [] }, { table: 'lease', from: EMPTY })) {
      if (cell.value !== undefined) this.#leases.add(leaseIdOf(cell.key), decodeLease(cell.value))
    }
  }

  /** Loads the list of chunks. Deletes compacted chunks, and chunks after `revision`, which an interrupted write has left behind. */
  async #loadHistory (revision: number, compacted: number): Promise<void> {
    const chunks = await this.#tables.chunkList()
    const isNeeded = ({ last }: HistoryChunk): boolean => last > compacted && last <= revision
    // The deletion is synced, because the replay writes these changes again. If an old chunk returned, the history would have them twice.
    await this.#tables.deleteChunks(chunks.filter(chunk => !isNeeded(chunk)), { sync: true })
    this.#history.reset(chunks.filter(isNeeded), revision, compacted)
  }

  /** Writes changes with the applied index. */
  write (changes: Overlay): { durable: Promise<void>, landed: () => void } {
    const contents = this.#isTallied ? { ...this.#tally.value, lastChange: this.#history.lastChange } : undefined
    const meta = { applied: this.#applied, revision: this.#revision, compacted: this.compacted, contents }
    const compactedChunks = this.#history.compactedChunks()
    const target = { store: this.#store, tables: this.#tables, clock: this.clock, historyBatchBytes: this.#historyBatchBytes }
    const durable = writeOverlay({ changes, meta, compactedChunks, ...target })
    return { durable, landed: () => { this.#landed(changes, meta.compacted, compactedChunks) } }
  }

  #landed (changes: Overlay, compacted: number, deleted: readonly HistoryChunk[]): void {
    this.#deleteUnclaimed()
    this.#history.forget(deleted)
    this.#history.landed(changes.history.list(), compacted)
    changes.forEachRow((name, row) => { this.#rows.written(name, row) })
    if (this.#isCold) this.dropCache()
    else this.#reportCaches()
  }

  #deleteUnclaimed (): void {
    if (this.#unclaimed !== undefined) this.#deleteGenerations(this.#unclaimed)
    this.#unclaimed = undefined
  }

  #deleteGenerations (generations: readonly number[]): void {
    const { keys } = this.#tables
    this.#deletion.delete(generations.map(generation => prefixRange(keys.generation(generation))))
  }

  get #failure (): Error | undefined { return this.#writes.failure ?? this.#store.failure }

  #assertUsable (): void {
    if (this.#failure !== undefined) throw this.#failure
    if (this.#closing.aborted) throw new ClosedError(`The key-value machine of ${this.#namespace} is closed`)
  }
}

const EMPTY = new Uint8Array(0)
/** Size from which on the history refers to a log entry. To copy a smaller one costs less than to read it before the log is compacted. */
const REFERRED_ENTRY_BYTES = 1024

import { pipe } from 'it-pipe'
import { systemClock } from '../base/async/clock.js'
import { LazyAbortController } from '../base/async/lazy-abort-controller.js'
import { Scheduler, UNLIMITED_SHARE } from '../scheduling/scheduler.js'
import { advanceSteps, andThen, isSteps, mayPauseAt } from '../scheduling/steps.js'
import { untilSettled } from '../base/async/signals.js'
import { COMMAND_SET, commandSetOf, NEEDED_SETS } from '../base/command-set.js'
import { ClosedError, DiskFullError, StoreCorruptError } from '../errors.js'
import { decodeConfiguration } from '../raft/configuration.js'
import { isFreshMark } from '../raft/mark.js'
import { corruptError } from '../storage/damage.js'
import { prefixEnd } from '../base/bytes.js'
import { u64 } from '../base/codec.js'
import { plainVault } from '../storage/index.js'
import { ApplyRun, openEntry, takePart, YIELD } from './apply-run.js'
import { AppliedContext } from './commands/applied-change.js'
import { encodeBundle } from './commands/bundle.js'
import { startCommand } from './definitions/kv-command.js'
import { BufferedView, FLOORS_NAME, RangeNotLoaded } from './rows/buffered-view.js'
import { ChangeList } from './history/change-list.js'
import { cellName, isDeleted } from './rows/overlay.js'
import { History, selectChanges } from './history/history.js'
import { HISTORY_BATCH_BYTES } from './kv-budgets.js'
import { KvObservers } from './kv-observers.js'
import { Generations } from './store/generations.js'
import { pendingChunks, readPendingChunks, readStoredChunks } from './store/read-history.js'
import { firstCells, PageBuilder, readNames } from './store/read-rows.js'
import { KvTables } from './store/kv-tables.js'
import { EmptyRanges } from './rows/empty-ranges.js'
import { NameIndex } from './rows/name-index.js'
import { RowCache } from './rows/row-cache.js'
import { OpenViews, PastRows } from './rows/past-rows.js'
import { RunningFingerprint } from './rows/running-fingerprint.js'
import { hashKey } from './rows/hashes.js'
import { decodeFingerprint } from './rows/kv-rows.js'
import { ABSORBED_KEY, decodeAbsorbed } from './rules/absorbed-revision.js'
import { decodeJumps } from './commands/jumps.js'
import { decodeFloors, FLOORS_KEY, floorsAtUpgrade, JUMPS_KEY } from './rules/key-floors.js'
import { LeaseTable } from './rules/lease-table.js'
import { decodeLease, keyCountOf, leaseIdOf } from './rules/leases.js'
import { quotaBudget } from './quota-budget.js'
import { decodeQuota, needsCount, QUOTA_KEY } from './rules/quota-record.js'
import { isLogMoreWork } from './store/catch-up-work.js'
import { checkTally, restoreInto } from './store/kv-restore.js'
import { abandonOldRows, migrateRows } from './store/migrate-rows.js'
import { SizeEstimate } from './store/size-estimate.js'
import { ROW_OVERHEAD_BYTES, scrubState } from './store/kv-scrub.js'
import { StateCheck } from './rows/state-check.js'
import { StateDigest } from './rows/state-digest.js'
import { Tally } from './rows/tally.js'
import { splitKvSnapshot } from './store/kv-snapshot.js'
import { WriteBuffer } from './store/write-buffer.js'
import { DirectoryLostError } from '../storage/directory/disk-errors.js'
import type { Steps, Work } from '../scheduling/steps.js'
import type { Share } from '../scheduling/scheduler.js'
import type { BaseState, CommandEffects, RangeRequest } from './rows/buffered-view.js'
import type { HistoryPart } from './store/read-history.js'
import type { OpenEntry, Wait } from './apply-run.js'
import type { OverlayWrite } from './store/write-overlay.js'
import type { Changes, ChangesOptions, HistoryChunk } from './history/history.js'
import type { KvMachineOptions, MachineClock, ScrubAllowance } from './kv-options.js'
import type { KvBudgets } from './kv-budgets.js'
import type { KvMeta } from './rows/kv-rows.js'
import type { ScrubOptions, ScrubPace, StateView } from './store/kv-scrub.js'
import type { StoredState } from './store/kv-tables.js'
import type { Region } from './rows/name-index.js'
import type { Tallied, TallyValue } from './rows/tally.js'
import type { ReadableLog } from './history/logged-values.js'
import type { KeyFloors, KvRow, QuotaRecord } from './commands/kv-types.js'
import type { Cell, Layer, NamedCell, Overlay } from './rows/overlay.js'
import type {
  HostedMachine, KvObserver, KvState, LogTail, MachineSnapshot, PreparedRestore, RowsOptions, RowsPage, RestoreChecks, RowsView,
  RowsViewOptions, SnapshotOptions
} from '../machine/types.js'
import type { OrderedStore, SlotRows, Vault } from '../storage/index.js'
import type { Entry, SnapshotMeta } from '../raft/types.js'

const EMPTY = new Uint8Array(0)
const ABSORBED_NAME = cellName('answer', ABSORBED_KEY)
const JUMPS_NAME = cellName('answer', JUMPS_KEY)
const QUOTA_NAME = cellName('answer', QUOTA_KEY)
/** Size from which on the history refers to a log entry. To copy a smaller one costs less than to read it before the log is compacted. */
const REFERRED_ENTRY_BYTES = 1024
/** Maximum number of cells that a range reads one by one. Each may come from the disk, and nothing else runs meanwhile. */
const MAX_CELLS_NOW = 128
/** Number of cells from which on those of a command move into the buffer in steps. */
const MANY_CELLS = 128
/** Number of rows from which on the scrub at the start takes more than about a second. */
const LARGE_ROWS = 50_000
/** Longest wait for the deletion of the rows of a failed stream. It may delay a stop. */
const CLEAN_UP_MS = 5_000

/** The other tables are small, and the machine keeps parts of them in fields that are read at any time. */
const mayBeStaged = ({ table }: Cell): boolean => table === 'row' || table === 'attached'

/**
 * The built-in key-value machine.
 *
 * A command is applied in memory, and its result is returned at once. The command is already durable in the logs of a majority. Rows are
 * written to the store later, many in one batch with the applied index. So a restart finds both or neither, and replays the rest from the
 * log.
 */
export class KvMachine implements HostedMachine, KvState, BaseState {
  readonly #store: OrderedStore
  readonly #namespace: string
  readonly #vault: Vault
  readonly #log: ReadableLog | undefined
  readonly #buffer: WriteBuffer
  readonly #cacheBudget: KvBudgets['caches'] | undefined
  readonly #viewBudget: KvBudgets['views'] | undefined
  readonly #serving: Share
  readonly #applyShare: Share
  readonly #upkeep: Share
  readonly #clock: MachineClock
  readonly #closing = new LazyAbortController()
  readonly #history: History
  /** The first log entries that running reads may need. */
  readonly #logHolds = new Set<{ readonly from: number }>()
  readonly #observers = new KvObservers()
  readonly #generations: Generations
  readonly #openingScrub: ScrubAllowance | undefined
  readonly #isWatched: boolean
  readonly #onDamage: KvMachineOptions['onDamage']
  readonly #onMigration: KvMachineOptions['onMigration']

  /** Undefined until the machine opens. */
  #slotRows: SlotRows | undefined
  #tables: KvTables
  #leases = new LeaseTable()
  #rows = new RowCache()
  readonly #names = new NameIndex()
  readonly #emptyRanges = new EmptyRanges()
  #tally = new Tally()
  #isScrubbed = false
  #fingerprint: RunningFingerprint | undefined
  /** Whether nothing was applied since the caches were dropped. A late write must not fill them again then. */
  #isCold = false
  #applied = 0
  #revision = 0
  /** The group's command set at the applied index. It never falls, and is the newest one unless `setCommandSet` names another. */
  #commandSet = COMMAND_SET
  /** The index of an entry of which some commands are applied, and others wait. */
  #incomplete: number | undefined
  /** The cells of a large command that has taken effect, while they move into the buffer. Reads of single rows look here first. */
  #staged: { readonly cells: ReadonlyMap<string, Cell>, readonly rest: Steps<void>, error?: Error } | undefined
  /** Resolves when the entries that are being applied are. */
  #applying: Promise<unknown> = Promise.resolve()
  /** The record of the quota. */
  #quota: Uint8Array | undefined
  #absorbedRevision = 0
  #floors = decodeFloors(undefined)
  /** Undefined until the first view is opened. */
  #views: OpenViews | undefined

  constructor (options: KvMachineOptions) {
    this.#store = options.store
    this.#namespace = options.namespace
    this.#vault = options.vault ?? plainVault
    this.#log = options.log
    this.#openingScrub = options.openingScrub
    this.#isWatched = options.isWatched === true
    this.#onDamage = options.onDamage
    const { store, namespace, slot = 0, log } = options
    const rows = (): SlotRows => this.#slotRows as SlotRows
    this.#onMigration = options.onMigration
    this.#tables = new KvTables({ store, namespace, slot, log, rows, vault: this.#vault }, 1)
    this.#generations = new Generations(rows, this.#closing, error => { this.#fail(error) })
    this.#history = new History(options.namespace)
    this.#clock = options.clock ?? systemClock
    const scheduler = options.scheduler ?? (options.clock && new Scheduler(options.clock))
    this.#serving = scheduler?.serving(namespace) ?? UNLIMITED_SHARE
    this.#applyShare = scheduler?.applying(namespace) ?? UNLIMITED_SHARE
    this.#upkeep = scheduler?.upkeep(namespace) ?? UNLIMITED_SHARE
    this.#cacheBudget = options.budgets?.caches
    this.#viewBudget = options.budgets?.views
    const historyBatchBytes = options.budgets?.historyBatchBytes ?? HISTORY_BATCH_BYTES
    this.#buffer = new WriteBuffer({
      clock: this.#clock,
      serving: this.#applyShare,
      upkeep: this.#upkeep,
      budget: options.budgets?.pending,
      applied: () => this.#applied,
      isWithinEntry: () => this.#incomplete !== undefined,
      // Only history that is in the store can be compacted, so a small quota needs earlier writes.
      dueBytes: () => (quotaBudget(this.quota) ?? Infinity) / 2,
      describe: () => ({
        store, tables: this.#tables, meta: this.#meta, fingerprint: this.#fingerprint?.last,
        compactedChunks: this.#history.compactedChunks(), historyBatchBytes
      }),
      cache: changes => this.#cacheWritten(changes),
      onLanded: write => { this.#landed(write) }
    }, options)
  }

  get isInStore (): boolean { return true }
  get appliedIndex (): number { return this.#applied }
  get durableIndex (): number { return this.#buffer.durable }
  get revision (): number { return this.#revision }
  /** Only for the migration, which replays an old log with the revisions that it had. */
  set revision (revision: number) { this.#revision = revision }
  get commandSet (): number { return this.#commandSet }
  get compacted (): number { return this.#history.compacted }
  get history (): KvState['history'] { return this.#history }

  get absorbedRevision (): number { return this.#absorbedRevision }
  get jumps (): KvState['jumps'] { return decodeJumps(this.cell(JUMPS_NAME, 'answer', JUMPS_KEY)?.value) }

  get quota (): QuotaRecord | undefined { return this.#quota === undefined ? undefined : decodeQuota(this.#quota) }

  get needsQuotaCount (): boolean {
    const { quota } = this
    return quota !== undefined && needsCount(quota, { commandSet: this.#commandSet })
  }

  /** Undefined until the group has the command set for fingerprints. `#addToFingerprint` says at which entry it begins. */
  get fingerprint (): Pick<RunningFingerprint, 'last' | 'at'> | undefined { return this.#fingerprint }

  /** Whether the state was checked since the machine was opened. */
  get isScrubbed (): boolean { return this.#isScrubbed }

  /**
   * Loads the state from the store, and scrubs it unless it is too large for that. It needs no snapshot. It migrates rows of an older
   * format, unless the store is only read. Such a machine keeps all that it applies in memory.
   *
   * @throws StoreCorruptError
   */
  async open (): Promise<number> {
    const { isReadOnly } = this.#store.segments
    const rows = this.#slotRows = await this.#store.segments.open(this.#tables.parts)
    try {
      const [meta, found] = [await this.#tables.readMeta(), await rows.generations()]
      if (meta !== undefined) {
        const tables = await this.#tables.open(meta)
        const migrates = meta.hasOldRows && !isReadOnly
        this.#tables = migrates ? tables.of(meta.generation) : tables
        await this.#load(migrates ? await migrateRows(tables, meta, { share: this.#upkeep, onProgress: this.#onMigration }) : meta)
        if (!isReadOnly && !migrates) await abandonOldRows(tables.parts)
        if (!isReadOnly) this.#generations.resume(meta.generation, found)
      } else {
        this.#tables = this.#tables.of(this.#generations.begin(found))
        this.#isScrubbed = true
      }
    } catch (error) {
      await this.#releaseRows()
      this.#slotRows = undefined
      throw error
    }
    if (isReadOnly) this.#buffer.hold()
    else this.#use(this.#tables)
    return this.#applied
  }

  #use (tables: KvTables): void {
    this.#tables = tables
    tables.runs.owner = { upkeep: this.#upkeep, urgent: this.#applyShare, onFailure: error => { this.#fail(error) } }
  }

  async #load ({ applied, revision, compacted, contents }: KvMeta): Promise<void> {
    this.#applied = applied
    this.#buffer.reset(applied)
    this.#revision = revision
    this.#tally = new Tally(contents)
    await this.#loadHistory(revision, compacted)
    if (contents !== undefined) this.#history.lastChange = contents.lastChange
    this.#loadFingerprint()
    const allowance = contents === undefined ? undefined : this.#openingScrub
    const mayWait = this.#isWatched && this.#fingerprint !== undefined && this.#tally.count >= LARGE_ROWS
    if (!mayWait && this.#tally.count * ROW_OVERHEAD_BYTES <= (allowance?.bytes ?? Infinity)) {
      // There are no layers, because nothing is written before the machine is open.
      const view = { tables: this.#tables, layers: [], recent: [], check: this.#makeCheck(contents), share: this.#upkeep }
      await this.#scrub(view, { pace: bytes => allowance?.take(bytes) ?? true })
      if (contents === undefined) this.#tally = view.check.found
    }
    await this.#loadLeases()
    this.#loadRecords()
  }

  #loadFingerprint (): void {
    const at = this.#tables.keys.fingerprint
    const stored = this.#store.getNow(at)
    const found = stored && decodeFingerprint(this.#namespace, at, stored, sealed => this.#vault.open(at, sealed))
    // A state without a fingerprint leaves the record of an earlier one.
    if (found?.index === this.#applied) this.#fingerprint = new RunningFingerprint(found, this.#revision)
  }

  #loadRecords (): void {
    this.#quota = this.cell(QUOTA_NAME, 'answer', QUOTA_KEY)?.value
    this.#absorbedRevision = decodeAbsorbed(this.cell(ABSORBED_NAME, 'answer', ABSORBED_KEY)?.value)
    this.#floors = decodeFloors(this.cell(FLOORS_NAME, 'answer', FLOORS_KEY)?.value)
  }

  async #loadLeases (): Promise<void> {
    // There are no layers, because nothing is written before the machine is open.
    for await (const cells of this.#tables.scan([], { table: 'lease', from: EMPTY })) {
      for (const { cell } of cells) if (cell.value !== undefined) this.#leases.add(leaseIdOf(cell.key), decodeLease(cell.value))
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

  setCommandSet (commandSet: number): void { this.#commandSet = commandSet }

  // Applying entries.

  /**
   * Applies entries in order, synchronously if nothing must be waited for.
   *
   * If a command needs a range that is not in memory, the machine stops it and discards its changes. It loads the range and runs the
   * command again. Commands are pure, so the second run has the same result. A long command also pauses whenever the
   * namespace's share of the time is over. Its changes take effect together, at its end.
   */
  apply (entries: readonly Entry[]): Uint8Array[] | Promise<Uint8Array[]> {
    this.#assertUsable()
    this.#isCold = false
    const run = new ApplyRun(entries)
    const wait = this.#runUntilBlocked(run)
    if (wait === undefined) return this.#finishApply(run)
    const done = this.#runRest(run, wait)
    // This copy is only for waiting. The caller gets the error.
    this.#applying = done.catch(() => {})
    return done
  }

  async #runRest (run: ApplyRun, wait: Wait | undefined): Promise<Uint8Array[]> {
    while (wait !== undefined) {
      this.#reportChanges(run)
      if (wait === YIELD) await this.#applyShare.turn()
      else {
        const region = this.#names.missed(wait)
        if (region !== undefined) await this.#loadRegion(region)
        run.ranges.add(wait, await this.#loadRange(wait, this.#applyShare))
      }
      // After the loss of the directory, a backup can still save the state, but only with whole entries.
      if (!(this.#failure instanceof DirectoryLostError)) this.#assertUsable()
      wait = this.#runUntilBlocked(run)
    }
    return await this.#finishApply(run)
  }

  /** Returns what the next command must wait for, or undefined if all entries are applied. */
  #runUntilBlocked (run: ApplyRun): Wait | undefined {
    while (run.results.length < run.entries.length) {
      const entry = run.entries[run.results.length]
      const open = run.open ??= this.#beginEntry(entry)
      const wait = this.#runCommands(run, open, entry.time)
      // Also if the entry must wait, because reads until then must see what has changed.
      this.#addToHistory(open, entry)
      if (wait !== undefined) return wait
      run.results.push(open.bundled ? encodeBundle(open.results) : open.results[0] ?? EMPTY)
      run.open = undefined
      this.#applied = entry.index
      this.#incomplete = undefined
      this.#addToFingerprint(entry)
    }
    return undefined
  }

  /** It begins at the configuration that brings its command set. After a restore from an older backup, it begins with the next term. */
  #addToFingerprint (entry: Entry): void {
    if (this.#fingerprint !== undefined && !isFreshMark(entry)) this.#fingerprint.endEntry(this.#revision, this.compacted)
    else if (entry.kind !== 'command' && this.#commandSet >= NEEDED_SETS.fingerprints) {
      this.#fingerprint = new RunningFingerprint({ index: entry.index, value: 0 }, this.#revision)
    }
  }

  #beginEntry (entry: Entry): OpenEntry {
    const { index } = entry
    if (index !== this.#applied + 1) throw new Error(`Cannot apply entry ${index} of ${this.#namespace} after entry ${this.#applied}`)
    this.#incomplete = index
    if (entry.kind === 'config' && this.#commandSet < COMMAND_SET) {
      const before = this.#commandSet
      this.#commandSet = commandSetOf(decodeConfiguration(entry.data))
      const value = floorsAtUpgrade(before, this.#commandSet, this.#revision)
      if (value !== undefined) this.#setCell(FLOORS_NAME, { table: 'answer', key: FLOORS_KEY, value }, undefined)
      if (this.needsQuotaCount) this.#observers.noteNewQuota()
    }
    return openEntry(entry)
  }

  /** Runs the commands of an entry that have no result yet. Returns what the next one must wait for. */
  #runCommands (run: ApplyRun, { commands, results }: OpenEntry, time: number): Wait | undefined {
    while (this.#unstage(this.#applyShare)) {
      if (results.length === commands.length) return undefined
      const bytes = commands[results.length]
      if (run.command === undefined && run.isLookDue(bytes) && this.#applyShare.isOver) {
        run.notePause()
        break
      }
      try {
        const work = run.command ?? this.#startCommand(run, bytes, time)
        if (isSteps(work)) {
          const step = advanceSteps(run.command = work, this.#applyShare)
          if (step.done !== true) break
          results.push(step.value)
        } else results.push(work)
      } catch (thrown) {
        run.command = undefined
        if (thrown instanceof RangeNotLoaded) return thrown.request
        throw thrown
      }
      run.command = undefined
      run.ranges.clear()
    }
    return YIELD
  }

  #startCommand (run: ApplyRun, bytes: Uint8Array, time: number): Work<Uint8Array> {
    const context = new AppliedContext(this.#revision + 1, time, this.#commandSet)
    const view = new BufferedView(this, run.ranges)
    return andThen(startCommand(view, bytes, context), result => andThen(view.changed(context.revision), effects => {
      this.#takeEffect(run, view, effects)
      return result
    }))
  }

  /** It must not pause, or readers would see a part of the command. */
  #takeEffect (run: ApplyRun, view: BufferedView, { cells, change, compacted, revision }: CommandEffects): void {
    const isLarge = cells.size >= MANY_CELLS
    for (const [name, cell] of cells) if (!isLarge || !mayBeStaged(cell)) this.#setCell(name, cell, view.before(name, cell))
    if (isLarge) this.#staged = { cells, rest: this.#setStaged(cells, view) }
    this.#history.compacted = compacted
    this.#revision = revision
    if (cells.size > 0) run.noteChange(change)
  }

  * #setStaged (cells: ReadonlyMap<string, Cell>, view: BufferedView): Steps<void> {
    let count = 0
    for (const [name, cell] of cells) {
      if (mayPauseAt(count++)) yield
      if (mayBeStaged(cell)) this.#setCell(name, cell, view.before(name, cell))
    }
  }

  /** Moves staged cells into the buffer while the share has time. Returns whether none is left. */
  #unstage (share: Share): boolean {
    if (this.#staged === undefined) return true
    // Steps that have thrown count as done, but their other cells are lost.
    if (this.#staged.error !== undefined) throw this.#staged.error
    try {
      if (advanceSteps(this.#staged.rest, share).done !== true) return false
    } catch (error) {
      this.#staged.error = error as Error
      throw error
    }
    this.#staged = undefined
    return true
  }

  /** The layers for a read of many cells. Staged cells move into them first, so that it sees no half of a command. */
  get #layers (): Overlay[] {
    this.#unstage(UNLIMITED_SHARE)
    return this.#buffer.layers
  }

  #setCell (name: string, cell: Cell, before: Tallied | undefined): void {
    if (cell.table === 'row') this.#views?.save(name, cell.key)
    const keyHash = hashKey(cell.table, cell.key)
    this.#tally.replace(before, cell, keyHash)
    const existed = before?.row !== undefined || before?.value !== undefined
    const exists = !isDeleted(cell)
    if (exists || existed) this.#fingerprint?.add(keyHash, cell)
    if (exists !== existed) this.#names.changed(name, exists)
    if (exists) this.#emptyRanges.written(name)
    // The keys of locks and queues often end before they are stored. Each later read of their range would step over their tombstones.
    if (!exists && this.#isUnstored(name, cell)) this.#buffer.newest.forget(name)
    else this.#buffer.newest.set(name, cell)
    if (cell.table === 'lease') this.#setLease(leaseIdOf(cell.key), cell.value)
    else if (cell.table === 'answer' && name === ABSORBED_NAME) this.#absorbedRevision = decodeAbsorbed(cell.value)
    else if (cell.table === 'answer' && name === FLOORS_NAME) this.#floors = decodeFloors(cell.value)
    else if (cell.table === 'answer' && name === QUOTA_NAME) {
      if (this.#quota === undefined) this.#observers.noteNewQuota()
      this.#observers.noteChangedQuota()
      this.#quota = cell.value
    }
  }

  /** Returns whether a cell has changed since the last write began, and is neither in the store nor on its way there. */
  #isUnstored (name: string, cell: Cell): boolean {
    return this.#buffer.isOnlyInNewest(name) && this.#tables.cell(cell.table, cell.key) === undefined
  }

  #addToHistory (open: OpenEntry, entry: Entry): void {
    const { changes } = open
    if (changes === undefined) return
    open.changes = undefined
    const refersToLog = this.#log !== undefined && entry.data.length >= REFERRED_ENTRY_BYTES
    const part = takePart(open, entry)
    const list = changes.length === 0 ? undefined : new ChangeList(changes, refersToLog ? part : undefined)
    this.#buffer.newest.change(list, part.data.length, this.#history.lastChange)
    if (list !== undefined) this.#history.add(list)
  }

  #setLease (id: number, record: Uint8Array | undefined): void {
    if (record === undefined) {
      if (this.#leases.delete(id)) this.#observers.noteEnded(id)
      return
    }
    // Only the number of its keys can have changed.
    if (this.#leases.has(id)) {
      this.#leases.setKeyCount(id, keyCountOf(record))
      return
    }
    const lease = decodeLease(record)
    this.#observers.noteGranted(id, lease.ttl)
    this.#leases.add(id, lease)
  }

  /** Call it before other code can run, so that no read shows a change that the observers do not know. */
  #reportChanges (run: ApplyRun): void { this.#observers.applied(run.takeChanges(), this.compacted) }

  /** Reports the last changes of one `apply`, and starts a flush if necessary. */
  #finishApply (run: ApplyRun): Uint8Array[] | Promise<Uint8Array[]> {
    const { results } = run
    this.#reportChanges(run)
    if (this.#history.windowBytes > 0) this.#reportCaches()
    this.#buffer.noteApplied()
    return this.#buffer.mustWait ? this.#waitForRoom(results) : results
  }

  // Writing to the store.

  async flush (): Promise<void> {
    if (this.#incomplete !== undefined) await this.#assertWhole()
    const target = this.#applied
    while (this.#buffer.durable < target) {
      // Nothing can be written while a later entry is applied in part. Without this wait, the loop would block the process.
      if (this.#incomplete !== undefined) await this.#assertWhole()
      this.#assertUsable()
      if (this.#buffer.isHeld) {
        throw new Error(`Cannot flush ${this.#namespace} while a restore is ready: commit or abort the restore first`)
      }
      this.#buffer.startWrite()
      await this.#buffer.writing
    }
  }

  async #assertWhole (): Promise<void> {
    if (!await this.#isWhole()) throw new Error(`Cannot flush ${this.#namespace}: only a part of entry ${this.#incomplete} was applied`)
  }

  /** Waits until no entry is applied in part. Resolves with false if one stays so, because a command has failed. */
  async #isWhole (): Promise<boolean> {
    // The next `apply` may have begun and paused before this goes on.
    for (let awaited; this.#incomplete !== undefined && awaited !== this.#applying;) await (awaited = this.#applying)
    return this.#incomplete === undefined
  }

  get #meta (): OverlayWrite['meta'] {
    const contents = { ...this.#tally.value, lastChange: this.#history.lastChange }
    return { applied: this.#applied, revision: this.#revision, compacted: this.compacted, contents }
  }

  #cacheWritten (changes: Overlay): Steps<void> {
    return changes.visitMetadata((name, { table, row }) => { if (table === 'row') this.#rows.written(name, row) })
  }

  #landed ({ changes, meta, compactedChunks }: OverlayWrite): void {
    this.#generations.deleteUnclaimed()
    this.#history.forget(compactedChunks)
    this.#history.landed(changes.history.list(), meta.compacted)
    if (this.#isCold) this.dropCache()
    else this.#reportCaches()
    if (this.hasQuota) this.#observers.resized()
  }

  async #waitForRoom (results: Uint8Array[]): Promise<Uint8Array[]> {
    while (this.#buffer.mustWait && this.#buffer.failure === undefined) {
      this.#buffer.startWrite()
      await this.#buffer.writing
    }
    this.#assertUsable()
    return results
  }

  // The state that the views of commands read.

  get hasQuota (): boolean { return this.#quota !== undefined }

  get floors (): KeyFloors { return this.#floors }

  get leaseCount (): number { return this.#leases.ttls.size }

  leasesOf (owner: string): number { return this.#leases.ownedBy(owner) }

  leaseOfClaim (claim: string): number | undefined { return this.#leases.withClaim(claim) }

  cell (name: string, table: Cell['table'], key: Uint8Array): Cell | undefined {
    return this.#buffer.cell(name, key) ?? this.#tables.cell(table, key)
  }

  rowMetadata (name: string, key: Uint8Array): KvRow | undefined {
    const pending = this.#buffer.metadata(name)
    return (pending ?? this.#rows.metadata(name) ?? this.#tables.cell('row', key))?.row
  }

  rangeNow (request: RangeRequest): NamedCell[] | undefined {
    const { table, atLeast, withoutValues } = request
    const keys = this.#names.keys(request, Math.min(atLeast, MAX_CELLS_NOW + 1))
    if (keys === undefined || keys.length > MAX_CELLS_NOW) return undefined
    return keys.map(key => this.#indexedCell(table, key, withoutValues))
  }

  /** Returns a cell whose key is in the index of names. */
  #indexedCell (table: Cell['table'], key: Uint8Array, withoutValue = false): NamedCell {
    const name = cellName(table, key)
    const cell = withoutValue && table === 'row' ? this.#cellWithoutValue(name, key) : this.cell(name, table, key)
    if (cell === undefined || isDeleted(cell)) throw corruptError(this.#namespace, 'a row is found by a scan, but not by its key')
    return { name, cell }
  }

  #cellWithoutValue (name: string, key: Uint8Array): Cell {
    const row = this.rowMetadata(name, key)
    return { table: 'row', key, row: row === undefined ? undefined : { ...row, key, value: EMPTY } }
  }

  // Reads. They look in memory first, and then in the store.

  row (key: Uint8Array): Promise<KvRow | undefined> { return this.#reported(this.#readRow(key)) }

  rowNow (key: Uint8Array): KvRow | undefined {
    const name = cellName('row', key)
    const known = this.#pendingCell(name, key) ?? this.#rows.whole(name, key)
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

  rows (options: RowsOptions): Promise<RowsPage> { return this.#reported(this.#page(options)) }

  async openView (options: RowsViewOptions): Promise<RowsView> {
    while (!this.#unstage(this.#serving)) await this.#serving.turn()
    this.#views ??= new OpenViews({
      // Not `rowNow`, which shows staged cells before their old rows are saved.
      row: (name, key, withoutValue) => (withoutValue ? this.#cellWithoutValue(name, key) : this.cell(name, 'row', key))?.row,
      page: (page, top) => this.#reported(this.#page(page, top))
    }, this.#viewBudget)
    return new PastRows(this.#views, this.#revision, options)
  }

  changes (options: ChangesOptions): Promise<Changes> { return this.#reported(this.#readChanges(options)) }

  async leaseKeys (lease: number, limit: number, share = UNLIMITED_SHARE): Promise<Uint8Array[]> {
    const from = u64(lease)
    const found = await this.#reported(this.#loadRange({ table: 'attached', from, to: prefixEnd(from), atLeast: limit }, share))
    return found.slice(0, limit).map(({ cell }) => cell.key.slice(from.length))
  }

  leases (): ReadonlyMap<number, number> { return this.#leases.ttls }

  leaseOwner (lease: number): string | undefined { return this.#leases.ownerOf(lease) }

  leasePeer (lease: number): string | undefined { return this.#leases.peerOf(lease) }

  leaseKeyCount (lease: number): number { return this.#leases.keyCountOf(lease) }

  leaseClaim (lease: number): string | undefined { return this.#leases.claimOf(lease) }

  observe (observer: KvObserver): () => void { return this.#observers.add(observer) }

  #pendingCell (name: string, key: Uint8Array): Cell | undefined { return this.#staged?.cells.get(name) ?? this.#buffer.cell(name, key) }

  async #readRow (key: Uint8Array): Promise<KvRow | undefined> {
    return (this.#pendingCell(cellName('row', key), key) ?? this.#tables.cell('row', key))?.row
  }

  async #readChanges (options: ChangesOptions): Promise<Changes> {
    const { from } = options
    const history = this.#history
    history.assertAvailable(from)
    history.markRead()
    if (from >= history.windowFrom) return selectChanges(history.recent(from), options, Math.max(from, this.#revision + 1))
    const tables = this.#tables
    const releaseLog = this.#holdLog()
    let found: HistoryPart
    try {
      found = from > history.stored
        ? await readPendingChunks(tables, pendingChunks(this.#buffer.layers, from), this.#serving)
        : await readStoredChunks(tables, from, history.stored + 1, this.#serving)
    } catch (error) {
      if (tables === this.#tables) throw error
      return await this.#readChanges(options)
    } finally {
      releaseLog()
    }
    // If history was compacted meanwhile, or a restore replaced it, the chunks may be incomplete.
    history.assertAvailable(from)
    if (tables !== this.#tables) return await this.#readChanges(options)
    const { chunks, end } = found
    return selectChanges(chunks.map(chunk => chunk.filter(({ revision }) => revision < end)), options, end)
  }

  async #loadRange (request: RangeRequest, share: Share): Promise<NamedCell[]> {
    const layers = this.#layers
    const read = (from: Uint8Array): AsyncIterable<NamedCell[]> =>
      this.#tables.scan(layers, { ...request, from, limit: request.atLeast, share })
    return await firstCells(this.#emptyRanges.scan(request, layers, read), request.atLeast)
  }

  /** Only while a run waits for it, so that no command changes the region meanwhile. */
  async #loadRegion (region: Region): Promise<void> {
    const tables = this.#tables
    const names = await readNames(tables, this.#layers, region, this.#names.room, this.#applyShare)
    if (tables === this.#tables) this.#names.loaded(region, names)
  }

  async #page ({ limit, maxBytes, keysOnly, skips, ...span }: RowsOptions, top?: () => Layer[]): Promise<RowsPage> {
    const share = this.#serving
    while (!this.#unstage(share)) await share.turn()
    const revision = this.#revision
    if (limit < 1) return { rows: [], more: true, revision }
    const page = new PageBuilder(limit, maxBytes, keysOnly === true)
    // Each waiter for a lock reads a short page. A scan of the store would step over the tombstones of all earlier tickets.
    const known = limit < MAX_CELLS_NOW ? this.#names.keys({ table: 'row', ...span }, limit + 1, span.reverse) : undefined
    const past = top?.() ?? []
    if (known !== undefined && past.length === 0 && skips === undefined) {
      for (const key of known) if (!page.add(this.#indexedCell('row', key))) break
      return page.finish(revision)
    }
    const layers = [...this.#layers, ...past]
    const scan = { table: 'row', ...skips === undefined && { limit: limit + 1 }, ...span, share } as const
    const read = (from: Uint8Array): AsyncIterable<NamedCell[]> => this.#tables.scan(layers, { ...scan, from })
    for await (const cells of past.length > 0 || span.reverse === true ? read(span.from) : this.#emptyRanges.scan(scan, layers, read)) {
      for (let i = 0; i < cells.length; i++) {
        // Each check may read from the disk.
        if (skips !== undefined && mayPauseAt(i) && share.isOver) await share.turn()
        if (skips?.(cells[i].cell.row as KvRow) !== true && !page.add(cells[i])) return page.finish(revision)
      }
    }
    return page.finish(revision)
  }

  dropCache (): void {
    this.#isCold = true
    this.#rows.clear()
    this.#names.clear()
    this.#emptyRanges.clear()
    this.#history.clearWindow()
    this.#tables.dropCache()
    this.#fingerprint?.forget()
    this.#reportCaches()
  }

  #reportCaches (): void {
    const bytes = this.#rows.bytes + this.#names.bytes + this.#emptyRanges.bytes + this.#history.windowBytes
    this.#cacheBudget?.set(this, this.#closing.aborted ? 0 : bytes)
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
      await this.#reported(view.tables.runs.checkStored().then(async () => { await this.#scrub(view, { pace: goOn, digest }) }))
      return digest.finish()
    } finally {
      await view.snapshot.close()
    }
  }

  async #scrub (view: StateView, options: ScrubOptions): Promise<void> { if (await scrubState(view, options)) this.#isScrubbed = true }

  #makeCheck (tally: TallyValue | undefined): StateCheck {
    const { compacted, lastChange } = this.#history
    return new StateCheck(this.#namespace, { revision: this.#revision, compacted, lastChange, tally })
  }

  /** Returns the present state. Close its snapshot. */
  #view (): StateView & { readonly snapshot: StoredState } {
    // After the loss of the directory, the state can still be read for a backup.
    if (!(this.#failure instanceof DirectoryLostError) || this.#incomplete !== undefined || this.#closing.aborted) this.#assertUsable()
    const layers = this.#layers
    return {
      tables: this.#tables,
      snapshot: this.#tables.snapshot(this.#history.compacted),
      // The layers must be copied now, because later commands change them while the store is being read.
      layers: layers.map(layer => layer.copyCells()),
      recent: layers.flatMap(({ history }) => [...history.chunks()]),
      check: this.#makeCheck(this.#tally.value),
      share: this.#upkeep
    }
  }

  #reported<T> (reading: Promise<T>): Promise<T> { return reading.catch((error: unknown) => this.#report(error)) }

  /** Throws the error of a read. Reports it first, if it is damage. */
  #report (error: unknown): never {
    if (error instanceof StoreCorruptError) this.#fail(error)
    throw error
  }

  // The log entries that the stored history refers to.

  /**
   * Copies the values that are in entries up to `index` into the history. Returns the last entry that may be deleted.
   *
   * Values are written only once, in the log. They are copied when their part of the log is about to be deleted, and only if the history is
   * not compacted by then.
   */
  async releaseLog (index: number): Promise<number> {
    const tables = this.#openTables()
    for (const chunk of this.#history.loggedUpTo(index)) {
      // A restore has replaced the history, and the log too.
      if (tables !== this.#openTables()) return index
      const complete = await tables.completeChunk(chunk)
      if (complete === undefined) continue
      // Synced, because the deletion of the entries must not last without it.
      await this.#store.batch(complete.ops, { sync: true })
      if (tables === this.#openTables()) this.#history.replace(chunk, complete.chunks)
    }
    return Math.min(index, ...[...this.#logHolds].map(({ from }) => from - 1))
  }

  /** Keeps the entries that a read which begins now may need, until the returned function is called. */
  #holdLog (): () => void {
    const hold = { from: Math.min(this.#history.firstLogged, this.#buffer.durable + 1) }
    this.#logHolds.add(hold)
    return () => { this.#logHolds.delete(hold) }
  }

  #openTables (): KvTables {
    this.#assertUsable()
    return this.#tables
  }

  // Snapshots.

  isLogMoreWork (tail: LogTail): boolean {
    const history = { changes: this.#revision - this.#history.compacted, bytes: this.#history.bytes }
    return isLogMoreWork(tail, { applied: this.#applied, revision: this.#revision, rows: this.#tally.count, history })
  }

  async snapshot ({ isStreamed = false }: SnapshotOptions = {}): Promise<MachineSnapshot> {
    const wholeSegments = isStreamed && this.#commandSet >= NEEDED_SETS.wholeSegments
    const view = this.#view()
    const size = new SizeEstimate(view.check, this.#history.bytes)
    const encoding = { fingerprint: this.#fingerprint?.last.value, wholeSegments }
    const source = size.measure(view.tables.encode(view, view.check, view.recent, encoding))
    const releaseLog = this.#holdLog()
    const close = async (): Promise<void> => {
      releaseLog()
      await view.snapshot.close()
    }
    return { index: this.#applied, source, close, tally: view.check.found, estimateBytes: () => size.bytes }
  }

  async prepareRestore (source: AsyncIterable<Uint8Array>, meta: SnapshotMeta, checks: RestoreChecks = {}): Promise<PreparedRestore> {
    const { stream, takeRoom } = checks
    this.#assertUsable()
    // A start deletes the rows of a broken transfer only if a record names the valid generation. A new member has no such record yet.
    if (stream !== undefined && this.#applied === 0 && !this.#generations.hasUnclaimed) {
      await this.#store.batch(this.#tables.putMeta(this.#meta, undefined), { sync: true })
    }
    await this.cleaned()
    const generation = this.#generations.takeNext()
    const tables = this.#tables.of(generation)
    let restored: Awaited<ReturnType<typeof restoreInto>>
    try {
      const options = { index: meta.index, share: this.#upkeep, signal: this.#closing.signal, takeRoom }
      restored = await pipe(source, splitKvSnapshot, async items => await restoreInto(tables, items, options))
      if (stream !== undefined) checkTally(restored, stream.tally())
      if (this.#buffer.isHeld) throw new Error(`Another restore of ${this.#namespace} is already prepared: commit or abort it first`)
      this.#buffer.hold()
      await this.#buffer.writing
      this.#assertUsable()
    } catch (error) {
      this.#generations.delete([generation])
      // A close would leave the deletion to the next start, and a removed member has none.
      if (stream !== undefined || error instanceof DiskFullError) await untilSettled(this.#clock, CLEAN_UP_MS, this.cleaned())
      throw error
    }
    const contents = { ...restored.tally.value, lastChange: restored.chunks.at(-1)?.last ?? 0 }
    const fingerprint = restored.fingerprint === undefined ? undefined : { index: meta.index, value: restored.fingerprint }
    return {
      ops: tables.putMeta({ applied: meta.index, revision: restored.revision, compacted: restored.compacted, contents }, fingerprint),
      commit: async () => {
        const old = this.#tables.generation
        this.#views?.close()
        this.#use(tables)
        this.#rows = new RowCache()
        this.#names.clear()
        this.#emptyRanges.clear()
        this.#applied = meta.index
        this.#revision = restored.revision
        this.#commandSet = Math.max(this.#commandSet, commandSetOf(meta.configuration))
        this.#buffer.reset(meta.index)
        this.#history.reset(restored.chunks, restored.revision, restored.compacted)
        this.#leases = restored.leases
        this.#loadRecords()
        this.#tally = restored.tally
        this.#fingerprint = fingerprint && new RunningFingerprint(fingerprint, restored.revision)
        this.#generations.delete([old])
        this.#generations.deleteUnclaimed()
        this.#observers.replaced()
      },
      abort: async () => {
        this.#buffer.release()
        this.#generations.delete([generation])
        await this.cleaned()
        this.#buffer.startWrite()
      }
    }
  }

  async close (): Promise<void> {
    if (this.#closing.aborted) return
    try {
      const canFlush = await this.#isWhole() && this.#failure === undefined && !this.#buffer.isHeld
      if (canFlush) await this.flush()
    } finally {
      this.#closing.abort()
      this.#views?.close()
      // A large write that has paused could otherwise land after the namespace's data is deleted.
      await this.#buffer.writing
      this.#buffer.close()
      this.#reportCaches()
      await this.cleaned()
      await this.#releaseRows()
    }
  }

  async #releaseRows (): Promise<void> {
    for (const runs of this.#slotRows?.all ?? []) runs.owner = undefined
    await this.#slotRows?.release()
  }

  /** Resolves when all rows of earlier generations are deleted. */
  async cleaned (): Promise<void> { await this.#generations.deleting }

  /** Fails the machine with the error of work in the background, unless it is closing. */
  #fail (error: unknown): void {
    if (this.#closing.aborted) return
    this.#buffer.failure ??= error as Error
    if (error instanceof StoreCorruptError) this.#onDamage?.(error)
  }

  get #failure (): Error | undefined { return this.#buffer.failure ?? this.#store.failure }

  #assertUsable (): void {
    if (this.#failure !== undefined) throw this.#failure
    if (this.#closing.aborted) throw new ClosedError(`The key-value machine of ${this.#namespace} is closed`)
  }
}

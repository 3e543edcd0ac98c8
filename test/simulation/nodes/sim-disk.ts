import { withFlippedBit } from './damaged-segments.js'
import { drain } from './drain.js'
import { loseBlock } from './lost-block.js'
import { byteString } from '../../../src/base/bytes.js'
import { MemoryOrderedStore } from '../../../src/storage/index.js'
import { SegmentStore } from '../../../src/storage/segments/segment-store.js'
import type { Life } from './life.js'
import type { Loss } from './lost-block.js'
import type { Plan } from './plan.js'
import type { Slot } from './stored-segments.js'
import type { Random } from '../random.js'
import type { ByteRange } from '../../../src/base/bytes.js'
import type { MemoryStoreOptions, OrderedStore, RecordedBatch, Runs, SlotRows, StoreOp, StoreSnapshot } from '../../../src/storage/index.js'
import type { SegmentPath } from '../../../src/storage/segments/segment-files.js'

export type StoredRow = [key: Uint8Array, value: Uint8Array]
export interface DiskCopy { readonly rows: readonly StoredRow[], readonly files: ReadonlyMap<SegmentPath, Uint8Array> }

const EVERYTHING = { gte: Uint8Array.of(0), lt: Uint8Array.of(255) }
const GROUPS = { gte: Buffer.from('g'), lt: Buffer.from('h') }
/** A store in memory has one queue for files and batches. With the time of a whole sync, many small files would hold up the log for long. */
const FILE_SYNC_PART = 1 / 4

export interface DiskWatcher {
  /** Called when a write has returned. A crash may still lose the batch if it was not synced. */
  landed: (batch: RecordedBatch) => void
}

/** The disk of a node, which survives restarts. It can be slow, can fail, and loses unsynced data in a crash. */
export class SimDisk {
  store: MemoryOrderedStore
  /** Until this time, writes are delayed. */
  stalledUntil = 0
  /** Entries of state machines that were replaced or deleted. Only a disk that remembers has them. */
  readonly overwritten: StoredRow[] = []
  /** The views of the store that the current process has not closed. */
  readonly openViews = new Set<StoreSnapshot>()
  /** Called when a write begins. It can still stall that write, or make it fail. */
  onWrite: ((batch: RecordedBatch) => void) | undefined
  private life: Life | undefined
  /** The rows that the current process has opened. */
  private opened: SlotRows[] = []
  private readonly everOpened = new Map<string, Slot>()
  /** All batches that were written and not lost, in order. */
  private written: RecordedBatch[] = []
  private failNext: Error | undefined
  /** Completes the current batch. Undefined if it will fail. */
  private inFlight: (() => void) | undefined
  /** Ends the current write, successfully or not. */
  private finishNow: (() => void) | undefined

  constructor (
    private readonly random: Random, private readonly now: () => number, private readonly plan: Pick<Plan, 'disk' | 'segments'>,
    private readonly remembers: boolean, private readonly watcher: DiskWatcher
  ) {
    this.store = this.fresh()
  }

  /** The slots whose rows any process has opened. */
  get slots (): Iterable<Slot> { return this.everOpened.values() }

  open (life: Life): OrderedStore {
    this.life = life
    const { store, openViews } = this
    openViews.clear()
    store.snapshot = ranges => {
      const view = MemoryOrderedStore.prototype.snapshot.call(store, ranges)
      openViews.add(view)
      return { range: range => view.range(range), close: async () => { openViews.delete(view); await view.close() } }
    }
    this.opened = []
    store.segments.open = async parts => {
      const { namespace, slot } = parts
      this.everOpened.set(`${slot} ${namespace}`, { namespace, slot })
      const rows = await SegmentStore.prototype.open.call(store.segments, parts)
      this.opened = [...this.opened.filter(other => other !== rows && other.users > 0), rows]
      return rows
    }
    return store
  }

  /** Returns the rows that the running key-value machine of a namespace uses. */
  runsOf (namespace: string): Runs | undefined {
    // A generation that a snapshot has replaced keeps its owner until it is deleted.
    return this.opened.filter(({ parts }) => parts.namespace === namespace).flatMap(({ all }) => [...all]).findLast(({ owner }) => owner !== undefined)
  }

  stall (ms: number): void { this.stalledUntil = Math.max(this.stalledUntil, this.now() + ms) }

  heal (): void {
    this.stalledUntil = 0
    this.failNext = undefined
    this.finishNow?.()
  }

  failNextWrite (): void { this.failNext = new Error('EIO: i/o error, write') }

  /** Simulates a crash. The current batch may be on disk or not, and any part of the unsynced batches and files survives. */
  crash (keepAll = false): void {
    this.failNext = undefined
    if (this.inFlight !== undefined && (keepAll || this.random.chance(0.5))) {
      this.inFlight()
      drain()
    }
    this.inFlight = this.finishNow = undefined
    const { unsynced, files: { contents: before } } = this.store
    const kept = keepAll ? unsynced : this.random.int(0, unsynced)
    this.store = this.store.crash(kept)
    const { files } = this.store
    // A file system keeps no order among new names and deletions, or between these and the batches.
    for (const path of new Set([...before.keys(), ...files.contents.keys()])) {
      const bytes = before.get(path)
      if (bytes !== files.contents.get(path) && (keepAll || this.random.chance(0.5))) files.land({ path, bytes })
    }
    if (this.remembers) this.written.length -= unsynced - kept
    this.stalledUntil = 0
  }

  wipe (): void {
    this.store = this.fresh()
    this.inFlight = this.finishNow = undefined
    this.failNext = undefined
  }

  /** Removes a block from a store that is not open. */
  loseBlock (namespaces: readonly string[]): Loss | undefined {
    const loss = loseBlock(this.written.filter(({ files }) => files === undefined), namespaces, this.random)
    if (loss === undefined) return undefined
    this.written = [...loss.kept]
    const { files } = this.store
    this.store = MemoryOrderedStore.replay(this.written, this.storeOptions)
    this.store.files.takeOver(files, true)
    return loss
  }

  /** Flips one bit in a value or a file of a group. The store must not be open. */
  flipBit (): boolean {
    const { random, store: { files } } = this
    const filled = [...this.rows(GROUPS), ...files.contents].filter(([, value]) => value.length > 0)
    if (filled.length === 0) return false
    const [key, intact] = random.pick(filled)
    const value = withFlippedBit(intact, 0, random)
    if (typeof key === 'string') {
      files.land({ path: key, bytes: value })
      files.syncAll()
    } else this.alter([{ type: 'put', key, value }])
    return true
  }

  /** Returns copies of the rows in a range. Do not call it from a promise reaction. */
  rows (range: ByteRange = EVERYTHING): StoredRow[] {
    const rows: StoredRow[] = []
    void (async () => {
      for await (const page of this.store.range(range)) rows.push(...page)
    })()
    drain()
    return rows
  }

  /** Changes a store that is not open. */
  alter (ops: readonly StoreOp[]): void { this.offline(async store => { await store.batch(ops, { sync: true }) }) }

  /** Runs a task on a store that is not open, as a command for a stopped node does. Do not call it from a promise reaction. */
  offline<T> (task: (store: MemoryOrderedStore) => Promise<T>): T {
    const { life } = this
    let outcome = (): T => { throw new Error('the task waits for something outside the simulation') }
    this.life = undefined
    task(this.store).then(value => { outcome = () => value }, (error: Error) => { outcome = () => { throw error } })
    drain()
    this.life = life
    return outcome()
  }

  /** Do not call it from a promise reaction. */
  copy (): DiskCopy { return { rows: this.rows(), files: new Map(this.store.files.contents) } }

  /** Replaces all rows and files of a store that is not open. */
  replace ({ rows, files }: DiskCopy): void {
    this.wipe()
    this.alter(rows.map(([key, value]) => ({ type: 'put', key, value })))
    for (const [path, bytes] of files) this.store.files.land({ path, bytes })
    this.store.files.syncAll()
  }

  private get storeOptions (): MemoryStoreOptions {
    return { segmentSizes: this.plan.segments, beforeWrite: async batch => { await this.write(batch) } }
  }

  private land (batch: RecordedBatch): void {
    if (!this.remembers) return
    this.written.push(batch)
    for (const { key } of batch.ops) {
      const value = byteString(key).includes('\0data/') ? this.store.getNow(key) : undefined
      if (value !== undefined) this.overwritten.push([key, value])
    }
  }

  private fresh (): MemoryOrderedStore {
    this.written = []
    this.overwritten.length = 0
    return new MemoryOrderedStore(this.storeOptions)
  }

  private async write (batch: RecordedBatch): Promise<void> {
    const { life, plan: { disk: { writeMs, syncMs } }, random } = this
    if (life === undefined) {
      this.land(batch)
      return
    }
    this.onWrite?.(batch)
    const failure = this.failNext
    this.failNext = undefined
    const stall = Math.max(0, this.stalledUntil - this.now())
    const took = batch.sync || batch.files !== undefined ? writeMs + random.exponential(batch.sync ? syncMs : syncMs * FILE_SYNC_PART) : writeMs
    await new Promise<void>((resolve, reject) => {
      let over = false
      const finish = (): void => {
        over = true
        this.inFlight = this.finishNow = undefined
        if (failure !== undefined) {
          reject(failure)
          return
        }
        this.land(batch)
        this.watcher.landed(batch)
        resolve()
      }
      this.inFlight = failure === undefined ? finish : undefined
      const end = (): void => { if (!over) finish() }
      this.finishNow = () => { life.deliver(end) }
      life.after(stall + took, end)
    })
  }
}

import { drain } from './drain.js'
import { loseBlock } from './lost-block.js'
import { byteString } from '../../../src/base/bytes.js'
import { MemoryOrderedStore } from '../../../src/storage/index.js'
import type { Life } from './life.js'
import type { Loss } from './lost-block.js'
import type { DiskPlan } from './plan.js'
import type { Random } from '../random.js'
import type { ByteRange } from '../../../src/base/bytes.js'
import type { MemoryStoreOptions, OrderedStore, RecordedBatch, StoreOp, StoreSnapshot } from '../../../src/storage/index.js'

export type StoredRow = [key: Uint8Array, value: Uint8Array]

const EVERYTHING = { gte: Uint8Array.of(0), lt: Uint8Array.of(255) }
const GROUPS = { gte: Buffer.from('g'), lt: Buffer.from('h') }

export interface DiskWatcher {
  /** Called when a write has returned. A crash may still lose the batch if it was not synced. */
  landed: (batch: RecordedBatch) => void
}

/** The disk of a node, which survives restarts. It can be slow, can fail, and loses unsynced data in a crash. */
export class SimDisk {
  store: MemoryOrderedStore
  /** Until this time, writes are delayed. */
  stalledUntil = 0
  /** Rows of state machines that were replaced or deleted. Only a disk that remembers has them. */
  readonly overwritten: StoredRow[] = []
  /** The views of the store that the current process has not closed. */
  readonly openViews = new Set<StoreSnapshot>()
  /** Called when a write begins. It can still stall that write, or make it fail. */
  onWrite: ((batch: RecordedBatch) => void) | undefined
  private life: Life | undefined
  /** All batches that were written and not lost, in order. */
  private written: RecordedBatch[] = []
  private failNext: Error | undefined
  /** Completes the current batch. Undefined if it will fail. */
  private inFlight: (() => void) | undefined
  /** Ends the current write, successfully or not. */
  private finishNow: (() => void) | undefined

  constructor (private readonly random: Random, private readonly now: () => number, private readonly plan: DiskPlan, private readonly remembers: boolean, private readonly watcher: DiskWatcher) {
    this.store = this.fresh()
  }

  open (life: Life): OrderedStore {
    this.life = life
    const { store, openViews } = this
    openViews.clear()
    store.snapshot = ranges => {
      const view = MemoryOrderedStore.prototype.snapshot.call(store, ranges)
      openViews.add(view)
      return { range: range => view.range(range), close: async () => { openViews.delete(view); await view.close() } }
    }
    return store
  }

  stall (ms: number): void { this.stalledUntil = Math.max(this.stalledUntil, this.now() + ms) }

  heal (): void {
    this.stalledUntil = 0
    this.failNext = undefined
    this.finishNow?.()
  }

  failNextWrite (): void { this.failNext = new Error('EIO: i/o error, write') }

  /** Simulates a crash. The current batch may be on disk or not, and any part of the unsynced batches survives. */
  crash (keepAll = false): void {
    this.failNext = undefined
    if (this.inFlight !== undefined && (keepAll || this.random.chance(0.5))) {
      this.inFlight()
      drain()
    }
    this.inFlight = this.finishNow = undefined
    const { unsynced } = this.store
    const kept = keepAll ? unsynced : this.random.int(0, unsynced)
    this.store = this.store.crash(kept)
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
    const loss = loseBlock(this.written, namespaces, this.random)
    if (loss === undefined) return undefined
    this.written = [...loss.kept]
    this.store = MemoryOrderedStore.replay(this.written, this.storeOptions)
    return loss
  }

  /** Flips one bit in a value of a group. The store must not be open. */
  flipBit (): boolean {
    const filled = this.rows(GROUPS).filter(([, value]) => value.length > 0)
    if (filled.length === 0) return false
    const [key, value] = this.random.pick(filled)
    value[this.random.int(0, value.length - 1)] ^= 1 << this.random.int(0, 7)
    this.alter([{ type: 'put', key, value }])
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

  /** Replaces all rows of a store that is not open. */
  replace (rows: readonly StoredRow[]): void {
    this.wipe()
    this.alter(rows.map(([key, value]) => ({ type: 'put', key, value })))
  }

  private get storeOptions (): MemoryStoreOptions {
    return { beforeWrite: async batch => { await this.write(batch) } }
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
    const { life, plan, random } = this
    if (life === undefined) {
      this.land(batch)
      return
    }
    this.onWrite?.(batch)
    const failure = this.failNext
    this.failNext = undefined
    const stall = Math.max(0, this.stalledUntil - this.now())
    const took = batch.sync ? plan.writeMs + random.exponential(plan.syncMs) : plan.writeMs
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

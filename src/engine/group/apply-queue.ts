import { Fifo } from '../../base/async/fifo.js'
import { asError } from '../../errors.js'
import { isMark } from '../../raft/mark.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { HostedMachine } from '../../machine/types.js'
import type { Entry } from '../../raft/types.js'

/** Maximum number of entries that the state machine gets at a time, so that a turn stays short. */
const PAGE = 512
/** Entries of several commits share a page while all of them are smaller than this, in bytes. */
export const SMALL_PAGE_BYTES = 64 * 1024

export interface ApplyEvents {
  /** Called when a page of entries is applied. */
  applied: (entries: readonly Entry[], results: readonly Uint8Array[]) => void
  failed: (error: Error) => void
  /** Called when there is more to apply in a later turn. */
  more: () => void
}

/**
 * Hands committed entries to the state machine: in order, without a gap, one page at a time. Taking and installing snapshots must not
 * overlap with an apply, so they also go through this queue. (openraft lost state to that race.)
 */
export class ApplyQueue {
  readonly #machine: HostedMachine
  readonly #events: ApplyEvents
  readonly #batches = new Fifo<readonly Entry[]>()
  readonly #waitingForPageEnd: Array<() => void> = []
  /** Number of entries of the first batch that have been handed to the state machine. */
  #offset = 0
  #queuedTo: number
  #bytes = 0
  #applied: number
  #busy = false
  /** Number of `pause()` calls without a `resume()`. Nothing is applied while it is not 0. */
  #holds = 0
  #stopped = false

  constructor (machine: HostedMachine, applied: number, events: ApplyEvents) {
    this.#machine = machine
    this.#events = events
    this.#applied = applied
    this.#queuedTo = applied
  }

  get applied (): number { return this.#applied }
  /** Size of the entries that are not applied yet. */
  get bytes (): number { return this.#bytes }
  /** Whether nothing is queued or being applied, and applying is not paused. */
  get idle (): boolean { return !this.#busy && this.#holds === 0 && this.#batches.length === 0 }

  push (entries: readonly Entry[]): void {
    if (entries.length === 0) return
    if (entries[0].index !== this.#queuedTo + 1) {
      throw new Error(`entry ${entries[0].index} came after entry ${this.#queuedTo}: entries to apply were skipped or repeated`)
    }
    this.#queuedTo = entries[entries.length - 1].index
    this.#bytes += bytesOf(entries)
    this.#batches.push(entries)
  }

  /** Runs `work` when no entry is being applied: now, or after the present page. */
  betweenPages (work: () => void): void {
    if (this.#busy) this.#waitingForPageEnd.push(work)
    else work()
  }

  /** Whether {@link run} would apply an entry. */
  get canRun (): boolean { return !this.#busy && this.#holds === 0 && !this.#stopped && this.#batches.length > 0 }

  /** Applies at least one page. Returns whether it has left others, because its time was over. */
  run (share: Pick<Share, 'isOver'>): boolean {
    while (this.canRun) {
      const page = this.#nextPage()
      const results = this.#machine.apply(page)
      if (Array.isArray(results)) {
        this.#finish(page, results)
      } else {
        this.#busy = true
        void this.#settle(page, results)
        return false
      }
      if (this.canRun && share.isOver) return true
    }
    return false
  }

  /** Stops applying entries until `resume()`. Call it only between two pages. */
  pause (): void { this.#holds++ }

  resume (): void {
    this.#holds--
    if (!this.#stopped) this.#events.more()
  }

  /** Stops applying entries until a snapshot of `index` is installed. Call it only while the queue is idle. */
  beginInstall (index: number): void {
    if (!this.idle || index <= this.#queuedTo) {
      throw new Error(`cannot install a snapshot of index ${index}: entries up to index ${this.#queuedTo} are applied or being applied`)
    }
    this.pause()
    this.#queuedTo = index
  }

  installed (index: number): void {
    this.#applied = index
    this.resume()
  }

  /** Stops for good. If the state machine is applying a page, it finishes, but its results are ignored. */
  stop (): void {
    this.#stopped = true
    this.#batches.drain()
  }

  /** Resolves when the state machine is not applying anything. */
  async applySettled (): Promise<void> {
    if (this.#busy) await new Promise<void>(resolve => { this.#waitingForPageEnd.push(resolve) })
  }

  #nextPage (): readonly Entry[] {
    // Never add to a batch that is applied in part. Under steady load it would not end, and would keep all its entries in memory.
    const joins = this.#offset === 0 && this.#batches.length > 1 && this.#bytes < SMALL_PAGE_BYTES
    if (joins) this.#batches.push(this.#batches.drain().flat())
    const batch = this.#batches.first as readonly Entry[]
    const most = Math.min(this.#offset + Math.min(PAGE, this.#machine.pageEntries ?? PAGE), batch.length)
    // A page ends with a mark, so that the state of exactly that index can be looked at.
    let end = this.#offset + 1
    while (end < most && !isMark(batch[end - 1])) end++
    const page = this.#offset === 0 && end === batch.length ? batch : batch.slice(this.#offset, end)
    if (end === batch.length) {
      this.#batches.shift()
      this.#offset = 0
    } else {
      this.#offset = end
    }
    return page
  }

  async #settle (page: readonly Entry[], results: Promise<Uint8Array[]>): Promise<void> {
    try {
      const settled = await results
      this.#busy = false
      if (!this.#stopped) this.#finish(page, settled)
    } catch (thrown) {
      this.#busy = false
      if (!this.#stopped) this.#events.failed(asError(thrown))
    }
    this.#runWaiting()
    if (!this.#stopped) this.#events.more()
  }

  #runWaiting (): void {
    for (const work of this.#waitingForPageEnd.splice(0)) {
      try {
        work()
      } catch (thrown) {
        this.#events.failed(asError(thrown))
      }
    }
  }

  #finish (page: readonly Entry[], results: readonly Uint8Array[]): void {
    if (results.length !== page.length) throw new Error(`the state machine returned ${results.length} results for ${page.length} entries`)
    this.#applied = page[page.length - 1].index
    this.#bytes -= bytesOf(page)
    this.#events.applied(page, results)
  }
}

function bytesOf (entries: readonly Entry[]): number {
  let bytes = 0
  for (const { data } of entries) bytes += data.length
  return bytes
}

import { SwitchingShare } from '../../scheduling/scheduler.js'
import { runInTurns } from '../../scheduling/steps.js'
import { Overlay } from '../rows/overlay.js'
import { FlushPlan } from './flush-plan.js'
import { writeOverlay } from './write-overlay.js'
import type { Steps } from '../../scheduling/steps.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { FlushOptions } from './flush-plan.js'
import type { OverlayWrite } from './write-overlay.js'
import type { Cell } from '../rows/overlay.js'
import type { KnownRow } from '../rows/row-cache.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { SharedBudget } from '../../base/memory/shared-budget.js'

/** The machine whose changes a buffer holds. */
export interface WriteBufferPorts {
  readonly clock: Pick<Clock, 'setTimer'>
  readonly serving: Share
  readonly upkeep: Share
  /** Limits the changes of all machines of a node together. */
  readonly budget: SharedBudget<{ startWrite: () => void }> | undefined
  readonly applied: () => number
  /** Whether only some commands of an entry are applied. Nothing may be written then, because a restart would run them again. */
  readonly isWithinEntry: () => boolean
  /** Size of the changes at which a write is due, even if the plan would wait. */
  readonly dueBytes: () => number
  /** Returns the present state, for a write that begins now. */
  readonly describe: () => Omit<OverlayWrite, 'changes' | 'share'>
  /** Tells the caches about changes that are in the store now. Reads still find them in the buffer until these steps end. */
  readonly cache: (changes: Overlay) => Steps<void>
  readonly onLanded: (write: OverlayWrite) => void
}

/** The changes that are applied and not in the store yet. It decides when they are written, and runs one write at a time. */
export class WriteBuffer {
  /** The error of a failed write, or another one that the machine has set. Nothing is written after it. */
  failure: Error | undefined
  readonly #ports: WriteBufferPorts
  readonly #plan: FlushPlan
  #durable = 0
  #newest = new Overlay()
  /** Changes that are being written. Reads use them until they are in the store. */
  #landing: Overlay | undefined
  #writing: Promise<void> | undefined
  #timer: Timer | undefined
  #timerMs = 0
  #isHeld = false
  /** Whether the changes have grown large enough for a write, since the last one has landed. */
  #isDue = false
  /** Hundreds of namespaces may begin a write together, and calls seldom wait for one that is not due. So it is upkeep until then. */
  readonly #share: Share = new SwitchingShare(() => this.#isDue || this.mustWait ? this.#ports.serving : this.#ports.upkeep)

  constructor (ports: WriteBufferPorts, options: FlushOptions) {
    this.#ports = ports
    this.#plan = new FlushPlan(options)
  }

  /** Last index whose changes are in the store. */
  get durable (): number { return this.#durable }
  /** The changes that commands are adding to. */
  get newest (): Overlay { return this.#newest }
  /** All changes that are not in the store, oldest first. Read them at once, because later commands change the newest. */
  get layers (): Overlay[] { return this.#landing !== undefined ? [this.#landing, this.#newest] : [this.#newest] }
  /** The running write. It never rejects, but sets `failure`. */
  get writing (): Promise<void> | undefined { return this.#writing }
  /** Whether a restore is ready but not in force. Nothing is written then, because that could overwrite the switch to the new state. */
  get isHeld (): boolean { return this.#isHeld }

  cell (name: string, key: Uint8Array): Cell | undefined { return this.#newest.get(name, key) ?? this.#landing?.get(name, key) }

  metadata (name: string): KnownRow | undefined { return this.#newest.metadata(name) ?? this.#landing?.metadata(name) }

  /** Returns whether a cell has changed since the last write began, and is not on its way to the store. */
  isOnlyInNewest (name: string): boolean { return this.#newest.has(name) && this.#landing?.has(name) !== true }

  /** Whether there are so many changes that nothing more must be applied until they are written. */
  get mustWait (): boolean { return !this.#isHeld && (this.#plan.isFull(this.#newest) || this.#isStoreBehind) }

  /** Whether the store is so slow that the changes of all namespaces are far over their budget, and this one cannot write its part yet. */
  get #isStoreBehind (): boolean {
    const { budget } = this.#ports
    return this.#writing !== undefined && budget !== undefined && budget.total > 2 * budget.limit
  }

  /** Call it after entries were applied. Starts a write or its timer. */
  noteApplied (): void {
    this.#planWrite()
    this.#ports.budget?.set(this, this.#newest.bytes)
  }

  /** Begins to write everything that is applied, unless a write is running or nothing may be written now. */
  startWrite (): void {
    this.#stopTimer()
    if (this.#writing !== undefined || this.#isHeld || this.#ports.isWithinEntry() || this.failure !== undefined) return
    if (this.#durable === this.#ports.applied()) return
    const changes = this.#landing = this.#takeNewest()
    this.#plan.next()
    const write = { ...this.#ports.describe(), changes, share: this.#share }
    this.#writing = this.#write(write).then(
      () => {
        this.#durable = write.meta.applied
        this.#landing = undefined
        this.#writing = undefined
        this.#isDue = false
        this.#ports.onLanded(write)
        this.#planWrite()
      },
      (error: Error) => {
        // The changes stay in `#landing`, so that reads still see them.
        this.failure = error
        this.#writing = undefined
      })
  }

  /** Lets no write start until `release` or `reset`. A running write goes on. */
  hold (): void {
    this.#isHeld = true
    this.#stopTimer()
  }

  release (): void { this.#isHeld = false }

  /** Discards the changes, because the store has a whole state at `index`. No write may be running. */
  reset (index: number): void {
    this.#durable = index
    this.#takeNewest()
    this.release()
  }

  /** Call it when the last write has ended. */
  close (): void {
    this.#stopTimer()
    this.#ports.budget?.set(this, 0)
  }

  async #write (write: OverlayWrite): Promise<void> {
    await writeOverlay(write)
    await runInTurns(this.#ports.cache(write.changes), write.share)
  }

  #takeNewest (): Overlay {
    const changes = this.#newest
    this.#newest = new Overlay()
    this.#ports.budget?.set(this, 0)
    return changes
  }

  #planWrite (): void {
    if (this.#plan.isDue(this.#newest) || this.#newest.bytes >= this.#ports.dueBytes()) {
      this.#isDue = true
      this.startWrite()
    } else if (this.#writing === undefined && !this.#isHeld && this.#durable < this.#ports.applied()) this.#scheduleWrite()
  }

  #scheduleWrite (): void {
    const ms = this.#plan.delay(this.#newest)
    if (this.#timer !== undefined && this.#timerMs <= ms) return
    this.#stopTimer()
    this.#timerMs = ms
    const before = this.#ports.applied()
    this.#timer = this.#ports.clock.setTimer(ms, () => {
      this.#timer = undefined
      if (this.#ports.applied() !== before && this.#plan.mayWait()) this.#scheduleWrite()
      else this.startWrite()
    })
  }

  #stopTimer (): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }
}

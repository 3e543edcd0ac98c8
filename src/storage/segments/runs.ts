import { raceSignal } from 'race-signal'
import { LazyAbortController } from '../../base/async/lazy-abort-controller.js'
import { ClosedError, DiskFullError, StoreCorruptError } from '../../errors.js'
import { SwitchingShare, UNLIMITED_SHARE } from '../../scheduling/scheduler.js'
import { runInTurns } from '../../scheduling/steps.js'
import { dueRuns, garbagePart, MAX_RUNS } from './fold-plan.js'
import { foldStep, mergeNewRows } from './merge.js'
import { RunList } from './run-list.js'
import { RunWriter } from './run-writer.js'
import { Run, segmentsOf } from './run.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { StoreOp } from '../entry-store.js'
import type { NewRow } from './merge.js'
import type { RowSource, RowView } from './read-pages.js'
import type { WriterOptions } from './run-writer.js'
import type { Shelf } from './shelf.js'

/** The state machine that uses the rows. */
export interface RunsOwner {
  readonly upkeep: Share
  /** The share for folds that writes would soon have to wait for. */
  readonly urgent: Share
  /** Gets the error of a fold, and damage that a write has met. */
  readonly onFailure: (error: unknown) => void
}

/** The operations that land together with new rows, and the number to keep in their record. */
export interface Commit { readonly ops: readonly StoreOp[], readonly version: number }

export interface WholeFold {
  /** Segments from before this epoch of the vault get new keys. Default 0. */
  readonly since?: number
  /** The share for rows without an owner. */
  readonly share?: Share | undefined
  /** Called with the size of each segment that the fold writes. */
  readonly onStored?: ((bytes: number) => void) | undefined
  readonly signal: AbortSignal
}

/** `thorough`: whether to look closely, and to fold for little garbage too. */
export interface TidyOptions { readonly thorough: boolean, readonly random: () => number }

/** A running fold. Its runs are neighbours in the list, and `output` is the oldest. */
interface Fold { output: Run[], inputs: Run[], readonly request?: Request | undefined }
interface Request extends Omit<WholeFold, 'signal'> { readonly done: PromiseWithResolvers<void> }

/** A write merges the newest runs into its own, up to this many pages. So a small namespace has one segment, and never needs a fold. */
const ABSORBED_PAGES = 2
/** A fold copies a segment that is less full than this, so that small ones do not add up. */
const KEPT_PART = 1 / 4
/** A fold writes its record after each segment, but at most this many times. The record grows with the number of segments. */
const MAX_STEPS = 64
/** Rows without a write are folded after this many rounds, and one more for each `roundBytes` that they have. */
const QUIET = { rounds: 10, roundBytes: 16 << 20 }
/** Bytes between two samples, their least and greatest number, and the part of garbage that is not worth a fold. */
const USUAL = { step: 128 << 10, least: 8, most: 64, part: 1 / 4 }
const THOROUGH = { step: 32 << 10, least: 8, most: 256, part: 0 }

/**
 * The rows of one generation of a namespace, in sorted runs. A newer run hides the rows of older ones.
 *
 * Each write adds a run. A fold merges neighbouring runs in steps. Each step moves the first rows of its inputs into its output, and
 * records that. So every step leaves a valid state, frees the segments that it has passed, and a crash needs no repair.
 */
export class Runs implements RowSource {
  /** Without an owner, folds run only on request. */
  owner: RunsOwner | undefined
  /** Number of calls of {@link isUntidy} since the last write. */
  #quietRounds = 0
  readonly #list: RunList
  readonly #closing = new LazyAbortController()
  #isLoaded = false
  #swept: Promise<void> | undefined
  /** The runs that the running write replaces, and its end. */
  #writing: { readonly absorbed: readonly Run[], readonly ended: Promise<unknown> } | undefined
  /** The folds in progress, ordered from old runs to new runs. Only the last fold advances, so a short fold can pass a long one. */
  #folds: Fold[] = []
  #request: Request | undefined
  /** The running step. It never rejects, and the next one has begun when it resolves. */
  #stepping: Promise<void> | undefined

  constructor (readonly shelf: Shelf) { this.#list = new RunList(shelf) }

  /** The number that the last write has passed. Undefined if there is no record. */
  get version (): number | undefined { return this.#list.version }

  get count (): number { return this.#list.runs.length }

  /** Stored size of the rows. */
  get bytes (): number { return this.#list.runs.reduce((sum, { bytes }) => sum + bytes, 0) }

  /** Size of the segments that only views keep on the disk. */
  get heldBytes (): number {
    let bytes = -this.bytes
    for (const { epoch, facts } of this.shelf.segments) if (epoch !== undefined) bytes += facts.bytes
    return bytes
  }

  /** The space that a fold may take before it has passed a segment of each run. */
  get workingBytes (): number { return Math.min(this.bytes, (this.count + 1) * this.shelf.shared.sizes.segmentBytes) }

  /**
   * Reads the record, unless that is done.
   *
   * @throws StoreCorruptError
   */
  load (): void {
    if (!this.#isLoaded) this.#list.load()
    this.#isLoaded = true
  }

  /** Deletes the segments that a crash has left. Call it before the first write, and only if the record is known to be the right one. */
  async sweep (): Promise<void> { if (!this.shelf.shared.isReadOnly) await (this.#swept ??= this.shelf.sweep()) }

  get (key: Uint8Array): Uint8Array | undefined { return this.#list.get(key) }

  view (): RowView { return this.#list.view() }

  dropCache (): void { for (const segment of this.shelf.segments) segment.dropCache() }

  /**
   * Begins a scrub: checks the record, and has the footers read from the disk again.
   *
   * @throws StoreCorruptError
   */
  async checkStored (): Promise<void> {
    this.dropCache()
    await this.#list.checkStored()
  }

  /** Stores rows, which come in the order of their keys, in one synced batch with `commit`. Writes must not overlap. */
  async write (rows: Iterable<NewRow>, commit: Commit, share: Share): Promise<void> {
    while (this.#backlog > MAX_RUNS && this.#stepping !== undefined) await this.#stepping
    const absorbed = this.#request === undefined ? this.#smallRuns() : []
    const isOldest = absorbed.length === this.count
    await this.#add(absorbed, { share }, async writer => {
      await mergeNewRows(rows, { runs: absorbed, isOldest, writer })
      return commit
    }).catch((error: unknown) => {
      if (error instanceof StoreCorruptError) this.owner?.onFailure(error)
      throw error
    })
  }

  /** Like {@link write}, for the first rows of a generation. `fill` adds them to the writer. */
  async fill (options: WriterOptions, fill: (writer: RunWriter) => Promise<Commit>): Promise<void> {
    await this.sweep()
    await this.#add([], options, fill)
  }

  /**
   * Folds all runs into one. Resolves when the segments that it has replaced are deleted, unless views read them.
   *
   * @throws DiskFullError, StoreCorruptError
   */
  async foldAll ({ signal, ...options }: WholeFold): Promise<void> {
    this.#closing.throwIfAborted()
    await raceSignal(this.#requestFold(options), signal)
    await this.shelf.deleted()
  }

  /** Gives each segment from before an epoch a new key. Resolves when no view reads the old ones, and they are deleted. */
  async renewKeys (options: WholeFold & { readonly since: number }): Promise<void> {
    const isOld = ({ epoch = Infinity }: { epoch: number | undefined }): boolean => epoch < options.since
    await this.#list.settled()
    while (!this.#closing.aborted && segmentsOf(this.#list.runs).some(isOld)) {
      // The rows of a generation that is being deleted need no keys.
      await this.foldAll(options).catch((error: unknown) => { if (!this.#closing.aborted) throw error })
    }
    while ([...this.shelf.segments].some(isOld)) await raceSignal(this.shelf.nextRelease(), options.signal)
    await this.shelf.deleted()
  }

  /**
   * Returns whether a fold of all runs is worth its cost: if they have much garbage, or if nothing was written for a time that grows with
   * their size. Call it once in each round.
   *
   * @throws StoreCorruptError
   */
  async isUntidy ({ thorough, random }: TidyOptions): Promise<boolean> {
    const { owner, bytes } = this
    if (owner === undefined || this.count < 2 || this.#stepping !== undefined) return false
    if (this.#quietRounds++ >= QUIET.rounds + bytes / QUIET.roundBytes) return true
    const { step, least, most, part } = thorough ? THOROUGH : USUAL
    // Only a write makes garbage.
    if (!thorough && (this.#quietRounds > 1 || bytes < least * step)) return false
    using view = this.#list.view()
    return await runInTurns(garbagePart(view.runs, Math.min(Math.max(least, bytes / step), most), random()), owner.upkeep) > part
  }

  /** Starts a fold of all runs. Its owner gets its error. */
  tidy (): void { if (!this.#closing.aborted) void this.#requestFold({}) }

  /** Resolves when no fold runs, and the segments that nobody uses are deleted. */
  async settled (): Promise<void> {
    while (this.#stepping !== undefined) await this.#stepping
    await this.shelf.deleted()
  }

  /** Stops the folds, and deletes the record and all segments. Those that a view reads go when it ends. */
  async delete (): Promise<void> {
    await this.#stop()
    await this.#list.delete()
    await this.shelf.deleted()
    await this.shelf.sweep()
  }

  /** Stops the folds, and ends all views. */
  async close (): Promise<void> {
    await this.#stop()
    await this.shelf.close(segmentsOf(this.#list.runs))
  }

  async #stop (): Promise<void> {
    this.#closing.abort(() => new ClosedError(`${this.shelf.slot.namespace} is closed on this node: join it again, or use another node`))
    await this.#writing?.ended
    await this.settled()
  }

  async #add (absorbed: readonly Run[], options: WriterOptions, fill: (writer: RunWriter) => Promise<Commit>): Promise<void> {
    this.#closing.throwIfAborted()
    // A new generation was never loaded. A later load would replace its segments by copies, and so delete them.
    this.#isLoaded = true
    const { promise: ended, resolve } = Promise.withResolvers<void>()
    this.#writing = { absorbed, ended }
    try {
      await using writer = new RunWriter(this.shelf, options)
      const commit = await fill(writer)
      const { segments, ops } = await writer.end()
      await this.#list.change({ removed: absorbed, added: Run.of(segments), ops: [...ops, ...commit.ops], version: commit.version })
    } finally {
      this.#writing = undefined
      this.#quietRounds = 0
      resolve()
      this.#startStep()
    }
  }

  /** The runs that are newer than those of a fold, or all. */
  #runsAbove (fold: Fold | undefined): readonly Run[] {
    const { runs } = this.#list
    return fold === undefined ? runs : runs.slice(runs.indexOf(fold.inputs[fold.inputs.length - 1]) + 1)
  }

  get #backlog (): number { return this.#runsAbove(this.#folds.at(0)).length }

  #smallRuns (): readonly Run[] {
    const free = this.#runsAbove(this.#folds.at(-1))
    let room = ABSORBED_PAGES * this.shelf.shared.sizes.pageBytes
    return free.slice(free.findLastIndex(({ rowBytes }) => (room -= rowBytes) < 0) + 1)
  }

  /** Requests that wait together share one fold. */
  #requestFold (options: Omit<WholeFold, 'signal'>): Promise<void> {
    const request: Request = this.#request = { done: Promise.withResolvers(), ...this.#request, ...options }
    // Its callers may have stopped waiting.
    request.done.promise.catch(() => {})
    this.#startStep()
    return request.done.promise
  }

  #startStep (): void {
    if (this.#stepping !== undefined) return
    const fold = this.#nextFold()
    if (fold === undefined) return
    this.#stepping = this.#step(fold).then(() => {
      this.#stepping = undefined
      this.#startStep()
    }, (error: unknown) => {
      this.#stepping = undefined
      for (const request of [this.#request, ...this.#folds.map(each => each.request)]) request?.done.reject(error)
      this.#request = undefined
      this.#folds = []
      // A fold that lacks room begins again after the next write, or in the next round.
      if (!this.#closing.aborted && !(error instanceof DiskFullError)) this.owner?.onFailure(error)
    })
  }

  /** Returns the fold that makes the next step. It may begin one. */
  #nextFold (): Fold | undefined {
    const [running, request, absorbed] = [this.#folds.at(-1), this.#request, this.#writing?.absorbed.length ?? 0]
    const free = this.#runsAbove(running)
    if (running === undefined && request !== undefined) {
      // A write is merging some runs. The requested fold starts when that write ends.
      if (absorbed > 0) return undefined
      this.#request = undefined
      if (free.length > 0) this.#folds.push({ output: [], inputs: [...free], request })
      else request.done.resolve()
    } else if (this.owner !== undefined && !this.#closing.aborted) {
      const left = free.slice(0, free.length - absorbed)
      const due = dueRuns(left)
      if (due > 0) this.#folds.push({ output: [], inputs: left.slice(-due) })
    }
    return this.#folds.at(-1)
  }

  async #step (fold: Fold): Promise<void> {
    const { shelf, shelf: { shared: { sizes: { segmentBytes }, steps } } } = this
    const { output, inputs, request } = fold
    const share = new SwitchingShare(() => {
      return (this.#backlog > MAX_RUNS / 2 ? this.owner?.urgent : this.owner?.upkeep) ?? request?.share ?? UNLIMITED_SHARE
    })
    const { signal } = this.#closing
    const takeRoom = async (bytes: number): Promise<void> => {
      await shelf.checkRoom(bytes)
      request?.onStored?.(bytes)
    }
    await steps.run(async () => {
      await using writer = new RunWriter(shelf, { share, signal, takeRoom })
      await writer.pause()
      const removed = [...output, ...inputs]
      const segments = Math.ceil(segmentsOf(removed).length / MAX_STEPS)
      const next = await foldStep({ runs: inputs, isOldest: removed[0] === this.#list.runs[0], writer }, {
        segments,
        readBytes: 4 * segments * segmentBytes,
        keeps: ({ epoch = 0, facts }) => epoch >= (request?.since ?? 0) && facts.rowBytes >= segmentBytes * KEPT_PART
      })
      const written = await writer.end()
      const after = {
        output: Run.of([...segmentsOf(output), ...written.segments]),
        inputs: next === undefined ? [] : inputs.flatMap(run => run.restFrom(next))
      }
      const onChange = (): void => {
        Object.assign(fold, after)
        if (next === undefined) this.#folds.pop()
      }
      await this.#list.change({ removed, added: [...after.output, ...after.inputs], ops: written.ops, onChange })
    }, signal)
    if (fold.inputs.length === 0) request?.done.resolve()
  }
}

import { randomBytes } from 'node:crypto'
import { SharedBudget } from '../../base/memory/shared-budget.js'
import { ClosedError, DiskFullError } from '../../errors.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import { SEGMENT_SIZES } from './segment-builder.js'
import { folderOfSlot, SlotRows } from './slot-rows.js'
import type { Runs, TidyOptions } from './runs.js'
import type { SegmentSizes } from './segment-builder.js'
import type { SegmentFiles } from './segment-files.js'
import type { Segment } from './segment.js'
import type { SharedParts, SlotParts } from './shelf.js'

export interface SegmentStoreOptions {
  readonly sizes?: SegmentSizes | undefined
  /** Default: random bytes. Only a simulation may pass a fixed one. */
  readonly secret?: Uint8Array
  readonly isReadOnly?: boolean
}

/** Bytes of the footers and pages that a node keeps in memory. That is enough for about ten million rows. */
const CACHED_BYTES = 32 << 20
/** Number of steps of folds that run at a time. Each needs two segments in memory. */
const STEPS_AT_ONCE = 2

/** The segments of a node. */
export class SegmentStore implements SharedParts {
  readonly sizes: SegmentSizes
  readonly secret: Uint8Array
  readonly isReadOnly: boolean
  readonly cache = new SharedBudget<Segment>(CACHED_BYTES, segment => { segment.dropCache() })
  readonly steps = new TaskLimit(STEPS_AT_ONCE)
  /** Checks the free space before a fold writes. The default always agrees, and a node sets a check of its disk. */
  hasRoom: SharedParts['hasRoom'] = async () => true
  /** By their folders. */
  readonly #open = new Map<string, SlotRows>()
  readonly #closing = new Map<string, Promise<void>>()

  constructor (readonly files: SegmentFiles, options: SegmentStoreOptions = {}) {
    this.sizes = options.sizes ?? SEGMENT_SIZES
    this.secret = options.secret ?? randomBytes(32)
    this.isReadOnly = options.isReadOnly === true
  }

  /** The space that the next fold may need for a moment. */
  get workingBytes (): number { return this.#all.reduce((most, runs) => Math.max(most, runs.workingBytes), 0) }

  /** The segments that only views keep on the disk. */
  get held (): { bytes: number, namespaces: string[] } {
    const holders = this.#all.filter(({ heldBytes }) => heldBytes > 0)
    return { bytes: holders.reduce((sum, runs) => sum + runs.heldBytes, 0), namespaces: holders.map(({ shelf }) => shelf.slot.namespace) }
  }

  /** Returns the rows of a slot. Release them after use. */
  async open (parts: SlotParts): Promise<SlotRows> {
    const folder = folderOfSlot(parts.namespace, parts.slot)
    for (;;) {
      const known = this.#open.get(folder)
      // The vault of an earlier opening must seal nothing more, even if its user has failed to release the rows.
      if (this.#closing.has(folder) || (known !== undefined && known.parts.vault !== parts.vault)) await this.#close(folder)
      else {
        const close = async (): Promise<void> => { if (this.#open.get(folder) === rows) await this.#close(folder) }
        const rows: SlotRows = known ?? new SlotRows(this, parts, close)
        this.#open.set(folder, rows)
        rows.users++
        return rows
      }
    }
  }

  /** Deletes the files of a slot, durably. */
  async deleteFiles (namespace: string, slot: number): Promise<void> {
    const folder = folderOfSlot(namespace, slot)
    await this.#close(folder)
    await this.files.deleteFolder(folder)
  }

  /** Starts a fold in each namespace for which that is worth it. See `Runs.isUntidy`. */
  async tidy (options: TidyOptions, signal: AbortSignal): Promise<void> {
    for (const runs of this.#all) {
      signal.throwIfAborted()
      try {
        if (await runs.isUntidy(options)) runs.tidy()
      } catch (error) {
        runs.owner?.onFailure(error)
      }
    }
  }

  /** Folds the runs of each namespace into one, as far as the disk has room for that. */
  async foldAll (signal: AbortSignal, onProgress: (done: number, total: number) => void): Promise<void> {
    const due = this.#all.filter(({ owner, count }) => owner !== undefined && count > 1)
    for (const [done, runs] of due.entries()) {
      onProgress(done, due.length)
      await runs.foldAll({ signal }).catch((error: unknown) => {
        if (signal.aborted || !(error instanceof ClosedError || error instanceof DiskFullError)) throw error
      })
    }
    for (const runs of this.#all) await runs.shelf.deleted()
  }

  get #all (): Runs[] { return [...this.#open.values()].flatMap(({ all }) => [...all]) }

  async #close (folder: string): Promise<void> {
    const rows = this.#open.get(folder)
    this.#open.delete(folder)
    if (rows !== undefined) this.#closing.set(folder, rows.close().finally(() => { this.#closing.delete(folder) }))
    await this.#closing.get(folder)
  }
}

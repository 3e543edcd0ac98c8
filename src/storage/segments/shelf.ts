import { concat, prefixRange } from '../../base/bytes.js'
import { readU32, readU64, u32, u64 } from '../../base/codec.js'
import { ClosedError, DiskFullError } from '../../errors.js'
import { corruptError } from '../damage.js'
import { KEYS_PER_BATCH } from '../delete-range.js'
import { GENERATION_PARTS } from '../keys.js'
import { Segment } from './segment.js'
import type { SharedBudget } from '../../base/memory/shared-budget.js'
import type { TaskLimit } from '../../scheduling/task-limit.js'
import type { EntryStore, StoreOp, Vault } from '../entry-store.js'
import type { BuiltSegment, SegmentSizes } from './segment-builder.js'
import type { SegmentFiles, SegmentPath } from './segment-files.js'
import type { SegmentFacts, SegmentSource } from './segment.js'

/** The parts that all segments of a node share. */
export interface SharedParts {
  readonly files: SegmentFiles
  readonly sizes: SegmentSizes
  /** The keys of new segments are derived from it. It is never stored. */
  readonly secret: Uint8Array
  /** Limits the footers and pages in memory. */
  readonly cache: SharedBudget<Segment>
  /** Limits the steps of folds that run at a time. */
  readonly steps: TaskLimit
  /** Whether nothing may be written, folded or deleted. */
  readonly isReadOnly: boolean
  /** Returns whether upkeep may write this many bytes. */
  readonly hasRoom: (bytes: number) => Promise<boolean>
}

/** A slot, and how its records are stored. */
export interface SlotParts {
  readonly store: EntryStore
  readonly namespace: string
  readonly slot: number
  readonly vault: Vault
}

const FILE_NAME = /^(\d+)-(\d+)\.rows$/
const ID_BYTES = 8

/** Returns the generation that a file of a slot belongs to. Undefined for a file of somebody else. */
export function generationOfFile (name: string): number | undefined {
  const match = FILE_NAME.exec(name)
  return match === null ? undefined : Number(match[1])
}

/**
 * Stores the segments of one generation, and deletes each when its last user has released it.
 *
 * A large segment is a file. A small one has a value in LevelDB for each of its parts. So a small namespace needs no file, and its rows
 * land in one batch with their record.
 */
export class Shelf implements SegmentSource {
  nextId = 1
  /** The segments that have users, by id. */
  readonly #live = new Map<number, Segment>()
  #hasNewFiles = false
  #isClosed = false
  #deleting: Promise<void> | undefined
  #released: PromiseWithResolvers<void> | undefined

  /**
   * @param prefix - the beginning of the generation's keys in LevelDB
   * @param folder - returns the slot's folder
   */
  constructor (
    readonly shared: SharedParts, readonly slot: SlotParts, readonly generation: number, readonly prefix: Uint8Array,
    private readonly folder: () => string
  ) {}

  get cache (): SharedBudget<Segment> { return this.shared.cache }

  get segments (): Iterable<Segment> { return this.#live.values() }

  get isEmpty (): boolean { return this.#live.size === 0 }

  damage (what: string, cause?: unknown): Error { return corruptError(this.slot.namespace, what, cause) }

  read (facts: SegmentFacts, number: number, from: number, to: number): Uint8Array {
    this.#assertOpen()
    const part = facts.isFile ? this.shared.files.read(this.#pathOf(facts), from, to) : this.slot.store.getNow(this.#keyOf(facts, number))
    if (part === undefined) throw this.#missing(facts)
    return part
  }

  async warm (facts: SegmentFacts, from: number, to: number): Promise<void> {
    this.#assertOpen()
    await this.shared.files.warm(this.#pathOf(facts), from, to)
  }

  /** Returns a segment that a record lists. Pass it to {@link hold} next. */
  stored (facts: SegmentFacts): Segment { return new Segment(facts, this) }

  /** @throws StoreCorruptError if a segment is missing, as after the loss of a later record */
  open (segments: readonly Segment[]): void {
    for (const { facts } of segments) {
      const exists = facts.isFile ? this.shared.files.open(this.#pathOf(facts)) : this.slot.store.getNow(this.#keyOf(facts, facts.pages))
      if (!exists) throw this.#missing(facts)
    }
  }

  /** Returns a new segment, which the caller holds. It is durable after {@link write}, {@link sync} and a synced batch, in this order. */
  create (id: number, { facts }: BuiltSegment): Segment {
    const segment = this.stored({ id, isFile: facts.bytes >= this.shared.sizes.fileBytes, ...facts })
    this.hold([segment])
    return segment
  }

  /** Writes a large segment. Returns the operations that write a small one, which are views of its bytes. */
  async write ({ facts }: Segment, { stored, ends }: BuiltSegment): Promise<StoreOp[]> {
    if (!facts.isFile) {
      return ends.map((end, number) => ({ type: 'put', key: this.#keyOf(facts, number), value: stored.subarray(ends[number - 1], end) }))
    }
    await this.shared.files.write(this.#pathOf(facts), stored)
    this.#hasNewFiles = true
    this.shared.files.open(this.#pathOf(facts))
    return []
  }

  /** @throws DiskFullError */
  async checkRoom (bytes: number): Promise<void> {
    if (await this.shared.hasRoom(bytes)) return
    throw new DiskFullError(`The disk of this node has no room to rewrite the rows of ${this.slot.namespace}: free space, or enlarge it`)
  }

  /** Makes the names of the files that are written durable. Calls must not overlap. */
  async sync (): Promise<void> {
    if (!this.#hasNewFiles) return
    this.#hasNewFiles = false
    await this.shared.files.sync(this.folder())
  }

  hold (segments: readonly Segment[]): void {
    for (const segment of segments) if (segment.users++ === 0) this.#live.set(segment.facts.id, segment)
  }

  release (segments: readonly Segment[]): void {
    const unused = segments.filter(segment => --segment.users === 0)
    if (unused.length === 0) return
    for (const segment of unused) {
      this.#live.delete(segment.facts.id)
      segment.dropCache()
    }
    if (!this.#isClosed) this.#deleteLater(unused)
    this.#released?.resolve()
    this.#released = undefined
  }

  /** Resolves when the next segment has lost its last user. */
  async nextRelease (): Promise<void> { await (this.#released ??= Promise.withResolvers()).promise }

  /** Resolves when the segments that nobody uses are deleted. A crash may undo that, and {@link sweep} then repeats it. */
  async deleted (): Promise<void> { await this.#deleting }

  /** Deletes all that belongs to no segment with a user. Nothing may be written meanwhile. */
  async sweep (): Promise<void> {
    const { files } = this.shared
    const { store } = this.slot
    for (const name of await files.list(this.folder())) {
      const [, generation, id] = FILE_NAME.exec(name)?.map(Number) ?? []
      if (generation === this.generation && this.#live.get(id)?.facts.isFile !== true) await files.delete(`${this.folder()}/${name}`)
    }
    const pages = concat(this.prefix, GENERATION_PARTS.pages)
    for await (const rows of store.range({ ...prefixRange(pages), keysOnly: true, skipDamaged: true })) {
      const strays = rows.filter(([key]) => !this.#isLive(key.subarray(pages.length)))
      if (strays.length > 0) await store.batch(strays.map(([key]) => ({ type: 'del', key })), { sync: true })
    }
  }

  /** Ends all reads. Deletes the segments that only views have kept, and leaves those that are `listed`. */
  async close (listed: readonly Segment[]): Promise<void> {
    if (!this.#isClosed) this.#deleteLater([...new Set(this.#live.values()).difference(new Set(listed))])
    this.#isClosed = true
    for (const segment of this.#live.values()) {
      segment.dropCache()
      if (segment.facts.isFile) this.shared.files.close(this.#pathOf(segment.facts))
    }
    await this.#deleting
  }

  #isLive (part: Uint8Array): boolean {
    // A damaged key may have any bytes.
    const facts = part.length === ID_BYTES + 4 && part[0] === 0 && part[1] === 0 ? this.#live.get(readU64(part, 0))?.facts : undefined
    return facts?.isFile === false && readU32(part, ID_BYTES) <= facts.pages
  }

  #deleteLater (segments: readonly Segment[]): void {
    if (segments.length === 0 || this.shared.isReadOnly) return
    // Only a store that has failed or is closed refuses this. It reports that itself, and the next start deletes the rest.
    const work = async (): Promise<void> => { await this.#delete(segments.map(({ facts }) => facts)).catch(() => {}) }
    const deleting: Promise<void> = this.#deleting = (this.#deleting?.then(work) ?? work()).then(() => {
      if (this.#deleting === deleting) this.#deleting = undefined
    })
  }

  async #delete (segments: readonly SegmentFacts[]): Promise<void> {
    const ops: StoreOp[] = []
    for (const facts of segments) {
      if (facts.isFile) await this.shared.files.delete(this.#pathOf(facts))
      else for (let number = 0; number <= facts.pages; number++) ops.push({ type: 'del', key: this.#keyOf(facts, number) })
    }
    while (ops.length > 0) await this.slot.store.batch(ops.splice(0, KEYS_PER_BATCH), { sync: false })
  }

  #assertOpen (): void {
    if (this.#isClosed) throw new ClosedError(`${this.slot.namespace} is closed on this node: join it again, or use another node`)
  }

  #missing (facts: SegmentFacts): Error {
    return this.damage(`${facts.isFile ? `the file ${this.#pathOf(facts)}` : `segment ${facts.id}`} of its rows is missing or unreadable`)
  }

  #pathOf ({ id }: SegmentFacts): SegmentPath { return `${this.folder()}/${this.generation}-${id}.rows` }

  #keyOf ({ id }: SegmentFacts, number: number): Uint8Array { return concat(this.prefix, GENERATION_PARTS.pages, u64(id), u32(number)) }
}

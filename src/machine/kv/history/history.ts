import { CompactedError } from '../../../errors.js'
import { isWithin } from '../../../storage/index.js'
import { changesFrom } from './change-list.js'
import { changeBytes, keyOf } from './kv-change.js'
import type { ChangeList } from './change-list.js'
import type { KvChange, KvEvent } from '../commands/kv-types.js'
import type { KeySpan } from '../../types.js'

/** Bytes of the newest changes that are kept in memory while watches read the history. */
const WINDOW_BYTES = 8 * 1024 * 1024
/** Maximum number of changes that one call looks through for matching ones. */
const MAX_SCANNED_CHANGES = 10_000

export interface ChangesOptions { readonly span: KeySpan, readonly from: number, readonly maxBytes: number }
export interface Changes { readonly changes: KvChange[], readonly next: number }

/** A frame of history in the store: its last revision and its size. */
export interface Frame {
  readonly last: number
  readonly bytes: number
  /** Last revision of the frame before, or a compacted revision. It shows when a frame is missing. Undefined in frames of format 5. */
  readonly after?: number | undefined
  /** The first and last entry of the log that have values of the frame. Undefined if the frame has all values itself. */
  readonly logged?: { readonly first: number, readonly last: number }
}

/**
 * Tracks where the history of changes is: frames in the store, oldest first, and a copy of the newest changes in memory (the window). The
 * window is empty unless a watch has read the history lately.
 */
export class History {
  /** The last compacted revision. */
  compacted = 0
  /** Revision of the newest change. 0, or any compacted revision, if there is none. */
  lastChange = 0
  readonly #namespace: string
  #frames: Frame[] = []
  #bytes = 0
  #stored = 0
  #window: ChangeList[] = []
  #windowBytes = 0
  #windowFrom = 1
  /** Bytes of changes since the history was last read. */
  #unreadBytes = Infinity

  constructor (namespace: string) {
    this.#namespace = namespace
  }

  /** Size of all frames in the store. */
  get bytes (): number { return this.#bytes }
  /** The store has all changes up to this revision. */
  get stored (): number { return this.#stored }
  /** Estimated size of the window in memory. */
  get windowBytes (): number { return this.#windowBytes }
  /** The window has all changes from this revision on. */
  get windowFrom (): number { return this.#windowFrom }

  /** Returns the changes of the window, oldest first, without most of those before `revision`. */
  recent (revision: number): Iterable<readonly KvChange[]> { return changesFrom(this.#window, revision) }

  /** Index of the first log entry that a frame refers to, or Infinity. */
  get firstLogged (): number { return this.#frames.find(({ logged }) => logged !== undefined)?.logged?.first ?? Infinity }

  /** Returns the frames that refer to entries of the log up to `index`, oldest first. */
  loggedUpTo (index: number): Frame[] { return this.#frames.filter(({ logged }) => logged !== undefined && logged.first <= index) }

  /** Replaces a frame by some that have all values themselves. */
  replace (frame: Frame, complete: readonly Frame[]): void {
    const place = this.#frames.indexOf(frame)
    if (place === -1) {
      // A write has deleted the frame meanwhile. Its replacements are compacted too, so the next write deletes them.
      this.#frames.unshift(...complete)
    } else {
      this.#frames.splice(place, 1, ...complete)
      this.#bytes -= frame.bytes
    }
    this.#bytes += bytesOf(complete)
  }

  /** Starts again with the frames that are in the store, and an empty window. `revision`: the last revision that they cover. */
  reset (frames: readonly Frame[], revision: number, compacted: number): void {
    this.#frames = [...frames]
    this.#bytes = bytesOf(frames)
    this.#stored = revision
    this.clearWindow()
    this.#windowFrom = revision + 1
    this.compacted = compacted
    this.lastChange = frames.at(-1)?.last ?? 0
  }

  /** Notes that a watch reads the history, so that the next changes are kept in the window. */
  markRead (): void { this.#unreadBytes = 0 }

  /** Adds changes that were just applied. */
  add (list: ChangeList): void {
    this.lastChange = list.last
    this.#unreadBytes += list.size
    if (this.#unreadBytes > WINDOW_BYTES) {
      this.clearWindow()
      this.#windowFrom = list.last + 1
      return
    }
    list.detach()
    this.#window.push(list)
    this.#windowBytes += list.size
    // An eighth at a time, because each removal moves all other lists.
    if (this.#windowBytes > WINDOW_BYTES) this.#shrinkWindow(WINDOW_BYTES * 7 / 8)
  }

  clearWindow (): void { this.#shrinkWindow(0) }

  #shrinkWindow (maxBytes: number): void {
    let out = 0
    while (this.#windowBytes > maxBytes) this.#windowBytes -= this.#window[out++].size
    if (out === 0) return
    this.#windowFrom = this.#window[out - 1].last + 1
    this.#window = this.#window.slice(out)
  }

  /** Adds the frames of a finished write. Skips frames that end at or before `compacted`, because the write did not store them. */
  landed (frames: readonly Frame[], compacted: number): void {
    for (const frame of frames) {
      this.#stored = frame.last
      if (frame.last <= compacted) continue
      this.#frames.push(frame)
      this.#bytes += frame.bytes
    }
  }

  /** Returns the stored frames that have only compacted changes. */
  compactedFrames (): Frame[] {
    const kept = this.#frames.findIndex(({ last }) => last > this.compacted)
    return this.#frames.slice(0, kept === -1 ? undefined : kept)
  }

  /** Forgets frames that were deleted from the store. */
  forget (frames: readonly Frame[]): void {
    if (frames.length === 0) return
    const deleted = new Set(frames)
    this.#frames = this.#frames.filter(frame => !deleted.has(frame))
    this.#bytes = bytesOf(this.#frames)
  }

  /** Returns the first revision up to which history must be compacted, so that the rest takes at most `most` bytes. */
  compactionRevision (most: number): number {
    let left = this.#bytes
    for (const { last, bytes } of this.#frames) {
      if (left <= most) break
      left -= bytes
      if (left <= most) return last
    }
    return this.compacted
  }

  /** Throws CompactedError if the history from revision `from` on is not complete any more. */
  assertAvailable (from: number): void {
    if (from > this.compacted) return
    throw new CompactedError(
      `Cannot read the history of ${this.#namespace} from revision ${from} on, because it is compacted up to revision ${this.compacted}: ` +
      'read the state, and continue from its revision', this.compacted)
  }
}

const bytesOf = (frames: readonly Frame[]): number => frames.reduce((sum, { bytes }) => sum + bytes, 0)

/** Returns the changes that match the span, up to the limits. `end` becomes `next` if all changes were looked at. */
export function selectChanges (lists: Iterable<readonly KvChange[]>, { span, from, maxBytes }: ChangesOptions, end: number): Changes {
  const found: KvChange[] = []
  let bytes = 0
  let looked = 0
  for (const list of lists) {
    for (let i = firstIndexFrom(list, from); i < list.length; i++) {
      const change = list[i]
      if (looked++ >= MAX_SCANNED_CHANGES) return { changes: found, next: change.revision }
      const events = change.events.filter(event => inSpan(event, span))
      if (events.length === 0) continue
      const matched = events.length === change.events.length ? change : { revision: change.revision, events }
      bytes += changeBytes(matched)
      if (found.length > 0 && bytes > maxBytes) return { changes: found, next: change.revision }
      found.push(matched)
    }
  }
  return { changes: found, next: end }
}

/** Returns whether the event's key is in the span. */
export const inSpan = (event: KvEvent, span: KeySpan): boolean => isWithin(keyOf(event), span)

/** Returns the position of the first change at or after `revision`. */
function firstIndexFrom (changes: readonly KvChange[], revision: number): number {
  let low = 0
  let high = changes.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (changes[middle].revision < revision) low = middle + 1
    else high = middle
  }
  return low
}

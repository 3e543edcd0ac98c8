import { binarySearch } from '../../base/binary-search.js'
import { CompactedError } from '../../errors.js'
import { isWithin } from '../../base/bytes.js'
import { changesFrom } from './change-list.js'
import { changeBytes, keyOf } from './kv-change.js'
import type { ChangeList } from './change-list.js'
import type { KvChange, KvEvent } from '../commands/kv-types.js'
import type { KeySpan } from '../../machine/types.js'

/** Bytes of the newest changes that are kept in memory while watches read the history. */
const WINDOW_BYTES = 8 * 1024 * 1024
/** Number of events after which one call looks at no further change. */
const MAX_SCANNED_EVENTS = 10_000

export interface ChangesOptions { readonly span: KeySpan, readonly from: number, readonly maxBytes: number }
export interface Changes { readonly changes: KvChange[], readonly next: number }

/** A chunk of history in the store: its last revision and its size. */
export interface HistoryChunk {
  readonly last: number
  readonly bytes: number
  /** Last revision of the chunk before, or a compacted revision. It shows when a chunk is missing. Undefined in chunks of format 5. */
  readonly after?: number | undefined
  /** The first and last entry of the log that have values of the chunk. Undefined if the chunk has all values itself. */
  readonly logged?: { readonly first: number, readonly last: number }
}

/**
 * Tracks where the history of changes is: chunks in the store, oldest first, and a copy of the newest changes in memory (the window). The
 * window is empty unless a watch has read the history lately.
 */
export class History {
  /** The last compacted revision. */
  compacted = 0
  /** Revision of the newest change. 0, or any compacted revision, if there is none. */
  lastChange = 0
  readonly #namespace: string
  #chunks: HistoryChunk[] = []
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

  /** Size of all chunks in the store. */
  get bytes (): number { return this.#bytes }
  /** The store has all changes up to this revision. */
  get stored (): number { return this.#stored }
  /** Estimated size of the window in memory. */
  get windowBytes (): number { return this.#windowBytes }
  /** The window has all changes from this revision on. */
  get windowFrom (): number { return this.#windowFrom }

  /** Returns the changes of the window, oldest first, without most of those before `revision`. */
  recent (revision: number): Iterable<readonly KvChange[]> { return changesFrom(this.#window, revision) }

  /** Index of the first log entry that a chunk refers to, or Infinity. */
  get firstLogged (): number { return this.#chunks.find(({ logged }) => logged !== undefined)?.logged?.first ?? Infinity }

  /** Returns the chunks that refer to entries of the log up to `index`, oldest first. */
  loggedUpTo (index: number): HistoryChunk[] { return this.#chunks.filter(({ logged }) => logged !== undefined && logged.first <= index) }

  /** Replaces a chunk by some that have all values themselves. */
  replace (chunk: HistoryChunk, complete: readonly HistoryChunk[]): void {
    const position = this.#chunks.indexOf(chunk)
    if (position === -1) {
      // A write has deleted the chunk meanwhile. Its replacements are compacted too, so the next write deletes them.
      this.#chunks.unshift(...complete)
    } else {
      this.#chunks.splice(position, 1, ...complete)
      this.#bytes -= chunk.bytes
    }
    this.#bytes += bytesOf(complete)
  }

  /** Starts again with the chunks that are in the store, and an empty window. `revision`: the last revision that they cover. */
  reset (chunks: readonly HistoryChunk[], revision: number, compacted: number): void {
    this.#chunks = [...chunks]
    this.#bytes = bytesOf(chunks)
    this.#stored = revision
    this.clearWindow()
    this.#windowFrom = revision + 1
    this.compacted = compacted
    this.lastChange = chunks.at(-1)?.last ?? 0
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

  /** Adds the chunks of a finished write. Skips chunks that end at or before `compacted`, because the write did not store them. */
  landed (chunks: readonly HistoryChunk[], compacted: number): void {
    for (const chunk of chunks) {
      this.#stored = chunk.last
      if (chunk.last <= compacted) continue
      this.#chunks.push(chunk)
      this.#bytes += chunk.bytes
    }
  }

  /** Returns the stored chunks that have only compacted changes. */
  compactedChunks (): HistoryChunk[] {
    const kept = this.#chunks.findIndex(({ last }) => last > this.compacted)
    return this.#chunks.slice(0, kept === -1 ? undefined : kept)
  }

  /** Forgets chunks that were deleted from the store. */
  forget (chunks: readonly HistoryChunk[]): void {
    if (chunks.length === 0) return
    const deleted = new Set(chunks)
    this.#chunks = this.#chunks.filter(chunk => !deleted.has(chunk))
    this.#bytes = bytesOf(this.#chunks)
  }

  /** Returns the first revision up to which history must be compacted, so that the rest takes at most `most` bytes. */
  compactionRevision (most: number): number {
    let left = this.#bytes
    for (const { last, bytes } of this.#chunks) {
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

const bytesOf = (chunks: readonly HistoryChunk[]): number => chunks.reduce((sum, { bytes }) => sum + bytes, 0)

/** Returns the changes that match the span, up to the limits. `end` becomes `next` if all changes were looked at. */
export function selectChanges (lists: Iterable<readonly KvChange[]>, { span, from, maxBytes }: ChangesOptions, end: number): Changes {
  const found: KvChange[] = []
  let bytes = 0
  let looked = 0
  for (const list of lists) {
    for (let i = firstIndexFrom(list, from); i < list.length; i++) {
      const change = list[i]
      if (looked >= MAX_SCANNED_EVENTS) return { changes: found, next: change.revision }
      looked += change.events.length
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
  return binarySearch(0, changes.length, at => changes[at].revision < revision)
}

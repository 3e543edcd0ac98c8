import { CompactedError } from '../../errors.js'
import { laterPosition } from '../../requests/protocol/queries.js'
import { ChangeIndex } from './change-index.js'
import { Waiters } from './waiters.js'
import type { Answer, WatchPosition } from '../../requests/protocol/queries.js'
import type { KvChange, KvEvent } from '../commands/kv-types.js'
import type { SourceEvents } from './wait-sets.js'
import type { Waiter } from './waiters.js'
import type { KeySpan, KvState } from '../../machine/types.js'

/** Maximum number of changed keys in one response. */
const MAX_EVENTS = 8_192
/** Maximum bytes of changes in one response. */
const MAX_BYTES = 1 << 20

export interface Wait {
  /**
   * Resolves with the next change in the span, when the history at its position is compacted, when the state is replaced or closed, and
   * when {@link ChangeFeed.lookAgain} is called.
   */
  readonly changed: Promise<void>
  /** Returns a revision before which nothing has changed in the span since the wait began. */
  readonly quietBefore: () => number
  readonly end: () => void
}

/** Returns the part of a page for one watch. Undefined if the page ends before its position. */
export type SharedPage = (span: KeySpan, position: WatchPosition, maxBytes: number) => Answer<'changes'> | undefined

/** Reads the changes of a member's KV, and wakes those who wait for the next one. */
export class ChangeFeed {
  readonly #waiters = new Waiters()
  #sets: Set<SourceEvents> | undefined
  #reported: number
  readonly #stop: () => void

  constructor (private readonly state: KvState) {
    this.#reported = state.revision
    this.#stop = state.observe({
      changed: changes => { this.#changed(changes) },
      compacted: revision => {
        // The last revisions may have changed no key, such as the grant of a lease.
        this.#reported = Math.max(this.#reported, revision)
        // These clients need a newer position, or they could not resume at another member.
        this.#wake(revision)
      },
      // A snapshot has replaced the history, so all watches must look again.
      replaced: () => {
        this.#waiters.replaced()
        this.#reported = state.revision
      }
    })
  }

  get waiting (): number { return this.#waiters.size }

  /** A new waiter is woken by every change after this revision. */
  get reported (): number { return this.#reported }

  get compacted (): number { return this.state.compacted }

  /** Returns a function that removes the waiter. */
  add (waiter: Waiter, span: KeySpan): () => void { return this.#waiters.add(waiter, span) }

  /** Wakes a set of waits after a compaction and with {@link lookAgain}, and ends it with the feed. Returns a function that stops this. */
  observe (set: SourceEvents): () => void {
    const sets = this.#sets ??= new Set()
    sets.add(set)
    return () => { sets.delete(set) }
  }

  /** Begin the wait before you read a page, or a change between the two goes unnoticed. */
  wait (span: KeySpan, position = Infinity): Wait {
    let wake = (): void => {}
    const changed = new Promise<void>(resolve => { wake = resolve })
    const waiter: Waiter = { wake, first: undefined, position }
    const end = this.#waiters.add(waiter, span)
    return { changed, quietBefore: () => waiter.first ?? this.#reported + 1, end }
  }

  /**
   * Returns the changes from a position on, as many as fit in one response. The next position is never before `position`, even if this
   * member has not applied that much yet.
   */
  async page (span: KeySpan, position: WatchPosition, maxBytes: number): Promise<Answer<'changes'>> {
    const bytes = pageBytes(maxBytes)
    try {
      const { changes, next } = await this.state.changes({ span, from: position.revision, maxBytes: bytes })
      return cut(changes, position, laterPosition(position, next), bytes)
    } catch (error) {
      if (!(error instanceof CompactedError)) throw error
      return { compacted: error.compacted ?? this.state.compacted }
    }
  }

  /** Reads the history once for many watches, none of which is before the revision `from`. */
  async sharedPage (spans: readonly KeySpan[], from: number): Promise<SharedPage> {
    try {
      const { changes, next } = await this.state.changes({ span: spans.reduce(enclosing), from, maxBytes: MAX_BYTES })
      const index = new ChangeIndex(changes)
      return (span, position, maxBytes) => position.revision >= next && position.revision > from && next <= this.#reported
        ? undefined
        : cut(index.within(span, position.revision), position, laterPosition(position, next), pageBytes(maxBytes))
    } catch (error) {
      if (!(error instanceof CompactedError)) throw error
      const compacted = error.compacted ?? this.state.compacted
      return (_span, { revision }) => revision <= Math.max(from, compacted) ? { compacted } : undefined
    }
  }

  /** Ends all waits although nothing has changed. Another member may have to serve them, because this one has lost its leader. */
  lookAgain (): void { this.#wake(Infinity) }

  close (): void {
    this.#stop()
    for (const set of this.#sets ?? []) set.lose()
    this.#waiters.replaced()
  }

  #wake (upTo: number): void {
    this.#waiters.wake(upTo)
    for (const set of this.#sets ?? []) set.wake()
  }

  #changed (changes: readonly KvChange[]): void {
    this.#reported = changes.at(-1)?.revision ?? this.#reported
    this.#waiters.changed(changes)
  }
}

const pageBytes = (wanted: number): number => wanted === 0 ? MAX_BYTES : Math.min(wanted, MAX_BYTES)

/** Returns the smallest span that contains both. */
function enclosing (a: KeySpan, b: KeySpan): KeySpan {
  const from = Buffer.compare(a.from, b.from) < 0 ? a.from : b.from
  return a.to === undefined || b.to === undefined ? { from } : { from, to: Buffer.compare(a.to, b.to) > 0 ? a.to : b.to }
}

/** Cuts the changes to the size of one response. One command can change more than that, so the cut may be within a revision. */
function cut (changes: readonly KvChange[], from: WatchPosition, next: WatchPosition, maxBytes: number): Answer<'changes'> {
  const found: KvChange[] = []
  let [bytes, count] = [0, 0]
  for (const { revision, events } of changes) {
    const skipped = revision === from.revision ? from.skip : 0
    const taken: KvEvent[] = []
    for (const event of events.slice(skipped)) {
      bytes += bytesOf(event)
      if (count > 0 && (bytes > maxBytes || count >= MAX_EVENTS)) {
        if (taken.length > 0) found.push({ revision, events: taken })
        return { changes: found, next: { revision, skip: skipped + taken.length } }
      }
      count++
      taken.push(event)
    }
    if (taken.length > 0) found.push({ revision, events: taken })
  }
  return { changes: found, next }
}

function bytesOf (event: KvEvent): number {
  return 64 + (event.type === 'put' ? event.row.key.byteLength + event.row.value.byteLength : event.key.byteLength)
}

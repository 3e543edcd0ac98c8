import { CompactedError } from '../../errors.js'
import { Waiters } from './waiters.js'
import type { Answer, WatchPosition } from '../protocol/queries.js'
import type { KvChange, KvEvent } from '../../machine/kv/commands/kv-types.js'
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

/** Reads the changes of a member's KV, and wakes those who wait for the next one. It keeps no state for a watch between two requests. */
export class ChangeFeed {
  readonly #waiters = new Waiters()
  /** The last revision that was reported to waiters. */
  #reported = 0
  readonly #stop: () => void

  constructor (private readonly state: KvState) {
    this.#stop = state.observe({
      changed: changes => { this.#changed(changes) },
      // These clients need a newer position, or they could not resume at another member.
      compacted: revision => { this.#waiters.wake(revision) },
      // A snapshot has replaced the history, so all watches must look again.
      replaced: () => { this.#waiters.replaced() }
    })
  }

  get waiting (): number { return this.#waiters.size }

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
    const bytes = Math.min(maxBytes === 0 ? MAX_BYTES : maxBytes, MAX_BYTES)
    try {
      const { changes, next } = await this.state.changes({ span, from: position.revision, maxBytes: bytes })
      return cut(changes, position, next > position.revision ? { revision: next, skip: 0 } : position, bytes)
    } catch (error) {
      if (!(error instanceof CompactedError)) throw error
      return { compacted: error.compacted ?? this.state.compacted }
    }
  }

  /** Ends all waits although nothing has changed. Another member may have to serve them, because this one has lost its leader. */
  lookAgain (): void { this.#waiters.wake() }

  close (): void {
    this.#stop()
    this.#waiters.replaced()
  }

  #changed (changes: readonly KvChange[]): void {
    this.#reported = changes.at(-1)?.revision ?? this.#reported
    this.#waiters.changed(changes)
  }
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

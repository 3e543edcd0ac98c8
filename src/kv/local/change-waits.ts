import { InvalidArgumentError } from '../../errors.js'
import { laterPosition } from '../../requests/protocol/queries.js'
import type { ChangeFeed } from './change-feed.js'
import type { Deliver, SourceEvents, WaitSource } from './wait-sets.js'
import type { Waiter } from './waiters.js'
import type { NumberedWait, QuietMark, WatchPosition } from '../../requests/protocol/queries.js'
import type { KeySpan } from '../../machine/types.js'

/** Maximum number of watches that are served from one read of the history, without a pause. */
const STEP = 1_024

interface Watch {
  readonly id: number
  readonly span: KeySpan
  readonly maxBytes: number
  position: WatchPosition
  /** Defined while the watch waits in the feed. */
  unpark?: (() => void) | undefined
}

/**
 * The watches of one set. A watch that has seen all changes is parked in the feed, where it costs nothing. The others are served in rounds,
 * in which each gets one page of the history. So a watch that is far behind holds up no other, and neighbours share a read.
 */
export class ChangeWaits implements WaitSource {
  readonly #watches = new Map<number, Watch>()
  /** The watches that are not parked. */
  readonly #due = new Set<Watch>()
  /** The rest of this round. The last watch has the lowest position. */
  #round: Watch[] = []
  /** The last compacted revision when the caller got its last mark. */
  #markedAt: number
  readonly close: () => void

  constructor (private readonly feed: ChangeFeed, private readonly events: SourceEvents) {
    this.#markedAt = feed.compacted
    this.close = feed.observe(events)
  }

  get isDue (): boolean { return this.#due.size > 0 }

  /** After a compaction, the watches need newer positions, or they could not resume at another member. */
  get needsMark (): boolean { return this.feed.compacted > this.#markedAt }

  add ({ id, query }: NumberedWait): void {
    if (query.type !== 'changes') throw new InvalidArgumentError('This set of waits takes only watches: send the wait to the leader')
    const watch = { id, span: query.span, maxBytes: query.maxBytes, position: query.position }
    this.#watches.set(id, watch)
    this.#resume(watch)
  }

  remove (id: number): void {
    const watch = this.#watches.get(id)
    if (watch === undefined) return
    watch.unpark?.()
    this.#watches.delete(id)
    this.#due.delete(watch)
  }

  mark (lastId: number): QuietMark {
    this.#markedAt = this.feed.compacted
    let lastParked = lastId
    for (const { id } of this.#due) lastParked = Math.min(lastParked, id - 1)
    return { lastId: lastParked, revision: this.feed.reported + 1 }
  }

  async collect (deliver: Deliver): Promise<void> {
    if (this.#round.length === 0) this.#round = [...this.#due].sort((a, b) => b.position.revision - a.position.revision || b.id - a.id)
    const watches = this.#round.slice(-STEP).reverse()
    if (watches.length === 0) return
    const page = await this.feed.sharedPage(watches.map(({ span }) => span), watches[0].position.revision)
    for (const watch of watches) {
      if (this.#due.has(watch)) {
        const found = page(watch.span, watch.position, watch.maxBytes)
        if (found === undefined) return
        if (found.compacted === undefined && found.changes.length === 0) this.#moveOn(watch, found.next)
        else if (!deliver(watch.id, found)) return
      }
      this.#round.pop()
    }
  }

  /** Parks the watch, unless the feed has reported changes that it has not looked at. */
  #moveOn (watch: Watch, position: WatchPosition): void {
    const { feed } = this
    watch.position = position
    if (position.revision <= feed.reported) return
    const wake = (): void => {
      // The feed also wakes its waiters for other reasons, and the set attends to those.
      if (waiter.first === undefined) return
      watch.position = laterPosition(position, waiter.first === 0 ? feed.reported + 1 : waiter.first)
      this.#resume(watch)
    }
    const waiter: Waiter = { wake, first: undefined, position: Infinity }
    watch.unpark = feed.add(waiter, watch.span)
    this.#due.delete(watch)
  }

  #resume (watch: Watch): void {
    watch.unpark?.()
    watch.unpark = undefined
    this.#due.add(watch)
    this.events.wake()
  }
}

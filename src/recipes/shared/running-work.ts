import { setMaxListeners } from 'node:events'

/** A position in the wait queue of a lock, a semaphore, an election or a barrier. */
export interface HeldPosition {
  /** Whether the program works under it, and is expected to release it soon. */
  readonly isSection: boolean
  /** Whether it is a candidacy or a leadership, which lasts until something ends it. */
  readonly isRole: boolean
  readonly isOver: boolean
  /** Aborts the holder's signal, but keeps the position. */
  warn: () => void
  giveUp: () => Promise<void>
}

const MIN_PRUNED = 64

/** The consumers, cron workers and locks of one node, so that a shutdown can end them in order. */
export class RunningWork {
  readonly #stopping = new AbortController()
  readonly #overdue = new AbortController()
  readonly #positions = new Set<HeldPosition>()
  #pruneAt = MIN_PRUNED
  /** Number of consumers and cron workers that have not ended. */
  workers = 0
  /** Number of handlers that run, including those that a consumer has abandoned. */
  handlers = 0
  /** Whether no more positions may be taken. */
  isClosed = false
  /** Whether no more campaigns may begin, although other positions may still be taken. */
  hasResigned = false

  constructor () { setMaxListeners(0, this.#stopping.signal, this.#overdue.signal) }

  /** Aborts when no more items and ticks are to be taken. */
  get stopping (): AbortSignal { return this.#stopping.signal }
  /** Aborts when running handlers are to give up. */
  get overdue (): AbortSignal { return this.#overdue.signal }
  get positions (): HeldPosition[] { return [...this.#positions].filter(({ isOver }) => !isOver) }

  stopTaking (): void { this.#stopping.abort() }
  abortHandlers (reason: Error): void { this.#overdue.abort(reason) }

  add (position: HeldPosition): void {
    this.#positions.add(position)
    if (this.#positions.size < this.#pruneAt) return
    // A lost position is reported only when its holder checks it, so the set is pruned here.
    for (const old of this.#positions) if (old.isOver) this.#positions.delete(old)
    this.#pruneAt = Math.max(MIN_PRUNED, 2 * this.#positions.size)
  }

  delete (position: HeldPosition): void { this.#positions.delete(position) }
}

/** Counts a worker or a handler while it runs. */
export async function counted<T> (work: RunningWork | undefined, what: 'workers' | 'handlers', run: () => T | Promise<T>): Promise<T> {
  if (work === undefined) return await run()
  work[what]++
  try {
    return await run()
  } finally {
    work[what]--
  }
}
